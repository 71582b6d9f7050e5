//! What `atomfix harden --project` does to the files that a build has installed.

pub mod finish;
pub mod run_path;
