//! Isolates executions that run as separate processes: each starts with the same files, and the processes that it spawns are killed
//! afterwards. The restore driver does not need this, since its executions neither change files nor spawn processes.
//!
//! Without a sandbox the files stay as the execution leaves them, and only its process group is ended.

use alloc::ffi::CString;
use alloc::format;

use explorer::protocol::page::Note;
use model::report::FailureKind;
use sandbox::protocol::{ENV_SIZE, Request};

use crate::engine::execution::run::Ended;
use crate::engine::host::failure::Failed;
use crate::engine::host::{control, keeper};
use crate::engine::runtime::instance::Engine;
use crate::engine::undo::sandboxed::{Obstacle, Opened, Start};
use crate::sys::call::{self, Errno};
use crate::sys::{file, path};

/// The keeper resets the next process ID at least this often, so that it never wraps around to those of the program's threads.
const MOST_UNRENEWED: u32 = 1000;

/// The ID of the program in a PID namespace.
const PROGRAM: usize = 2;

/// Runs one execution. `begin` says what becomes of the constructors' files.
pub(super) fn around(engine: &Engine, begin: Request, execute: impl FnOnce() -> Ended) -> Ended {
    if !keeper::is_there() {
        return execute();
    }
    let state = &engine.syscalls.sandboxed;
    state.start.get_or_init(|| {
        let files = if begin == Request::BeginForks { (1..call::OWN_DESCRIPTORS).filter_map(opened).collect() } else { [].into() };
        let start = Start { folder: named(libc::AT_FDCWD), files };
        // Without namespaces there are no overlays whose files could be counted.
        state.needs_keeper.set(state.needs_keeper.get() || begin == Request::BeginStarts || call::process() != PROGRAM);
        renew(engine, begin);
        start
    });
    let ended = judge_files(engine, execute(), keeper::digest);
    look_at_end(engine, &ended);
    if let (Some(obstacle), Ended::Failed(_)) = (state.obstacle.take(), &ended) {
        give_up(obstacle);
    }
    if matches!(&ended, Ended::Failed(failed) if failed.kind != FailureKind::StepLimit) && keeper::has_split_link() {
        give_up(Obstacle::Linked);
    }
    let has_ended = ended == Ended::Passed || matches!(&ended, Ended::Failed(failed) if failed.kind != FailureKind::StepLimit);
    let (free, executions) = state.renewed.get();
    let is_untouched = !state.needs_keeper.get() && !control::has_noted(Note::Forks) && free.is_some() && free == free_files();
    if is_untouched && executions < MOST_UNRENEWED {
        state.renewed.set((free, executions + 1));
    } else {
        renew(engine, if has_ended { Request::Ended } else { Request::Cut });
    }
    ended
}

/// To change anything in an overlay takes a new file in its upper layer. Counting those is much quicker than asking the keeper.
fn free_files() -> Option<u64> {
    file::room().map(|room| room.f_ffree)
}

fn renew(engine: &Engine, request: Request) {
    keeper::ask(request);
    engine.syscalls.sandboxed.renewed.set((free_files(), 0));
}

/// How an execution has ended for a test whose files must be those of plain runs.
pub(super) fn judge_files(engine: &Engine, ended: Ended, digest: fn() -> u64) -> Ended {
    match engine.libraries.expected.borrow().files {
        Some(plain) if ended == Ended::Passed && plain != digest() => {
            Ended::Failed(Failed::new(FailureKind::OutputMismatch, None, None, "the files that it writes differ from those of plain runs"))
        }
        _ => ended,
    }
}

fn named(descriptor: i32) -> Option<CString> {
    CString::new(path::of_descriptor(descriptor)?).ok()
}

fn opened(descriptor: i32) -> Option<Opened> {
    let status =
        file::status_of(descriptor).ok().filter(|status| matches!(status.st_mode & libc::S_IFMT, libc::S_IFREG | libc::S_IFDIR))?;
    let path = named(descriptor)?;
    // These are no files of an overlay: the first may be mapped, and the second show the process that has opened them.
    let is_special = path.as_bytes().starts_with(b"/memfd:") || path.as_bytes().starts_with(b"/proc/");
    (!is_special).then(|| Opened { descriptor, file: [status.st_dev, status.st_ino], path: (status.st_nlink > 0).then_some(path) })
}

/// In the execution's process, at its start.
pub(super) fn enter(engine: &Engine) {
    let Some(Start { folder, files }) = engine.syscalls.sandboxed.start.get() else { return call::lead_group() };
    // What cannot be opened again stays as it is, in an overlay of the sandbox.
    folder.iter().for_each(|folder| _ = file::enter(folder));
    for opened in files {
        // Descriptors of one unnamed file stay so, as when a test framework captures the output in it.
        match files.iter().find(|first| first.path.is_none() && first.file == opened.file && first.descriptor < opened.descriptor) {
            Some(first) => call::duplicate_as(first.descriptor, opened.descriptor),
            None => _ = reopen(opened),
        }
    }
}

fn reopen(&Opened { descriptor, ref path, .. }: &Opened) -> Result<(), Errno> {
    let new = match path {
        Some(path) => file::open(path, file::flags(descriptor)?, 0)?,
        None => {
            let (old, new) = (CString::new(format!("/proc/self/fd/{descriptor}")).unwrap_or_default(), file::unnamed()?);
            file::copy(&file::open(&old, libc::O_RDONLY, 0)?, &new)?;
            new
        }
    };
    file::replace(descriptor, &new)
}

/// In the execution's process, while its unnamed files still take room; and again after it, in case it has died.
pub(super) fn look_at_end(engine: &Engine, ended: &Ended) {
    if matches!(ended, Ended::Failed(_)) {
        engine.syscalls.sandboxed.look_for_room();
    }
}

/// After the execution's process has ended.
pub(super) fn leave(engine: &Engine, execution: i32) {
    if !keeper::is_there() && (control::has_noted(Note::Forks) || engine.execution.followed.get().is_some()) {
        call::kill_group(execution);
    }
}

/// Creates threads between two executions.
pub(super) fn aside<T>(engine: &Engine, create: impl FnOnce() -> T) -> T {
    let has_begun = engine.syscalls.sandboxed.start.get().is_some();
    has_begun.then(|| keeper::ask(Request::Aside));
    let created = create();
    has_begun.then(|| renew(engine, Request::Cut));
    created
}

/// The remedy is part of the reason, since the line of a test has only that.
fn give_up(obstacle: Obstacle) -> ! {
    let why = match obstacle {
        Obstacle::Full => &format!("the sandbox is full; {ENV_SIZE} sets its size"),
        Obstacle::ReadOnly => "it writes to a folder that is read-only in the sandbox; name that folder in any environment variable",
        Obstacle::Foreign => "it changes a file of another owner or group, which needs --no-sandbox",
        Obstacle::Apart => "it links or exchanges files in a way that needs --no-sandbox",
        Obstacle::Linked => "it fails after it changes a file with several hard links, which needs --no-sandbox",
    };
    control::unable(why, "with --no-sandbox, let it work on copies of valuable files")
}
