//! Reports system calls to the race detector. Sending happens before receiving, and closing a descriptor races with using it.
//!
//! As with ThreadSanitizer, `epoll_wait` is ordered after the write that woke it only by the read that follows.

use model::ids::SiteKey;
use model::pair::Rw;

use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::kernel::row::{Among, Effect, Waits};
use crate::engine::record::channels::Channel;
use crate::engine::runtime::instance::Engine;
use crate::sys::call::{Errno, descriptor};
use crate::sys::poll;

/// Stands for all `epoll` sets. An event carries a pointer from the thread that has registered it, so the wait comes after that call.
const EPOLL: u64 = 0xffff_fe00_0000_0000;

/// In a fiber, after a call. `site` is that of the program's call which made it, if that is known.
pub(super) fn note(engine: &Engine, call: &Call, result: Outcome, site: Option<SiteKey>) {
    if engine.races.clocks.borrow().is_some() {
        tell_detector(engine, call, result, site);
    }
    // The memory model needs this order too.
    if call.row().effect == Effect::Registers {
        engine.note_order(EPOLL, Rw::Write);
    } else if call.row().is_epoll_wait() {
        engine.note_order(EPOLL, Rw::Read);
    }
}

fn tell_detector(engine: &Engine, call: &Call, result: Outcome, site: Option<SiteKey>) {
    let (channels, first) = (&engine.races.channels, call.int(0));
    let order = |descriptor: i32, rw: Rw| engine.note_order(channels.borrow().of(descriptor).0, rw);
    let access = |descriptor: i32, rw: Rw| {
        if result != Err(Errno(libc::EBADF)) && channels.borrow_mut().reopen(descriptor) {
            engine.note_new_descriptor(descriptor);
        }
        site.into_iter().for_each(|site| engine.note_descriptor(descriptor, rw, site));
    };
    let copy = |to: usize| {
        access(first, Rw::Read);
        let channel = channels.borrow().of(first);
        channels.borrow_mut().attach(descriptor(to), channel);
    };
    match (call.row().effect, result) {
        (Effect::Sends, _) => {
            access(first, Rw::Read);
            order(first, Rw::Write);
        }
        (Effect::Receives, _) => {
            access(first, Rw::Read);
            if result != Err(Errno(libc::EAGAIN)) {
                order(first, Rw::Read);
            }
        }
        (effect, _) if effect == Effect::Uses || call.row().is_epoll_wait() => access(first, Rw::Read),
        (Effect::Registers, _) => [first, call.int(2)].into_iter().for_each(|used| access(used, Rw::Read)),
        (Effect::Closes, _) if first >= 0 => {
            access(first, Rw::Write);
            // The other end sees that, but a file has none.
            if channels.borrow().of(first) != Channel::FILES {
                order(first, Rw::Write);
            }
            channels.borrow_mut().close(first);
        }
        (Effect::Replaces, Ok(new)) => {
            // It replaces the descriptor atomically, so it races only with closing.
            access(descriptor(new), Rw::Read);
            copy(new);
        }
        (Effect::Copies(_), Ok(new)) => copy(new),
        (Effect::MakesPair(at), Ok(_)) => channels.borrow_mut().create(&call.pair(at)),
        (Effect::MakesCounter, Ok(new)) => channels.borrow_mut().create(&[descriptor(new)]),
        (Effect::OpensFile, Ok(new)) => channels.borrow_mut().attach(descriptor(new), Channel::FILES),
        (_, Ok(1..)) if let Waits::Any(Among::List, ..) = call.row().waits => {
            poll::answered(call.arguments[0], call.arguments[1]).into_iter().for_each(|ready| order(ready, Rw::Read));
        }
        (_, Ok(1..)) if let Waits::Any(Among::Sets, ..) = call.row().waits => {
            poll::selected(call.arguments[0], [call.arguments[1], 0, 0]).into_iter().for_each(|ready| order(ready, Rw::Read));
        }
        (Effect::Synchronizes, Ok(_)) => [Rw::Read, Rw::Write].into_iter().for_each(|rw| engine.note_order(Channel::OTHER.0, rw)),
        _ => {}
    }
}
