//! The one table from a lock's evidence to its class. No other code chooses a class (`cli/tests/tidy.rs`).

use model::evidence::Evidence;
use model::plan::{Class, Risk};

/// The strongest evidence decides. A lock with none is never made permanent.
pub(crate) fn class(evidence: impl IntoIterator<Item = Evidence>) -> Class {
    use Evidence::{
        Break, CheapRace, Collision, ConfirmedBreak, Failure, FirstUse, HarmfulRace, OtherResult, Overlap, Pair, PartOfRepair, Publication,
        Race, Rule, StaticState, Witness,
    };
    match evidence.into_iter().min() {
        Some(Rule | Failure | Collision | Witness | ConfirmedBreak | CheapRace | PartOfRepair) => Class::Repair,
        Some(Overlap | FirstUse | Break | OtherResult | HarmfulRace | Publication | Race | StaticState | Pair) | None => Class::Precaution,
    }
}

/// What a plan says of a region that is no pair of the profile.
pub(crate) fn risk(evidence: Evidence) -> Risk {
    match evidence {
        Evidence::Witness => Risk::Implicated,
        Evidence::Overlap | Evidence::FirstUse => Risk::Race,
        _ => Risk::Opportunity,
    }
}
