//! Redirects a program's calls of libc and the C++ library to the lock runtime, without changing its symbols or function addresses.
//!
//! `redirect` points call relocations at the runtime's replacement functions (*stand-ins*). That happens after the compiler has chosen its
//! library calls, and also works for objects without bitcode. `interpose` defines the few names that shared libraries must reach, and
//! `prune` drops the unused parts of the runtime. `elf` edits the objects, and `link` does all of this for one link, whose inputs `survey`
//! reads. `bypass` finds mutex calls that still miss the runtime, and `padding` keeps the runtime's data from shifting the program's within
//! cache lines. `wrappers` keeps the libc calls of the other runtimes away from a test's `--wrap` functions.

mod bypass;
mod elf;
mod interpose;
mod link;
mod padding;
mod prune;
mod redirect;
mod survey;
mod wrappers;

pub(super) use bypass::bypasses;
pub use bypass::{Bypass, Route};
pub(super) use link::lead;
pub use link::with_lock_runtime;
pub(super) use padding::padding;
pub(super) use redirect::STAND_IN;
pub(super) use survey::SANITIZER;
pub(super) use wrappers::call_past_wrappers;
