//! What rustc calls in place of its linker. All bitcode among the inputs becomes one object, which `atomfix cc` links with the rest.
//!
//! That object and the native members of Rust libraries, such as C code that a build script compiled, are kept in `OUTPUT.inputs/`: rustc
//! deletes its own inputs, and relinking needs them. `OUTPUT.parts/` caches the objects of crates.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::{env, fs};

use model::pass::Crates;
use object::{Object, ObjectSection};

use super::support;
use crate::bitcode::{self, MAGIC};
use crate::cache::Cache;
use crate::files::{archive, fresh, members_of, read, store};
use crate::members::Member;
use crate::section::{self, BITCODE_SECTION, CLANG_SECTION, COMMAND_SECTION};
use crate::toolchain::{self, Tool};
use crate::{CaptureError, command, response};

/// The wrapper names the folder of `support` in this variable.
pub(super) const SUPPORT_VARIABLE: &str = "ATOMFIX_RUST_SUPPORT";
/// And in this one the `opt-level` that the user chose.
pub(super) const LEVEL_VARIABLE: &str = "ATOMFIX_RUST_LEVEL";

/// Whether rustc has called this process as its linker.
#[must_use]
pub fn is_requested(program: &OsStr) -> bool {
    Path::new(program).file_name().is_some_and(|name| name == support::LINKER)
}

/// The cache of all programs that this rustc builds. `None` unless this process is its linker.
#[must_use]
pub fn shared_cache() -> Option<Cache> {
    env::var_os(SUPPORT_VARIABLE).map(|support| Cache::open(Path::new(&support).join("indexes")))
}

/// The library of rustc's LLVM, if only that reads the crates.
#[must_use]
pub fn newer_llvm() -> Option<PathBuf> {
    Some(Path::new(&env::var_os(SUPPORT_VARIABLE)?).join(support::NEWER_LLVM)).filter(|link| link.is_symlink())
}

/// Links. `merge` makes one module of the crates, which its parts may follow (`model::pass::RUST`).
pub fn run<E: From<CaptureError>>(arguments: &[OsString], merge: impl FnOnce(Crates) -> Result<Vec<u8>, E>) -> Result<ExitStatus, E> {
    let arguments = response::expand(arguments);
    let misused = || CaptureError::DamagedInput { origin: support::LINKER.to_owned(), why: "only atomfix-rustc calls it".to_owned() };
    let output = arguments.windows(2).find(|pair| pair[0] == "-o").map(|pair| PathBuf::from(&pair[1])).ok_or_else(misused)?;
    let support = PathBuf::from(env::var_os(SUPPORT_VARIABLE).ok_or_else(misused)?);
    let kept = output.with_added_extension("inputs");
    // What an earlier link left is overwritten or not used.
    let _ = fs::remove_dir_all(&kept);
    let object = fresh(&kept, "", "crates.o")?;
    let (mut crates, mut line) = (Crates::default(), vec![object.clone().into_os_string()]);
    for (number, argument) in arguments.iter().enumerate().filter(|(_, argument)| !is_needless(argument)) {
        let path = Path::new(argument);
        let is_input = number.checked_sub(1).is_none_or(|before| arguments[before] != "-o")
            && path.extension().is_some_and(|extension| extension == "o" || extension == "rlib" || extension == "a")
            && path.is_file();
        line.extend(if is_input { native_part(path, &mut crates, &kept.join(number.to_string()))? } else { Some(argument.clone()) });
    }
    for name in support::MODULES {
        crates.precompiled.push(read(&support.join(name))?.into());
    }
    crates.is_shared = arguments.iter().any(|argument| argument == "-shared");
    let level = env::var(LEVEL_VARIABLE).unwrap_or_default();
    crates.is_optimized = level != "0";
    let program = env::current_exe().map_err(|source| CaptureError::Read { path: "/proc/self/exe".into(), source })?;
    let (merged, level, lld) = (merge(crates)?, format!("-O{level}"), toolchain::find(Tool::Lld).ok());
    match bitcode::units(&merged).unwrap_or_default().as_slice() {
        [] | [_] => compile(&program, &merged, &level, &output, &object)?,
        [whole, parts @ ..] => {
            // Only for the command that clang stores.
            compile(&program, b"", &level, &output, &object)?;
            compile_parts(whole, parts, lld.as_deref().unwrap_or("ld".as_ref()), &output, &object)?;
        }
    }
    let linker = lld.map(|lld| format!("--ld-path={}", lld.display()));
    let status = Command::new(&program).arg("cc").args(linker).args(line).status();
    Ok(status.map_err(|source| CaptureError::ToolStart { tool: program, source })?)
}

/// What only serves a linker that reads bitcode, or names a temporary folder. libgcc has the functions of `compiler_builtins`.
fn is_needless(argument: &OsStr) -> bool {
    let text = argument.to_string_lossy();
    let name = text.rsplit('/').next().unwrap_or_default();
    ["-Wl,-plugin-opt", "-fuse-ld="].iter().any(|start| text.starts_with(start))
        || ["symbols.o", "gcc-ld"].contains(&name)
        || name.starts_with("libcompiler_builtins-")
}

/// Adds an input's bitcode to the crates. Returns a file in `folder` with the rest, if there is any.
fn native_part(path: &Path, crates: &mut Crates, folder: &Path) -> Result<Option<OsString>, CaptureError> {
    let (content, origin) = (read(path)?, path.display().to_string());
    let is_archive = content.starts_with(b"!<");
    let members = if is_archive { members_of(path, &content)? } else { vec![Member { name: origin.clone(), content }] };
    let mut native = Vec::new();
    for (number, Member { name, content }) in members.into_iter().enumerate().filter(|(_, member)| !member.name.starts_with("lib.rmeta")) {
        let embedded = || object::File::parse(&*content).ok()?.section_by_name(CLANG_SECTION)?.data().ok().map(<[u8]>::to_vec);
        if content.starts_with(MAGIC) {
            crates.own.push(content.into());
        } else if let Some(bitcode) = embedded().filter(|_| name.ends_with(".rcgu.o")) {
            crates.precompiled.push(bitcode.into());
        } else {
            native.push(fresh(folder, &number.to_string(), &name)?);
            store(&native[native.len() - 1], &content)?;
        }
    }
    if native.is_empty() || !is_archive {
        return Ok(native.pop().map(PathBuf::into_os_string));
    }
    let rest = fresh(folder, "", &origin)?.with_extension("a");
    archive(&rest, &native, &origin)?;
    Ok(Some(rest.into()))
}

/// Compiles the module, which the object then carries.
fn compile(program: &Path, bitcode: &[u8], level: &str, output: &Path, object: &Path) -> Result<(), CaptureError> {
    let source = fresh(object.parent().unwrap_or(object), "", &output.with_extension("bc").to_string_lossy())?;
    store(&source, bitcode)?;
    let mut clang = Command::new(program);
    clang.args(["cc", "-c", "-fPIC", "-ffunction-sections", "-fdata-sections", "-Wno-override-module", level, "-x", "ir"]);
    command::run(clang.arg(&source).arg("-o").arg(object), "clang", &output.display().to_string())?;
    // The object has a copy.
    let _ = fs::remove_file(source);
    Ok(())
}

/// Replaces an object by that of the parts, which carries the whole module and the same command. Only changed parts are compiled.
fn compile_parts(whole: &[u8], parts: &[&[u8]], linker: &Path, output: &Path, object: &Path) -> Result<(), CaptureError> {
    let (content, origin) = (read(object)?, output.display().to_string());
    let damaged = || CaptureError::DamagedInput { origin: origin.clone(), why: "clang stored no command in its object".to_owned() };
    let file = object::File::parse(&*content).map_err(|_| damaged())?;
    let stored = section::all(&file, COMMAND_SECTION).pop().ok_or_else(damaged)?;
    let command = bitcode::commands_of(&file).pop().ok_or_else(damaged)?;
    let unwritable = |source| CaptureError::Write { path: object.to_owned(), source };
    let folder = tempfile::tempdir_in(object.parent().unwrap_or(object)).map_err(unwritable)?;
    let (clang, cache) = (toolchain::find(Tool::Clang)?, Cache::open(output.with_added_extension("parts")));
    // The empty part is the cheapest one to append to.
    let objects = command::compile_parts(&clang, &command, &[&[&b""[..]], parts].concat(), (&origin, Some(&cache)), folder.path())?;
    section::append(&objects[0], &[(BITCODE_SECTION, whole), (COMMAND_SECTION, stored)]).map_err(unwritable)?;
    command::join(linker, &objects, &origin, object)
}
