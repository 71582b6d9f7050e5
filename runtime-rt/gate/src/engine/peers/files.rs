//! When a server's recorded clients are replayed, recreates the files that the test wrote for the server.

use alloc::ffi::CString;

use model::ids::fnv1a;
use traffic::recording::File;

use crate::engine::host::keeper;
use crate::sys::{call, file};

/// Outside the sandbox, as under a debugger, it replaces nothing.
pub(crate) fn restore(made: &File, may_replace: impl FnOnce(u64) -> bool) {
    let Ok(path) = CString::new(&made.path[..]) else { return };
    if file::status(&path).is_err() || (keeper::is_there() && call::read_file(&path).is_ok_and(|old| may_replace(fnv1a(&old)))) {
        // The server shows whether it needs the file.
        let _ = file::put(&path, made.mode, made.owner, &made.content);
    }
}
