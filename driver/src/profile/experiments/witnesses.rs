//! Repairs one test's *witnesses*: pairs of calls that fail only when they overlap. One that has a contract counts as repaired only if its
//! calls pass the same search with its lock. Otherwise its first lock is kept as a guard: the calls may have two faults.

use std::collections::BTreeSet;
use std::path::PathBuf;

use inference::overlap::callbacks::narrow_first;
use inference::overlap::covered::Covered;
use inference::overlap::parties::entries;
use inference::witness::StoredWitness;
use model::evidence::Evidence;
use model::overlap::Request;
use model::plan::Plan;
use model::report::Build;

use crate::base::error::Failure;
use crate::base::input;
use crate::base::wording::pasted;
use crate::build::extracted::extracted;
use crate::build::gated::{Subject, joined};
use crate::build::sources::Sources;
use crate::build::witnessed::{located, program_name};
use crate::check::conclusion;
use crate::check::explanation::Explanation;
use crate::infer;
use crate::overlap::stage::Findings;
use crate::overlap::trial::{Bench, Searched, Shown};
use crate::overlap::{Contract, Witness};
use crate::project::overlapped::OverlappedTest;
use crate::project::{Project, environment};
use crate::repair::parts::Part;
use crate::repair::progress::{Judge, Repair, State};

type Found = (Witness, Shown);
/// An entry of a lock, with the number of its witness.
type Entry = (usize, StoredWitness);

/// A witness, and what became of it.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The two calls.
    pub witness: Witness,
    /// What went wrong, and where.
    pub failure: String,
    /// Its schedule.
    pub schedule: PathBuf,
    /// The command that replays that.
    pub replay: String,
    /// Whether a lock was stored for it.
    pub is_repaired: bool,
    /// Whether that is a precaution, since it is a guess that threads make the calls at the same time.
    pub is_precaution: bool,
}

/// Overlapped calls as the judge of the locks for some witnesses of one class.
struct Overlaps<'a> {
    bench: &'a Bench,
    found: &'a [&'a Found],
}

/// A witness that its lock leaves gets the next dearer one, or is given up. Either changes the plan for the others.
struct Locking<'a> {
    overlaps: Overlaps<'a>,
    parts: Vec<Part>,
    /// For each witness, the locks that it has not had.
    fallbacks: Vec<std::vec::IntoIter<Vec<StoredWitness>>>,
}

impl Overlaps<'_> {
    /// The witnesses whose calls do not pass with these entries.
    fn search(&self, parts: &mut [Part], entries: &[Entry]) -> Result<BTreeSet<usize>, Failure> {
        let mut left = BTreeSet::from_iter(entries.iter().map(|(at, _)| *at));
        if !left.is_empty()
            && !self.is_stopped()
            && let Some(repaired) = with_repairs(self.bench, parts, entries)?
        {
            left.retain(|&at| !matches!(repaired.search_again(&self.found[at].1), Ok(Searched::Clean)));
            repaired.gated.remove();
        }
        Ok(left)
    }
}

impl Judge for Overlaps<'_> {
    /// The result of [`Self::search`]. The build itself is not kept.
    type Build = BTreeSet<usize>;
    type Class = usize;

    fn left(&self, left: &BTreeSet<usize>) -> Result<Vec<usize>, Failure> {
        Ok(left.iter().copied().collect())
    }

    fn is_stopped(&self) -> bool {
        (self.bench.limits.stop)()
    }
}

impl<'a> Repair for Locking<'a> {
    type Judge = Overlaps<'a>;
    type Candidate = Entry;

    fn judge(&self) -> &Overlaps<'a> {
        &self.overlaps
    }

    fn attempt(&mut self, state: &State<Self>, open: &[usize]) -> Result<Option<State<Self>>, Failure> {
        let mut added = Vec::from_iter(state.added.iter().filter(|(at, _)| !open.contains(at)).cloned());
        added.extend(open.iter().flat_map(|&at| self.fallbacks[at].next().into_iter().flatten().map(move |entry| (at, entry))));
        Ok(Some(State { build: self.overlaps.search(&mut self.parts, &added)?, added }))
    }
}

impl Finding {
    /// The failure with its two calls.
    #[must_use]
    pub fn title(&self) -> String {
        format!("{} in {}", self.failure, self.witness.title())
    }
}

/// Locks the witnesses that have a contract. `profiled` is the project that has the test's profile.
pub(super) fn repair(profiled: &Project, findings: &Findings<'_>) -> Result<Vec<Finding>, Failure> {
    let allowed = findings.found.iter().filter(|(_, shown)| shown.contract != Contract::Unknown);
    let (guessed, meant): (Vec<&Found>, Vec<&Found>) = allowed.partition(|(_, shown)| shown.is_precaution);
    // Each repair must do without the guards.
    let mut done = search(profiled, findings, &meant)?;
    done.extend(search(profiled, findings, &guessed)?);
    Ok(done)
}

/// Gives a guard to each other witness, without a build or a search. They may be very many, and their calls may go wrong under any lock.
pub(super) fn guard(profiled: &Project, findings: &Findings<'_>) -> Result<Vec<Finding>, Failure> {
    let bench = &Bench { end: None, ..findings.bench.clone() };
    let (sources, mut done, mut new) = (Sources::of(&bench.subject, &|_| ()), Vec::new(), Vec::new());
    for found @ (witness, shown) in findings.found.iter().filter(|(_, shown)| shown.contract == Contract::Unknown) {
        let finding = described(bench, findings.folder(shown)?, (witness, shown), &sources)?;
        new.extend(tries(findings, found, &finding, locks(findings, shown)).remove(0));
        done.push(Finding { is_repaired: true, ..finding });
    }
    let libraries =
        Vec::from_iter(bench.subject.linked.iter().filter(|linked| linked.is_library()).map(|linked| Project::of(&linked.path)));
    store(profiled, &libraries, &new).map(|()| done)
}

/// The locks that may repair a witness.
fn locks(findings: &Findings<'_>, shown: &Shown) -> Vec<Vec<StoredWitness>> {
    entries(findings.code, findings.survey, (findings.candidates, findings.promises), (&shown.question.pair, &shown.controls))
}

/// Those to try, the cheapest first.
fn tries(findings: &Findings<'_>, (witness, shown): &Found, finding: &Finding, own: Vec<Vec<StoredWitness>>) -> Vec<Vec<StoredWitness>> {
    let mut own = narrow_first(own, &shown.controls);
    for entry in own.iter_mut().flatten() {
        entry.test_program = entry.test.map(|_| program_name(findings.bench.subject.own()));
        (entry.functions, entry.failure) = (witness.calls.clone().map(|call| call.function), finding.title());
        entry.is_precaution = shown.is_precaution;
    }
    own
}

/// Stores for each of some witnesses of one class the first lock with which its calls pass.
fn search(profiled: &Project, findings: &Findings<'_>, found: &[&Found]) -> Result<Vec<Finding>, Failure> {
    if found.is_empty() {
        return Ok(Vec::new());
    }
    let (bench, mut done, mut open) = (&Bench { end: None, ..findings.bench.clone() }, Vec::new(), Vec::<Entry>::new());
    let (sources, mut fallbacks, mut guards) = (Sources::of(&bench.subject, &|_| ()), Vec::new(), Vec::new());
    let stored = profiled.witnesses()?;
    for own @ (witness, shown) in found.iter().copied() {
        let finding = described(bench, findings.folder(shown)?, (witness, shown), &sources)?;
        let earlier = open.iter().map(|(_, entry)| entry).chain(&stored);
        let same =
            earlier.filter(|entry| shown.is_precaution || !entry.is_precaution).find(|one| Covered::by(one).may_repair(&shown.controls));
        let mut locks = locks(findings, shown);
        guards.push(tries(findings, own, &finding, locks.clone()).remove(0));
        // The lock of another witness may do for this one too.
        if let Some(same) = same {
            locks.insert(0, vec![StoredWitness { test: locks[0][0].test, ..same.clone() }]);
        }
        let mut tries = tries(findings, own, &finding, locks).into_iter();
        open.extend(tries.next().into_iter().flatten().map(|entry| (done.len(), entry)));
        fallbacks.push(tries);
        done.push(finding);
    }
    let (overlaps, mut parts) = (Overlaps { bench, found }, parts(profiled, &bench.subject, &open)?);
    let mut best = State { build: overlaps.search(&mut parts, &open)?, added: open };
    let mut locking = Locking { overlaps, parts, fallbacks };
    locking.grow(&mut best)?;
    let (State { added, build: left }, parts) = (best, locking.parts);
    if left.is_empty() && !added.is_empty() {
        added.iter().for_each(|(at, _)| done[*at].is_repaired = true);
        store(profiled, parts.iter().map(|part| &part.project), &Vec::from_iter(added.iter().map(|(_, entry)| entry.clone())))?;
        let tests = Vec::from_iter(added.iter().map(|(at, entry)| to_run_again(bench, found[*at], entry)));
        parts.iter().try_for_each(|part| part.project.add_overlapped_tests(&tests))?;
    }
    // The next command searches an interrupted test again. Until then nothing is known about the locks for its other witnesses.
    if (bench.limits.stop)() {
        done.retain(|finding| finding.is_repaired);
        return Ok(done);
    }
    let left = guards.into_iter().zip(&done).filter(|(_, finding)| !finding.is_repaired);
    let mut guards = Vec::from_iter(left.flat_map(|(entries, _)| entries).map(|entry| StoredWitness { is_precaution: true, ..entry }));
    // An earlier search may have found a repair.
    guards.retain(|guard| !stored.iter().any(|old| replaces(guard, old)));
    store(profiled, parts.iter().map(|part| &part.project), &guards).map(|()| done)
}

/// A library's own profile does not lead to that of its test, so it gets the entries too.
fn store<'p>(profiled: &'p Project, libraries: impl IntoIterator<Item = &'p Project>, new: &[StoredWitness]) -> Result<(), Failure> {
    let projects = libraries.into_iter().filter(|own| own.profile_path().is_file()).chain([profiled]);
    projects.filter(|_| !new.is_empty()).try_for_each(|project| {
        project.change_witnesses(|known| {
            known.retain(|old| !new.iter().any(|new| replaces(new, old)));
            known.extend_from_slice(new);
        })
    })
}

/// An entry that spans callbacks stays, since the search has run with it, and another test may need it.
fn replaces(new: &StoredWitness, old: &StoredWitness) -> bool {
    (&old.parties, &old.functions) == (&new.parties, &new.functions) && (old.ends_at_callbacks || !new.ends_at_callbacks)
}

/// What a source patch for a witness is verified with.
fn to_run_again(bench: &Bench, (witness, shown): &(Witness, Shown), stored: &StoredWitness) -> OverlappedTest {
    let folder = bench.surroundings.folder.as_deref().unwrap_or(".".as_ref());
    OverlappedTest {
        witness: stored.clone(),
        program: bench.subject.own().path.clone().into(),
        arguments: [&bench.arguments[..], &[Request::Pair(shown.question.pair.clone()).to_string().into()]].concat(),
        folder: std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned()).into(),
        variables: bench.surroundings.variables.clone(),
        kind: shown.explored.found.failures[0].kind.to_string(),
        line: witness.calls[usize::from(witness.is_of_own_thread)].line.clone(),
    }
}

/// Stores the schedule of a witness.
fn described(bench: &Bench, folder: PathBuf, (witness, shown): (&Witness, &Shown), sources: &Sources<'_>) -> Result<Finding, Failure> {
    bench.run(&Request::Pair(shown.question.pair.clone()), |runner| {
        let found = &shown.explored.found.failures[0];
        let schedule = folder.join(format!("{}.schedule", found.kind));
        input::write(&schedule, conclusion::schedule(runner, &shown.explored, found, sources).to_string().as_bytes())?;
        let failure = format!("{} at {}", found.kind, Explanation::of(runner, &shown.explored, found).location(sources));
        environment::store(&folder, &bench.surroundings)?;
        let replay = format!("{}atomfix replay {}", environment::prefix(&schedule, &bench.surroundings), pasted(&schedule));
        Ok(Finding { witness: witness.clone(), failure, schedule, replay, is_repaired: false, is_precaution: shown.is_precaution })
    })
}

/// The linked files that have a party at fault.
fn parts(profiled: &Project, subject: &Subject, open: &[Entry]) -> Result<Vec<Part>, Failure> {
    let mut found = Vec::new();
    for linked in &subject.linked {
        let project = Project { shared: subject.project.shared.clone(), ..Project::of(&linked.path) };
        if !located(&extracted(&project, std::slice::from_ref(linked), &|_| ())?, open.iter().map(|(_, entry)| entry)).is_empty() {
            let profiles = Vec::from_iter((!project.is_profiled()).then(|| profiled.folder.clone()));
            found.push(Part::read(project, linked, &infer::Options { profiles, ..infer::Options::new(&linked.path) }, &|_| ())?);
        }
    }
    Ok(found)
}

/// The test with the locks of these witnesses and of the stored ones, and with no other precaution. `None` if the checker rejects a plan.
fn with_repairs(bench: &Bench, parts: &mut [Part], open: &[Entry]) -> Result<Option<Bench>, Failure> {
    let mut plans = Vec::new();
    for Part { inputs, .. } in parts.iter_mut().rev() {
        let decision = inputs.infer_with_witnesses(open.iter().map(|(_, entry)| entry))?;
        if !decision.inferred.certificate.checked {
            return Ok(None);
        }
        plans.push(decision.plan);
    }
    let has_guards = open.iter().any(|(_, entry)| entry.is_precaution);
    let searched = |plan: Plan| {
        let mut own = plan.repairs();
        own.locks.iter_mut().for_each(|lock| lock.enabled |= has_guards && lock.evidence.iter().copied().any(Evidence::is_of_guard));
        own
    };
    let subject = Subject { plan: plans.into_iter().reduce(joined).map(searched), ..Subject::clone(&bench.subject) };
    let gated = subject.plan.as_ref().map(|_| subject.gated(Build::Hardened, &|_| ())).transpose()?;
    Ok(gated.map(|gated| Bench { gated: gated.into(), subject: subject.into(), ..bench.clone() }))
}
