//! A system call of the program.

use model::ids::ThreadId;

use crate::gate::model::Model;
use crate::sys::call::{Errno, descriptor, process};
use crate::sys::given;

/// What a call returns.
pub(crate) type Outcome = Result<usize, Errno>;

/// A call, as the registers hold it. [`Call::row`] says what it does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Call {
    pub(crate) number: libc::c_long,
    pub(crate) arguments: [usize; 6],
}

impl Call {
    /// An argument that is a C `int`, such as a descriptor.
    pub(crate) fn int(&self, at: usize) -> i32 {
        descriptor(self.arguments[at])
    }

    /// The same call with one other argument.
    pub(crate) fn with(mut self, at: usize, value: usize) -> Self {
        self.arguments[at] = value;
        self
    }

    /// After it has succeeded: the two descriptors that the kernel has stored through an argument.
    pub(crate) fn pair(&self, at: usize) -> [i32; 2] {
        given::load(self.arguments[at]).unwrap_or([-1; 2])
    }

    /// The signal that it sends to the program itself.
    pub(crate) fn own_signal(&self) -> Option<i32> {
        let [first, second, third, ..] = self.arguments;
        let signal = match self.number {
            libc::SYS_tgkill | libc::SYS_rt_tgsigqueueinfo if first == process() => third,
            libc::SYS_rt_sigqueueinfo if first == process() => second,
            libc::SYS_kill if first == process() || first == 0 => second,
            libc::SYS_tkill => second,
            _ => return None,
        };
        i32::try_from(signal).ok()
    }
}

/// An outcome as the kernel returns it.
pub(crate) fn in_register(outcome: Outcome) -> isize {
    outcome.map_or_else(|Errno(error)| -(error as isize), usize::cast_signed)
}

/// The thread of this execution to which `gettid` gives this number.
pub(crate) fn thread(model: &Model, number: usize) -> Option<ThreadId> {
    number.checked_sub(process()).filter(|&index| index < model.threads.len()).map(ThreadId::new)
}
