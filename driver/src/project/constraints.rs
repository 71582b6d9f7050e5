//! `constraints.toml`: what experiments and `fix` added, each with the schedule that showed the need. Every later plan of the program enforces them.

use model::constraint::Constraint;
use model::ids::SiteKey;
use model::program::Program;
use serde::{Deserialize, Serialize};

use super::Project;
use crate::base::error::Failure;

const NAME: &str = "constraints.toml";
const SCHEMA: u32 = 1;

/// A constraint and why it is there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Justified {
    /// What it enforces, for people.
    pub summary: String,
    /// The failure that it excludes.
    pub failure: String,
    /// The schedule of that failure, relative to the program's folder `PROGRAM.atomfix`.
    pub schedule: String,
    /// The constraint.
    pub enforce: Constraint,
}

/// An entry of the file: a [`Justified`], and how it is enforced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Stored {
    pub(crate) summary: String,
    pub(crate) failure: String,
    pub(crate) schedule: String,
    /// Whether its regions are observed pairs, each to be kept atomic by the cheapest mechanism.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) as_pairs: bool,
    /// Whether it excludes only a result that differs from that of plain runs, and may be right. Its lock can then pause.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) precaution: bool,
    /// Whether its code was gone at the last profile, so that a plan may lack it. It is enforced again if that code comes back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) outdated: bool,
    /// Whether it is a guess from one schedule, of a failure that no search found.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) unverified: bool,
    pub(crate) enforce: Constraint,
}

impl Stored {
    /// The frontiers of the pairs that it implicates.
    pub(crate) fn pairs(&self) -> Vec<[SiteKey; 2]> {
        match &self.enforce {
            Constraint::Exclusive(regions) if self.as_pairs => regions.iter().map(|region| [region.from, region.to]).collect(),
            _ => Vec::new(),
        }
    }
}

impl From<Stored> for Justified {
    fn from(Stored { summary, failure, schedule, enforce, .. }: Stored) -> Self {
        Self { summary, failure, schedule, enforce }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    schema: u32,
    #[serde(default)]
    constraint: Vec<Stored>,
}

impl Project {
    pub(crate) fn constraints(&self) -> Result<Vec<Stored>, Failure> {
        Ok(self.entries(NAME, "fix", SCHEMA, |file: &File| file.schema)?.map(|file| file.constraint).unwrap_or_default())
    }

    /// Notes which constraints the code that was just profiled no longer has.
    pub(crate) fn note_outdated(&self, profiled: &Program) -> Result<(), Failure> {
        let (known, sites) = (self.constraints()?, std::cell::LazyCell::new(|| profiled.sites()));
        let is_gone = |one: &Stored| one.enforce.sites().iter().any(|site| !sites.contains_key(site));
        let all = Vec::from_iter(known.iter().map(|one| Stored { outdated: is_gone(one), ..one.clone() }));
        if all == known { Ok(()) } else { self.store_constraints(&all) }
    }

    pub(crate) fn store_constraints(&self, constraints: &[Stored]) -> Result<(), Failure> {
        let text = toml::to_string(&File { schema: SCHEMA, constraint: constraints.to_vec() }).expect("constraints have a TOML form");
        self.store_text(NAME, &format!("# Written by `atomfix profile` and `atomfix fix`. Delete an entry to stop enforcing it.\n{text}"))
            .map(drop)
    }
}
