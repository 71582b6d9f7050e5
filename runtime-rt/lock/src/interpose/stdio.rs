//! Wrappers for stdio. Its reads and writes of descriptors happen inside libc, so the stream functions themselves are wrapped.
//!
//! A call that the stream's buffer can serve never blocks. Otherwise injected locks are released if the descriptor is a pipe, socket or
//! terminal that is not ready. If it is ready, or a line begins in the buffer, the call may still wait for the rest: the locks are kept, and
//! the thread is marked as possibly blocked for waiters to see (`inspect`).
//!
//! Nothing here takes a stream's lock, so no pointer in a stream is followed: another thread may be replacing the buffer.
//!
//! Not here: wide characters.

use core::ffi::{c_int, c_short};

use super::define::interpose;
use super::stream::{INPUT, OUTPUT, Waits, waits};
use super::{Forecast, holds_something};
use crate::protocol::lock::Me;
use crate::sys::call::keeping_errno;

type Stream = *mut libc::FILE;

/// How much of its input a call wants.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    /// So many bytes.
    Bytes(usize),
    /// All up to a delimiter.
    Line,
}

/// Where glibc keeps `_IO_read_ptr` and `_IO_write_ptr`, in words. Each is followed by the end of its area.
const READ_AT: usize = 1;
const WRITE_AT: usize = 5;

/// How many bytes are left in one area of the buffer. It may be any number while another thread uses the stream.
///
/// # Safety
/// `stream` is an open stream.
unsafe fn left(stream: Stream, at: usize) -> usize {
    // SAFETY: within glibc's structure, whose head is part of its binary interface.
    let word = |index: usize| unsafe { stream.cast::<usize>().wrapping_add(index).read_volatile() };
    word(at + 1).saturating_sub(word(at))
}

/// Whether the call waits for a peer.
///
/// # Safety
/// `stream` is null or an open stream.
unsafe fn forecast(stream: Stream, event: c_short) -> Waits {
    if stream.is_null() {
        return Waits::Possibly;
    }
    keeping_errno(|| {
        // SAFETY: the caller's stream.
        let descriptor = unsafe { libc::fileno(stream) };
        if descriptor >= 0 { waits(descriptor, event) } else { Waits::Never }
    })
}

/// Before a call that reads.
///
/// # Safety
/// `stream` is null or an open stream.
#[inline(never)]
pub(super) unsafe fn before_input(stream: Stream, wanted: Wanted) -> Option<Me> {
    if !holds_something() || stream.is_null() || wanted == Wanted::Bytes(0) {
        return None;
    }
    // SAFETY: the caller's stream.
    match (wanted, unsafe { left(stream, READ_AT) }) {
        (Wanted::Bytes(bytes), there) if there >= bytes => None,
        (Wanted::Line, 1..) => Waits::Possibly.begin(),
        // SAFETY: as above.
        _ => unsafe { forecast(stream, INPUT) }.max(Waits::Possibly).begin(),
    }
}

/// Before a call that may write.
///
/// # Safety
/// `stream` is null or an open stream.
#[inline(never)]
pub(super) unsafe fn before_output(stream: Stream) -> Option<Me> {
    // SAFETY: the caller's stream.
    if holds_something() { unsafe { forecast(stream, OUTPUT) }.begin() } else { None }
}

/// The same for a call that writes so many bytes. If they fit into the buffer, the kernel need not be asked. glibc shows no room in a
/// stream that is unbuffered or flushed at each line.
///
/// # Safety
/// `stream` is an open stream, unless there are no bytes.
#[inline(never)]
unsafe fn before_bytes(stream: Stream, bytes: usize) -> Option<Me> {
    // SAFETY: the caller's stream.
    if bytes == 0 || unsafe { left(stream, WRITE_AT) } >= bytes { None } else { unsafe { before_output(stream) } }
}

/// The standard streams, which some calls do not name.
pub(super) fn standard(which: Standard) -> Stream {
    unsafe extern "C" {
        static stdin: Stream;
        static stdout: Stream;
    }
    match which {
        // SAFETY: libc's variable; a program that assigns to it does so before it reads.
        Standard::Input => unsafe { stdin },
        // SAFETY: as above.
        Standard::Output => unsafe { stdout },
    }
}

/// A standard stream.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Standard {
    /// `stdin`
    Input,
    /// `stdout`
    Output,
}

/// Defines functions that read from, or write to, a stream: `$before` is what is asked first.
macro_rules! interpose_stdio {
    ($($name:ident($($argument:ident: $type:ty),*) -> $result:ty, $before:expr;)*) => {$(
        interpose! {
            /// As libc's, but gives up what is held before it waits for a peer.
            fn $name($($argument: $type),*) -> $result,
            |original| {
                // SAFETY: the caller's stream.
                let blocking = unsafe { $before };
                // SAFETY: the caller's duty, passed on.
                let result = unsafe { original($($argument),*) };
                super::end_blocking(blocking);
                result
            }
        }
    )*};
}

const LINE: Wanted = Wanted::Line;
const BYTE: Wanted = Wanted::Bytes(1);

fn bytes(size: usize, count: usize) -> Wanted {
    Wanted::Bytes(size.saturating_mul(count))
}

interpose_stdio! {
    fgetc(stream: Stream) -> c_int, before_input(stream, BYTE);
    getc(stream: Stream) -> c_int, before_input(stream, BYTE);
    getc_unlocked(stream: Stream) -> c_int, before_input(stream, BYTE);
    getchar() -> c_int, before_input(standard(Standard::Input), BYTE);
    getchar_unlocked() -> c_int, before_input(standard(Standard::Input), BYTE);
    // What the headers' macros call when the buffer is empty.
    __uflow(stream: Stream) -> c_int, before_input(stream, BYTE);
    fgets(line: usize, size: c_int, stream: Stream) -> usize, before_input(stream, LINE);
    __fgets_chk(line: usize, room: usize, size: c_int, stream: Stream) -> usize, before_input(stream, LINE);
    fgets_unlocked(line: usize, size: c_int, stream: Stream) -> usize, before_input(stream, LINE);
    getline(line: usize, size: usize, stream: Stream) -> libc::ssize_t, before_input(stream, LINE);
    getdelim(line: usize, size: usize, delimiter: c_int, stream: Stream) -> libc::ssize_t, before_input(stream, LINE);
    __getdelim(line: usize, size: usize, delimiter: c_int, stream: Stream) -> libc::ssize_t, before_input(stream, LINE);
    fread(data: usize, size: usize, count: usize, stream: Stream) -> usize, before_input(stream, bytes(size, count));
    fread_unlocked(data: usize, size: usize, count: usize, stream: Stream) -> usize, before_input(stream, bytes(size, count));
    __fread_chk(data: usize, room: usize, size: usize, count: usize, stream: Stream) -> usize, before_input(stream, bytes(size, count));

    __fgets_unlocked_chk(line: usize, room: usize, size: c_int, stream: Stream) -> usize, before_input(stream, LINE);
    __fread_unlocked_chk(data: usize, room: usize, size: usize, count: usize, stream: Stream) -> usize, before_input(stream, bytes(size, count));

    fputc(byte: c_int, stream: Stream) -> c_int, before_bytes(stream, 1);
    putc(byte: c_int, stream: Stream) -> c_int, before_bytes(stream, 1);
    putchar(byte: c_int) -> c_int, before_bytes(standard(Standard::Output), 1);
    fputc_unlocked(byte: c_int, stream: Stream) -> c_int, before_bytes(stream, 1);
    putc_unlocked(byte: c_int, stream: Stream) -> c_int, before_bytes(stream, 1);
    putchar_unlocked(byte: c_int) -> c_int, before_bytes(standard(Standard::Output), 1);
    fputs(text: usize, stream: Stream) -> c_int, before_output(stream);
    puts(text: usize) -> c_int, before_output(standard(Standard::Output));
    fwrite(data: usize, size: usize, count: usize, stream: Stream) -> usize, before_bytes(stream, size.saturating_mul(count));
    fputs_unlocked(text: usize, stream: Stream) -> c_int, before_output(stream);
    fwrite_unlocked(data: usize, size: usize, count: usize, stream: Stream) -> usize, before_bytes(stream, size.saturating_mul(count));
    // What the headers' macros call when the buffer is full.
    __overflow(stream: Stream, byte: c_int) -> c_int, before_output(stream);
    fflush(stream: Stream) -> c_int, before_output(stream);
    fclose(stream: Stream) -> c_int, before_output(stream);
}
