//! Makes the diagnosis of each failure.

use std::time::Instant;

use explorer::protocol::found::{FoundFailure, TakenStep};
use explorer::protocol::habits::Feature;
use explorer::protocol::message::sentences;
use explorer::runner::watch::Explored;
use explorer::violation::Violation;
use model::event::EventKind;
use model::prediction::direction::LONG_STEPS;
use model::report::{Build, FailureKind};
use model::rust;
use model::trace::Record;

use super::backtraces::{self, CallStacks, caller_of_abort};
use super::callers::Callers;
use super::diagnosis::{Critical, Diagnosis, Interleaving, Step};
use super::failure::Explanation;
use super::missed_write::missed_write;
use super::passing::Passing;
use super::tasks::{Story, cancellations};
use super::unprotected::Protection;
use super::violated::{by_calls, likeliest};
use super::{faulty, holds};
use crate::build::sources::Sources;
use crate::check::exploration::{self, misses_store};
use crate::check::missed::missed_stores;
use crate::check::runner::Runner;
use crate::check::traced::{Traced, writes_before_use};
use crate::check::verdict::{Needs, is_deadlock, timing};

/// So many failures are replayed to find the user's calls.
const MOST_REPLAYED: usize = 40;
/// A timeline has so many steps on each side of the critical one, and at its end.
const AROUND: u64 = 40;

/// How much is found out about a failure.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Depth {
    /// Its place and its steps, by one replay.
    Steps,
    /// Also its stalls and the pairs that cause it, which takes up to twenty more runs.
    Cause,
    /// Also its backtraces.
    Stacks,
}

/// One diagnosis for each failure of an exploration. All replays share the time of the runner; the later ones are left out when it is over.
/// `ruled` is the explanation that one of them has had for its ruling.
pub(crate) fn diagnose<'t>(
    runner: &Runner<'t>,
    explored: &Explored,
    sources: &Sources<'_>,
    depth: Depth,
    mut ruled: Option<Explanation<'t>>,
) -> (Vec<Diagnosis>, Vec<CallStacks>) {
    let (subject, build) = (&runner.subject, runner.gated.build);
    let plan = subject.plan.as_ref().filter(|_| build == Build::Hardened && !explored.found.failures.is_empty());
    // `sources` warns if the program cannot be extracted.
    let program = plan.and_then(|_| subject.extracted(runner.observer).ok());
    let protection = plan.zip(program.as_ref()).map(|(plan, program)| Protection {
        plan,
        program,
        sites: program.sites(),
        evidence: subject.project.profile().ok().map(|profile| profile.evidence()),
        early_ends: &explored.early_ends,
    });
    let passing = Passing::of(runner, explored, sources);
    let begin = Instant::now();
    let diagnosis = |(n, found): (usize, &FoundFailure)| {
        let whole = runner.limits.whole.map(|whole| whole.saturating_sub(begin.elapsed()));
        let runner = &runner.clone().lasting(whole);
        let is_replayed =
            n < MOST_REPLAYED && (n == 0 || whole.is_none_or(|left| !left.is_zero())) && !runner.left().is_zero() && !runner.is_stopped();
        let mut explanation = ruled.take_if(|ruled| ruled.found == *found).unwrap_or_else(|| Explanation::of(runner, explored, found));
        (explanation.traced.runner.limits, explanation.traced.runner.end) = (runner.limits, runner.end);
        let traced = &explanation.traced;
        let shown = &if is_replayed { explanation.shown(sources) } else { Callers::default().failure(found) };
        let (mut diagnosis, is_weak) = (outline(shown, sources), explored.has(Feature::C11) && misses_store(found));
        let explained = Some(traced).filter(|_| is_replayed && depth >= Depth::Cause);
        let (story, caller) = (explained.and_then(Story::of), explained.and_then(|_| caller_of_abort(&explanation, shown, sources)));
        let mut lines = Vec::from_iter(caller.map(|site| format!("called from {site}")));
        lines.extend(explained.into_iter().flat_map(|_| causes(&explanation, explored, shown, story.as_ref(), sources)));
        lines.extend(if is_weak && is_replayed { missed(traced, found.kind) } else { Vec::new() });
        diagnosis.details.splice(..0, lines.iter().map(|line| sources.resolve(line)));
        if let Some(story) = &story {
            // The last step is in the runtime or the standard library, and says nothing.
            let is_last = found.critical == Some(diagnosis.length as u64) && !found.comes_out;
            diagnosis.critical = critical_of_task(shown, story, sources).or(diagnosis.critical).filter(|_| !is_last);
        }
        if depth >= Depth::Cause && !is_weak && has_pairs(found.kind) {
            diagnosis.interleavings = Some(match (story, explained.and_then(|traced| use_after_end(traced, shown))) {
                (Some(story), None) => story.pairs(found.critical, sources).iter().map(|pair| Interleaving::of(pair, sources)).collect(),
                (story, fatal) => {
                    let calls = explained.filter(|_| story.is_none()).and_then(|traced| calls_of_package(traced, shown, sources));
                    let missed = (found.kind == FailureKind::LostWakeUp).then(|| missed_write(exploration::steps(shown))).flatten();
                    let steps = (traced.steps(), calls.as_deref(), fatal.or(missed));
                    let pairs = interleavings(shown, steps, (sources, &passing), protection.as_ref());
                    // No mutex need be what keeps freed memory from its users.
                    let is_told = is_replayed && fatal.is_none() && calls.is_none() && build == Build::Original;
                    // A wait is no access, and its mutex was held at the read.
                    let likeliest = missed.map(|own| Violation { second: own.first, ..own }).or(pairs.first().map(|pair| pair.0));
                    let cause =
                        likeliest.filter(|_| is_told).and_then(|pair| faulty::told(traced, exploration::steps(shown), pair, sources));
                    diagnosis.details.extend(cause);
                    pairs.into_iter().map(|(_, pair)| pair).collect()
                }
            });
        }
        if depth == Depth::Cause && is_replayed {
            diagnosis.details.extend(backtraces::callers_in_deadlock(&explanation, sources));
        }
        let backtraces = if depth == Depth::Stacks { backtraces::of(&explanation, sources) } else { Vec::new() };
        (diagnosis, CallStacks { backtraces, caller: caller.map(|site| sources.position(site).unwrap_or("?").to_owned()) })
    };
    explored.found.failures.iter().enumerate().map(diagnosis).unzip()
}

/// What the search itself has said of a failure.
fn outline(found: &FoundFailure, sources: &Sources<'_>) -> Diagnosis {
    let steps = exploration::steps(found);
    let is_shown =
        |number: usize| [found.critical, Some(steps.len() as u64)].iter().flatten().any(|at| at.abs_diff(number as u64) < AROUND);
    Diagnosis {
        location: exploration::location(found, sources),
        length: steps.len(),
        timeline: (1..)
            .zip(steps)
            .filter(|(number, _)| is_shown(*number))
            .map(|(number, step)| (number, Step::of(step, sources)))
            .collect(),
        critical: critical(found, sources),
        details: sentences(&found.details).map(|detail| sources.resolve(&detail)).collect(),
        interleavings: None,
    }
}

/// The lines on a failure's timer, dropped futures, order of tasks and locks. `shown` is the failure at the user's calls.
fn causes(
    explanation: &Explanation<'_>,
    explored: &Explored,
    shown: &FoundFailure,
    story: Option<&Story<'_>>,
    sources: &Sources<'_>,
) -> Vec<String> {
    let (Explanation { found, traced, .. }, steps) = (explanation, exploration::steps(shown));
    let timing = match (found.kind != FailureKind::DataRace).then(|| explanation.needs(explored, sources)) {
        Some(Ok(Needs::Stall(Some(stall)))) => {
            Some(stall.missed_signal.iter().fold(stall.to_string(), |stall, missed| format!("{stall}; {missed}")))
        }
        Some(Ok(Needs::Little)) => timing::short_stall(traced, explored, found, sources).map(|stall| stall.to_string()),
        Some(Ok(Needs::StillClock)) => Some("no time passes between two readings of the clock".to_owned()),
        _ => None,
    };
    let timing = timing.or_else(|| story?.stall(steps, sources)).map(|what| format!("timing: in this schedule {what}"));
    let waits_for_lock = is_deadlock(found.kind) || found.kind == FailureKind::DeadlockSelf;
    let holds = if waits_for_lock { holds::told(explanation, sources) } else { Vec::new() };
    let order = story.and_then(|story| story.departures(steps, sources));
    let dropped = story.into_iter().flat_map(|_| cancellations(traced, found.critical, sources));
    timing.into_iter().chain(dropped).chain(order).chain(holds).collect()
}

/// The steps at the calls of a Rust package, if any lies in one of its dependencies.
fn calls_of_package(traced: &Traced<'_>, shown: &FoundFailure, sources: &Sources<'_>) -> Option<Vec<TakenStep>> {
    exploration::steps(shown).iter().filter_map(|step| step.site).find(|&site| sources.is_in_dependency(site))?;
    let is_foreign = |site| sources.is_in_library(site) || sources.is_in_dependency(site);
    Some(Callers::outside(&is_foreign, traced, None, sources).steps(traced.steps()))
}

/// A line for each store that a replay misses on its way to a failure of this kind.
fn missed(traced: &Traced<'_>, kind: FailureKind) -> Vec<String> {
    let failures = traced.explored().map_or(&[][..], |explored| &explored.found.failures);
    let missed = failures.iter().find(|found| found.kind == kind).map(missed_stores).unwrap_or_default();
    missed.into_values().map(|text| format!("weak memory: {text}")).collect()
}

/// Whether atomicity may explain a failure of this kind.
fn has_pairs(kind: FailureKind) -> bool {
    use FailureKind::{DataRace, DeadlockJoin, DeadlockLock, DeadlockSelf, Livelock};
    !matches!(kind, DataRace | DeadlockJoin | DeadlockLock | DeadlockSelf | Livelock)
}

/// `unmapped` are the failure's steps with their own sites, in place of the user's calls. `calls` have the package's calls in
/// place of its dependencies' sites. `fatal` comes first.
fn interleavings(
    found: &FoundFailure,
    (unmapped, calls, fatal): (&[TakenStep], Option<&[TakenStep]>, Option<Violation>),
    (sources, passing): (&Sources<'_>, &Passing<'_>),
    protection: Option<&Protection<'_>>,
) -> Vec<(Violation, Interleaving)> {
    let steps = &without_rusts_own(found, unmapped, sources);
    let critical = found.critical.and_then(|number| usize::try_from(number).ok()?.checked_sub(1));
    // Within one call of a dependency, the fault would be that dependency's.
    let across_calls = |violation: &Violation| calls.filter(|calls| calls[violation.first].site != calls[violation.second].site);
    let mut violated = calls.map(|calls| likeliest(&by_calls(steps, calls), critical, passing)).unwrap_or_default();
    violated.retain(|violation| across_calls(violation).is_some());
    if violated.is_empty() {
        violated = likeliest(steps, critical, passing);
    }
    if critical.is_none() && steps.len() > LONG_STEPS {
        // In a long schedule, code that runs all the time is interleaved by any context switch.
        violated.sort_by_cached_key(|violation| steps.iter().filter(|step| step.site == steps[violation.first].site).count());
    }
    // A test's own variables mostly show what its library has let happen.
    let function = |violation: &Violation| sources.users_function(steps[violation.first].site?);
    violated.sort_by_key(|violation| !function(violation).is_some_and(|function| sources.is_from_library(function)));
    if let Some(fatal) = fatal {
        // A pair on the same memory says more than the thread's previous step.
        let own = violated.iter().position(|other| (other.remote, other.second) == (fatal.remote, fatal.second));
        let fatal = own.map_or(fatal, |n| violated.remove(n));
        violated.insert(0, fatal);
    }
    let described = |violation: Violation| {
        let shown = across_calls(&violation).unwrap_or(steps);
        let step = |at: usize| Step { operation: sources.verb(unmapped[at].site, steps[at].kind), ..Step::of(&shown[at], sources) };
        let [first, remote, second] = [violation.first, violation.remote, violation.second].map(step);
        let accesses = steps[violation.first].site.zip(steps[violation.second].site);
        let unprotected = protection.zip(accesses).map(|(protection, accesses)| protection.explain(accesses, first.variable.as_deref()));
        (violation, Interleaving { first, remote, second, unprotected })
    };
    violated.into_iter().map(described).collect()
}

/// For the use of something that another thread freed or destroyed: the user's last step before that, the end, and the use.
fn use_after_end(traced: &Traced<'_>, found: &FoundFailure) -> Option<Violation> {
    let thread =
        found.thread.filter(|_| matches!(found.kind, FailureKind::UseAfterFree | FailureKind::DoubleFree | FailureKind::Misuse))?;
    let (steps, records) = (found.minimized.as_ref()?, traced.records());
    // Steps have no addresses of synchronization objects. A step's number follows its first operation.
    let (end, _) = writes_before_use(thread, records).next()?;
    let after = end + 1 + records[end + 1..].iter().take_while(|record| record.origin().is_none()).count();
    let end = records[..after].iter().rev().find_map(|record| if let Record::Step(number) = *record { Some(number) } else { None })?;
    let is_own = |step: &TakenStep| step.thread == thread && step.site.is_some() && step.kind != EventKind::Fail.code();
    let remote = (end as usize).checked_sub(1).filter(|&at| steps.get(at).is_some_and(|step| step.thread != thread))?;
    let second = steps.iter().rposition(is_own).filter(|&at| at > remote)?;
    Some(Violation { first: steps[..remote].iter().rposition(is_own)?, remote, second })
}

/// A failure's steps, of which those access nothing that cannot be its cause: the bookkeeping of Rust's standard library for threads,
/// locks and reference counts, which every schedule interleaves, and all that follows the panic.
fn without_rusts_own(found: &FoundFailure, unmapped: &[TakenStep], sources: &Sources<'_>) -> Vec<TakenStep> {
    let in_library = |step: &TakenStep| step.site.and_then(|site| sources.position(site)).filter(|place| rust::is_library_file(place));
    let counts_panic =
        |step: &TakenStep| step.site.and_then(|site| sources.variable(site)).is_some_and(|name| name.ends_with("PANIC_COUNT"));
    let panic = unmapped.iter().position(|step| Some(step.thread) == found.thread && counts_panic(step)).unwrap_or(usize::MAX);
    let shown = |(at, (step, own)): (usize, (&TakenStep, &TakenStep))| {
        let is_internal = in_library(own).is_some_and(|place| own.kind.word().starts_with("atomic-") || place.contains("/std/src/"));
        TakenStep { range: step.range.filter(|_| at < panic && !is_internal && in_library(step).is_none()), ..step.clone() }
    };
    found.minimized.as_ref().unwrap_or(&found.steps).iter().zip(unmapped).enumerate().map(shown).collect()
}

fn critical(found: &FoundFailure, sources: &Sources<'_>) -> Option<Critical> {
    if found.comes_out {
        return Some(Critical::Never);
    }
    let (number, steps) = (usize::try_from(found.critical?).ok()?, found.minimized.as_ref()?);
    let step = number.checked_sub(1).and_then(|at| steps.get(at));
    Some(step.map_or(Critical::Start, |step| Critical::After { number, of: steps.len(), step: Step::of(step, sources) }))
}

/// The first step in the workspace after which the failure is certain. The critical one itself may be a choice within the runtime.
fn critical_of_task(found: &FoundFailure, story: &Story<'_>, sources: &Sources<'_>) -> Option<Critical> {
    let (from, steps) = (usize::try_from(found.critical?).ok().filter(|_| !found.comes_out)?, found.minimized.as_ref()?);
    let (number, step) = story.next_in_workspace(steps, from, sources)?;
    let step = Step::of(&step, sources);
    let step = story.verb(number).map_or_else(|| step.clone(), |verb| Step { operation: verb.to_owned(), variable: None, ..step.clone() });
    Some(Critical::After { number, of: steps.len(), step })
}
