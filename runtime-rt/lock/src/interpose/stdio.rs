//! Wrappers for stdio. Its reads and writes of descriptors happen inside libc, so the stream functions themselves are wrapped.
//!
//! A call by a thread with injected locks shows that it may be waiting, like any I/O (`stream`).
//!
//! Not here: wide characters.

use core::ffi::c_int;

use super::define::interpose;
use super::stream::Waits;
use super::{Forecast, end_blocking, holds_something};

type Stream = *mut libc::FILE;

/// Defines functions that read from, or write to, a stream.
macro_rules! interpose_stdio {
    ($($name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {$(
        interpose! {
            /// As libc's, but a waiter can tell that it may be blocked.
            fn $name($($argument: $type),*) -> $result,
            |original| {
                let blocking = if holds_something() { Waits::Possibly.begin() } else { None };
                // SAFETY: the caller's duty, passed on.
                let result = unsafe { original($($argument),*) };
                end_blocking(blocking);
                result
            }
        }
    )*};
}

interpose_stdio! {
    fgetc(stream: Stream) -> c_int;
    getc(stream: Stream) -> c_int;
    getc_unlocked(stream: Stream) -> c_int;
    getchar() -> c_int;
    getchar_unlocked() -> c_int;
    // What the headers' macros call when the buffer is empty.
    __uflow(stream: Stream) -> c_int;
    fgets(line: usize, size: c_int, stream: Stream) -> usize;
    __fgets_chk(line: usize, room: usize, size: c_int, stream: Stream) -> usize;
    fgets_unlocked(line: usize, size: c_int, stream: Stream) -> usize;
    getline(line: usize, size: usize, stream: Stream) -> libc::ssize_t;
    getdelim(line: usize, size: usize, delimiter: c_int, stream: Stream) -> libc::ssize_t;
    __getdelim(line: usize, size: usize, delimiter: c_int, stream: Stream) -> libc::ssize_t;
    fread(data: usize, size: usize, count: usize, stream: Stream) -> usize;
    fread_unlocked(data: usize, size: usize, count: usize, stream: Stream) -> usize;
    __fread_chk(data: usize, room: usize, size: usize, count: usize, stream: Stream) -> usize;

    __fgets_unlocked_chk(line: usize, room: usize, size: c_int, stream: Stream) -> usize;
    __fread_unlocked_chk(data: usize, room: usize, size: usize, count: usize, stream: Stream) -> usize;

    fputc(byte: c_int, stream: Stream) -> c_int;
    putc(byte: c_int, stream: Stream) -> c_int;
    putchar(byte: c_int) -> c_int;
    fputc_unlocked(byte: c_int, stream: Stream) -> c_int;
    putc_unlocked(byte: c_int, stream: Stream) -> c_int;
    putchar_unlocked(byte: c_int) -> c_int;
    fputs(text: usize, stream: Stream) -> c_int;
    puts(text: usize) -> c_int;
    fwrite(data: usize, size: usize, count: usize, stream: Stream) -> usize;
    fputs_unlocked(text: usize, stream: Stream) -> c_int;
    fwrite_unlocked(data: usize, size: usize, count: usize, stream: Stream) -> usize;
    // What the headers' macros call when the buffer is full.
    __overflow(stream: Stream, byte: c_int) -> c_int;
    fflush(stream: Stream) -> c_int;
    fclose(stream: Stream) -> c_int;
}
