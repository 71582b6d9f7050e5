//! Compiles `runtime-rt/rust` with the user's rustc, once for each compiler, into the user's cache.

use std::ffi::OsStr;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use crate::files::store;
use crate::toolchain::VERSION;
use crate::{CaptureError, cache, command};

const HARNESS_SOURCE: &str = include_str!("../../../runtime-rt/rust/src/harness.rs");
const START_SOURCE: &str = include_str!("../../../runtime-rt/rust/src/start.rs");
const PRIMITIVES_SOURCE: &str = include_str!("../../../runtime-rt/rust/src/primitives.c");

/// The crate `test`.
pub(super) const HARNESS: &str = "libtest.rlib";
/// The modules that every program gets.
pub(super) const MODULES: [&str; 2] = ["start.bc", "primitives.bc"];
/// A link to the LLVM of the compiler, if that is newer than ours.
pub(super) const NEWER_LLVM: &str = "libLLVM.so";
/// A link to this program.
pub(super) const LINKER: &str = "atomfix-rust-ld";

/// The folder that has these files. `flags` are those of the user's crates.
pub(super) fn folder(rustc: &OsStr, flags: &[&str]) -> Result<PathBuf, CaptureError> {
    let program = env::current_exe().map_err(|source| CaptureError::Read { path: "/proc/self/exe".into(), source })?;
    let version = command::output(Command::new(rustc).arg("-vV"), "rustc", "its version")?.stdout;
    let texts = [HARNESS_SOURCE, START_SOURCE, PRIMITIVES_SOURCE, &flags.concat(), &program.to_string_lossy()].concat();
    let name = format!("rust-{}", &blake3::hash(&[&version, texts.as_bytes()].concat()).to_hex()[..16]);
    let is_writable = |cache: &PathBuf| fs::create_dir_all(cache).and_then(|()| tempfile::tempfile_in(cache)).is_ok();
    // rustc runs in the workspace, and cargo names a folder in the target folder.
    let parent = cache::users_folder().filter(is_writable).or_else(|| super::wrapper::output_folder(env::args_os())).unwrap_or_default();
    let folder = std::path::absolute(parent.join(name)).map_err(|source| CaptureError::Read { path: parent.clone(), source })?;
    if !folder.is_dir() {
        let part = tempfile::tempdir_in(&parent).map_err(|source| CaptureError::Write { path: parent.clone(), source })?;
        fill(part.path(), rustc, flags, &program)?;
        if super::llvm_version(&String::from_utf8_lossy(&version)) > Some(VERSION) {
            link_to_llvm(rustc, part.path().join(NEWER_LLVM))?;
        }
        // Another call of rustc may have been faster.
        if let Err(source) = fs::rename(part.path(), &folder)
            && !folder.is_dir()
        {
            return Err(CaptureError::Write { path: folder, source });
        }
    }
    Ok(folder)
}

/// The loader knows which library it is: rustup's lies in the sysroot, and a distribution's among the system's.
fn link_to_llvm(rustc: &OsStr, link: PathBuf) -> Result<(), CaptureError> {
    let printed = |call: &mut Command, tool| Ok(String::from_utf8_lossy(&command::output(call, tool, "rustc's LLVM")?.stdout).into_owned());
    let real = Path::new(printed(Command::new(rustc).arg("--print=sysroot"), "rustc")?.trim_end()).join("bin/rustc");
    let loaded = printed(Command::new("ldd").arg(&real), "ldd")?;
    let found = loaded.lines().find_map(|line| line.trim_start().strip_prefix("libLLVM")?.split_once(" => ")?.1.rsplit_once(" ("));
    let why = format!("its LLVM is newer than {VERSION} and is no shared library; use a toolchain of rustup");
    let (library, _) = found.ok_or(CaptureError::DamagedInput { origin: real.display().to_string(), why })?;
    symlink(library, &link).map_err(|source| CaptureError::Write { path: link, source })
}

fn fill(folder: &Path, rustc: &OsStr, flags: &[&str], program: &Path) -> Result<(), CaptureError> {
    for (name, text, emit, out) in [("test", HARNESS_SOURCE, "link", HARNESS), ("atomfix_start", START_SOURCE, "llvm-bc", MODULES[0])] {
        let source = folder.join(name).with_extension("rs");
        store(&source, text.as_bytes())?;
        let mut call = Command::new(rustc);
        call.args(["--edition=2024", "--crate-type=rlib", "--cap-lints=allow", "--target", super::TARGET, "--emit", emit]);
        // The start counts as precompiled, where each atomic instruction must be inlined. The path makes both part of the standard library.
        call.args(flags.iter().filter(|flag| name == "test" || **flag != "-Cno-prepopulate-passes"));
        call.arg(format!("--remap-path-prefix={}=/rustc/atomfix", folder.display()));
        command::run(call.arg(source).arg("-o").arg(folder.join(out)), "rustc", "atomfix's support code")?;
    }
    let arguments = ["-fno-plt", "-fcf-protection=none"].map(OsStr::new);
    store(&folder.join(MODULES[1]), &command::c_to_bitcode(PRIMITIVES_SOURCE, &arguments, folder)?)?;
    symlink(program, folder.join(LINKER)).map_err(|source| CaptureError::Write { path: folder.join(LINKER), source })
}
