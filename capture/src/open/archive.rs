//! The units of a static library, whether any link takes them or not.

use std::path::Path;

use super::Unit;
use crate::{bitcode, command, members};

impl Unit {
    /// Those of an archive. What cannot be read, or has no bitcode, is left out.
    #[must_use]
    pub fn of_archive(path: &Path) -> Vec<Self> {
        let mut units = Vec::new();
        for member in members::read(path, &std::fs::read(path).unwrap_or_default()).unwrap_or_default() {
            let Ok(file) = object::File::parse(&*member.content) else { continue };
            for (bitcode, command) in bitcode::units_of(&file).unwrap_or_default().into_iter().zip(bitcode::commands_of(&file)) {
                let module = command::source_name(&command).unwrap_or(&member.name).to_owned();
                units.push(Self { origin: format!("{}({})", path.display(), member.name), module, bitcode: bitcode.to_vec(), command });
            }
        }
        units
    }

    /// The folder that it was compiled in.
    #[must_use]
    pub fn source_folder(&self) -> Option<&Path> {
        self.folder()
    }
}
