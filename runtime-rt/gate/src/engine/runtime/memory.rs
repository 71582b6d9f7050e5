//! Configures the memory model, and reports loads that read a stale value and code whose synchronization the model cannot track.

use alloc::collections::BTreeSet;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use explorer::memory::{Action, Atomic, Choices, Missed};
use explorer::protocol::message::Message;
use explorer::protocol::page::{C11, EVERY_STORE, UNFOLLOWED, Word};
use explorer::protocol::setup::{Sequel, Setup};
use explorer::races::TooWeak;
use model::ids::{SiteKey, ThreadId};
use model::memory::Overrides;

use super::instance::Engine;
use crate::engine::host::control;

/// What stays from one execution to the next.
#[derive(Default)]
pub(crate) struct MemoryOrders {
    pub(crate) is_c11: Cell<bool>,
    /// Whether orders are followed, as in the model: asked at each hook.
    pub(crate) is_on: Cell<bool>,
    pub(crate) overrides: RefCell<Overrides>,
    /// The places that were named as ones that the model cannot follow.
    named: RefCell<BTreeSet<u64>>,
    /// In a replay: the number of the execution, and a message for each store that it has missed.
    pub(crate) missed: RefCell<Option<(u64, Vec<Message>)>>,
}

impl Engine {
    /// Before the executions of a setup.
    pub(crate) fn choose_memory_model(&self, setup: &Setup) {
        let atomics = &mut self.model.borrow_mut().atomics;
        atomics.choices = match setup.habits & (C11 | EVERY_STORE) {
            C11 => Choices::Needed,
            0 | EVERY_STORE => Choices::None,
            _ => Choices::All,
        };
        self.memory.is_c11.set(atomics.choices != Choices::None);
        atomics.is_on = self.memory.is_c11.get() || setup.needs_detector();
        self.memory.is_on.set(atomics.is_on);
        *self.memory.missed.borrow_mut() = (setup.replay.is_some() && setup.sequel == Sequel::Nothing).then(Default::default);
    }

    /// Threads may be ordered from here on in ways that are not seen. Loads read the last store until one thread is left, and the result says
    /// why, once for each `place`.
    #[cold]
    pub(crate) fn stop_choosing(&self, place: u64, what: impl FnOnce() -> String) {
        if !self.memory.is_c11.get() || self.model.borrow().is_last() {
            return;
        }
        self.model.borrow_mut().atomics.memory.stop_choosing();
        control::note_bit(UNFOLLOWED);
        let ran = self.suspend();
        if self.memory.named.borrow_mut().insert(place) {
            control::remark(Message::Unfollowed(what()));
        }
        self.go_on(ran);
    }

    /// In a fiber: its step has missed a store.
    pub(crate) fn note_missed(&self, atomic: &Atomic, missed: &Missed) {
        let mut all = self.memory.missed.borrow_mut();
        let Some((execution, lines)) = all.as_mut() else { return };
        if core::mem::replace(execution, control::get(Word::Executions)) != *execution {
            lines.clear();
        }
        let store = |value: u64, by: Option<(ThreadId, SiteKey)>| {
            // Small negative numbers are likelier than large positive ones, but for bytes.
            let unused = if atomic.range.length == 1 { 0 } else { 64 - 8 * atomic.range.length };
            let value = (value << unused).cast_signed() >> unused;
            by.map_or_else(|| format!("the initial value {value}"), |(thread, site)| format!("{thread}'s store of {value} at {site}"))
        };
        let (behind, next) = (store(missed.value, missed.by), store(missed.next_value, missed.next_by));
        let what = if atomic.action == Action::Store {
            format!("stores before {next} in modification order")
        } else {
            format!("reads {behind} and misses {next}")
        };
        let what = format!("{} at {} {what}", self.current(), atomic.site);
        lines.push(Message::Missed { step: self.recorder.borrow().steps.len() as u64, what });
    }

    /// After a replay: a message for each store that it has missed.
    pub(crate) fn missed_stores(&self) -> Vec<Message> {
        let all = self.memory.missed.borrow();
        all.iter().filter(|(execution, _)| *execution == control::get(Word::Executions)).flat_map(|(_, lines)| lines.clone()).collect()
    }
}

/// A message in the report of a data race.
pub(crate) fn too_weak_message(TooWeak { operation, site, order, needs, .. }: TooWeak) -> Message {
    Message::TooWeak(format!("the {order} {operation} at {site} does not {needs}"))
}
