//! The project's other tests: none may newly fail or race with a patch, or on one thread print something else.
//!
//! They are the other cases of the test program, and the tests of the build directory that it lies in. Each runs once, and those with
//! threads get a short search. A failure or a race counts if a longer search without the patch finds none.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use explorer::protocol::machine::{Machine, Pace};
use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::{Explored, Limits};
use explorer::select::config::Name;
use judge::{Refusal, Rule};
use model::memory::MemoryModel;
use model::prediction::direction::LONG_STEPS;
use model::report::Build;
use proposer::change::decode;
use report::bugs::{Client, ClientKind, Shown};

use super::lines::Lines;
use super::overlapped::Overlaps;
use super::races::{self, Edited};
use super::reading::Basis;
use super::workspace::{Overlay, Warnings, Workspace};
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::starts::without_overlap;
use crate::base::wording::counted;
use crate::build::gated::{Subject, Temporary};
use crate::check::budget::Budget;
use crate::check::exploration::{self, is_failure};
use crate::check::parts::Joined;
use crate::check::plan::{Goal, Observations};
use crate::check::runner::Runner;
use crate::check::search;
use crate::repair::searches::Conditions;
use crate::suite::{Case, Prepared, Suite};

/// So many other programs are built with the patch, so many tests are run, and so many are searched.
const MOST_PROGRAMS: usize = 3;
const MOST_RUN: usize = 100;
const MOST_SEARCHED: usize = 12;
/// The schedules of one search, and its safety limit.
const SCHEDULES: u64 = 200;
const TIME: Duration = Duration::from_secs(3);
/// The search without the patch is so many times as long.
const EFFORT: u32 = 5;

/// A test program without and with the patch.
type Builds<'a> = [Runner<'a>; 2];

/// The original, with the functions that the patch changes in it.
type Changed<'a> = (&'a Basis, &'a BTreeSet<String>);

/// Returns why a test refuses the patch, and adds all else to what was `shown`.
pub(super) fn check(
    basis: Changed<'_>,
    patched: Edited<'_, '_>,
    conditions: Conditions<'_>,
    results: (&mut Shown, &mut Lines, &mut Overlaps<'_>),
) -> Result<Option<Refusal>, Failure> {
    let (program, arguments) = (&basis.0.subject.program, without_overlap(conditions.arguments));
    let mut suite = Suite::around(program, arguments, conditions.limits.stop);
    // An execution with overlapped calls ends soon after them, so the test as it is written has yet to run.
    if arguments != conditions.arguments {
        let whole = Case::of_program(program.display().to_string(), program.clone(), conditions.surroundings.clone());
        suite.others.insert(0, Case { arguments: arguments.to_vec(), ..whole });
    }
    let mut fixtures = suite.fixtures();
    let refusal = run_all((&suite, &mut fixtures), basis, patched, conditions, results);
    fixtures.clean_up(&suite.helpers, conditions.observer);
    refusal
}

fn run_all<'s>(
    (suite, fixtures): (&'s Suite, &mut Prepared<'s>),
    (basis, changed): Changed<'_>,
    (patched, overlay): Edited<'_, '_>,
    conditions: Conditions<'_>,
    (shown, lines, overlaps): (&mut Shown, &mut Lines, &mut Overlaps<'_>),
) -> Result<Option<Refusal>, Failure> {
    let (before, unedited) = (&basis.subject, &Overlay::new());
    let own = before.program.canonicalize().unwrap_or_default();
    let (mut programs, mut left) = (BTreeMap::<&Path, Option<Builds<'_>>>::new(), 0_usize);
    let (cases, mut searched) = (&suite.others, 0);
    let mut made = Temporary::default();
    for (number, case) in cases.iter().enumerate() {
        let is_own = case.program.canonicalize().is_ok_and(|program| program == own);
        let has_room = is_own || programs.contains_key(&*case.program) || programs.values().flatten().count() <= MOST_PROGRAMS;
        if number >= MOST_RUN || !has_room || (conditions.limits.stop)() || conditions.rounds.is_over() {
            left += 1;
            continue;
        }
        (conditions.observer)(Event::Testing { ended: number, tests: cases.len().min(MOST_RUN) });
        if !programs.contains_key(&*case.program) {
            let own = is_own.then(|| Runner::build(before.clone(), Build::Original, &[], conditions.limits, &|_| ())).transpose()?;
            match own
                .map_or_else(|| built(case, overlay, conditions.limits, conditions.rounds.jobs), |own| Ok(Some([own, patched.clone()])))
            {
                Ok(builds) => {
                    builds.iter().filter(|_| !is_own).for_each(|[_, patched]| made.add(&patched.gated));
                    programs.insert(&case.program, builds);
                }
                Err(why) => return Ok(Some(Refusal::new(Rule::OtherClients, format!("{why}, in the test {}", case.name)))),
            }
        }
        let Some([before, after]) = &programs[&*case.program] else { continue };
        fixtures.prepare(case, &suite.helpers, conditions.limits.stop);
        if fixtures.lacks(case).is_some() {
            left += 1;
            continue;
        }
        let (seed, budget) = (conditions.rounds.seed, Budget::new(if searched < MOST_SEARCHED { SCHEDULES } else { 1 }, TIME));
        let setup =
            Setup { outcomes: true, ..Setup::new(Name::Pos, seed, Machine::from(Pace::Timely)).until(End::FirstFailure).unsimplified() };
        let mut seen = Observations::new(Goal::Neighbor, setup.clone(), MemoryModel::Sequential);
        let explored = search::resume(&running(after, case, &setup, budget), &mut seen);
        searched += usize::from(seen.steps.len() > 1);
        let longer = Budget::new(SCHEDULES * u64::from(EFFORT), TIME * EFFORT);
        let [before, after] = [running(before, case, &setup, longer), running(after, case, &setup, budget)]
            .map(|own| Runner { end: conditions.rounds.end, ..own });
        let versions = [(&before, if is_own { &basis.overlay } else { unedited }), (&after, overlay)];
        let compared = explored.and_then(|Joined { explored, .. }| Ok((difference(case, versions, changed, &explored)?, explored)));
        let explored = match compared {
            Ok((None, explored)) => explored,
            Ok((refusal, _)) => return Ok(refusal),
            // A test that the gate cannot run in either version says nothing.
            Err(_) if before.run().is_err() => {
                left += 1;
                continue;
            }
            Err(failure) => {
                return Ok(Some(Refusal::new(Rule::NotJudged, format!("cannot be compared in the test {}: {}", case.name, failure.what))));
            }
        };
        if passes(&explored) {
            shown.clients.push(Client::new(ClientKind::OtherTest, &case.name, explored.counts.schedules));
            let trace = || after.trace(&setup.times(1)).map(|(_, trace)| trace).unwrap_or_default();
            lines.add(&after.subject, std::iter::once_with(trace))?;
            if let Some(refusal) = overlaps.check([&before.subject, &after.subject], &case.arguments, &case.surroundings, case.is_serial) {
                return Ok(Some(refusal));
            }
        } else {
            left += 1;
        }
    }
    shown.left_out.extend((left > 0).then(|| counted(left, "other test")));
    shown.left_out.extend((!sandbox::is_on() && !cases.is_empty()).then(|| "the comparison of output, which needs the sandbox".to_owned()));
    Ok(None)
}

fn passes(explored: &Explored) -> bool {
    explored.counts.schedules > explored.counts.cut && !exploration::fails(explored)
}

/// What a test does only with the patch, with which it was `explored`.
fn difference(
    case: &Case,
    versions @ [(before, _), (after, overlay)]: [Edited<'_, '_>; 2],
    changed: &BTreeSet<String>,
    explored: &Explored,
) -> Result<Option<Refusal>, Failure> {
    if let Some(found) = explored.found.failures.iter().find(|found| is_failure(found)) {
        let message = format!("makes the test {} fail ({}: {}), which passes without it", case.name, found.kind, found.message);
        return Ok(passes(&before.run()?).then(|| Refusal::new(Rule::OtherClients, message)));
    }
    if !passes(explored) {
        // A test that is merely slow does not end in a part of that time.
        let brief = || before.within(Budget::new(1, TIME / EFFORT)).search(&before.setup().times(1).cut_at(LONG_STEPS as u64));
        let message = format!("may add an endless loop: the test {} ends only without it", case.name);
        return Ok(passes(&brief()?).then(|| Refusal::new(Rule::NotJudged, message)));
    }
    if explored.threads <= 1 {
        return Ok(other_output(case, before, overlay, explored));
    }
    let seek = |runner: &Runner<'_>| runner.search(&Setup { races: true, ..runner.setup().until(End::Strategy) });
    let race = races::added(versions, changed, &seek(after)?, |_| before.budget(), |budget| seek(&before.within(budget)))?;
    let message = |race: &Refusal| format!("breaks the test {}, to which it {}", case.name, race.message);
    Ok(race.map(|race| Refusal::new(Rule::OtherClients, message(&race)).at(race.lines)))
}

/// Refuses a patch with which a test of one thread prints something else, if the original's output is shown to be stable.
fn other_output(case: &Case, before: &Runner<'_>, overlay: &Overlay, explored: &Explored) -> Option<Refusal> {
    let printed = |runner: &Runner<'_>| Some(runner.search(&runner.setup().times(1)).ok()?.found.outcomes.first()?.identity);
    let original = printed(before).filter(|own| explored.found.outcomes.first().is_some_and(|new| new.identity != *own))?;
    // Times and addresses differ between plain runs, and numbers of lines once a file begins with one more.
    let plain = || case.plain_run().result(TIME, before.limits.stop);
    let is_stable = plain().is_some_and(|first| (0..2).all(|_| plain() == Some(first)));
    let shifted = overlay
        .keys()
        .filter_map(|path| Some((path.clone(), format!("\n{}", decode(&std::fs::read(path).ok()?).trim_start_matches('\u{feff}')))));
    let [_, control] = is_stable.then(|| built(case, &shifted.collect(), before.limits, 1))?.ok()??;
    let mut made = Temporary::default();
    made.add(&control.gated);
    let message = format!("changes the output of the single-threaded test {}", case.name);
    (printed(&running(&control, case, &before.setup, before.budget()))? == original).then(|| Refusal::new(Rule::Behavior, message))
}

/// `None` if the program cannot be explored, or has no edited file. The error says why it does not build with the patch.
fn built(case: &Case, overlay: &Overlay, limits: Limits, jobs: usize) -> Result<Option<Builds<'static>>, String> {
    let build = |subject| Runner::build(subject, Build::Original, &[], limits, &|_| ());
    let opened = || {
        let subject = Subject::open(&case.program, &case.arguments, &|_| ()).ok().filter(|subject| subject.plan.is_none())?;
        let workspace =
            Workspace::open(&subject, &subject.extracted(&|_| ()).ok()?, jobs).ok().filter(|workspace| workspace.can_build(overlay))?;
        Some((workspace.compile(overlay, Warnings::Own).ok()?, build(subject).ok()?))
    };
    let Some((patched, before)) = opened() else { return Ok(None) };
    Ok(Some([before, build(patched?).map_err(|failure| super::workspace::unlinked(&failure))?]))
}

/// A build as one of its tests runs it.
fn running<'a>(build: &Runner<'a>, case: &'a Case, setup: &Setup, budget: Budget) -> Runner<'a> {
    let limits = Limits { step: budget.time.unwrap_or(TIME), ..build.limits };
    Runner { arguments: &case.arguments, limits, observer: &|_| (), ..build.asking(setup.clone()) }
        .inside(case.surroundings.clone())
        .within(budget)
}
