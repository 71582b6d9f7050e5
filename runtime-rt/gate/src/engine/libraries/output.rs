//! Captures the program's output in a file that is emptied for each execution.
//!
//! Under the restore driver the file has no other writer and descriptors do not change, so small writes are buffered in the engine's memory
//! (`take`), which saves a system call. They are flushed when the file is examined (`spill`).

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;
use core::sync::atomic::Ordering::Relaxed;

use explorer::expectations::{self, Expectation};
use explorer::protocol::found::FoundFailure;
use explorer::protocol::message::Message;
use explorer::protocol::page::SHOWS_OUTPUT;
use model::ids::fnv1a;
use model::report::FailureKind;

use crate::engine::host::control;
use crate::engine::host::failure::{Classes, Failed};
use crate::engine::process::printed::{FILE, Printed};
use crate::engine::runtime::heap;
use crate::engine::runtime::instance::Engine;
use crate::sys::{call, stream};

/// Lines of it that a failure shows.
const SHOWN: usize = 10;
const SHOWN_BYTES: usize = 2048;
/// How much of it is searched for failed expectations, and shown on request.
const SEARCHED_BYTES: usize = 1 << 20;

/// Keeps the file, whatever the program does to its descriptors. What the program prints goes there, so it need not ask.
pub(crate) fn keep() {
    stream::prepare(heap::allocate);
    if let Ok(descriptor) = call::duplicate(1) {
        FILE.store(descriptor, Relaxed);
    }
}

/// How executions ended that did not fail: what they printed, with how many printed it.
#[derive(Default)]
pub(crate) struct Endings {
    seen: BTreeMap<u64, (u64, String)>,
    /// Executions that are not among them.
    more: u64,
}

/// The most that are told apart.
const ENDINGS: usize = 10_000;

impl Endings {
    /// Counts the execution that has just ended.
    pub(crate) fn add(&mut self, printed: &Printed) {
        let bytes = printed.end_of(usize::MAX);
        let identity = fnv1a(&bytes);
        if self.seen.len() >= ENDINGS && !self.seen.contains_key(&identity) {
            self.more += 1;
            return;
        }
        let shown = || String::from_utf8_lossy(&bytes[..bytes.len().min(60)]).into_owned();
        self.seen.entry(identity).or_insert_with(|| (0, shown())).0 += 1;
    }

    /// Reports them.
    pub(crate) fn report(&self) {
        let mut text = String::new();
        for (identity, (count, shown)) in &self.seen {
            text.push_str(&alloc::format!("outcome {identity:x} {count} {}\n", explorer::protocol::found::escape(shown)));
        }
        control::report(&text);
        if self.more > 0 {
            control::remark(alloc::format!("{} executions had outputs beyond the limit on distinct outcomes", self.more));
        }
    }
}

/// The failed expectations of a test framework that are behind an exit status.
fn expectations(engine: &Engine, failed: &Failed) -> Vec<Failed> {
    if failed.kind != FailureKind::ExitStatus {
        return Vec::new();
    }
    let failure = |Expectation { test, location, lines }: Expectation<'_>| Failed {
        location: Some(location.into()),
        details: lines.into_iter().map(Message::from).chain(engine.missed_stores()).collect(),
        ..Failed::new(FailureKind::Assert, None, None, &alloc::format!("an expectation of test {test} failed"))
    };
    expectations::failed(&String::from_utf8_lossy(&engine.libraries.printed.end_of(SEARCHED_BYTES))).into_iter().map(failure).collect()
}

/// Counts the failure of the execution that has just ended, or each expectation behind it.
pub(crate) fn count(engine: &Engine, classes: &mut Classes, failed: &Failed) {
    let (expectations, steps) = (expectations(engine, failed), || engine.recorder.borrow().taken());
    if expectations.is_empty() {
        classes.add(failed, || tail(engine).into_iter().map(Message::Text).collect(), steps);
    }
    expectations.iter().for_each(|failed| classes.add(failed, Vec::new, steps));
}

/// Whether that execution counts for this class.
pub(crate) fn shows(engine: &Engine, failed: &Failed, class: &FoundFailure) -> bool {
    failed.same_class(class) || expectations(engine, failed).iter().any(|failed| failed.same_class(class))
}

/// The last lines.
fn tail(engine: &Engine) -> Vec<String> {
    let (most, bytes, cut) = if engine.search.asked.get() & SHOWS_OUTPUT == 0 {
        (SHOWN, SHOWN_BYTES, "earlier output is left out; the replay shows it")
    } else {
        (usize::MAX, SEARCHED_BYTES, "output before the last megabyte is left out")
    };
    let end = engine.libraries.printed.end_of(bytes + 1);
    let text = String::from_utf8_lossy(&end[end.len().saturating_sub(bytes)..]);
    let lines: Vec<&str> = text.lines().collect();
    let cut = (lines.len() > most || end.len() > bytes).then(|| String::from(cut));
    cut.into_iter().chain(lines[lines.len().saturating_sub(most)..].iter().map(|line| alloc::format!("output: {line}"))).collect()
}
