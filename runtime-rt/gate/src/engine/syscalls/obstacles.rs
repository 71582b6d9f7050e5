//! Errors that the sandbox causes. An execution that fails after one of them shows no bug of the program.

use super::moves;
use crate::engine::host::keeper;
use crate::engine::runtime::instance::Engine;
use crate::engine::state::sandboxed::Obstacle;
use crate::sys::call::{Errno, descriptor};
use crate::sys::file;

/// After a call has failed: its result.
pub(super) fn meet(engine: &Engine, number: libc::c_long, arguments: &[usize; 6], error: Errno) -> Result<usize, Errno> {
    let is_of_device = || file::status_of(descriptor(arguments[0])).is_ok_and(|status| status.st_mode & libc::S_IFMT == libc::S_IFCHR);
    let obstacle = match error.0 {
        _ if !keeper::is_there() => return Err(error),
        // Tests of error handling write to `/dev/full`.
        libc::ENOSPC if !is_of_device() => Obstacle::Full,
        libc::EROFS => Obstacle::ReadOnly,
        libc::EOVERFLOW => Obstacle::Foreign,
        // Its callers expect that, and copy by other means.
        libc::EXDEV if number == libc::SYS_copy_file_range => return Err(error),
        libc::EXDEV => match moves::rename(number, arguments) {
            Some(result) => return result.map(|()| 0),
            None => Obstacle::Apart,
        },
        _ => return Err(error),
    };
    engine.syscalls.sandboxed.obstacle.set(Some(obstacle));
    Err(error)
}

/// At the end of an execution that has failed. The write that fills the sandbox is only short, and a child's errors are not seen.
pub(crate) fn look_for_room(engine: &Engine) {
    if keeper::is_there() && file::room().is_some_and(|room| room.f_bfree == 0 || room.f_ffree == 0) {
        engine.syscalls.sandboxed.obstacle.set(Some(Obstacle::Full));
    }
}
