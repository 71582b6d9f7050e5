//! The language of `atomfix enforce` (`docs/properties.md`): from property files to pointcuts, monitors and C code.
//!
//! `parser` makes `syntax` of a file. `formalisms` compiles formulas, `events` declarations and `code` the C between them; `compile` puts
//! these together. Pure: the caller reads the files and runs the C compiler.
#![forbid(unsafe_code)]

mod source;
mod syntax;

mod code;
mod parser;

mod events;
mod formalisms;

mod compile;

pub use compile::{Compiled, compile};
pub use events::Declaration;
pub use source::{Error, File, Position, suggestion};
