//! The folders of tests: their own, and those that several read.

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::{fs, io, thread};

use tempfile::TempDir;

/// An empty temporary folder. Programs hold the path that they were compiled in, so for the cache it is the same in each run of a test.
pub(crate) fn folder() -> TempDir {
    thread_local!(static MADE: Cell<u32> = const { Cell::new(0) });
    loop {
        let hash = blake3::hash(format!("{:?} {}", thread::current().name(), MADE.replace(MADE.get() + 1)).as_bytes());
        match tempfile::Builder::new().prefix(&format!(".t{}", &hash.to_hex()[..8])).rand_bytes(0).tempdir() {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            made => return made.expect("a temporary folder"),
        }
    }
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
