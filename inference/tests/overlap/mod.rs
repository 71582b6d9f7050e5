//! The rules that choose overlapped calls, judge them and repair them, on textual traces. `cli/tests/check/overlap` runs the same cases whole.

mod boundary;
mod contract;
mod criteria;
mod machine;
mod repairs;
mod workers;

use std::collections::BTreeSet;

use inference::Options;
use inference::decide::{self, MutexCalls, Sought, Target};
use inference::overlap::Rules;
use inference::overlap::callbacks::narrow_first;
use inference::overlap::candidates::candidates;
use inference::overlap::code::Callers;
use inference::overlap::contract::Contract;
use inference::overlap::controls::Criteria;
use inference::overlap::parties::entries;
use inference::overlap::survey::Survey;
use inference::witness::{Party, StoredParty, StoredWitness, Witness};
use machine::Subject;
use model::evidence::Evidence;
use model::ids::FunctionId;
use model::observation::Observations;
use model::plan::{Key, Lock, Mechanism};
use model::report::FailureKind;

const BOX: &str = "make: make; new o.8
    drop: free o.8; drop
    clear: lock o.0; free o.8; set o.8 0; unlock o.0
    peek: if o.8; read *o.8
    count: add o.16
    use: lock o.0; call count; unlock o.0";

const ACCESSORS: &str = "get: lock m; read total; unlock m
    put: lock m; write total; unlock m
    add: call get; call put";

/// The rules of `[api]`, which go by a prefix of the name here.
struct Prefixes;

impl Rules for Prefixes {
    fn forbid(&self, both: [&str; 2]) -> bool {
        both.iter().any(|name| name.starts_with("forbidden"))
    }

    fn allow(&self, both: [&str; 2]) -> bool {
        both.iter().all(|name| name.starts_with("allowed"))
    }

    fn are_atomic(&self, _: [&str; 2]) -> bool {
        true
    }
}

/// A pair whose interleavings would be searched.
struct Tried {
    name: String,
    criteria: Criteria,
    /// How many of the calls' writes count as results.
    outputs: usize,
    /// Whether a failure would give only a precaution.
    is_precaution: bool,
    /// The repairs to try if it fails, in order.
    repairs: Vec<Vec<StoredWitness>>,
}

fn all_tried(library: &str, test: &str) -> Vec<Tried> {
    let subject = Subject::new(library, test);
    let (code, survey) = (&subject.code, &Survey::of(&subject.code, subject.survey()));
    let choose = if test.contains('~') { inference::overlap::workers::candidates } else { candidates };
    let all = choose(code, survey, &Prefixes, Callers::Any);
    Vec::from_iter(all.iter().filter_map(|candidate| {
        let controls = subject.controls(&candidate.pair);
        let criteria = Criteria::of(code, survey, candidate, &controls).ok()?;
        Some(Tried {
            name: candidate.calls.map(|call| code.name(call.function)).join(" beside "),
            outputs: candidate.outputs(code, survey).iter().filter(|output| output.is_in(&controls)).count(),
            is_precaution: criteria.is_precaution(FailureKind::Assert),
            repairs: narrow_first(entries(code, survey, (&all, &Prefixes), (&candidate.pair, &controls)), &controls),
            criteria,
        })
    }))
}

/// The first pair of this name.
#[track_caller]
fn tried(library: &str, test: &str, pair: &str) -> Tried {
    let all = all_tried(library, test);
    let names = Vec::from_iter(all.iter().map(|one| one.name.clone()));
    all.into_iter().find(|one| one.name == pair).unwrap_or_else(|| panic!("no {pair} among {names:?}"))
}

/// The locks of a pair's first repair, each with its mechanism and the functions of its pairs. Every node can name every mutex.
#[track_caller]
fn repaired(library: &str, test: &str, pair: &str) -> Vec<String> {
    let (code, tried) = (Subject::new(library, test).code, tried(library, test, pair));
    assert_ne!(tried.criteria.contract, Contract::Unknown);
    let party = |StoredParty { sites, callers, lock, writes, at_fault, is_sibling, iterations }| Party {
        sites: Vec::from_iter(sites),
        callers,
        lock,
        writes,
        is_at_fault: at_fault,
        is_sibling,
        iterations,
    };
    let functions = || (0..code.program.functions.len()).map(FunctionId::new);
    let witnesses = Vec::from_iter(tried.repairs[0].iter().cloned().map(|stored| Witness {
        parties: stored.parties.into_iter().map(party).collect(),
        data: Vec::from_iter(stored.data),
        needs_lock: stored.needs_lock,
        ends_at_callbacks: stored.ends_at_callbacks,
        is_first_use: stored.is_first_use,
        scratch: stored.scratch,
        excluded: functions().filter(|&function| Prefixes.forbid([&code.name(function); 2])).collect(),
        ..Witness::default()
    }));
    let mut library = code.program.clone();
    // The test's functions stay in their places, so that ids do too.
    for function in library.functions.iter_mut().filter(|function| function.module == "test.c") {
        function.nodes.truncate(1);
        function.nodes[0].successors.clear();
    }
    let everywhere = |sought: &[Sought]| vec![true; sought.len()];
    let mut target = Target::new(&everywhere, MutexCalls::Seen);
    target.witnesses = &witnesses;
    let decided = decide::infer(&library, &Observations::default(), "test", &Options::default(), target, &|_| ());
    assert_eq!(decided.certificate.wrong, []);
    let plan = &decided.plan;
    let line = |lock: &Lock| {
        let mechanism = match (lock.mechanism, lock.by, lock.address.as_ref()) {
            (Mechanism::Atomic, ..) => "atomic",
            (Mechanism::Copies, ..) => "copies",
            (_, Key::Mutex, Some(_)) => "taken",
            (_, Key::Mutex, None) => "kept",
            _ => "injected",
        };
        let names = |keys: BTreeSet<_>| {
            Vec::from_iter(library.functions.iter().filter(|own| keys.contains(&own.key)).map(|own| &*own.name)).join(" ")
        };
        let repaired = BTreeSet::from_iter(lock.pairs.iter().map(|pair| pair.function));
        let others = names(lock.operations.iter().map(|one| one.function).filter(|key| !repaired.contains(key)).collect());
        format!("{mechanism} in {}{}{others}", names(repaired), if others.is_empty() { "" } else { ", also held in " })
    };
    let locks = plan.locks.iter().filter(|lock| lock.evidence.iter().copied().eq([Evidence::Witness])).map(line);
    let spans = decided.findings.iter().any(|finding| finding.contains("covers the callback"));
    BTreeSet::from_iter(locks).into_iter().chain(spans.then(|| "over a callback".to_owned())).collect()
}
