//! Compiles `src/trace.c`, and hashes the sources that cached results depend on.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

fn main() {
    let library = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR")).join("trace.so");
    let status = Command::new("cc").args(["-O1", "-Wall", "-shared", "-fPIC", "src/trace.c", "-ldl", "-o"]).arg(&library).status();
    assert!(status.expect("cc starts").success(), "trace.c does not compile");
    println!("cargo::rustc-env=TRACE_LIBRARY={}", library.display());
    for (name, paths) in [("OWN_SOURCES", &["src"][..]), ("CAPTURE_SOURCES", &["../capture/src", "../Cargo.lock"])] {
        let mut hasher = DefaultHasher::new();
        for path in paths {
            println!("cargo::rerun-if-changed={path}");
            add(Path::new(path), &mut hasher);
        }
        println!("cargo::rustc-env={name}={:016x}", hasher.finish());
    }
}

fn add(path: &Path, hasher: &mut DefaultHasher) {
    let Ok(entries) = fs::read_dir(path) else { return (path, fs::read(path).expect("a source file")).hash(hasher) };
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    paths.iter().for_each(|path| add(path, hasher));
}
