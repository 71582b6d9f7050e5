//! Chooses the calls that construct the object under test.
//!
//! Small arguments come first, since a container of capacity two fills up quickly. Set-up code from one of the project's tests replaces
//! these calls if more operations work with it, and is used as well if its object gives different results.

use super::alone::{alone, returns, uniform};
use super::engine::Engine;
use crate::calls::{Api, Callee, Domain, OperationId, Role};
use crate::declarations::Language;
use crate::scenario::Call;
use crate::set_up::SetUp;

/// The values that constructors are tried with. A capacity of one or two fills up soon, and zero often selects another mode.
const SIZES: [i64; 5] = [2, 1, 0, 4, 16];
const MOST_COMBINATIONS: usize = 128;
/// So many functions are tried as the initializer of a structure without a lock.
const MOST_INITIALIZERS: usize = 4;

/// How objects are made.
pub(super) struct Makers {
    /// The first is the one to calibrate with.
    pub(super) calls: Vec<Call>,
    /// The constructors and factories, whether they work or not.
    pub(super) constructors: Vec<OperationId>,
    /// The functions that tests call once on a new object, and that it needs.
    pub(super) set_up: Vec<String>,
}

/// What each operation does as the first call on an object.
#[derive(PartialEq, Eq)]
struct Answers {
    crashes: usize,
    results: Vec<Option<String>>,
}

pub(super) fn makers(api: &Api, usable: &[OperationId], engine: &mut dyn Engine, is_late: &dyn Fn() -> bool) -> Makers {
    let with_role = |role| usable.iter().copied().filter(move |id| api[*id].role == role && api[*id].set_up().is_none());
    let initializers: Vec<_> = with_role(Role::Initialize).filter(|id| api[*id].reach.initializes).collect();
    let constructors = if initializers.is_empty() { with_role(Role::Make).chain(with_role(Role::Lend)).collect() } else { initializers };
    let operations: Vec<_> = with_role(Role::Call).collect();
    let (started, plain): (Vec<_>, Vec<_>) = constructors.iter().partition(|id| api[**id].after_start().is_some());
    let calls = [started, plain].iter().map(|some| generated(api, some, &operations, engine, is_late)).find(|calls| !calls.is_empty());
    let mut found = Makers { calls: calls.unwrap_or_default(), constructors, set_up: Vec::new() };
    if let Some(zeroed) = found.calls.first().filter(|make| api.is_guess(make.operation)) {
        // Without a lock, an initializer shows only in that fewer calls crash after it.
        let mut fewest = answers(api, zeroed, &operations, engine).crashes;
        for id in with_role(Role::Initialize).take(MOST_INITIALIZERS) {
            let calls = if fewest == 0 || is_late() { Vec::new() } else { generated(api, &[id], &operations, engine, is_late) };
            if let Some(crashes) = calls.first().map(|make| answers(api, make, &operations, engine).crashes).filter(|own| *own < fewest) {
                (found.calls, found.constructors, fewest) = (calls, vec![id], crashes);
            }
        }
    }
    let mut copied: Vec<(Call, &SetUp, Answers)> = Vec::new();
    for (id, set_up) in usable.iter().filter_map(|id| Some((*id, api[*id].set_up()?))) {
        let (make, can_stop) = (uniform(api, id, 0), !found.calls.is_empty() || !copied.is_empty());
        if !(can_stop && is_late()) && returns(&alone(api, &make, Vec::new(), engine)) {
            copied.push((make.clone(), set_up, answers(api, &make, &operations, engine)));
        }
    }
    let Some((best, set_up, its)) = copied.iter().min_by_key(|(_, set_up, answers)| (set_up.begins_use, answers.crashes)) else {
        return found;
    };
    // Zeroed memory is only a guess at how C makes an object.
    let is_guess = |make: &&Call| api.language == Language::C && matches!(api[make.operation].callee, Callee::Expression(_));
    let own = found.calls.first().filter(|make| !is_guess(make) || set_up.begins_use).map(|make| answers(api, make, &operations, engine));
    match own {
        Some(own) if own.crashes <= its.crashes || set_up.begins_use => {
            // A lone constructor differs from the generated calls only in its sizes.
            let other = copied.iter().find(|(_, set_up, its)| set_up.statements.len() > 1 && its.crashes <= own.crashes && *its != own);
            found.calls.extend(other.filter(|(_, set_up, _)| !set_up.begins_use).map(|(make, ..)| make.clone()));
        }
        _ => {
            (found.calls, found.set_up) = (vec![best.clone()], set_up.called_once.clone());
            found.constructors.push(best.operation);
        }
    }
    found
}

/// The calls of constructors with all arguments equal. If most operations crash on their objects, unequal arguments are tried.
fn generated(
    api: &Api,
    constructors: &[OperationId],
    operations: &[OperationId],
    engine: &mut dyn Engine,
    is_late: &dyn Fn() -> bool,
) -> Vec<Call> {
    let mut calls: Vec<Call> = Vec::new();
    for (&maker, size) in constructors.iter().flat_map(|maker| SIZES.map(|size| (maker, size))) {
        let make = uniform(api, maker, size);
        let is_enough = size > 4 && calls.iter().any(|known| known.operation == maker);
        if !is_enough && !calls.contains(&make) && returns(&alone(api, &make, Vec::new(), engine)) {
            calls.push(make);
        }
    }
    let mut works = |make: &Call| {
        returns(&alone(api, make, Vec::new(), engine)) && 2 * answers(api, make, operations, engine).crashes <= operations.len()
    };
    if calls.first().is_some_and(|first| is_late() || works(first)) {
        return calls;
    }
    let mut working: Vec<Call> = calls.iter().skip(1).take_while(|_| !is_late()).filter(|make| works(make)).cloned().collect();
    if working.is_empty() {
        working.extend(
            constructors
                .iter()
                .flat_map(|maker| unequal(api, *maker))
                .take_while(|_| calls.is_empty() || !is_late())
                .find(|make| works(make)),
        );
    }
    if working.is_empty() { calls } else { working }
}

/// The calls of a constructor with all combinations of a few values, the smallest first.
fn unequal(api: &Api, maker: OperationId) -> Vec<Call> {
    // A number may be that of threads.
    let numbers = if api[maker].reach.starts_threads { &[1, 2, 4][..] } else { &[1, 2, 4, 1024, 1 << 20] };
    let mut calls = vec![(0, uniform(api, maker, 1))];
    for (at, argument) in api[maker].arguments.iter().enumerate() {
        let values: Vec<i64> = match &argument.domain {
            Domain::Number => numbers.into(),
            Domain::Choice(values) => values.iter().copied().cycle().skip(1).take(values.len().min(2)).collect(),
            // The first string names a folder, and the second nothing yet.
            Domain::Name => vec![1, 0],
            _ => continue,
        };
        calls = calls.iter().flat_map(|call| vec![call.clone(); values.len()]).collect();
        for ((sum, call), (rank, value)) in calls.iter_mut().zip(values.iter().enumerate().cycle()) {
            (*sum, call.values[at]) = (*sum + rank, *value);
        }
        calls.sort_by_key(|(sum, _)| *sum);
        calls.truncate(MOST_COMBINATIONS);
    }
    calls.into_iter().skip(1).map(|(_, call)| call).collect()
}

fn answers(api: &Api, make: &Call, operations: &[OperationId], engine: &mut dyn Engine) -> Answers {
    let runs: Vec<_> = operations.iter().map(|id| alone(api, make, vec![uniform(api, *id, 1)], engine)).collect();
    Answers {
        crashes: runs.iter().filter(|run| run.fault.as_ref().is_some_and(|fault| !fault.kind.is_hang())).count(),
        results: runs.iter().map(|run| run.outcomes.first().and_then(|outcome| outcome.results.last().cloned())).collect(),
    }
}
