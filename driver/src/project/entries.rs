//! Reads the TOML files in which `profile` and `fix` list what they added, and which users may edit.

use serde::de::DeserializeOwned;

use super::Project;
use crate::base::error::Failure;
use crate::base::{input, tables};

pub(super) const MOST_MEBIBYTES: u64 = 16;

impl Project {
    /// `None` if there is no such file. Its schema must be the `known` one.
    pub(super) fn entries<F: DeserializeOwned>(&self, name: &str, known: u32, schema: fn(&F) -> u32) -> Result<Option<F>, Failure> {
        let path = self.folder.join(name);
        if !path.exists() {
            return Ok(None);
        }
        let wrong = |what: String| Failure::usage(what, "undo the edit, or delete the file and run `atomfix fix` again");
        let text = input::read_text(&path, MOST_MEBIBYTES).map_err(|error| wrong(format!("{}: {error}", path.display())))?;
        let is_known = |file: &F| match schema(file) {
            schema if schema == known => Ok(()),
            schema => Err(format!("schema {schema} is not known to this atomfix")),
        };
        tables::parse_large(&text, is_known).map(Some).map_err(|mistake| wrong(mistake.in_file(path.display())))
    }
}
