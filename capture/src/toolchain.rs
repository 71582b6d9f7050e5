//! Where the tools of LLVM 22 are.
//!
//! `ATOMFIX_LLVM_BIN` names the only folder to look in, if it is set. Otherwise a tool is `TOOL-22` on `PATH`, or `TOOL` in a folder
//! that a distribution has for LLVM 22, or else a plain `TOOL` on `PATH` or beside atomfix that reports version 22.

use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use super::CaptureError;

/// Names the only folder to take tools from.
pub const FOLDER_VARIABLE: &str = "ATOMFIX_LLVM_BIN";
/// The major version of LLVM that everything here is made for.
pub const VERSION: u32 = 22;

/// Of Debian, Fedora, Arch, Gentoo and Homebrew. `scripts/llvm-prefix.sh` has the same list.
const FOLDERS: [&str; 5] = [
    "/usr/lib/llvm-22/bin",
    "/usr/lib64/llvm22/bin",
    "/usr/lib/llvm22/bin",
    "/usr/lib/llvm/22/bin",
    "/home/linuxbrew/.linuxbrew/opt/llvm@22/bin",
];
/// The shared library that `atomfix-passes` loads.
const LIBRARY: &str = "libLLVM.so.22.1";
/// libclang as Debian, other distributions and conda-forge name it.
const LIBCLANG: [&str; 4] = ["libclang-22.so.1", "libclang.so.22.1", "libclang.so.13", "libclang.so"];
const LAUNCHER_VARIABLE: &str = "ATOMFIX_LAUNCHER";
const LOADER_VARIABLE: &str = "LD_LIBRARY_PATH";

/// A tool that we run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tool {
    /// The C compiler, also used to compile bitcode.
    Clang,
    /// The C++ compiler.
    ClangCxx,
    /// LLVM's linker.
    Lld,
    /// Builds archives of transformed members.
    Ar,
    /// Lists the symbols of objects and of bitcode.
    Nm,
}

impl Tool {
    /// Its name, without a version.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Clang => "clang",
            Self::ClangCxx => "clang++",
            Self::Lld => "ld.lld",
            Self::Ar => "llvm-ar",
            Self::Nm => "llvm-nm",
        }
    }

    /// The Debian package that has it.
    #[must_use]
    pub fn package(self) -> &'static str {
        match self {
            Self::Clang | Self::ClangCxx => "clang-22",
            Self::Lld => "lld-22",
            Self::Ar | Self::Nm => "llvm-22",
        }
    }
}

/// The path of a tool.
pub fn find(tool: Tool) -> Result<PathBuf, CaptureError> {
    find_named(tool.name())
}

/// The same for any program of LLVM.
pub fn find_named(name: &str) -> Result<PathBuf, CaptureError> {
    candidates(name).next().ok_or_else(|| CaptureError::ToolMissing { tool: format!("{name}-{VERSION}"), looked: only_folder() })
}

fn only_folder() -> Option<PathBuf> {
    env::var_os(FOLDER_VARIABLE).filter(|folder| !folder.is_empty()).map(PathBuf::from)
}

/// The best comes first.
fn candidates(name: &str) -> Box<dyn Iterator<Item = PathBuf> + '_> {
    let versioned = format!("{name}-{VERSION}");
    if let Some(folder) = only_folder() {
        return Box::new([folder.join(versioned), folder.join(name)].into_iter().filter(|path| is_program(path)));
    }
    let named = search_path().into_iter().map(move |folder| folder.join(&versioned));
    let certain = named.chain(FOLDERS.map(|folder| Path::new(folder).join(name))).filter(|path| is_program(path));
    Box::new(certain.chain(on_path(name).filter(|path| has_our_version(path))))
}

/// The programs of this name, without a version in it, on `PATH` and beside atomfix.
pub fn unversioned(tool: Tool) -> impl Iterator<Item = PathBuf> {
    on_path(tool.name())
}

fn on_path(name: &str) -> impl Iterator<Item = PathBuf> {
    search_path().into_iter().map(move |folder| folder.join(name)).filter(|path| is_program(path))
}

/// The version that a tool reports, such as `22.1.8`.
#[must_use]
pub fn version_of(tool: &Path) -> Option<String> {
    // A `clang` that is a script around `atomfix cc` must not search again.
    let output = Command::new(tool).arg("--version").env(FOLDER_VARIABLE, "/dev/null").stdin(Stdio::null()).output().ok()?;
    let is_number = |word: &&str| word.starts_with(|first: char| first.is_ascii_digit()) && word.contains('.');
    String::from_utf8_lossy(&output.stdout).split_whitespace().find(is_number).map(str::to_owned)
}

/// A command for a tool that builds. It starts through `ATOMFIX_LAUNCHER`, unless the tool is missing: the error should name the tool.
pub(crate) fn command(tool: impl AsRef<Path>) -> Command {
    let tool = tool.as_ref();
    let Some(launcher) = env::var_os(LAUNCHER_VARIABLE).filter(|launcher| !launcher.is_empty() && is_program(tool)) else {
        return Command::new(tool);
    };
    let mut command = Command::new(launcher);
    command.arg(tool);
    command
}

/// A command for a program that links LLVM. It also finds the library beside clang, where the loader may not look.
#[must_use]
pub fn with_llvm_library(program: &Path) -> Command {
    let mut command = command(program);
    let own = library_folders().find(|folder| folder.join(LIBRARY).exists());
    let given = env::var_os(LOADER_VARIABLE).filter(|given| !given.is_empty());
    if let Ok(all) = env::join_paths(given.iter().flat_map(env::split_paths).chain(own)) {
        command.env(LOADER_VARIABLE, all);
    }
    command
}

/// The libclang in the prefix of clang.
#[must_use]
pub fn libclang() -> Option<PathBuf> {
    library_folders().flat_map(|folder| LIBCLANG.map(|name| folder.join(name))).find(|path| path.is_file())
}

/// The first clang may be a link to a launcher such as ccache, whose prefix has no LLVM.
fn library_folders() -> impl Iterator<Item = PathBuf> {
    let prefixes = candidates(Tool::Clang.name()).filter_map(|clang| Some(clang.canonicalize().ok()?.parent()?.parent()?.to_owned()));
    prefixes.flat_map(|prefix| ["lib", "lib64"].map(|name| prefix.join(name)))
}

fn search_path() -> Vec<PathBuf> {
    let beside = env::current_exe().ok().and_then(|own| own.parent().map(Path::to_owned));
    env::split_paths(&env::var_os("PATH").unwrap_or_default()).filter(|folder| folder.is_absolute()).chain(beside).collect()
}

/// Asking takes as long as a small compilation, and `clang` is mostly a link to `clang-22`.
fn has_our_version(tool: &Path) -> bool {
    tool.canonicalize().is_ok_and(|real| real.to_string_lossy().ends_with(&format!("-{VERSION}")))
        || version_of(tool).is_some_and(|version| version.starts_with(&format!("{VERSION}.")))
}

fn is_program(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt;

    path.metadata().is_ok_and(|metadata| metadata.is_file() && metadata.permissions().mode() & 0o111 != 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tool_without_a_version_in_its_name_must_report_ours() {
        assert!(has_our_version(&find(Tool::Ar).expect("llvm-ar")));
        assert!(version_of(Path::new("cat")).is_some() && !has_our_version(Path::new("cat")));
    }
}
