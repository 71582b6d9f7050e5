//! Runs start-up code once, before any execution: a *host* (a prebuilt program that loads the library under test) up to its first thread, a
//! server up to its first client, and OpenMP's runtime.
//!
//! The host runs under the gate, so its start is the same in every search and replay. That start becomes the common prefix, and executions
//! are forks from its end. Forks would share its pipes, sockets and child processes, so a host that has any is started anew each time.

use alloc::boxed::Box;
use alloc::ffi::CString;
use alloc::vec::Vec;
use core::sync::atomic::Ordering::Relaxed;

use explorer::interface::strategy::Strategy;
use explorer::protocol::page::Word;
use explorer::sampling::random::RandomWalk;

use crate::engine::execution::run;
use crate::engine::host::control;
use crate::engine::process::printed::FILE;
use crate::engine::runtime::instance::Engine;
use crate::engine::serving::snapshot;
use crate::engine::time::clock;
use crate::engine::traps::dispatch;
use crate::sys::{call, file, path, poll, text};

/// Runs a host up to its first thread. Returns why executions cannot go on from there, if so; `obstacle` may give a further reason.
pub(super) fn start(engine: &Engine, obstacle: fn(&Engine) -> Option<&'static str>) -> Option<&'static str> {
    let (inherited, notes) = (descriptors(), control::get(Word::Notes));
    let folder = path::of_descriptor(libc::AT_FDCWD).and_then(|folder| CString::new(folder).ok());
    let mut strategy = Box::new(RandomWalk::new(0));
    strategy.begin();
    engine.prebuilt.is_starting.set(true);
    let _ = dispatch::begin(engine);
    let ended = run::execute(engine, &mut *strategy, u64::MAX);
    dispatch::end();
    engine.prebuilt.is_starting.set(false);
    control::set(Word::Notes, notes);
    let opened = Vec::from_iter(descriptors().into_iter().filter(|own| !inherited.contains(own)));
    let why = match () {
        () if engine.serves() && ended != run::Ended::Learnt => "the server ends before its first client",
        () if engine.serves() && !poll::child_changed(libc::P_ALL, 0) => "the server has a child process before its first client",
        () if engine.serves() => obstacle(engine).or_else(|| {
            // A pipe that atomfix has inherited is not the server's.
            let is_foreign = |own: &(i32, u32)| own.1 == libc::S_IFIFO && inherited.contains(own);
            snapshot::take(engine, descriptors().into_iter().filter(|own| !is_foreign(own)).map(|(descriptor, _)| descriptor));
            None
        })?,
        () if engine.execution.prefix.borrow().is_none() => "the host starts no thread",
        () if opened.iter().any(|&(_, kind)| !matches!(kind, libc::S_IFREG | libc::S_IFDIR | libc::S_IFCHR)) => {
            "the host has a pipe, socket or event descriptor before its first thread"
        }
        () if !poll::child_changed(libc::P_ALL, 0) => "the host has a child process before its first thread",
        () => obstacle(engine)?,
    };
    engine.execution.prefix.take();
    engine.shadow.borrow_mut().forget_prefix();
    engine.points.lifetimes.forget_kept();
    opened.iter().for_each(|&(descriptor, _)| call::close(descriptor));
    [1, 2].into_iter().for_each(|output| call::duplicate_as(FILE.load(Relaxed), output));
    folder.iter().for_each(|folder| _ = file::enter(folder));
    Some(why)
}

/// The program's open descriptors beyond the standard ones, each with its type of file.
fn descriptors() -> Vec<(i32, u32)> {
    (3..call::OWN_DESCRIPTORS).filter_map(|own| Some((own, file::status_of(own).ok()?.st_mode & libc::S_IFMT))).collect()
}

/// Sets up the libraries that the program is linked with.
pub(super) fn start_libraries(engine: &Engine) {
    if !engine.points.habits.is_current() || !text::has_foreign() {
        return;
    }
    let address = |name| crate::engine::runtime::heap::apart(|| text::address(name));
    // Qt Test would attach gdb to each execution that crashes, or in which its watchdog's timer ends.
    if address(c"_ZN5QTest5qExecEP7QObjectiPPc").is_some() {
        // SAFETY: no thread of the program runs yet.
        unsafe { libc::setenv(c"QTEST_DISABLE_STACK_DUMP".as_ptr(), c"1".as_ptr(), 0) };
    }
    // OpenMP's runtime times the processor and writes a file, which no execution should.
    if let Some(address) = address(c"__atomfix_start_openmp") {
        // SAFETY: `openmp.c` defines it with this type.
        let start = unsafe { core::mem::transmute::<u64, extern "C" fn()>(address) };
        clock::give_back();
        start();
        clock::take();
    }
}
