//! Warns of non-fatal misuse of mutexes and threads, if `page::WARNS` is set. Each warning is given once per site and call stack.

use explorer::protocol::detail::Stack;
use explorer::protocol::message::Message;
use explorer::protocol::page::{LOCK_CYCLE, WARNS, Word};
use explorer::protocol::warning::{Kind, Warning};
use model::event::Range;
use model::ids::{SiteKey, ThreadId};

use super::instance::Engine;
use crate::engine::host::control;
use crate::gate::ask::{Ask, Request};
use crate::gate::compare::word;
use crate::gate::objects::State;
use crate::gate::thread::Life;

impl Engine {
    #[inline]
    pub(crate) fn warns(&self) -> bool {
        self.search.asked.get() & WARNS != 0
    }

    /// In a fiber: its call at this site is wrong.
    pub(crate) fn warn(&self, kind: Kind, site: Option<SiteKey>) {
        self.warning(kind, site).iter().for_each(|warning| self.remark_once(warning));
    }

    /// In a fiber: looks at the request that it has written down.
    #[inline(never)]
    pub(crate) fn warn_of_bad_unlock(&self, me: ThreadId) {
        let model = self.model.borrow();
        let Request { ask: Ask::Unlock { lock, kind } | Ask::WaitRelease { mutex: lock, kind, .. }, site } =
            model.threads[me.index()].request
        else {
            return;
        };
        let is_held = matches!(model.objects.find(lock), Some(State::Lock(lock)) if lock.holders().any(|holder| holder == me));
        // The C library keeps the state of a lock that was taken before `main`, in a word that the gate leaves alone.
        if !is_held && !kind.refuses_strangers() && word(Range { length: 4, ..lock }) == Some(0) {
            self.warn(Kind::BadUnlock, site);
        }
    }

    /// Likewise, while it is the only thread.
    #[inline(never)]
    pub(crate) fn note_lock_cycle(&self) {
        let (model, mut order) = (self.model.borrow(), self.races.lock_order.borrow_mut());
        let [only] = &model.threads[..] else { return };
        let lock = match only.request.ask {
            Ask::Lock { lock, .. }
            | Ask::TryLock { lock, .. }
            | Ask::ReadLock { lock, .. }
            | Ask::TryReadLock { lock, .. }
            | Ask::WriteArrive { lock }
            | Ask::Reacquire { mutex: lock, .. } => lock,
            Ask::Unlock { lock, .. } | Ask::WaitRelease { mutex: lock, .. } => return order.unlock(lock.address),
            _ => return,
        };
        if control::get(Word::Notes) & LOCK_CYCLE == 0 && order.lock(lock.address) {
            control::note_bit(LOCK_CYCLE);
        }
    }

    /// In a fiber: it has created a thread at this site.
    pub(crate) fn note_creation(&self, child: ThreadId, site: Option<SiteKey>) {
        self.races.creations.borrow_mut().extend(self.warning(Kind::ThreadLeak, site).map(|leak| (child, leak)));
    }

    /// After an execution that has passed.
    pub(crate) fn warn_of_leaks(&self) {
        for (child, leak) in &*self.races.creations.borrow() {
            let thread = &self.model.borrow().threads[child.index()];
            if thread.life == Life::Ended && !thread.is_detached {
                self.remark_once(leak);
            }
        }
    }

    fn warning(&self, kind: Kind, site: Option<SiteKey>) -> Option<Warning> {
        let (site, thread) = (site.filter(|_| self.warns())?, self.current());
        let stack = Stack(self.races.stacks.borrow_mut().as_mut().map(|stacks| stacks.at(thread, site)).unwrap_or_default());
        Some(Warning { kind, thread, site, execution: control::get(Word::Executions), stack })
    }

    fn remark_once(&self, warning: &Warning) {
        let ran = self.suspend();
        if self.races.warned.borrow_mut().insert((warning.kind, warning.site, warning.stack.0.clone())) {
            control::remark(Message::Warning(warning.clone()));
        }
        self.go_on(ran);
    }
}
