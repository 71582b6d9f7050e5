//! Decides from the two serial orders of a pair, its *controls*, what would make one of its interleavings a witness.

use std::collections::BTreeSet;

use model::ids::SiteKey;
use model::report::FailureKind;

use super::candidates::Candidate;
use super::code::Code;
use super::contract::{Contract, observed};
use super::first_use;
use super::footprint::Call;
use super::meeting::{Meeting, Side, harmful, have_racing_callbacks};
use super::survey::Survey;

/// What to look for in the interleavings.
#[derive(Clone)]
pub struct Criteria {
    pub contract: Contract,
    /// Whether the results must be those of a serial order.
    pub compares: bool,
    /// The sites at which a data race is harmful.
    pub harmful: BTreeSet<SiteKey>,
    /// Those, and the reads of several locations that the other call changes without a mutex. That is enough for a lock, and fails no test.
    pub doubtful: BTreeSet<SiteKey>,
    /// The sites of the conflicting writes. A site of `harmful`, such as a copy, may also race on other memory.
    pub writers: BTreeSet<SiteKey>,
    /// Whether only races count, since a failure may come from the test's callbacks or from an object that must not be shared.
    pub is_races_only: bool,
    /// The conflicting accesses of the call that has more.
    pub conflicts: usize,
    /// What it means if nothing is found.
    pub pass: Pass,
    /// Whether both calls take a mutex, in either order.
    both_lock: bool,
}

/// A pair without a witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pass {
    Clean,
    /// The calls race, or their results are not compared. A similar build may have a witness.
    Tolerated,
}

impl Criteria {
    /// The error is the result of a pair that needs no search.
    pub fn of(code: &Code, survey: &Survey, candidate: &Candidate<'_>, controls: &[[Call; 2]; 2]) -> Result<Self, Pass> {
        let orders = Meeting::of_orders(controls).map(|meeting| candidate.part_of(survey, meeting));
        let sides = || orders.iter().flat_map(|meeting| &meeting.0);
        let open = orders.iter().filter(|meeting| meeting.can_interleave());
        let observed = open.map(|own| observed(code, survey, candidate.calls, candidate.shares_object, own)).max().ok_or(Pass::Clean)?;
        if candidate.is_static_only && sides().flat_map(Side::unprotected).all(|access| survey.constant.overlaps(access.range)) {
            return Err(Pass::Tolerated);
        }
        let contract = if candidate.contract == Contract::Declared || candidate.is_first_use_only { candidate.contract } else { observed };
        // Both calls may get as far as the first of each order, as when both miss a cache. A mock that counts would reject that.
        let compares = candidate.compares_results
            && !have_racing_callbacks([&controls[0][0], &controls[1][1]])
            && !sides().any(|side| side.call.did.sees_threads || side.is_stepwise());
        let is_races_only = candidate.is_static_only || controls.iter().any(|calls| have_racing_callbacks(calls.each_ref()));
        let is_strict = compares == candidate.compares_results && !is_races_only && sides().flat_map(Side::unprotected).next().is_none();
        let locks = |side: usize| controls.iter().any(|calls| calls[side].mutexes().next().is_some());
        let first_use = first_use::harmful(&orders);
        Ok(Self {
            contract,
            compares,
            harmful: harmful(&orders, &survey.constant, |write| !write.held.is_empty()).into_iter().chain(first_use.clone()).collect(),
            doubtful: harmful(&orders, &survey.constant, |_| true).into_iter().chain(first_use).collect(),
            writers: sides().flat_map(Side::accesses).filter(|access| access.writes).map(|access| access.site).collect(),
            is_races_only,
            conflicts: sides().map(|side| side.conflicts.len()).max().unwrap_or(0),
            pass: if is_strict { Pass::Clean } else { Pass::Tolerated },
            both_lock: locks(0) && locks(1),
        })
    }

    /// Whether it is a guess that a witness is a bug. It is none if a rule allows the overlap, or if calls fail that both take a mutex of the library.
    pub fn is_precaution(&self, failure: FailureKind) -> bool {
        let is_meant = self.contract == Contract::Locked && self.both_lock && failure != FailureKind::DataRace;
        !is_meant && self.contract != Contract::Declared
    }
}
