//! LLVM bitcode in, LLVM bitcode out. The only crate that names LLVM, and inside it only the folder `llvm` does.
//!
//! In the order of use: `rust` (a Rust program's crates into one module), `extract` (bitcode to `model::program`), `instrument` (recording and gating hooks), `inject` (a plan's locks),
//! `weave` (the events of properties), and `transform`, which applies them to a module. `outline` is what the judge of patches reads. `serve` answers what other processes ask for.

pub mod extract;
mod graph;
pub mod inject;
mod instrument;
mod leaves;
mod llvm;
mod outline;
mod rust;
mod serve;
mod transform;
mod weave;

pub use llvm::{PluginInfo, atomfix_plugin_run, llvmGetPassPluginInfo};
pub use model::pass::{Hooks, PassError, Skip, Transformed};
pub use serve::serve;
pub use transform::{Transform, transform};
