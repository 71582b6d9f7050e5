//! Opening a file, which waits for the other end if that is a named pipe. It is I/O like any other (`stream`).
//!
//! `open` takes a mode only with some flags; it is passed on whether or not there is one, as libc does.

use core::ffi::{c_char, c_int};

use super::define::interpose_blocking;
use super::stream::Waits;

type Path = *const c_char;

interpose_blocking! {
    /// Opens a file.
    fn open(path: Path, flags: c_int, mode: libc::mode_t) -> c_int, Waits::Possibly;
    /// Opens a file.
    fn open64(path: Path, flags: c_int, mode: libc::mode_t) -> c_int, Waits::Possibly;
    /// Opens a file.
    fn openat(folder: c_int, path: Path, flags: c_int, mode: libc::mode_t) -> c_int, Waits::Possibly;
    /// Opens a file.
    fn openat64(folder: c_int, path: Path, flags: c_int, mode: libc::mode_t) -> c_int, Waits::Possibly;
    /// Opens a file.
    fn creat(path: Path, mode: libc::mode_t) -> c_int, Waits::Possibly;
    /// Opens a file.
    fn creat64(path: Path, mode: libc::mode_t) -> c_int, Waits::Possibly;
    /// What fortified builds call where there is no mode.
    fn __open_2(path: Path, flags: c_int) -> c_int, Waits::Possibly;
    /// What fortified builds call where there is no mode.
    fn __open64_2(path: Path, flags: c_int) -> c_int, Waits::Possibly;
    /// What fortified builds call where there is no mode.
    fn __openat_2(folder: c_int, path: Path, flags: c_int) -> c_int, Waits::Possibly;
    /// What fortified builds call where there is no mode.
    fn __openat64_2(folder: c_int, path: Path, flags: c_int) -> c_int, Waits::Possibly;
    /// Opens a stream.
    fn fopen(path: Path, mode: Path) -> usize, Waits::Possibly;
    /// Opens a stream.
    fn fopen64(path: Path, mode: Path) -> usize, Waits::Possibly;
    /// Opens a stream.
    fn freopen(path: Path, mode: Path, stream: usize) -> usize, Waits::Possibly;
    /// Opens a stream.
    fn freopen64(path: Path, mode: Path, stream: usize) -> usize, Waits::Possibly;
}
