//! Checks that an object's embedded bitcode still matches its machine code.
//!
//! An object that clang wrote needs no check. It is recognized by its single string table for sections and symbols, which neither `ld -r`
//! nor `objcopy` preserves. Any other may contain code without bitcode (merged assembly), or localized or renamed symbols. Its global
//! symbols then differ from the bitcode's, and it is linked unchanged. Not detected: added code that defines no global symbol.

use std::collections::BTreeSet;

use std::path::Path;
use std::process::Command;

use super::toolchain::{self, Tool};
use super::{CaptureError, command, files, members};

/// Ends the name of a local symbol that the parts of a Rust program share (`passes/src/llvm/linking.cpp`).
const PROMOTED: &str = ".llvm.0";

/// Begins the name of the pointer to a personality routine, which only the back end makes.
const PERSONALITY: &str = "DW.ref.";

/// Why the bitcode does not stand for the object, if it does not.
pub(super) fn gap(
    object: &object::File<'_>,
    bitcodes: &[&[u8]],
    commands: &[Vec<String>],
    origin: &str,
) -> Result<Option<&'static str>, CaptureError> {
    if bitcodes.len() <= 1 && is_written_by_clang(object) {
        return Ok(None);
    }
    let mut in_object = BTreeSet::from_iter(members::defined(object));
    in_object.retain(|name| !name.ends_with(PROMOTED) && !name.starts_with(PERSONALITY));
    let folder = files::temporary()?;
    let mut in_bitcode = Symbols::default();
    for (bitcode, command) in bitcodes.iter().zip(commands) {
        in_bitcode.add((*bitcode, command.as_slice()), &folder.path().join("unit.bc"), origin)?;
    }
    if in_object.iter().any(|name| !in_bitcode.all.contains(name)) {
        return Ok(Some("parts of it were linked in without bitcode"));
    }
    Ok(in_bitcode.strong.iter().any(|name| !in_object.contains(name)).then_some("its symbols were changed after it was compiled"))
}

fn is_written_by_clang(object: &object::File<'_>) -> bool {
    match object {
        object::File::Elf64(elf) => {
            let names = usize::from(elf.elf_header().e_shstrndx.get(elf.endian()).0);
            elf.elf_symbol_table().string_section().0 == names
        }
        _ => false,
    }
}

/// Global symbols that bitcode defines.
#[derive(Default)]
struct Symbols {
    all: BTreeSet<String>,
    /// Those that no optimization drops.
    strong: BTreeSet<String>,
}

impl Symbols {
    fn add(&mut self, (bitcode, command): (&[u8], &[String]), path: &Path, origin: &str) -> Result<(), CaptureError> {
        files::store(path, bitcode)?;
        let mut call = Command::new(toolchain::find(Tool::Nm)?);
        // It assembles the unit's module-level assembly, which may name files.
        if let Some(folder) = command::folder(command) {
            call.current_dir(folder);
        }
        call.args(["--defined-only", "--extern-only", "--format=posix", "--no-sort"]).arg(path);
        let output = command::output(&mut call, "llvm-nm", origin)?;
        for line in String::from_utf8_lossy(&output.stdout).lines() {
            let mut words = line.split_whitespace();
            if let (Some(name), Some(kind)) = (words.next(), words.next()) {
                self.all.insert(name.to_owned());
                if matches!(kind, "T" | "D" | "B" | "R") {
                    self.strong.insert(name.to_owned());
                }
            }
        }
        Ok(())
    }
}
