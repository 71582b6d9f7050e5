//! Makes `/proc/self/exe` point to the user's original program, not the instrumented build, since tests look for their files beside it.

use crate::engine::kernel::call::Call;
use crate::engine::runtime::instance::Engine;
use crate::sys::call::process;
use crate::sys::path;

/// Before `main`, which may change its folder and its first argument.
pub(crate) fn look(engine: &Engine) {
    // SAFETY: the list of arguments has at least its final null.
    let name = unsafe { engine.main.get().arguments.read() };
    *engine.syscalls.own_path.borrow_mut() = path::resolved(&path::at(name.expose_provenance()));
}

/// In a fiber: the result of a call, if it reads that link.
pub(super) fn answer(engine: &Engine, call: &Call) -> Option<usize> {
    let ((libc::SYS_readlink, &[link, place, room, ..]) | (libc::SYS_readlinkat, &[_, link, place, room, ..])) =
        (call.number, &call.arguments)
    else {
        return None;
    };
    let is_own =
        engine.aside(|| [&b"/proc/self/exe"[..], alloc::format!("/proc/{}/exe", process()).as_bytes()].contains(&&*path::at(link)));
    let own = engine.syscalls.own_path.borrow();
    let own = own.as_ref().filter(|_| is_own)?;
    let (place, length): (*mut u8, usize) = (core::ptr::with_exposed_provenance_mut(place), own.len().min(room));
    // SAFETY: the program passes so much room.
    unsafe { place.copy_from_nonoverlapping(own.as_ptr(), length) };
    Some(length)
}
