//! The project's other tests: none that passed may fail with a patch.
//!
//! They are the other cases of the test program, and the tests of the build directory that it lies in. Each runs once, and those with
//! threads get a short search. A failure counts if a longer search without the patch finds none.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use explorer::strategy::config::Name;
use explorer::target::machine::{Machine, Pace};
use explorer::target::setup::{End, Setup};
use explorer::target::watch::{Explored, Limits};
use judge::{Refusal, Rule};
use model::memory::MemoryModel;
use model::report::Build;

use super::workspace::{Overlay, Warnings, Workspace};
use crate::api;
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::build::gated::{Gated, Subject};
use crate::check::budget::Budget;
use crate::check::exploration::{self, is_failure};
use crate::check::parts::Joined;
use crate::check::plan::{Goal, Observations};
use crate::check::runner::Runner;
use crate::check::search;
use crate::fix::searches::Conditions;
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

/// How many other tests were tried with a patch.
#[derive(Clone, Copy, Default)]
pub(super) struct Tried {
    pub(super) passed: usize,
    /// Those for which there was no time or room, or whose fixture failed.
    pub(super) left: usize,
}

/// A test program without and with the patch.
type Builds<'a> = [Runner<'a>; 2];

/// The patched builds of other programs, which are of no further use.
#[derive(Default)]
struct Made(Vec<Arc<Gated>>);

impl Drop for Made {
    fn drop(&mut self) {
        self.0.iter().for_each(|gated| gated.remove());
    }
}

/// `before` is the program without any patch, and `patched` has the `overlay`.
pub(super) fn check(
    before: &Subject,
    patched: &Runner<'_>,
    overlay: &Overlay,
    conditions: Conditions<'_>,
) -> Result<Result<Tried, Refusal>, Failure> {
    let suite = Suite::around(&before.program, conditions.arguments, conditions.limits.stop);
    let mut fixtures = suite.fixtures();
    let tried = run_all((&suite, &mut fixtures), before, patched, overlay, conditions);
    fixtures.clean_up(&suite.helpers, conditions.observer);
    let Ok(Ok(tried)) = tried else { return tried };
    (conditions.observer)(Event::Judging);
    Ok(generated(before, overlay, conditions).map_or(Ok(tried), Err))
}

fn run_all<'s>(
    (suite, fixtures): (&'s Suite, &mut Prepared<'s>),
    before: &Subject,
    patched: &Runner<'_>,
    overlay: &Overlay,
    conditions: Conditions<'_>,
) -> Result<Result<Tried, Refusal>, Failure> {
    let own = before.program.canonicalize().unwrap_or_default();
    let (mut programs, mut tried) = (BTreeMap::<&Path, Option<Builds<'_>>>::new(), Tried::default());
    let (cases, mut searched) = (&suite.others, 0);
    let mut made = Made::default();
    for (number, case) in cases.iter().enumerate() {
        let is_own = case.program.canonicalize().is_ok_and(|program| program == own);
        let has_room = is_own || programs.contains_key(&*case.program) || programs.values().flatten().count() <= MOST_PROGRAMS;
        if number >= MOST_RUN || !has_room || (conditions.limits.stop)() || conditions.rounds.is_over() {
            tried.left += 1;
            continue;
        }
        (conditions.observer)(Event::Testing { ended: number, tests: cases.len().min(MOST_RUN) });
        if !programs.contains_key(&*case.program) {
            let own = is_own.then(|| Runner::build(before.clone(), Build::Original, &[], conditions.limits, &|_| ())).transpose()?;
            match own.map_or_else(|| built(case, overlay, conditions.limits), |own| Ok(Some([own, patched.clone()]))) {
                Ok(builds) => {
                    made.0.extend(builds.iter().filter(|_| !is_own).map(|[_, patched]| Arc::clone(&patched.gated)));
                    programs.insert(&case.program, builds);
                }
                Err(why) => return Ok(Err(Refusal::new(Rule::OtherClients, format!("{why}, in the test {}", case.name)))),
            }
        }
        let Some([before, after]) = &programs[&*case.program] else { continue };
        fixtures.prepare(case, &suite.helpers, conditions.limits.stop);
        if fixtures.lacks(case).is_some() {
            tried.left += 1;
            continue;
        }
        let (seed, budget) = (conditions.rounds.seed, Budget::new(if searched < MOST_SEARCHED { SCHEDULES } else { 1 }, TIME));
        let setup = Setup::new(Name::Pos, seed, Machine::from(Pace::Timely)).until(End::FirstFailure).unsimplified();
        let mut seen = Observations::new(Goal::Neighbor, setup.clone(), MemoryModel::Sequential);
        let explored = case.surroundings.enter(|| search::resume(&running(after, case, &setup, budget), &mut seen));
        // A test that the gate cannot run says nothing.
        let Ok(Joined { explored, .. }) = explored else { continue };
        searched += usize::from(seen.steps.len() > 1);
        let unpatched = || running(before, case, &setup, Budget::new(SCHEDULES * u64::from(EFFORT), TIME * EFFORT)).run();
        let passes = |explored: &Explored| explored.counts.schedules > explored.counts.cut && !exploration::fails(explored);
        match explored.found.failures.iter().find(|found| is_failure(found)) {
            Some(found) if case.surroundings.enter(unpatched).is_ok_and(|explored| passes(&explored)) => {
                let message = format!("makes the test {} fail ({}: {}), which passes without it", case.name, found.kind, found.message);
                return Ok(Err(Refusal::new(Rule::OtherClients, message)));
            }
            _ => tried.passed += usize::from(passes(&explored)),
        }
    }
    Ok(Ok(tried))
}

/// A generated scenario of the patched type that passes only without the patch.
fn generated(before: &Subject, overlay: &Overlay, conditions: Conditions<'_>) -> Option<Refusal> {
    let apply = |subject: &Subject| {
        let workspace =
            Workspace::open(subject, &subject.extracted(&|_| ()).ok()?).ok().filter(|workspace| workspace.can_build(overlay))?;
        workspace.compile(overlay, Warnings::Own).ok()?.ok()
    };
    let patch = api::Patch { program: before, edited: overlay.keys().map(Path::new).collect(), apply: &apply };
    let is_over = || conditions.rounds.is_over() || (conditions.limits.stop)();
    let broken = api::regressions(&patch, conditions.rounds.seed, conditions.limits.stop, &is_over).into_iter().next()?;
    let message = format!("breaks a generated scenario that passes without it: {}\n    {}", broken.title, broken.scenario.join("\n    "));
    Some(Refusal::new(Rule::OtherClients, message))
}

/// `None` if the program cannot be explored, or has no edited file. The error says why it does not build with the patch.
fn built(case: &Case, overlay: &Overlay, limits: Limits) -> Result<Option<Builds<'static>>, String> {
    let build = |subject| Runner::build(subject, Build::Original, &[], limits, &|_| ());
    let opened = || {
        let subject = Subject::open(&case.program, &case.arguments, &|_| ()).ok().filter(|subject| subject.plan.is_none())?;
        let workspace =
            Workspace::open(&subject, &subject.extracted(&|_| ()).ok()?).ok().filter(|workspace| workspace.can_build(overlay))?;
        Some((workspace.compile(overlay, Warnings::Own).ok()?, build(subject).ok()?))
    };
    let Some((patched, before)) = opened() else { return Ok(None) };
    Ok(Some([before, build(patched?).map_err(|failure| super::workspace::unlinked(&failure))?]))
}

/// A build as one of its tests runs it.
fn running<'a>(build: &Runner<'a>, case: &'a Case, setup: &Setup, budget: Budget) -> Runner<'a> {
    let limits = Limits { step: budget.time.unwrap_or(TIME), ..build.limits };
    Runner { arguments: &case.arguments, limits, observer: &|_| (), ..build.asking(setup.clone()) }.within(budget)
}
