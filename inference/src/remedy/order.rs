//! Proposes ordering constraints that hold in all passing executions, but not in a failing one.

use std::collections::BTreeSet;

use model::constraint::Constraint;
use model::ids::{FunctionId, SiteKey};
use predictor::ordered::Gather;

use super::execution::{Event, Execution};

/// So many uses after a teardown are looked at.
const MOST_LATE: usize = 16;

/// Initialization before use, then last use before teardown, then any other access before a write. `continued` is the failing
/// execution with what its threads would have done next.
#[must_use]
pub fn orders([failing, continued]: [&Execution; 2], critical: u32, passing: &[Execution]) -> Vec<Constraint> {
    let (mut ranked, mut seen) = (BTreeSet::new(), BTreeSet::new());
    for (run, (earlier, later)) in conflicts(passing) {
        if seen.insert((run.sites(earlier.at).collect::<Vec<_>>(), run.sites(later.at).collect::<Vec<_>>()))
            && let Some((step, constraint)) = first(run, earlier, later, failing, passing)
        {
            ranked.insert((if earlier.writes { 0 } else { 3 }, step.abs_diff(critical), constraint));
        }
    }
    // A teardown is a write after which no passing execution has another thread at that memory.
    let followed: BTreeSet<SiteKey> =
        conflicts(passing).filter(|(_, (earlier, _))| earlier.writes).flat_map(|(run, (earlier, _))| run.sites(earlier.at)).gather();
    let is_teardown = |site: &SiteKey| !followed.contains(site) && passing.iter().any(|run| run.first.contains_key(site));
    let tears = |run: &Execution, write: &Event| run.sites(write.at).find(is_teardown).filter(|_| write.writes);
    for (write, late) in continued.conflicts.iter().filter(|(write, _)| tears(continued, write).is_some()).take(MOST_LATE) {
        // One wait before a whole teardown spares a search for each of its writes.
        let is_beside = |other: &&Event| (other.thread, other.epoch) == (write.thread, write.epoch);
        let beside = continued.conflicts.iter().filter(|(used, _)| used.thread == late.thread).map(|(_, other)| other).filter(is_beside);
        for (rank, writes) in [(1, beside.chain([write]).collect()), (2, vec![write])] {
            let teardown: Vec<_> = writes.into_iter().filter_map(|write| Some((write, tears(continued, write)?))).collect();
            ranked.extend(all(continued, &teardown, late, passing).map(|constraint| (rank, late.step.abs_diff(critical), constraint)));
        }
    }
    ranked.into_iter().map(|(.., constraint)| constraint).collect()
}

fn conflicts(runs: &[Execution]) -> impl Iterator<Item = (&Execution, &(Event, Event))> {
    runs.iter().flat_map(|run| run.conflicts.iter().map(move |conflict| (run, conflict)))
}

/// The order of two events of a passing run, between the innermost sites that tell the failing run from all passing ones, with the step
/// that breaks it.
fn first(run: &Execution, earlier: &Event, later: &Event, failing: &Execution, passing: &[Execution]) -> Option<(u32, Constraint)> {
    let broken_at = |run: &Execution, (first, then): (SiteKey, SiteKey)| {
        run.first.get(&then).filter(|&then| run.first.get(&first).is_none_or(|first| first >= then)).map(|&(_, step)| step)
    };
    let pairs = run.sites(earlier.at).flat_map(|first| run.sites(later.at).map(move |then| (first, then)));
    pairs.filter(|&pair| passing.iter().all(|run| broken_at(run, pair).is_none())).find_map(|(first, then)| {
        Some((broken_at(failing, (first, then))?, Constraint::First { first, then: waiting_place(run, later, then) }))
    })
}

/// Where to wait for `site`, which is on the stack of `event`: before the locks that the other thread may need.
fn waiting_place(run: &Execution, event: &Event, site: SiteKey) -> SiteKey {
    let mut around = run.stack(event.at).skip_while(|&at| run.site(at) != site);
    around.find_map(|at| run.stack(event.unlocked).find(|taken| taken.frame == at.frame)).map_or(site, |at| run.site(at))
}

/// The first write of a teardown waits for the threads that run the same function as the one that came late.
fn all(failing: &Execution, teardown: &[(&Event, SiteKey)], late: &Event, passing: &[Execution]) -> Option<Constraint> {
    let &(write, start) = teardown.iter().min_by_key(|(write, _)| write.number)?;
    let sites: BTreeSet<SiteKey> = teardown.iter().map(|&(_, site)| site).gather();
    let root = failing.frames[failing.stack(late.at).last()?.frame].function;
    let in_root = |run: &Execution, event: &Event| {
        run.stack(event.at).last().filter(|at| run.frames[at.frame].function == root).map(|at| run.site(at))
    };
    if in_root(failing, write).is_some() {
        return None;
    }
    let in_time = conflicts(passing).filter(|(run, (_, later))| run.sites(later.at).any(|site| sites.contains(&site)));
    let uses: BTreeSet<SiteKey> = in_time.filter_map(|(run, (earlier, _))| in_root(run, earlier)).chain(in_root(failing, late)).gather();
    let creations = creations(passing.iter().chain([failing]), root)?;
    Some(Constraint::All { creations, uses: uses.into_iter().collect(), then: waiting_place(failing, write, start) })
}

/// For each thread that runs `root`, the innermost call that creates no other kind of thread.
fn creations<'a>(runs: impl Iterator<Item = &'a Execution>, root: FunctionId) -> Option<Vec<SiteKey>> {
    let threads = runs.flat_map(|run| run.threads.values().filter_map(move |thread| Some((thread.root?, run.sites(thread.creator?.1)))));
    let (own, others): (Vec<_>, Vec<_>) = threads.partition(|(function, _)| *function == root);
    let shared: BTreeSet<SiteKey> = others.into_iter().flat_map(|(_, sites)| sites).gather();
    let calls: Option<BTreeSet<SiteKey>> = own.into_iter().map(|(_, mut sites)| sites.find(|site| !shared.contains(site))).collect();
    Some(calls?.into_iter().collect())
}
