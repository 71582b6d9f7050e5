//! `memory-orders.toml`: the atomic operations that `fix` strengthened. Every later plan of the program has them.

use model::memory::Strengthened;
use serde::{Deserialize, Serialize};

use super::Project;
use crate::base::error::Failure;

const NAME: &str = "memory-orders.toml";
const SCHEMA: u32 = 1;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    schema: u32,
    #[serde(default)]
    memory_order: Vec<Strengthened>,
}

impl Project {
    pub(crate) fn memory_orders(&self) -> Result<Vec<Strengthened>, Failure> {
        Ok(self.entries(NAME, "fix", SCHEMA, |file: &File| file.schema)?.map(|file| file.memory_order).unwrap_or_default())
    }

    pub(crate) fn store_memory_orders(&self, all: &[Strengthened]) -> Result<(), Failure> {
        if all == self.memory_orders()? {
            return Ok(());
        }
        let text = toml::to_string(&File { schema: SCHEMA, memory_order: all.to_vec() }).expect("orders have a TOML form");
        self.store_text(NAME, &format!("# Written by `atomfix fix`. Delete an entry to leave that operation as it is.\n{text}")).map(drop)
    }
}
