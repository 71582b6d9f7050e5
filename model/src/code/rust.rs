//! Tells a Rust workspace's code from its dependencies and the standard library, after `passes` has merged the crates into one module.

/// Linking appends this to the name of each function of the standard library, since a generic one is compiled into the user's crate.
/// Demanglers keep a suffix that begins with a dot.
pub const LIBRARY_MARK: &str = ".std$";

/// How the names of `runtime-rt/rust/src/primitives.c` begin.
pub const PRIMITIVE: &str = "__atomfix_rust_";

/// Whether a source path is one of the standard library or its dependencies, as rustup's and distributions' compilers write them.
#[must_use]
pub fn is_library_file(path: &str) -> bool {
    ["/rustc/", "/rust/deps/", "/usr/src/rustc-"].iter().any(|start| path.starts_with(start)) || path.contains("/rustlib/src/rust/library/")
}

/// Whether a source path is one of Rust.
#[must_use]
pub fn is_source(path: &str) -> bool {
    path.ends_with(".rs")
}

/// Whether a function with this name in the debug information is the body of an `async` function or block.
#[must_use]
pub fn is_async_body(function: &str) -> bool {
    function.starts_with("{async_")
}

/// Whether a source path is one of Rust outside the workspace.
#[must_use]
pub fn is_in_dependency(path: &str) -> bool {
    is_source(path) && !is_in_workspace(path)
}

/// Whether a source path is one of the workspace's own Rust. Cargo names those from the workspace's root, and all others in full.
#[must_use]
pub fn is_in_workspace(path: &str) -> bool {
    is_source(path) && !path.starts_with('/')
}
