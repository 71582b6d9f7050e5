//! The program's signal actions (`sigaction`), for the signals that its threads send each other.
//!
//! The engine delivers those itself, so it keeps the actions in place of the kernel, in memory that is reset with each execution. Fault
//! signals, those that the kernel sends, and those that the engine needs are left to the kernel.

use core::ffi::c_int;
use core::sync::atomic::AtomicUsize;
use core::sync::atomic::Ordering::Relaxed;

use explorer::protocol::page::Note;

use crate::engine::host::control;
use crate::sys::call::word;
use crate::sys::given;
use crate::sys::signal::{Action, of_kernel, restorer_range, tell_kernel};

/// The default is meant.
pub(crate) const DEFAULT: usize = 0;
/// The signal is ignored.
pub(crate) const IGNORE: usize = 1;

const SIGNALS: usize = 64;
/// Signals that are not ours.
const KERNELS: [c_int; 12] = [
    libc::SIGSEGV,
    libc::SIGBUS,
    libc::SIGFPE,
    libc::SIGILL,
    libc::SIGTRAP,
    libc::SIGABRT,
    libc::SIGSYS,
    libc::SIGXCPU,
    libc::SIGKILL,
    libc::SIGSTOP,
    libc::SIGCHLD,
    libc::SIGPIPE,
];

/// A place for an action.
pub(crate) struct Kept([AtomicUsize; 4]);

impl Kept {
    pub(crate) const fn new() -> Self {
        Self([const { AtomicUsize::new(0) }; 4])
    }

    pub(crate) fn get(&self) -> Action {
        let [handler, flags, restorer, mask] = self.0.each_ref().map(|word| word.load(Relaxed));
        Action { handler, flags, restorer, mask }
    }

    pub(crate) fn set(&self, action: Action) {
        for (word, value) in self.0.iter().zip([action.handler, action.flags, action.restorer, action.mask]) {
            word.store(value, Relaxed);
        }
    }
}

/// By signal.
static ACTIONS: [Kept; SIGNALS] = [const { Kept::new() }; SIGNALS];

fn place(signal: c_int) -> Option<&'static Kept> {
    if KERNELS.contains(&signal) {
        return None;
    }
    ACTIONS.get(usize::try_from(signal - 1).ok()?)
}

/// What the program does about a signal; `None` when the kernel knows.
pub(crate) fn action(signal: c_int) -> Option<Action> {
    place(signal).map(Kept::get)
}

/// What is to be done about a signal that no fault has caused. `ask` asks the kernel.
pub(crate) fn on_delivery(signal: c_int, ask: impl FnOnce() -> Option<Action>) -> Action {
    if !matches!(signal, libc::SIGPIPE | libc::SIGCHLD) {
        return action(signal).unwrap_or_default();
    }
    if is_deferred(signal) {
        return ACTIONS[word(signal) - 1].get();
    }
    let (start, length) = restorer_range();
    ask().filter(|action| !(start..start + length).contains(&action.restorer)).unwrap_or_default()
}

/// Bits, by signal: those of the kernel's whose action is kept here and not yet told to it.
static DEFERRED: AtomicUsize = AtomicUsize::new(0);

/// Whether the program has set an action for a signal that the kernel does not know of.
pub(crate) fn is_deferred(signal: c_int) -> bool {
    DEFERRED.load(Relaxed) >> signal & 1 != 0
}

/// Under the restore driver: `rt_sigaction` for one of the kernel's signals, whose action matters only once it comes. The result, unless
/// the signal cannot be handled.
pub(crate) fn defer(signal: usize, new: usize, old: usize) -> Option<isize> {
    let number = c_int::try_from(signal).ok().filter(|own| KERNELS.contains(own))?;
    if [libc::SIGKILL, libc::SIGSTOP, libc::SIGSYS, libc::SIGXCPU].contains(&number) {
        return None;
    }
    let place = &ACTIONS[signal - 1];
    let before = if is_deferred(number) { place.get() } else { of_kernel(signal).ok()? };
    exchange(before, new, old, |new| {
        control::note(Note::Signals);
        place.set(new);
        DEFERRED.fetch_or(1 << signal, Relaxed);
    });
    Some(0)
}

/// Reads the program's new action, if it gives one, and writes the old one where it asks for that.
pub(crate) fn exchange(before: Action, new: usize, old: usize, set: impl FnOnce(Action)) {
    if let Some(new) = given::load(new) {
        set(new);
    }
    given::store(old, before);
}

/// Sets what is done about a signal.
pub(crate) fn set_action(signal: c_int, action: Action) {
    place(signal).into_iter().for_each(|place| place.set(action));
}

/// In a child that the program forked: tells the kernel.
pub(crate) fn give_back() {
    for signal in (1..).take(SIGNALS) {
        if let Some(action) = action(signal).filter(|&action| action != Action::default()) {
            tell_kernel(word(signal), action);
        }
    }
}

/// The system call `rt_sigaction`: its result, if the signal is ours.
pub(crate) fn set(signal: usize, new: usize, old: usize) -> Option<isize> {
    let signal = c_int::try_from(signal).ok()?;
    exchange(action(signal)?, new, old, |new| {
        if new.handler > IGNORE {
            control::note(Note::Signals);
        }
        set_action(signal, new);
    });
    Some(0)
}
