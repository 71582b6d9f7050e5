//! Constraints that `atomfix fix` derives from failing schedules. They name code by site, so they survive edits of other functions.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::base::ids::SiteKey;

/// Something that a plan must enforce.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Constraint {
    /// No two threads are in these regions at once.
    Exclusive(Vec<Region>),
    /// `then` waits until `first` has been executed once.
    First {
        /// What initializes.
        first: SiteKey,
        /// What needs it.
        then: SiteKey,
    },
    /// `then` waits until some threads are past their last use.
    All {
        /// The calls that create these threads; none for the initial thread.
        creations: Vec<SiteKey>,
        /// The uses, all in the function that these threads begin with.
        uses: Vec<SiteKey>,
        /// What tears down.
        then: SiteKey,
    },
}

/// The code from one access or call to another in the same function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Region {
    /// Its first node.
    pub from: SiteKey,
    /// Its last node.
    pub to: SiteKey,
    /// Whether it continues through the innermost loop around both.
    #[serde(default)]
    pub iterates: bool,
}

impl Constraint {
    /// Whether it makes one place wait for another.
    #[must_use]
    pub fn is_order(&self) -> bool {
        !matches!(self, Self::Exclusive(_))
    }

    /// All sites that it names.
    #[must_use]
    pub fn sites(&self) -> Vec<SiteKey> {
        match self {
            Self::Exclusive(regions) => regions.iter().flat_map(|region| [region.from, region.to]).collect(),
            Self::First { first, then } => [*first, *then].into(),
            Self::All { creations, uses, then } => [&creations[..], uses, &[*then]].concat(),
        }
    }
}
