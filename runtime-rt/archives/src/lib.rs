//! The runtime archives as embedded bytes, for the `atomfix` command and for the tests and benchmarks that link them.
//!
//! `build.rs` makes them. Not here: what they do.

/// An archive.
#[derive(Clone, Copy, Debug)]
pub struct Archive {
    /// Its bytes.
    pub content: &'static [u8],
    /// A hash of them.
    pub hash: &'static str,
}

/// Records accesses (`profile`).
pub const RECORD: Archive =
    Archive { content: include_bytes!(concat!(env!("OUT_DIR"), "/libatomfix_rt_record.a")), hash: env!("RECORD_HASH") };

/// Injected locks (`harden`). Linked as it is, it interposes libc's locks and waits. `capture::relink` and `capture::with_lock_runtime`
/// redirect the program's calls instead, and keep only what those need.
pub const LOCK: Archive = Archive { content: include_bytes!(concat!(env!("OUT_DIR"), "/libatomfix_rt_lock.a")), hash: env!("LOCK_HASH") };

/// The same for a shared library, which exports none of it.
pub const LOCK_HIDDEN: Archive =
    Archive { content: include_bytes!(concat!(env!("OUT_DIR"), "/libatomfix_rt_lock_hidden.a")), hash: env!("LOCK_HIDDEN_HASH") };

/// The scheduling gate (`check`).
pub const GATE: Archive = Archive { content: include_bytes!(concat!(env!("OUT_DIR"), "/libatomfix_rt_gate.a")), hash: env!("GATE_HASH") };

/// Property monitors (`enforce`).
pub const MONITOR: Archive =
    Archive { content: include_bytes!(concat!(env!("OUT_DIR"), "/libatomfix_rt_monitor.a")), hash: env!("MONITOR_HASH") };
