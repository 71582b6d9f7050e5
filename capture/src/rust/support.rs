//! Compiles `runtime-rt/rust` with the user's rustc, once for each compiler, into the user's cache.

use std::ffi::OsStr;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use crate::files::store;
use crate::{CaptureError, cache, command};

const HARNESS_SOURCE: &str = include_str!("../../../runtime-rt/rust/src/harness.rs");
const START_SOURCE: &str = include_str!("../../../runtime-rt/rust/src/start.rs");
const PRIMITIVES_SOURCE: &str = include_str!("../../../runtime-rt/rust/src/primitives.c");

/// The crate `test`.
pub(super) const HARNESS: &str = "libtest.rlib";
/// The modules that every program gets.
pub(super) const MODULES: [&str; 2] = ["start.bc", "primitives.bc"];
/// A link to this program.
pub(super) const LINKER: &str = "atomfix-rust-ld";

/// The folder that has these files. `flags` are those of the user's crates.
pub(super) fn folder(rustc: &OsStr, flags: &[&str]) -> Result<PathBuf, CaptureError> {
    let program = env::current_exe().map_err(|source| CaptureError::Read { path: "/proc/self/exe".into(), source })?;
    let version = command::output(Command::new(rustc).arg("-vV"), "rustc", "its version")?.stdout;
    let texts = [HARNESS_SOURCE, START_SOURCE, PRIMITIVES_SOURCE, &flags.concat(), &program.to_string_lossy()].concat();
    let name = format!("rust-{}", &blake3::hash(&[&version, texts.as_bytes()].concat()).to_hex()[..16]);
    let is_writable = |cache: &PathBuf| fs::create_dir_all(cache).and_then(|()| tempfile::tempfile_in(cache)).is_ok();
    // rustc runs in the workspace, and cargo names the target folder's `deps`.
    let parent = cache::users_folder().filter(is_writable).or_else(|| super::wrapper::output_folder(env::args_os())).unwrap_or_default();
    let folder = std::path::absolute(parent.join(name)).map_err(|source| CaptureError::Read { path: parent.clone(), source })?;
    if !folder.is_dir() {
        let part = tempfile::tempdir_in(&parent).map_err(|source| CaptureError::Write { path: parent.clone(), source })?;
        fill(part.path(), rustc, flags, &program)?;
        // Another call of rustc may have been faster.
        if let Err(source) = fs::rename(part.path(), &folder)
            && !folder.is_dir()
        {
            return Err(CaptureError::Write { path: folder, source });
        }
    }
    Ok(folder)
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
