//! The IDs of the process and its threads: the real ones, which a sandbox keeps the same, unless a schedule has `page::FIXED_PROCESS_ID`.
//!
//! The fixed ID is above all that the kernel gives, so a call that is not translated reaches no other process.
//! Not handled: paths below `/proc` that are made of it, and what the program has read before `main`.

use explorer::threads::MAX_THREADS;

use crate::engine::runtime::instance::Engine;
use crate::engine::state::habit_set::Habit;
use crate::sys::call::process;

const FIXED: usize = 4_200_000;

/// The ID that the program is told. Its threads have the following ones.
pub(crate) fn read(engine: &Engine) -> usize {
    engine.syscalls.sandboxed.needs_keeper.set(true);
    if engine.points.habits.has(Habit::FixedProcessId) { FIXED } else { process() }
}

/// The arguments of a call with the real IDs in place of fixed ones.
pub(crate) fn real(engine: &Engine, number: libc::c_long, mut arguments: [usize; 6]) -> [usize; 6] {
    if engine.points.habits.has(Habit::FixedProcessId) {
        for id in &mut arguments[ids(number)] {
            *id = id.checked_sub(FIXED).filter(|&thread| thread < MAX_THREADS).map_or(*id, |thread| process() + thread);
        }
    }
    arguments
}

/// Which arguments of a call name a process or a thread.
fn ids(number: libc::c_long) -> core::ops::Range<usize> {
    match number {
        libc::SYS_tgkill | libc::SYS_rt_tgsigqueueinfo | libc::SYS_setpgid => 0..2,
        libc::SYS_getpriority | libc::SYS_setpriority => 1..2,
        libc::SYS_kill
        | libc::SYS_tkill
        | libc::SYS_rt_sigqueueinfo
        | libc::SYS_getpgid
        | libc::SYS_getsid
        | libc::SYS_prlimit64
        | libc::SYS_pidfd_open
        | libc::SYS_process_vm_readv
        | libc::SYS_process_vm_writev
        | libc::SYS_sched_setaffinity
        | libc::SYS_sched_getaffinity
        | libc::SYS_sched_setscheduler
        | libc::SYS_sched_getscheduler
        | libc::SYS_sched_setparam
        | libc::SYS_sched_getparam
        | libc::SYS_sched_setattr
        | libc::SYS_sched_getattr => 0..1,
        _ => 0..0,
    }
}
