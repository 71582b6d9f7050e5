//! `witnesses.toml`: the overlapped calls that `profile` saw fail, each with the code that its lock covers. Every later plan has these locks.

use inference::witness::StoredWitness;
use serde::{Deserialize, Serialize};

use super::Project;
use super::entries::MOST_MEBIBYTES;
use crate::base::error::Failure;

const NAME: &str = "witnesses.toml";
const SCHEMA: u32 = 1;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    schema: u32,
    #[serde(default)]
    witness: Vec<StoredWitness>,
}

impl Project {
    pub(crate) fn witnesses(&self) -> Result<Vec<StoredWitness>, Failure> {
        Ok(self.entries(NAME, "profile", SCHEMA, |file: &File| file.schema)?.map(|file| file.witness).unwrap_or_default())
    }

    pub(crate) fn change_witnesses(&self, change: impl FnOnce(&mut Vec<StoredWitness>)) -> Result<(), Failure> {
        let known = self.witnesses()?;
        let mut file = File { schema: SCHEMA, witness: known.clone() };
        change(&mut file.witness);
        if file.witness == known {
            return Ok(());
        }
        let text = toml::to_string(&file).expect("witnesses have a TOML form");
        let text = format!("# Written by `atomfix profile`. To drop a lock, forbid its overlap under [api] in atomfix.toml.\n{text}");
        if text.len() as u64 > MOST_MEBIBYTES << 20 {
            let what = format!("{} has no room for more witnesses", self.folder.join(NAME).display());
            return Err(Failure::usage(what, "mark the functions that threads never share as \"not-concurrent\", and delete the file"));
        }
        self.store_text(NAME, &text).map(drop)
    }
}
