//! The folders of tests: their own, and those that several read.

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

/// An empty temporary folder.
pub(crate) fn folder() -> TempDir {
    tempfile::tempdir().expect("a temporary folder")
}

/// The folder of this name, which `make` fills once for a run. nextest starts a process for each test, so a `static` cannot share it.
pub(crate) fn shared(name: &str, make: impl FnOnce(&Path)) -> PathBuf {
    let all = Path::new(env!("CARGO_TARGET_TMPDIR")).join("fixtures");
    fs::create_dir_all(&all).expect("a folder");
    let (folder, stamp) = (all.join(name), all.join(format!("{name}.run")));
    let lock = fs::File::create(all.join(format!("{name}.lock"))).expect("a lock file");
    lock.lock().expect("a lock");
    let run = std::env::var("NEXTEST_RUN_ID").unwrap_or_else(|_| std::process::id().to_string());
    if fs::read_to_string(&stamp).ok().as_ref() != Some(&run) {
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir(&folder).expect("a folder");
        make(&folder);
        fs::write(stamp, run).expect("a file");
    }
    folder
}
