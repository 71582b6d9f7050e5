//! Rust programs: `wrapper` runs rustc so that its crates are bitcode, and rustc then calls `linker`, which makes one module of them and
//! hands that to `atomfix cc`. From there on the program is like one in C. `support` builds what atomfix adds to it.

pub mod linker;
mod support;
pub mod wrapper;

/// The only target that is captured.
pub const TARGET: &str = "x86_64-unknown-linux-gnu";

/// The newest LLVM whose bitcode `atomfix-passes` converts.
pub const NEWEST_LLVM: u32 = 23;

/// The major version of LLVM in the output of `rustc -vV`.
#[must_use]
pub fn llvm_version(text: &str) -> Option<u32> {
    text.lines().find_map(|line| line.strip_prefix("LLVM version: ")?.split('.').next()?.parse().ok())
}
