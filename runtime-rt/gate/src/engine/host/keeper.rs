//! Sends requests over a socket to the keeper: the sandbox's first process, which owns its mounts.

use core::sync::atomic::AtomicI32;
use core::sync::atomic::Ordering::Relaxed;

use sandbox::protocol::{Answer, HAS_SPLIT_LINK, Request};

use super::control;
use crate::sys::call::{self, Errno};

static SOCKET: AtomicI32 = AtomicI32::new(-1);

/// Whether the program runs in a sandbox.
pub(crate) fn is_there() -> bool {
    control::keeper().is_some()
}

/// In the first process. The program is to find the descriptor free.
pub(crate) fn open() {
    if let Some(given) = control::keeper() {
        SOCKET.store(call::duplicate(given).unwrap_or(-1), Relaxed);
        call::close(given);
    }
}

/// Returns when the keeper has done it.
pub(crate) fn ask(request: Request) {
    call::write(SOCKET.load(Relaxed), &[request as u8]);
    if receive() != [Answer::Done as u8] {
        give_up();
    }
}

/// The digest of the files that the execution has changed.
pub(crate) fn digest() -> u64 {
    ask(Request::Digest);
    u64::from_ne_bytes(receive())
}

/// Whether a file was changed under only one of its hard links.
pub(crate) fn has_split_link() -> bool {
    call::write(SOCKET.load(Relaxed), &[HAS_SPLIT_LINK]);
    receive() == [1]
}

fn receive<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    let read = core::iter::repeat_with(|| call::read(SOCKET.load(Relaxed), &mut bytes)).find(|read| *read != Err(Errno(libc::EINTR)));
    if read == Some(Ok(N)) { bytes } else { give_up() }
}

fn give_up() -> ! {
    control::unable("the sandbox cannot be renewed for the next execution", "free some memory, or pass --no-sandbox")
}
