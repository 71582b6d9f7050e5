//! The file `functions`: the keys of those of a linked file's functions that shared memory when it was profiled, one in each line.
//!
//! A profile has the code of many files, so it cannot tell a function that was renamed or moved from one that this file never had.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::FunctionKey;

use super::Project;
use super::entries::MOST_MEBIBYTES;
use crate::base::error::Failure;

pub(crate) const NAME: &str = "functions";

impl Project {
    /// Empty if there is no such file.
    pub(crate) fn sharing_functions(&self) -> Result<BTreeSet<FunctionKey>, Failure> {
        let next = "delete the file and run `atomfix profile` again";
        let wrong = |line| Failure::usage(format!("{}:{line}: not the key of a function", self.folder.join(NAME).display()), next);
        let text = self.text(NAME, MOST_MEBIBYTES, next)?.unwrap_or_default();
        text.lines().zip(1..).map(|(key, line)| key.parse().map_err(|_| wrong(line))).collect()
    }

    /// Adds those of the `sharing` functions that the file has, and drops the ones that it no longer has.
    pub(crate) fn note_functions(&self, sharing: &BTreeMap<FunctionKey, String>, own: &BTreeSet<FunctionKey>) -> Result<(), Failure> {
        let known = self.sharing_functions()?;
        let all = BTreeSet::from_iter(known.iter().chain(sharing.keys()).copied().filter(|key| own.contains(key)));
        if all == known { Ok(()) } else { self.store_text(NAME, &all.iter().map(|key| format!("{key}\n")).collect::<String>()).map(drop) }
    }
}
