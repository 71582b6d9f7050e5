//! Chooses the functions that get a test schedule: a framework's tests, or else the innermost calls that span their threads' whole
//! lifetimes.

use std::collections::BTreeMap;
use std::ops::Range;

use super::log::{MAIN, PointId, Record, Seen};

/// One call by the main thread, during which a sleep ended.
#[derive(Clone)]
pub(super) struct Scope {
    pub(super) function: PointId,
    pub(super) records: Range<usize>,
}

/// A call that has not returned yet.
struct Open {
    function: PointId,
    start: usize,
    /// The scopes of its callees.
    inner: Vec<Scope>,
    /// Whether a sleep ended outside them.
    has_loose_sleep: bool,
}

/// Disjoint scopes, in order.
pub(super) fn scopes(log: &[Record]) -> Vec<Scope> {
    let lives = lives(log);
    let is_test = |at: usize| matches!(log[at].seen, Seen::EnteredTest(_));
    let has_tests = (0..log.len()).any(is_test);
    let (mut stack, mut found) = (Vec::<Open>::new(), Vec::new());
    for at in 0.. {
        // A program that calls `exit` leaves its functions at the end of the log.
        let Record { thread, seen } = log.get(at).copied().unwrap_or(Record { thread: MAIN, seen: Seen::Left });
        match seen {
            Seen::Entered(function) | Seen::EnteredTest(function) if thread == MAIN => {
                stack.push(Open { function, start: at, inner: Vec::new(), has_loose_sleep: false });
            }
            Seen::Woke(_) if let Some(open) = stack.last_mut() => open.has_loose_sleep = true,
            Seen::Left => {
                let Some(mut open) = stack.pop() else { break };
                let records = open.start..at.min(log.len());
                let is_scope = || if has_tests { is_test(open.start) } else { stack.is_empty() || holds_whole_threads(&records, &lives) };
                if open.has_loose_sleep && is_scope() {
                    (open.inner, open.has_loose_sleep) = (vec![Scope { function: open.function, records }], false);
                }
                match stack.last_mut() {
                    Some(caller) => {
                        caller.inner.extend(open.inner);
                        caller.has_loose_sleep |= open.has_loose_sleep;
                    }
                    None => found.extend(open.inner),
                }
            }
            _ => {}
        }
    }
    found
}

/// For each other thread: from its first point to its end.
fn lives(log: &[Record]) -> Vec<Range<usize>> {
    let mut lives = BTreeMap::new();
    for (at, record) in log.iter().enumerate().filter(|(_, record)| record.thread != MAIN) {
        if record.point().is_some() {
            lives.entry(record.thread).or_insert(at..log.len());
        } else if record.seen == Seen::Ended {
            lives.entry(record.thread).and_modify(|life| life.end = at);
        }
    }
    lives.into_values().collect()
}

fn holds_whole_threads(call: &Range<usize>, lives: &[Range<usize>]) -> bool {
    let mut overlapping = lives.iter().filter(|life| life.start < call.end && call.start < life.end);
    overlapping.all(|life| call.start < life.start && life.end < call.end)
}
