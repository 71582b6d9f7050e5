//! Keeps virtual time from outrunning a real server: after a request, no thread waits or sleeps until the answer is there.
//!
//! Not handled: a program that binds a socket itself, since it may be its own peer, and answers that come in several pieces.

use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use explorer::protocol::page::REAL_PEER;

use super::call::{Call, Outcome};
use super::row::Effect;
use crate::engine::host::control;
use crate::gate::model::Model;
use crate::gate::readiness::Readiness;
use crate::sys::{call, poll};

/// How long an answer is waited for at first. Each wait in vain halves that, down to a few times the slowest answer.
const PATIENCE: u64 = 1_000_000_000;

#[derive(Default)]
pub(crate) struct Services {
    has_bound: Cell<bool>,
    /// The execution's sockets that it has connected, each with whether it has sent since the last wait.
    sockets: RefCell<Vec<(i32, bool)>>,
    pub(crate) has_asked: Cell<bool>,
    /// Of all executions: the waits in vain, and the time of the slowest answer.
    silences: Cell<u32>,
    slowest: Cell<u64>,
}

impl Services {
    pub(crate) fn begin(&self) {
        self.has_bound.set(false);
        self.has_asked.set(false);
        self.sockets.borrow_mut().clear();
    }

    /// After a call.
    pub(crate) fn note(&self, call: &Call, outcome: Outcome) {
        let mut sockets = self.sockets.borrow_mut();
        match call.number {
            libc::SYS_bind | libc::SYS_listen => self.has_bound.set(true),
            libc::SYS_connect if !self.has_bound.get() => sockets.push((call.int(0), false)),
            _ if call.row().effect == Effect::Closes => sockets.retain(|&(own, _)| own != call.int(0)),
            _ if outcome.is_ok() && call.row().is_sending() => {
                for (_, has_sent) in sockets.iter_mut().filter(|(own, _)| *own == call.int(0)) {
                    *has_sent = true;
                    self.has_asked.set(true);
                }
            }
            _ if outcome.is_ok() && call.row().effect == Effect::Receives => {
                sockets.iter_mut().for_each(|(own, has_sent)| *has_sent &= *own != call.int(0));
            }
            _ => {}
        }
    }

    /// Before a step.
    #[inline]
    pub(crate) fn await_answers(&self, model: &mut Model) {
        if self.has_asked.get()
            && (model.awaited().any(|own| own != Readiness::Always) || model.alive().any(|own| model.due(own).is_some()))
        {
            self.wait();
            model.open_to_outside();
        }
    }

    #[cold]
    fn wait(&self) {
        self.has_asked.set(false);
        let asked =
            Vec::from_iter(self.sockets.borrow_mut().iter_mut().filter_map(|(own, has_sent)| core::mem::take(has_sent).then_some(*own)));
        let (begin, patience) = (call::monotonic_time(), PATIENCE.unbounded_shr(self.silences.get()).max(4 * self.slowest.get()));
        while !asked.iter().all(|&socket| poll::is_ready(socket, libc::POLLIN)) {
            if call::monotonic_time() - begin >= patience.min(PATIENCE) {
                return self.silences.update(|count| count.saturating_add(1));
            }
            call::pause_for(200);
        }
        (!asked.is_empty()).then(|| control::note_bit(REAL_PEER));
        self.slowest.update(|slowest| slowest.max(call::monotonic_time() - begin));
    }
}
