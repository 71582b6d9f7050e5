//! The file that the interpreter maps: a scenario in, its outcomes out. Executions do not reset it.
//!
//! | 64-bit words | content |
//! |---|---|
//! | 0 to 4 | of the last execution, the first interrupted step and the set of open ones; whether an order got stuck; the length of the reply; a count of folders |
//! | 5 to 8 | the mode, the number of items, whether each execution needs a folder, the number of steps |
//! | 40 more | the order, ended by -1 |
//! | 16 for each of 40 steps | operation, lane, object, the set of arguments that are handles, 12 values |
//!
//! The value behind the last argument says whether a thread reads the reference that the call returns.
//!
//! The reply follows. Each distinct outcome is a line break, each result with a tab behind it, and its first interrupted step.

use crate::calls::{Api, Domain};
use crate::scenario::{Lane, MOST_CALLS, Plan, Scenario};
use crate::search::{Mode, Outcome, Pace};

/// The variable that names the file.
pub const PAGE_VARIABLE: &str = "ATOMFIX_API_PAGE";
/// The variable that has a program stay in the folder that it starts in. With the value 1 it is confined to that.
pub const CONFINE_VARIABLE: &str = "ATOMFIX_API_CONFINE";
/// C source that keeps a program inside its working folder.
pub const CONFINEMENT: &str = include_str!("confine.c");
/// The bytes of the words that the interpreter writes.
pub const STATUS_BYTES: usize = 4 * 8;
/// Where the request begins.
pub const REQUEST_AT: u64 = 5 * 8;
/// Where the reply begins.
pub const REPLY_AT: u64 = (9 + (1 + STEP_WORDS as u64) * MOST_CALLS as u64) * 8;
/// The longest reply.
pub const REPLY_BYTES: usize = 1 << 16;

const STEP_WORDS: usize = 16;

/// What the interpreter says of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The first step of the last execution during which another began.
    pub interrupted: Option<usize>,
    /// The steps that had not returned when it ended.
    pub open: Vec<usize>,
    /// Whether an order ended with a blocked call.
    pub is_stuck: bool,
    /// The bytes of the reply.
    pub length: usize,
}

/// The bytes that ask for a run.
#[must_use]
pub fn request(api: &Api, plan: &Plan, mode: Mode<'_>) -> Vec<u8> {
    let number = |number: usize| i64::try_from(number).expect("a small number");
    let (mode, order) = match mode {
        Mode::Concurrent | Mode::FewestPreemptions => (0, &[][..]),
        Mode::Ordered(order, Pace::Settled) => (1, order),
        Mode::Ordered(order, Pace::Late) => (2, order),
        Mode::Ordered(order, Pace::Eager) => (3, order),
    };
    let opens_files = plan.opens_files(api);
    let mut words = vec![mode, plan.items, opens_files.into(), number(plan.steps.len())];
    words.extend((0..MOST_CALLS).map(|at| order.get(at).map_or(-1, |thread| i64::from(*thread))));
    for step in &plan.steps {
        let lane = match step.lane {
            Lane::Make => 0,
            Lane::Prefix => 1,
            Lane::Observer => 2,
            Lane::Nested => 3,
            Lane::Destroy => 4,
            Lane::Thread(thread) => 5 + number(thread),
        };
        let arguments = api[step.call.operation].arguments.iter().enumerate();
        let handles = arguments.filter(|(_, argument)| matches!(argument.domain, Domain::Handle(_))).map(|(at, _)| 1 << at).sum();
        let own =
            [number(step.call.operation.0), lane, step.call.object.into(), handles].into_iter().chain(step.call.values.iter().copied());
        words.extend(own.chain([api[step.call.operation].lends_result().into()]).chain(std::iter::repeat(0)).take(STEP_WORDS));
    }
    words.into_iter().flat_map(i64::to_ne_bytes).collect()
}

/// The file of scenarios that the interpreter runs with real threads if it is its argument: requests of the greatest length.
#[must_use]
pub fn workload(api: &Api, scenarios: &[Scenario]) -> Vec<u8> {
    let padded = |plan: Plan| request(api, &plan, Mode::Concurrent).into_iter().chain(std::iter::repeat(0)).zip(REQUEST_AT..REPLY_AT);
    scenarios.iter().filter_map(|scenario| scenario.plan(api)).flat_map(padded).map(|(byte, _)| byte).collect()
}

/// Reads the first words. The program may have overwritten them with anything.
#[must_use]
pub fn status(bytes: &[u8; STATUS_BYTES]) -> Status {
    let word = |at: usize| i64::from_ne_bytes(bytes.as_chunks().0[at]);
    Status {
        interrupted: usize::try_from(word(0)).ok(),
        open: (0..MOST_CALLS).filter(|step| word(1) >> step & 1 == 1).collect(),
        is_stuck: word(2) != 0,
        length: usize::try_from(word(3)).unwrap_or(0).min(REPLY_BYTES),
    }
}

/// Reads the reply to a run of this plan.
#[must_use]
pub fn outcomes(plan: &Plan, reply: &[u8]) -> Vec<Outcome> {
    let outcome = |line: &str| {
        let mut results: Vec<String> = line.split('\t').map(str::to_owned).collect();
        let interrupted = results.pop()?.parse().ok();
        (results.len() == plan.steps.len()).then(|| Outcome { results, interrupted }.numbered())
    };
    String::from_utf8_lossy(reply).lines().filter_map(outcome).collect()
}
