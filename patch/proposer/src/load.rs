//! The patches for a repair that a stress load has confirmed. Its regions are known, so none are guessed; but there is no trace, only
//! pairs of accesses that conflicted at some time.

use std::collections::BTreeSet;

use model::conflict::{Hold, Side};
use model::constraint::{self, Constraint};
use model::ids::{SiteKey, ThreadId};
use model::report::FailureKind;

use crate::candidates::{Candidate, Evidence};
use crate::draft::{Case, Draft, listed};
use crate::evidence::code::Code;
use crate::evidence::effects::Effects;
use crate::evidence::observed::{Access, Acquisition, Conflict, Moment, Observed, Stack};
use crate::evidence::spans::joined;
use crate::evidence::suspect::{Region, Suspect};
use crate::explain;
use crate::involved::Involved;
use crate::locks::uses::{allocates, is_structor};
use crate::mechanisms::private::thread_keyword;
use crate::mechanisms::{publish, wrappers};
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::preprocessed::has_word;

pub struct Repair {
    /// Each with whether one mutex is held at both sides.
    pub conflicts: Vec<([Side; 2], bool)>,
    pub ran: Vec<SiteKey>,
    /// What must be atomic in the functions with conflicts, and in the other users of the data.
    pub regions: Vec<constraint::Region>,
    pub siblings: Vec<constraint::Region>,
    /// The static variables that carry nothing from one call to the next, by their qualified names.
    pub scratch: Vec<String>,
}

pub struct Proposed {
    pub accesses: Vec<Involved>,
    /// The best first.
    pub candidates: Vec<Candidate>,
    /// Why mechanisms do not fit.
    pub reasons: Vec<String>,
}

pub fn propose(code: &Code<'_>, repair: &Repair, is_over: &dyn Fn() -> bool) -> Proposed {
    let mut proposed = as_given(code, repair, is_over);
    for candidate in narrowed(code, repair).into_iter().flat_map(|narrow| as_given(code, &narrow, is_over).candidates) {
        if candidate.extent.is_some() && proposed.candidates.iter().all(|known| known.changes != candidate.changes) {
            proposed.candidates.push(candidate);
        }
    }
    proposed.candidates.sort_by_key(|candidate| candidate.is_last_resort);
    proposed
}

/// A hotfix may lock over foreign code, since its lock can be revoked. This has only its racing accesses to the members of one class in
/// place of its regions. Those of a function still share a section, unless a callback or a wait lies between them.
fn narrowed(code: &Code<'_>, repair: &Repair) -> Option<Repair> {
    let spans = joined(code, &mut Observed::default(), regions(code, &repair.regions));
    spans.iter().filter_map(|span| span.run(code)).find(|&run| code.calls_foreign(run))?;
    let owner = |side: &Side| Variable::of(code.sources, code.accessed(*stack(code, &side.stack).last()?)?)?.owner();
    let races = repair.conflicts.iter().filter(|(_, is_locked)| !is_locked);
    let class = races.clone().find_map(|(sides, _)| owner(&sides[0]))?;
    let conflicts = Vec::from_iter(races.filter(|(sides, _)| sides.iter().all(|side| owner(side) == Some(class))).cloned());
    let sites = BTreeSet::from_iter(conflicts.iter().flat_map(|(sides, _)| sides).filter_map(|side| side.stack.last().copied()));
    let regions = Vec::from_iter(sites.into_iter().map(|site| constraint::Region { from: site, to: site, iterates: false }));
    (!regions.is_empty()).then(|| Repair { conflicts, ran: repair.ran.clone(), regions, siblings: Vec::new(), scratch: Vec::new() })
}

fn as_given(code: &Code<'_>, repair: &Repair, is_over: &dyn Fn() -> bool) -> Proposed {
    let (mut observed, constraints) = (observed(code, repair), [Constraint::Exclusive(repair.regions.clone())]);
    let [regions, mut siblings] = [&repair.regions, &repair.siblings].map(|own| joined(code, &mut observed, regions(code, own)));
    let (observed, seen) = (&observed, Suspect { regions });
    let variables = seen.variables(code, observed);
    // No other thread has an object while it is made or ended, but they all have the globals.
    let is_alone = |function| is_structor(function) || variables.iter().any(|(variable, _)| allocates(code, function, *variable));
    let has_global = variables.iter().any(|(variable, _)| variable.is_global());
    siblings.retain(|region| has_global || !code.definition(region.head.0).is_some_and(is_alone));
    let whole = Suspect { regions: &seen.regions | &siblings };
    let accesses = explain::accesses(code, observed, Some(&seen));
    let is_split = !observed.conflicts.is_empty() && observed.races().next().is_none();
    let covers = |case: Option<&Case<'_>>, draft: &Draft<'_>| match case {
        // A mutex finds the other uses of its data in the source. An atomic variable would leave their updates in two steps.
        Some(case) => case.spared.is_empty() && (case.suspect == whole || (!is_split && !draft.runs.is_empty())),
        // These know no regions, so only a race that is gone can show that they are about this bug.
        None => !is_split,
    };
    let evidence = Evidence::new(code, observed, FailureKind::ExitStatus, &[], &constraints);
    let guesses = [whole.clone()].into_iter().chain((seen != whole).then_some(seen)).collect();
    let (mut candidates, reasons) = evidence.candidates_for(guesses, &covers, is_over);
    let (case, written) = (Case::new(code, observed, whole.clone()), |draft| evidence.candidate(None, draft).ok());
    candidates.splice(..0, thread_local(code, &whole, &repair.scratch).or_else(|| wrappers::test_result(&case)).and_then(written));
    candidates.extend(publish::fill_first(&case).and_then(written));
    for candidate in &mut candidates {
        let why = candidate.explanation.strip_prefix(&explain::sentence(&candidate.accesses)).unwrap_or(&candidate.explanation);
        candidate.explanation = (sentence(&accesses) + why.trim_start()).replace("the test shows", "the load shows");
    }
    Proposed { accesses, candidates, reasons }
}

/// It names no order, since none is known.
fn sentence(accesses: &[Involved]) -> String {
    let told = |own: &Involved| format!("{} in {} ({})", own.action, own.stack[0].function, own.stack[0].place);
    if let [one, other] = accesses {
        format!("Under the load, one thread {} and another {}. ", told(one), told(other))
    } else {
        String::new()
    }
}

fn regions(code: &Code<'_>, regions: &[constraint::Region]) -> Vec<Region> {
    regions.iter().filter_map(|region| Region::of(code, region)).collect()
}

fn stack(code: &Code<'_>, sites: &[SiteKey]) -> Stack {
    sites.iter().filter_map(|site| code.sites.get(site).copied()).collect()
}

fn observed(code: &Code<'_>, repair: &Repair) -> Observed {
    let (mut observed, mut mutexes) = (Observed::default(), Vec::new());
    observed.reached = stack(code, &repair.ran).into_iter().collect();
    observed.ran = observed.reached.iter().map(|point| point.0).collect();
    for (sides, is_locked) in repair.conflicts.iter().filter(|(sides, _)| sides.iter().all(|side| !stack(code, &side.stack).is_empty())) {
        let accesses = sides.each_ref().map(|Side { stack: sites, effect, held }| {
            let held =
                held.iter().map(|hold| acquisition(code, &mut observed.acquisitions, hold, number(&mut mutexes, hold.mutex))).collect();
            let (stack, writes, is_atomic) = (stack(code, sites), effect.writes(), effect.is_atomic());
            number(&mut observed.accesses, Access { stack, writes, is_atomic, sync: None, held, origin: Stack::new() })
        });
        let conflict = Conflict { accesses, is_locked: *is_locked, is_sync: false };
        let moments = [0, 1].map(|n| Moment { time: n, step: 0, thread: ThreadId::new(n + 1), access: accesses[n] });
        observed.failing.extend(observed.conflicts.insert(conflict).then_some((conflict, moments)));
    }
    observed
}

/// The index of an entry, which is added if it is new.
fn number<T: PartialEq>(all: &mut Vec<T>, entry: T) -> usize {
    all.iter().position(|known| *known == entry).unwrap_or_else(|| {
        all.push(entry);
        all.len() - 1
    })
}

fn acquisition(code: &Code<'_>, all: &mut Vec<Acquisition>, hold: &Hold, mutex: usize) -> usize {
    let own = stack(code, &hold.stack);
    all.iter().position(|known| known.stack == own).unwrap_or_else(|| {
        let (callers, releases) = (&own[..own.len().saturating_sub(1)], stack(code, &hold.releases));
        code.note_traced(&releases, Effects::RELEASES);
        let releases: BTreeSet<Stack> = releases.into_iter().map(|release| [callers, &[release]].concat()).collect();
        all.push(Acquisition { stack: own, releases, mutex, is_shared: hold.is_shared, waits: false });
        all.len() - 1
    })
}

/// Gives each thread its own scratch variables. Unlike locals, they keep their first values, and need no room on the stack.
fn thread_local<'a>(code: &Code<'a>, suspect: &Suspect, scratch: &[String]) -> Option<Draft<'a>> {
    let functions: BTreeSet<usize> = suspect.regions.iter().map(|region| region.head.0).filter(|_| !scratch.is_empty()).collect();
    let (keyword, mut edits, mut names) = (thread_keyword(code, *functions.first()?), Edits::default(), Vec::new());
    let is_scratch = |name: &str| scratch.iter().any(|qualified| has_word(qualified, name));
    let items = functions.iter().filter_map(|&f| code.definition(f)).flat_map(|function| function.descendants());
    let variables =
        items.filter(|item| item.is("identifier") && is_scratch(item.text())).filter_map(|item| Variable::of(code.sources, item));
    for variable in variables.filter(|variable| variable.is_global()) {
        let is_whole = Variable::all_of(variable.declaration).iter().all(|other| is_scratch(other.name.text()));
        let storage = variable.declaration.children().into_iter().find(|part| is_whole && part.text() == "static")?;
        edits.replace(storage, format!("static {keyword}"));
        names.push(variable.name.text());
    }
    let why = "No value is carried from one call to the next, so the threads need not share this memory.".to_owned();
    (!names.is_empty()).then(|| Draft::new(format!("Give each thread its own {}", listed(names)), why, edits))
}
