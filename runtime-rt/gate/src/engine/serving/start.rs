//! Reads the recording that the program's last argument names, and recreates the server's recorded start-up conditions.

use alloc::boxed::Box;
use alloc::ffi::CString;

use traffic::recording::{ARGUMENT, Recording};

use crate::engine::host::control;
use crate::engine::overlap::argument;
use crate::engine::peers::files;
use crate::engine::runtime::instance::Engine;
use crate::sys::file::{self, File};
use crate::sys::{call, socket};

/// In each process that runs `main`, before it does.
pub(crate) fn prepare(engine: &Engine) {
    if let Some((_, text)) = argument::find(engine.main.get(), ARGUMENT).filter(|_| !engine.serves()) {
        let read =
            || Recording::read(core::str::from_utf8(&call::read_file(&CString::new(&text[ARGUMENT.len()..]).ok()?).ok()?).ok()?).ok();
        let recording =
            read().unwrap_or_else(|| control::unable("the recording of its clients cannot be read", "record them again with --swap"));
        engine.served.recording.set(Some(Box::leak(recording.into())));
    }
    let Some(recording) = engine.served.recording.get() else { return };
    if !recording.worker.is_empty() {
        super::worker::prepare(engine);
    }
    recording.files.iter().for_each(|made| files::restore(made, |_| true));
    CString::new(&recording.server.folder[..]).iter().for_each(|folder| _ = file::enter(folder));
    for variable in &recording.server.variables {
        let mut parts = variable.splitn(2, |&byte| byte == b'=').flat_map(CString::new);
        match (parts.next(), parts.next()) {
            // SAFETY: both end with a zero, and no thread of the program runs yet.
            (Some(name), Some(value)) => _ = unsafe { libc::setenv(name.as_ptr(), value.as_ptr(), 1) },
            // SAFETY: it ends with a zero, and no thread of the program runs yet.
            (Some(name), None) => _ = unsafe { libc::unsetenv(name.as_ptr()) },
            (None, _) => {}
        }
    }
    if let Some(Ok([reader, writer])) = recording.has_open_input.then(socket::pipe) {
        call::duplicate_as(File(reader).0, 0);
        let _ = call::duplicate(File(writer).0);
    }
}
