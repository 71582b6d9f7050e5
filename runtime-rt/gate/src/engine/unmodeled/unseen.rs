//! System calls that have the program see or change what no step tells of: looked for in each call, to be named in the result.
//!
//! One file for each kind: memory that is there twice (`memory_twice`), files that show the program to itself (`own_files`), and what the kernel
//! keeps for each thread (`own_state`).

use super::{memory_twice, own_files, own_state};
use crate::engine::runtime::instance::Engine;
use crate::sys::call::Errno;

/// Before a call.
pub(crate) fn before(engine: &Engine, number: libc::c_long, arguments: &[usize; 6]) {
    own_state::note(engine, number, arguments);
    own_files::look_at_name(engine, number, arguments);
}

/// After it.
pub(crate) fn after(engine: &Engine, number: libc::c_long, arguments: &[usize; 6], result: Result<usize, Errno>) {
    memory_twice::look(engine, number, arguments, result);
    own_files::look(engine, number, arguments, result);
}
