//! Repairs one test's *witnesses*: pairs of calls that fail only when they overlap. One is stored only if its calls pass the same search
//! with the repair.

use std::collections::BTreeSet;
use std::path::PathBuf;

use inference::overlap::callbacks::narrow_first;
use inference::overlap::covered::Covered;
use inference::overlap::parties::entries;
use inference::witness::StoredWitness;
use model::overlap::Request;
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
use crate::project::Project;
use crate::project::overlapped::OverlappedTest;
use crate::repair::parts::Part;
use crate::suite::Case;

/// A witness, and what became of it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Finding {
    /// The two calls.
    pub witness: Witness,
    /// What went wrong, and where.
    pub failure: String,
    /// Its schedule.
    pub schedule: PathBuf,
    /// The command that replays that.
    pub replay: String,
    /// Whether a repair was stored that removes it.
    pub is_repaired: bool,
    /// Whether that is a precaution, since the calls only race to initialize static data.
    pub is_precaution: bool,
}

impl Finding {
    /// The failure with its two calls.
    #[must_use]
    pub fn title(&self) -> String {
        format!("{} in {}", self.failure, self.witness.title())
    }
}

/// `profiled` is the project that has the test's profile.
pub(super) fn repair(profiled: &Project, findings: &Findings<'_>) -> Result<Vec<Finding>, Failure> {
    let (bench, mut done, mut open) = (&Bench { end: None, ..findings.bench.clone() }, Vec::new(), Vec::<(usize, StoredWitness)>::new());
    let (sources, mut fallbacks) = (Sources::of(&bench.subject, &|_| ()), Vec::new());
    let stored = profiled.witnesses()?;
    for (witness, shown) in &findings.found {
        let finding = described(bench, findings.folder(shown)?, (witness, shown), &sources)?;
        let mut own =
            entries(findings.code, findings.survey, (findings.candidates, findings.promises), (&shown.question.pair, &shown.controls));
        let mut earlier = open.iter().map(|(_, entry)| entry).chain(&stored);
        if let Some(same) = earlier.find(|entry| Covered::by(entry).may_repair(&shown.controls)) {
            own.insert(0, vec![StoredWitness { test: own[0][0].test, ..same.clone() }]);
        }
        let mut own = narrow_first(own, &shown.controls);
        for entry in own.iter_mut().flatten() {
            entry.test_program = entry.test.map(|_| program_name(bench.subject.own()));
            (entry.functions, entry.failure) = (witness.calls.clone().map(|call| call.function), finding.title());
            entry.is_precaution = shown.is_precaution;
        }
        let first = (witness.contract != Contract::Unknown || shown.is_precaution).then(|| own.remove(0));
        open.extend(first.into_iter().flatten().map(|entry| (done.len(), entry)));
        fallbacks.push(own.into_iter());
        done.push(finding);
    }
    let mut parts = if open.is_empty() { Vec::new() } else { parts(profiled, &bench.subject, &open)? };
    // A witness that its repair leaves gets the next dearer one, or is given up. Either changes the plan for the others.
    while !open.is_empty() && !(bench.limits.stop)() {
        let repaired = with_repairs(bench, &mut parts, &open)?;
        let passes =
            |at: usize| repaired.as_ref().is_some_and(|bench| matches!(bench.search_again(&findings.found[at].1), Ok(Searched::Clean)));
        let mut left = BTreeSet::from_iter(open.iter().map(|(at, _)| *at));
        left.retain(|&at| !passes(at));
        repaired.iter().for_each(|bench| bench.gated.remove());
        if left.is_empty() {
            open.iter().for_each(|(at, _)| done[*at].is_repaired = true);
            // A library's own profile does not lead to that of its test.
            let libraries = parts.iter().map(|part| &part.project).filter(|own| own.profile_path().is_file());
            for project in libraries.chain([profiled]) {
                project.change_witnesses(|known| {
                    known.retain(|old| !open.iter().any(|(_, new)| replaces(new, old)));
                    known.extend(open.iter().map(|(_, entry)| entry.clone()));
                })?;
            }
            let tests = Vec::from_iter(open.iter().map(|(at, entry)| to_run_again(bench, &findings.found[*at], entry)));
            parts.iter().try_for_each(|part| part.project.add_overlapped_tests(&tests))?;
            break;
        }
        open.retain(|(at, _)| !left.contains(at));
        open.extend(left.into_iter().flat_map(|at| fallbacks[at].next().into_iter().flatten().map(move |entry| (at, entry))));
    }
    Ok(done)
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
        line: witness.calls[0].line.clone(),
    }
}

/// Stores the schedule of a witness.
fn described(bench: &Bench, folder: PathBuf, (witness, shown): (&Witness, &Shown), sources: &Sources<'_>) -> Result<Finding, Failure> {
    bench.run(&Request::Pair(shown.question.pair.clone()), |runner| {
        let found = &shown.explored.found.failures[0];
        let schedule = folder.join(format!("{}.schedule", found.kind));
        input::write(&schedule, conclusion::schedule(runner, &shown.explored, found, sources).to_string().as_bytes())?;
        let failure = format!("{} at {}", found.kind, Explanation::of(runner, &shown.explored, found).location(sources));
        let prefix = Case::of_program(String::new(), bench.subject.program.clone(), bench.surroundings.clone()).prefix();
        let replay = format!("{prefix}atomfix replay {}", pasted(&schedule));
        Ok(Finding { witness: witness.clone(), failure, schedule, replay, is_repaired: false, is_precaution: shown.is_precaution })
    })
}

/// The linked files that have a party at fault.
fn parts(profiled: &Project, subject: &Subject, open: &[(usize, StoredWitness)]) -> Result<Vec<Part>, Failure> {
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

/// The test with the repairs of these witnesses and of the stored ones. `None` if the checker rejects a plan.
fn with_repairs(bench: &Bench, parts: &mut [Part], open: &[(usize, StoredWitness)]) -> Result<Option<Bench>, Failure> {
    let mut plans = Vec::new();
    for Part { inputs, .. } in parts.iter_mut().rev() {
        let stored = inputs.witnesses.len();
        // The search runs without precautions.
        let new = located(&inputs.program, open.iter().map(|(_, entry)| entry)).into_iter();
        inputs.witnesses.extend(new.map(|own| inference::witness::Witness { is_precaution: false, ..own }));
        let decision = inputs.infer()?;
        inputs.witnesses.truncate(stored);
        if !decision.inferred.certificate.checked {
            return Ok(None);
        }
        plans.push(decision.plan);
    }
    let subject = Subject { plan: plans.into_iter().reduce(joined).map(|plan| plan.repairs()), ..Subject::clone(&bench.subject) };
    let gated = subject.plan.as_ref().map(|_| subject.gated(Build::Hardened, &|_| ())).transpose()?;
    Ok(gated.map(|gated| Bench { gated: gated.into(), subject: subject.into(), ..bench.clone() }))
}
