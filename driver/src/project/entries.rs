//! Reads and writes the small files of a project: the lists of what `profile` and `fix` added, which users may edit, and the JSON notes
//! in `build/`.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Project;
use crate::base::error::Failure;
use crate::base::{input, tables};

pub(super) const MOST_MEBIBYTES: u64 = 16;

impl Project {
    /// `None` if there is no such file. `next` is the advice if it cannot be read.
    pub(super) fn text(&self, name: &str, mebibytes: u64, next: &str) -> Result<Option<String>, Failure> {
        let path = self.folder.join(name);
        let read = || input::read_text(&path, mebibytes).map_err(|error| Failure::usage(format!("{}: {error}", path.display()), next));
        path.exists().then(read).transpose()
    }

    /// The same for a TOML file that `command` writes. Its schema must be the `known` one.
    pub(super) fn entries<F: DeserializeOwned>(
        &self,
        name: &str,
        command: &str,
        known: u32,
        schema: fn(&F) -> u32,
    ) -> Result<Option<F>, Failure> {
        let next = format!("undo the edit, or delete the file and run `atomfix {command}` again");
        let is_known = |file: &F| match schema(file) {
            schema if schema == known => Ok(()),
            schema => Err(format!("schema {schema} is not known to this atomfix")),
        };
        let parsed = self.text(name, MOST_MEBIBYTES, &next)?.map(|text| tables::parse_large(&text, is_known));
        parsed.transpose().map_err(|mistake| Failure::usage(mistake.in_file(self.folder.join(name).display()), next))
    }

    /// Like all of the `build` folder, a note that cannot be read counts as absent.
    pub(crate) fn note<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        serde_json::from_slice(&std::fs::read(self.folder.join(name)).ok()?).ok()
    }

    pub(crate) fn store_note(&self, name: &str, note: &(impl Serialize + ?Sized)) -> Result<(), Failure> {
        self.subfolder("build")?;
        self.store_text(name, &serde_json::to_string(note).expect("a note has a JSON form")).map(drop)
    }
}
