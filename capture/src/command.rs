//! Compiling bitcode again, with the arguments that its front end was given.
//!
//! What belongs to the first compilation alone is left out: embedding, other kinds of output, and every file that it
//! wrote beside its object (dependencies, diagnostics, split debug information, coverage notes), so that no file of the
//! user's is touched. Warnings were given the first time and are not repeated.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use rayon::prelude::*;

use super::cache::{Cache, Entry};
use super::toolchain::{self, Tool};
use super::{CaptureError, bitcode};

/// What to leave out: an option alone, with the next argument, or by its beginning.
const ALONE: &[&str] = &[
    "-S",
    "-emit-obj",
    "-emit-llvm",
    "-emit-llvm-bc",
    "-emit-llvm-uselists",
    "-disable-llvm-passes",
    "-sys-header-deps",
    "-module-file-deps",
    "-MP",
    "-MG",
    "-MV",
    "-H",
    "-v",
    "-Werror",
    "-disable-O0-optnone",
    "-ftime-report",
    "-print-stats",
];
const WITH_VALUE: &[&str] = &[
    "-o",
    "-x",
    "-dependency-file",
    "-MT",
    "-MQ",
    "-dumpdir",
    "-split-dwarf-file",
    "-split-dwarf-output",
    "-opt-record-file",
    "-opt-record-passes",
    "-opt-record-format",
    "-serialize-diagnostic-file",
    "-diagnostic-log-file",
    "-stack-usage-file",
    "-header-include-file",
    "-dependency-dot",
    "-include",
    "-include-pch",
    "-coverage-notes-file",
    "-coverage-data-file",
];
const BEGINNING: &[&str] = &[
    "-fembed-bitcode",
    "-save-temps",
    "-ftime-trace",
    "-ftime-report=",
    "-stats-file=",
    "-coverage-notes-file=",
    "-coverage-data-file=",
    "-header-include-format=",
    "-header-include-filtering=",
    "-Werror=",
    "-R",
];

/// The arguments of `clang -cc1` that compile one unit's bitcode to an object.
pub(super) fn again(command: &[String]) -> Vec<String> {
    let mut kept = vec!["-cc1".to_owned()];
    let mut arguments = command.iter();
    while let Some(argument) = arguments.next() {
        if WITH_VALUE.contains(&argument.as_str()) {
            arguments.next();
        } else if !ALONE.contains(&argument.as_str()) && !BEGINNING.iter().any(|beginning| argument.starts_with(beginning)) {
            kept.push(argument.clone());
        }
    }
    kept.extend(["-w", "-emit-obj"].map(str::to_owned));
    kept
}

/// The name of the source file, as far as the command tells.
pub(super) fn source_name(command: &[String]) -> Option<&str> {
    let at = command.iter().position(|argument| argument == "-main-file-name")?;
    command.get(at + 1).map(String::as_str)
}

/// The folder that the unit was compiled in, if it still exists.
pub(super) fn folder(command: &[String]) -> Option<&Path> {
    command.iter().find_map(|argument| argument.strip_prefix("-fdebug-compilation-dir=")).map(Path::new).filter(|folder| folder.is_dir())
}

/// The call that compiles a unit's bitcode to `object`, but for its input.
pub(super) fn back_end(clang: &Path, command: &[String], object: &Path) -> Command {
    let mut call = toolchain::command(clang);
    call.args(again(command)).arg("-o").arg(object).args(["-x", "ir"]);
    if let Some(folder) = folder(command) {
        call.current_dir(folder);
    }
    call
}

/// Compiles bitcode to `object`, whose folder exists.
pub(super) fn compile(clang: &Path, command: &[String], bitcode: &[u8], origin: &str, object: &Path) -> Result<(), CaptureError> {
    let source = object.with_extension("bc");
    fs::write(&source, bitcode).map_err(|error| CaptureError::Write { path: source.clone(), source: error })?;
    run(back_end(clang, command, object).arg(&source), "clang", origin)?;
    // The object is what counts; what is left is removed with the folder.
    let _ = fs::remove_file(&source);
    Ok(())
}

/// The same, without compiling again what the cache has.
pub(super) fn compile_cached(
    clang: &Path,
    command: &[String],
    bitcode: &[u8],
    (origin, cache): (&str, Option<&Cache>),
    object: &Path,
) -> Result<(), CaptureError> {
    let entry = cache.and_then(|cache| entry(cache, clang, command, bitcode));
    if let Some(content) = entry.as_ref().and_then(Entry::read) {
        return fs::write(object, content).map_err(|source| CaptureError::Write { path: object.to_owned(), source });
    }
    compile(clang, command, bitcode, origin, object)?;
    if let Some((entry, content)) = entry.zip(fs::read(object).ok()) {
        entry.write(&content);
    }
    Ok(())
}

/// The same for the parts of one module, in parallel. Returns their objects, which lie in `folder`.
pub(super) fn compile_parts(
    clang: &Path,
    command: &[String],
    parts: &[&[u8]],
    (origin, cache): (&str, Option<&Cache>),
    folder: &Path,
) -> Result<Vec<PathBuf>, CaptureError> {
    let compile = |(number, part): (usize, &&[u8])| {
        let object = folder.join(format!("part{number}.o"));
        compile_cached(clang, command, part, (origin, cache), &object).map(|()| object)
    };
    parts.par_iter().enumerate().map(compile).collect()
}

/// Where the cache has the object of this bitcode. `None` if its assembly reads files, since nothing lists those.
pub(super) fn entry(cache: &Cache, clang: &Path, command: &[String], bitcode: &[u8]) -> Option<Entry> {
    if bitcode::may_read_files(bitcode) {
        return None;
    }
    let (arguments, folder) = (again(command), folder(command).unwrap_or(Path::new(".")));
    // Any argument, or what follows an `=` in it, may name a profile, a list or a plugin. The source is not read.
    let words = arguments.windows(2).filter(|two| two[0] != "-main-file-name").map(|two| &*two[1]);
    let names = words.flat_map(|word| std::iter::successors(Some(word), |rest| Some(rest.split_once('=')?.1)));
    let state = |path: PathBuf| {
        let file = fs::metadata(&path).ok().filter(fs::Metadata::is_file)?;
        Some(format!("{:?} {} {:?}\n", path.canonicalize().ok()?, file.len(), file.modified().ok()))
    };
    let files: String = names.map(|name| folder.join(name)).chain([clang.to_owned()]).filter_map(state).collect();
    Some(cache.entry(&[files.as_bytes(), arguments.join("\0").as_bytes(), bitcode]))
}

/// Makes one object of several.
pub(super) fn join(linker: &Path, objects: &[PathBuf], origin: &str, joined: &Path) -> Result<(), CaptureError> {
    run(toolchain::command(linker).arg("-r").arg("-o").arg(joined).args(objects), &linker.display().to_string(), origin)
}

/// Compiles bitcode of our own, which has no command.
pub(super) fn compile_extra(clang: &Path, bitcode: &[u8], name: &str, object: &Path) -> Result<(), CaptureError> {
    let source = object.with_extension("bc");
    fs::write(&source, bitcode).map_err(|error| CaptureError::Write { path: source.clone(), source: error })?;
    run(toolchain::command(clang).args(["-O2", "-fPIC", "-w", "-c", "-x", "ir"]).arg(&source).arg("-o").arg(object), "clang", name)
}

/// Compiles, or links, C source of our own to `out` with these arguments of clang.
pub fn compile_c(text: &str, arguments: &[&OsStr], out: &Path) -> Result<(), CaptureError> {
    let source = out.with_added_extension("c");
    fs::write(&source, text).map_err(|error| CaptureError::Write { path: source.clone(), source: error })?;
    let mut clang = toolchain::command(toolchain::find(Tool::Clang)?);
    run(clang.args(["-O2", "-fPIC", "-fcf-protection"]).arg(&source).args(arguments).arg("-o").arg(out), "clang", "support code")
}

/// The bitcode of C source. clang reads it from standard input, so the result does not name the `scratch` folder.
pub fn c_to_bitcode(text: &str, arguments: &[&OsStr], scratch: &Path) -> Result<Vec<u8>, CaptureError> {
    let (source, out) = (scratch.join("source.c"), scratch.join("source.bc"));
    let input = fs::write(&source, text).and_then(|()| fs::File::open(&source));
    let mut clang = toolchain::command(toolchain::find(Tool::Clang)?);
    clang.stdin(input.map_err(|error| CaptureError::Write { path: source, source: error })?);
    run(
        clang.args(["-O2", "-fPIC", "-fcf-protection", "-c", "-emit-llvm", "-xc", "-"]).args(arguments).arg("-o").arg(&out),
        "clang",
        "C code",
    )?;
    fs::read(&out).map_err(|source| CaptureError::Read { path: out, source })
}

/// Runs a tool to its end; what it says matters only if it fails.
pub(super) fn run(command: &mut Command, tool: &str, origin: &str) -> Result<(), CaptureError> {
    output(command, tool, origin).map(drop)
}

/// The same, with what it printed.
pub(super) fn output(command: &mut Command, tool: &str, origin: &str) -> Result<Output, CaptureError> {
    let output = command.output().map_err(|source| CaptureError::ToolStart { tool: PathBuf::from(command.get_program()), source })?;
    if output.status.success() {
        return Ok(output);
    }
    let mut stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    if stderr.trim().is_empty() {
        stderr = format!("it ended with {}", output.status);
    }
    Err(CaptureError::ToolFailed { tool: tool.to_owned(), origin: origin.to_owned(), stderr })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(before: &str, after: &str) {
        let words = |text: &str| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        assert_eq!(again(&words(before)), words(&format!("-cc1 {after} -w -emit-obj")), "{before}");
    }

    #[test]
    fn what_belongs_to_the_first_compilation_is_left_out() {
        check("-triple x -O2 -emit-obj -main-file-name a.c", "-triple x -O2 -main-file-name a.c");
        check("-fembed-bitcode=all -disable-O0-optnone -O0", "-O0");
        check("-dependency-file a.d -MT a.o -sys-header-deps -MP -O1", "-O1");
        check("-split-dwarf-file a.dwo -split-dwarf-output a.dwo -O1", "-O1");
        check("-coverage-notes-file=/x/a.gcno -Rpass=inline -Werror -O1", "-O1");
        check("-S -mrelocation-model pic", "-mrelocation-model pic");
    }

    #[test]
    fn the_source_is_named_by_the_command() {
        assert_eq!(source_name(&["-main-file-name".to_owned(), "a.c".to_owned()]), Some("a.c"));
        assert_eq!(source_name(&["-O2".to_owned()]), None);
    }
}
