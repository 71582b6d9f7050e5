//! How functions outside the program conduct themselves: whether they return soon, start threads, throw, end the process, or keep state
//! that no hook sees. The answers come from the table of library calls, and from the prefixes of the C++ library.
//!
//! An unknown function is assumed to do the worst: block, start threads and keep state. It is not assumed to end the process, nor to throw
//! unless it has a C++ name.

use super::effects::{has, has_any, lookup, standard};
use crate::code::external::attribute::Attribute::{
    EndsProcess, EventLoop, NoThread, Once, Quick, Random, ReadsAhead, SetsHandler, Stateless,
};
use crate::code::external::effect::SyncOp;

/// Whether a function is known as one of the C library's.
pub(crate) fn is_of_c(name: &str) -> bool {
    const OTHERS: &str = "event_";
    (has_any(name, &[Quick, NoThread, Stateless]) || standard(name).is_some()) && !name.starts_with(OTHERS) && !has(name, EventLoop)
}

/// Whether a function is one of C's for threads, by its name.
pub(crate) fn is_of_threads(name: &str) -> bool {
    ["pthread_", "sem_", "mtx_", "cnd_", "thrd_", "tss_"].iter().any(|prefix| name.starts_with(prefix))
}

/// Whether an external function is known to return soon: by the tables here, as an intrinsic of the compiler, or as a part of the C++
/// library that is inlined, allocates, formats or throws, and reads no stream.
#[must_use]
pub fn is_quick(name: &str) -> bool {
    const READING: [&str; 2] = ["basic_istream", "getline"];
    const LIBRARY: [&str; 9] = ["llvm.", "_ZNSt", "_ZNKSt", "_ZSt", "_Zn", "_Zd", "__cxa_", "__clang_", "_Unwind_"];
    lookup(name).is_some()
        || has(name, Quick)
        || (LIBRARY.iter().any(|prefix| name.starts_with(prefix)) && !READING.iter().any(|part| name.contains(part)))
}

/// Whether a raw system call may wait for another thread or a peer, on x86-64: this number, and for `futex` this operation where it is known.
/// Any other call that is not known to return at once may.
#[must_use]
pub fn raw_call_waits(number: i64, operation: Option<i64>) -> bool {
    const FUTEX: i64 = 202;
    /// getpid, sched_yield, gettid, tkill, tgkill, getcpu, getrandom, memfd_create, membarrier.
    const QUICK: [i64; 9] = [39, 24, 186, 200, 234, 309, 318, 319, 324];
    /// Wake, requeue, compare and requeue, wake and change, unlock, try to lock, wake some.
    const WAKING: [i64; 7] = [1, 3, 4, 5, 7, 8, 10];
    // The other bits say whether the word is shared between processes, and which clock counts.
    let operation = operation.map(|operation| operation & 0x7f);
    !(QUICK.contains(&number) || (number == FUTEX && operation.is_some_and(|operation| WAKING.contains(&operation))))
}

/// What may make an external function return something else when it is called again, though nothing that hooks see has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Unseen {
    /// Nothing does, or exploration models it: time, signals, files by descriptor.
    Nothing = 0,
    /// It draws random numbers.
    Numbers = 1,
    /// It keeps state of its own, as a stream that is read or a library that is not captured does.
    State = 2,
}

impl Unseen {
    /// The inverse of `as u32`.
    #[must_use]
    pub fn from_abi(code: u32) -> Option<Self> {
        [Self::Nothing, Self::Numbers, Self::State].into_iter().find(|unseen| *unseen as u32 == code)
    }
}

/// What an external function's next result may depend on besides memory that hooks see. What only writes a stream counts as `Nothing`: its
/// output does not come back.
#[must_use]
pub fn unseen(name: &str) -> Unseen {
    const STREAMS: [&str; 3] = ["stream", "filebuf", "getline"];
    if has(name, Random) {
        return Unseen::Numbers;
    }
    let is_cpp = name.starts_with("_Z");
    let quiet = match lookup(name) {
        Some(_) => !has_any(name, &[EventLoop, ReadsAhead]),
        None if is_cpp => is_quick(name) && !STREAMS.iter().any(|stream| name.contains(stream)),
        None => is_quick(name) || is_of_threads(name) || has(name, Stateless) || name.starts_with("__atomfix_"),
    };
    if quiet { Unseen::Nothing } else { Unseen::State }
}

/// Whether an external function ends the process: what follows it never runs.
#[must_use]
pub fn ends_the_process(name: &str) -> bool {
    has(name, EndsProcess)
}

/// Whether an external function may throw an exception of C++: as those of C++ may, by their names, and those that do nothing else.
#[must_use]
pub fn may_throw(name: &str) -> bool {
    const THROWING: [&str; 3] = ["__cxa_rethrow", "__cxa_throw", "_Unwind_"];
    !ends_the_process(name) && (name.starts_with("_Z") || THROWING.iter().any(|prefix| name.starts_with(prefix)))
}

/// Whether a call of an external function makes one of the program's run at any time from then on, by a signal.
#[must_use]
pub fn sets_signal_handler(name: &str) -> bool {
    has(name, SetsHandler)
}

/// Whether a call of an external function is known to start no thread, nor to run code of the program that might, other than what it is
/// handed and calls back before it returns, and handlers of signals.
#[must_use]
pub fn starts_no_thread(name: &str) -> bool {
    let creates = standard(name).is_some_and(|known| matches!(known.sync, Some((SyncOp::Create, _))));
    // Of the C++ library: `std::thread`, `std::async` and what belongs to them.
    let of_threads = name.starts_with("_Z") && ["thread", "async", "future"].iter().any(|part| name.contains(part));
    !creates && !has_any(name, &[Once, EventLoop]) && !of_threads && (is_quick(name) || has(name, NoThread))
}

/// Whether a function has the name of a library's, so that the libraries call it where a program defines one of its own: `malloc`, or
/// an operator of C++ that allocates.
#[must_use]
pub fn is_of_libraries(name: &str) -> bool {
    let listed = standard(name).is_some() || has_any(name, &[Quick, NoThread]);
    listed || ["_Znw", "_Zna", "_Zdl", "_Zda"].iter().any(|operator| name.starts_with(operator))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::code::external::attribute::Attribute;
    use crate::code::external::tables::calls::CALLS;

    fn known(attributes: &[Attribute]) -> impl Iterator<Item = &'static str> {
        CALLS.iter().map(|row| row.external.name).filter(move |name| has_any(name, attributes))
    }

    #[test]
    fn a_row_with_effects_does_not_repeat_what_they_imply() {
        assert_eq!(known(&[Quick, NoThread, Stateless, Attribute::MayBlock]).find(|name| lookup(name).is_some()), None);
    }

    #[test]
    fn functions_with_state_of_their_own_are_told_from_those_that_are_modeled_or_have_none() {
        assert!(known(&[Quick, Stateless]).filter(|name| !has(name, Random)).all(|name| unseen(name) == Unseen::Nothing));
        for name in
            ["memcpy", "pthread_yield", "sem_wait", "usleep", "clock_gettime", "printf", "_ZNSt6chrono3_V212steady_clock3nowEv", "_Znwm"]
        {
            assert_eq!(unseen(name), Unseen::Nothing, "{name}");
        }
        for name in ["rand", "_ZNSt13random_device9_M_getvalEv", "_ZNSt13random_device7_M_finiEv", "_ZNSt3__113random_deviceclEv"] {
            assert_eq!(unseen(name), Unseen::Numbers, "{name}");
        }
        for name in ["fgetc", "fgets", "strtok", "inflate", "event_base_loop", "_ZSt7getlineIcE", "_ZNSi3getEv", "_ZNSt13basic_filebufIcE"]
        {
            assert_eq!(unseen(name), Unseen::State, "{name}");
        }
        assert_eq!(unseen("open_random_device"), Unseen::State);
        for code in [Unseen::Nothing, Unseen::Numbers, Unseen::State] {
            assert_eq!(Unseen::from_abi(code as u32), Some(code));
        }
    }

    #[test]
    fn raw_calls_wait_unless_they_are_known_not_to() {
        assert!(raw_call_waits(202, Some(0x80)) && raw_call_waits(202, Some(9)) && raw_call_waits(202, None) && raw_call_waits(23, None));
        assert!(!raw_call_waits(202, Some(0x81)) && !raw_call_waits(186, None));
    }

    #[test]
    fn what_starts_threads_is_not_among_what_does_not() {
        assert!(known(&[Quick, NoThread]).all(starts_no_thread));
        assert!(starts_no_thread("calloc") && starts_no_thread("pthread_mutex_init") && starts_no_thread("_ZNSt6vectorIiE"));
        for starter in ["pthread_create", "pthread_once", "thrd_create", "_ZNSt6thread15_M_start_threadE", "event_base_loop"] {
            assert!(!starts_no_thread(starter), "{starter}");
        }
    }

    #[test]
    fn quick_functions_are_sorted_and_long_ones_are_not_among_them() {
        assert!(known(&[Quick]).all(is_quick));
        assert!(!is_quick("_ZStrsIcSt11char_traitsIcESaIcEERSt13basic_istreamIT_T0_ES7_RNSt7__cxx1112basic_stringIS4_S5_T1_EE"));
        assert!(is_quick("memcpy") && is_quick("llvm.memcpy") && is_quick("_Znwm") && !is_quick("BZ2_bzBuffToBuffCompress"));
    }
}
