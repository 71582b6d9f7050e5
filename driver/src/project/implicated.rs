//! `implicated/`: the pairs of accesses whose predicted interleaving caused a failure in `check` or in a profiled command. Inference
//! protects them regardless of cost.
//!
//! Each pair is an empty file, so that cluster jobs can add theirs concurrently. Its name, `HEAD-TAIL`, identifies the two operations in
//! one function that make the accesses, directly or through calls.

use std::collections::BTreeSet;

use model::ids::SiteKey;

use super::Project;
use crate::base::error::Failure;

const NAME: &str = "implicated";

/// The pair that the name of a file stands for.
pub(crate) fn pair_of(name: &str) -> Option<[SiteKey; 2]> {
    name.split_once('-').and_then(|(head, tail)| Some([head.parse().ok()?, tail.parse().ok()?]))
}

impl Project {
    pub(crate) fn implicated(&self) -> BTreeSet<[SiteKey; 2]> {
        std::fs::read_dir(self.folder.join(NAME))
            .into_iter()
            .flatten()
            .filter_map(|entry| pair_of(entry.ok()?.file_name().to_str()?))
            .collect()
    }

    pub(crate) fn implicate(&self, pairs: BTreeSet<[SiteKey; 2]>) -> Result<(), Failure> {
        let folder = self.subfolder(NAME)?;
        pairs.into_iter().try_for_each(|[head, tail]| self.store(&folder.join(format!("{head}-{tail}")), &[]))
    }
}
