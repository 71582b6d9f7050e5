//! Build once, relink for ever: the compiler driver, the link record, reading bitcode back, linking again.
//!
//! In the order of a program's life: `driver` is `atomfix cc`, which runs clang so that objects carry their bitcode
//! (`arguments` decides what it adds); clang calls `linker` in the place of its linker, which links and then appends a
//! `record` of the link to the output as a section (`section`). Later `open` reads the record, checks that no input
//! changed, and takes the bitcode (`bitcode`) out of objects and archives; `relink` compiles transformed modules
//! (`command`), leads `calls` to the lock runtime, and links once more. The files that those steps read anew must be unchanged too
//! (`relink::embedded`, `link_arguments::scripts`).
//!
//! `rust` brings a Rust program to `driver` as one module of bitcode.
//!
//! Objects that clang deletes after a compile-and-link call are kept inside the output itself, in a second section, so
//! a record needs no cache to stay valid, unless the link strips (`section::aside`). Not handled: 32-bit and non-ELF outputs (linked, but without a record).

pub mod cache;
pub mod driver;
pub mod find;
pub mod installed;
pub mod linker;
pub mod rust;
pub mod toolchain;

mod arguments;
mod error;
mod link_arguments;
mod own_header;
mod response;
mod section;

mod bitcode;
mod calls;
mod command;
mod coverage;
mod files;
mod members;
mod moved;
mod open;
mod own_functions;
mod parsing;
mod recompile;
mod record;
mod relink;
mod version_script;

pub use arguments::VALUED_OPTIONS;
pub use calls::{Bypass, Route, with_lock_runtime};
pub use command::{c_to_bitcode, compile_c};
pub use error::CaptureError;
pub use open::{Capture, Unit, is_hardened, open, open_any};
pub use recompile::{preprocess, recompile, recompile_with_own_warnings, recompile_with_warnings};
pub use record::{Hardened, Input, InputKind, Language, LinkRecord, OutputKind};
pub use relink::ahead::compile_ahead;
pub use relink::output::replace_file;
pub use relink::{Relink, bypasses, relink, relink_cached};
