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
    // As clang's linker, atomfix starts in `cli` and goes straight to `capture`.
    let mut linker = Vec::from(["../cli/src", "../cli/Cargo.toml", "../Cargo.toml", "../Cargo.lock"].map(str::to_owned));
    add_crate("../capture", &mut linker);
    for (name, paths) in [("OWN_SOURCES", vec!["src".to_owned()]), ("LINKER_SOURCES", linker)] {
        let mut hasher = DefaultHasher::new();
        for path in &paths {
            println!("cargo::rerun-if-changed={path}");
            add(Path::new(path), &mut hasher);
        }
        println!("cargo::rustc-env={name}={:016x}", hasher.finish());
    }
}

/// The sources of a crate, and of those of this workspace that it depends on.
fn add_crate(folder: &str, paths: &mut Vec<String>) {
    let manifest = format!("{folder}/Cargo.toml");
    let Some(text) = fs::read_to_string(&manifest).ok().filter(|_| !paths.contains(&manifest)) else { return };
    paths.extend([manifest, format!("{folder}/src")]);
    for name in text.lines().filter_map(|line| line.split(['.', ' ']).next()).filter(|name| !name.is_empty()) {
        add_crate(&format!("../{name}"), paths);
    }
}

fn add(path: &Path, hasher: &mut DefaultHasher) {
    let Ok(entries) = fs::read_dir(path) else { return (path, fs::read(path).expect("a source file")).hash(hasher) };
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    paths.iter().for_each(|path| add(path, hasher));
}
