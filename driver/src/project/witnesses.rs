//! `witnesses.toml`: the overlapped calls that `profile` saw fail, each with the code that its repair covers. Every later plan repairs them.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::SiteKey;
use serde::{Deserialize, Serialize};

use super::Project;
use crate::base::error::Failure;

const NAME: &str = "witnesses.toml";
const SCHEMA: u32 = 1;

/// An entry of the file. `inference::witness` explains the fields that it shares.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct StoredWitness {
    /// The two functions, as the rules of `[api]` name them.
    pub(crate) functions: [String; 2],
    /// What went wrong, for people.
    pub(crate) failure: String,
    /// The test's call, if nothing shows that its own program overlaps it. That program then needs no repair.
    pub(crate) test: Option<SiteKey>,
    /// The name of that program's file, which outlasts an edit of the test.
    pub(crate) test_program: Option<String>,
    pub(crate) needs_lock: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) ends_at_callbacks: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_first_use: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_precaution: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) scratch: Vec<String>,
    pub(crate) data: BTreeSet<SiteKey>,
    #[serde(rename = "party")]
    pub(crate) parties: BTreeSet<StoredParty>,
    /// The source positions of its sites in headers, by which they are found in other instances of the same code.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) positions: BTreeMap<String, BTreeSet<SiteKey>>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct StoredParty {
    pub(crate) sites: BTreeSet<SiteKey>,
    pub(crate) callers: Vec<SiteKey>,
    pub(crate) lock: Vec<SiteKey>,
    pub(crate) writes: bool,
    pub(crate) at_fault: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    schema: u32,
    #[serde(default)]
    witness: Vec<StoredWitness>,
}

impl StoredWitness {
    /// The sites of its parties at fault.
    pub(crate) fn faults(&self) -> impl Iterator<Item = SiteKey> {
        self.parties.iter().filter(|party| party.at_fault).flat_map(|party| &party.sites).copied()
    }
}

impl Project {
    pub(crate) fn witnesses(&self) -> Result<Vec<StoredWitness>, Failure> {
        let file = self.entries(NAME, SCHEMA, |file: &File| file.schema);
        let file =
            file.map_err(|failure| Failure::usage(failure.what, "undo the edit, or delete the file and run `atomfix profile` again"))?;
        Ok(file.map(|file| file.witness).unwrap_or_default())
    }

    pub(crate) fn change_witnesses(&self, change: impl FnOnce(&mut Vec<StoredWitness>)) -> Result<(), Failure> {
        let known = self.witnesses()?;
        let mut file = File { schema: SCHEMA, witness: known.clone() };
        change(&mut file.witness);
        if file.witness == known {
            return Ok(());
        }
        let text = toml::to_string(&file).expect("witnesses have a TOML form");
        self.store_text(
            NAME,
            &format!("# Written by `atomfix profile`. To drop a repair, forbid its overlap under [api] in atomfix.toml.\n{text}"),
        )
        .map(drop)
    }
}
