//! `memory-orders.toml`: the atomic operations that `fix` strengthened. Every later plan of the program has them.

use model::memory::Strengthened;
use serde::{Deserialize, Serialize};

use super::Project;
use crate::base::error::Failure;
use crate::base::{input, tables};

const NAME: &str = "memory-orders.toml";
const SCHEMA: u32 = 1;
const MOST_MEBIBYTES: u64 = 16;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    schema: u32,
    #[serde(default)]
    memory_order: Vec<Strengthened>,
}

impl Project {
    pub(crate) fn memory_orders(&self) -> Result<Vec<Strengthened>, Failure> {
        let path = self.folder.join(NAME);
        if !path.exists() {
            return Ok(Vec::new());
        }
        let wrong = |what: String| Failure::usage(what, "undo the edit, or delete the file and run `atomfix fix` again");
        let text = input::read_text(&path, MOST_MEBIBYTES).map_err(|error| wrong(format!("{}: {error}", path.display())))?;
        let is_known = |&File { schema, .. }: &File| match schema {
            SCHEMA => Ok(()),
            _ => Err(format!("schema {schema} is not known to this atomfix")),
        };
        Ok(tables::parse_large(&text, is_known).map_err(|mistake| wrong(mistake.in_file(path.display())))?.memory_order)
    }

    pub(crate) fn store_memory_orders(&self, all: &[Strengthened]) -> Result<(), Failure> {
        if all == self.memory_orders()? {
            return Ok(());
        }
        let text = toml::to_string(&File { schema: SCHEMA, memory_order: all.to_vec() }).expect("orders have a TOML form");
        self.store_text(NAME, &format!("# Written by `atomfix fix`. Delete an entry to leave that operation as it is.\n{text}")).map(drop)
    }
}
