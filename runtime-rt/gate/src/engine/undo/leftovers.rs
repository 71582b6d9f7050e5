//! Tracks the kernel objects that an execution creates, and removes them when it ends.
//!
//! The restore driver can undo a call that makes a pipe, socket pair, event counter or `epoll` set, or opens a file for reading: it closes
//! the descriptor. That also undoes all calls that used only such descriptors.
//!
//! System V queues, semaphores and shared memory without a key (`IPC_PRIVATE`) outlive their process. Executions that fail or are stopped
//! early would leak them until the machine's limit of a few thousand is reached, and calls would then fail in other programs too. So they
//! are removed under every driver, even without a sandbox. Not handled: objects that were created before `main`, or that have a key.

use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use super::restorer::Restorer;
use crate::engine::kernel::call::Call;
use crate::engine::kernel::row::{Effect, Output, Undo};
use crate::sys::call::{self, descriptor, word};
use crate::sys::ipc::{self, Kind};
use crate::sys::{guarded, poll};

/// What the current execution has made and not removed.
#[derive(Default)]
pub(crate) struct Leftovers {
    made: RefCell<Vec<(Kind, usize)>>,
    /// Under the restore driver: the descriptors that it has open.
    descriptors: RefCell<Vec<i32>>,
    /// Whether the restore driver has undone a system call, in any execution.
    pub(crate) has_undone: Cell<bool>,
    /// Whether it has passed on a question without the step that the fork driver takes for it.
    pub(crate) has_skipped_step: Cell<bool>,
}

impl Leftovers {
    /// Whether the restore driver can let the fiber make a call. If so, its outputs are writable now: the kernel's writes to protected
    /// pages fail and do not fault.
    pub(crate) fn prepare(&self, restorer: &Restorer, call: &Call) -> bool {
        /// To make more writable for one call would cost more than a fork.
        const MOST_BYTES: usize = 1 << 20;
        let row = call.row();
        let output = match row.undo {
            Undo::ByClosing(output) => output,
            Undo::IfOwn(output) if self.owns(call.int(0)) && (row.effect != Effect::Registers || self.owns(call.int(2))) => output,
            Undo::IfOwnPeer(output) if self.owns(call.int(0)) && call.arguments[4] == 0 => output,
            Undo::IfReading if is_for_reading(call.int(2)) && !is_of_process(call.arguments[1]) => Output::Nothing,
            _ => return false,
        };
        let outputs = output.of(call);
        let fits = outputs.iter().all(|&(_, length)| length <= MOST_BYTES);
        if fits {
            restorer.touch_outputs(outputs);
        }
        fits
    }

    fn owns(&self, descriptor: i32) -> bool {
        self.descriptors.borrow().contains(&descriptor)
    }

    /// Whether a call writes to one of those descriptors that has no reader. That raises `SIGPIPE`, which only a child process may get.
    pub(crate) fn breaks_pipe(&self, call: &Call) -> bool {
        call.row().is_sending() && self.owns(call.int(0)) && poll::is_ready(call.int(0), 0)
    }

    /// After a call that has succeeded with this result: keeps what it made, and forgets what it removed.
    pub(crate) fn look(&self, restorer: &Restorer, call: &Call, result: usize) {
        let (mut made, mut own) = (self.made.borrow_mut(), self.descriptors.borrow_mut());
        match call.row().effect {
            Effect::MakesIpc(kind) if call.int(0) == libc::IPC_PRIVATE => made.push((kind, result)),
            Effect::ControlsIpc(kind, command) if call.arguments[command] == word(libc::IPC_RMID) => {
                made.retain(|&one| one != (kind, call.arguments[0]));
            }
            _ if !restorer.is_protecting() => {}
            Effect::MakesPair(at) => own.extend(call.pair(at)),
            Effect::MakesCounter | Effect::MakesSet | Effect::OpensFile | Effect::Copies(_) => own.push(descriptor(result)),
            Effect::Closes => own.retain(|&open| open != call.int(0)),
            _ => {}
        }
    }

    /// The execution is over: removes what it has left.
    pub(crate) fn remove(&self) {
        for (kind, id) in self.made.borrow_mut().drain(..) {
            ipc::remove(kind, id);
        }
    }

    /// The execution is over: closes its descriptors.
    pub(crate) fn close(&self) {
        self.descriptors.borrow_mut().drain(..).for_each(call::close);
    }

    /// Whether no hook is in the middle of something.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.made.try_borrow_mut().is_ok() && self.descriptors.try_borrow_mut().is_ok()
    }
}

fn is_for_reading(flags: i32) -> bool {
    flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) == libc::O_RDONLY
}

/// Whether a path may show the process itself, whose memory is protected here.
fn is_of_process(path: usize) -> bool {
    [&b"/proc"[..], b"/dev/fd", b"/dev/std"].iter().any(|start| (path..).zip(*start).all(|(at, &byte)| guarded::byte(at) == Some(byte)))
}
