//! Runs a unit's front end again, with its original options and some more.

use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::process::Command;

use super::arguments::{KEPT_WARNING, unsanitized};
use super::open::Unit;
use super::toolchain::{self, Tool};
use super::{CaptureError, command};

/// What most projects would not want a patch to add, whatever their own flags.
const WARNINGS: [&str; 4] = ["-Wall", "-Wextra", "-Wshadow", "-Wthread-safety"];

/// The bitcode of a unit whose main file is `source`, with more arguments of `clang -cc1`. `scratch` is a folder for temporary files.
pub fn recompile(unit: &Unit, source: &str, more: &[OsString], scratch: &Path) -> Result<Vec<u8>, CaptureError> {
    Ok(to_bitcode(unit, source, more, &["-w"], scratch)?.0)
}

/// The same with the common warnings on, and then the unit's own warning flags. Returns their messages too, without positions.
pub fn recompile_with_warnings(
    unit: &Unit,
    source: &str,
    more: &[OsString],
    scratch: &Path,
) -> Result<(Vec<u8>, Vec<String>), CaptureError> {
    warned(unit, source, more, &WARNINGS, scratch)
}

/// The same with the unit's own warning flags alone.
pub fn recompile_with_own_warnings(
    unit: &Unit,
    source: &str,
    more: &[OsString],
    scratch: &Path,
) -> Result<(Vec<u8>, Vec<String>), CaptureError> {
    warned(unit, source, more, &[], scratch)
}

fn warned(unit: &Unit, source: &str, more: &[OsString], common: &[&str], scratch: &Path) -> Result<(Vec<u8>, Vec<String>), CaptureError> {
    // The common ones may warn of code that is there already, so none becomes an error.
    let own = unit.command.iter().filter_map(|argument| argument.strip_prefix(KEPT_WARNING));
    let own: Vec<String> =
        own.filter(|flag| flag.starts_with("-W") && *flag != "-Werror").map(|flag| flag.replacen("-Werror=", "-W", 1)).collect();
    let flags: Vec<&str> = common.iter().copied().chain(own.iter().map(String::as_str)).collect();
    let (bitcode, said) = to_bitcode(unit, source, more, &flags, scratch)?;
    Ok((bitcode, said.lines().filter_map(|line| Some(line.split_once(": warning: ")?.1.to_owned())).collect()))
}

/// What the preprocessor makes of a unit, with line markers and macro definitions.
pub fn preprocess(unit: &Unit, source: &str, more: &[OsString]) -> Result<String, CaptureError> {
    let mut clang = front_end(unit, source, more, &["-w", "-E", "-dD"])?;
    Ok(String::from_utf8_lossy(&command::output(&mut clang, "clang", source)?.stdout).into_owned())
}

fn to_bitcode(unit: &Unit, source: &str, more: &[OsString], warnings: &[&str], scratch: &Path) -> Result<(Vec<u8>, String), CaptureError> {
    let out = scratch.join("recompiled.bc");
    let mut clang = front_end(unit, source, more, warnings)?;
    // As when it was captured. With `optnone`, its functions would get other keys.
    clang.args(["-disable-O0-optnone", unsanitized::MARK]);
    let said = command::output(clang.args(["-emit-llvm-bc", "-disable-llvm-passes", "-o"]).arg(&out), "clang", source)?.stderr;
    let bitcode = fs::read(&out).map_err(|source| CaptureError::Read { path: out, source })?;
    Ok((bitcode, String::from_utf8_lossy(&said).into_owned()))
}

fn front_end(unit: &Unit, source: &str, more: &[OsString], flags: &[&str]) -> Result<Command, CaptureError> {
    let mut clang = toolchain::command(toolchain::find(Tool::Clang)?);
    clang.args(unit.parsing_arguments()).args(more).args(flags).arg(source);
    if let Some(folder) = unit.folder() {
        // clang spells absolute paths by this variable.
        clang.current_dir(folder).env("PWD", folder);
    }
    Ok(clang)
}
