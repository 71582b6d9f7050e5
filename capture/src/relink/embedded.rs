//! Keeps a unit from being compiled again with other files than those that its assembly read in the user's build.
//!
//! `.incbin` and `.include` name files that are not in the bitcode: the assembler reads them each time. Its macros can compute the names,
//! and clang does not list them. So they are known by their effect. `atomfix cc` compiles the bitcode of such a unit once more, and stores
//! the hash of the result in the object. A relink does the same, and must get the same hash.
//!
//! The section has a line for each unit: the hash of its bitcode, a space, and that of the result. Not checked: objects without one, which
//! are those of earlier releases and of Rust.

use std::fs::File;
use std::path::Path;

use crate::open::{Piece, Unit};
use crate::toolchain::{self, Tool};
use crate::{CaptureError, bitcode, command, files, section};

pub(crate) const SECTION: &str = ".atomfix.embedded";

/// The content of the section for an object that clang has just written, if it needs one.
pub(crate) fn noted(file: &object::File<'_>, object: &Path) -> Result<Option<String>, CaptureError> {
    let (units, commands) = (bitcode::units_of(file).unwrap_or_default(), bitcode::commands_of(file));
    let ([unit], [command]) = (&units[..], &commands[..]) else { return Ok(None) };
    bitcode::may_read_files(unit).then(|| line(unit, command, &object.display().to_string())).transpose()
}

/// Fails if the assembly of one of a piece's `units` would now read other files.
pub(crate) fn check(piece: &Piece, units: &[Unit]) -> Result<(), CaptureError> {
    let Ok(file) = object::File::parse(&*piece.content) else { return Ok(()) };
    let noted = String::from_utf8_lossy(&section::all(&file, SECTION).concat()).into_owned();
    // A unit's own bitcode may be a patch's. Its command has the paths of a moved tree, and may have further arguments.
    for ((bitcode, stored), unit) in bitcode::units_of(&file).unwrap_or_default().into_iter().zip(bitcode::commands_of(&file)).zip(units) {
        if noted.is_empty() || !noted.contains(blake3::hash(bitcode).to_hex().as_str()) {
            continue;
        }
        let how = match line(bitcode, &unit.command[..stored.len()], &unit.origin) {
            Ok(line) if noted.contains(&line) => continue,
            Ok(_) => "has changed since it was compiled, or clang has".to_owned(),
            Err(CaptureError::ToolFailed { stderr, .. }) => format!("cannot be used: {}", stderr.lines().next().unwrap_or_default()),
            Err(error) => return Err(error),
        };
        let why = format!("a file that {} embeds with `.incbin` or `.include` {how}", unit.module);
        return Err(CaptureError::DamagedInput { origin: unit.origin.clone(), why });
    }
    Ok(())
}

/// The line of a unit, with the files as they are now.
fn line(bitcode: &[u8], command: &[String], origin: &str) -> Result<String, CaptureError> {
    let folder = files::temporary()?;
    let (source, object) = (folder.path().join("unit.bc"), folder.path().join("unit.o"));
    files::store(&source, bitcode)?;
    let mut clang = command::back_end(&toolchain::find(Tool::Clang)?, command, &object);
    // The result must name neither the temporary file nor the folder of the build, which may move.
    clang.args(["-fdebug-compilation-dir=.", "-"]);
    clang.stdin(File::open(&source).map_err(|error| CaptureError::Read { path: source, source: error })?);
    command::run(&mut clang, "clang", origin)?;
    Ok(format!("{} {}\n", blake3::hash(bitcode).to_hex(), blake3::hash(&files::read(&object)?).to_hex()))
}
