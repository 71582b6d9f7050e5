//! Describes a search under the C11 memory model: the model's bounds, and the newer stores that a failing schedule's steps did not see.

use std::collections::BTreeMap;

use explorer::compare::C11_NOTE;
use explorer::memory::{HISTORY, HORIZON, MISSES};
use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::Feature;
use explorer::protocol::message::Message;
use explorer::protocol::setup::Setup;
use explorer::runner::watch::Explored;
use model::report::Coverage;

/// The note that states the model and its bounds, if a search was in it.
pub(super) fn bounds(setup: &Setup, explored: &Explored) -> Option<String> {
    let plain = if setup.races { "" } else { "; plain accesses see the last store, so add `--races`" };
    explored.has(Feature::C11).then(|| {
        format!(
            "{C11_NOTE}no load buffering; an access sees the last {HISTORY} stores of its location, and misses the last at most {MISSES} times \
             at one place; seq_cst is checked over {HORIZON} operations{plain}"
        )
    })
}

/// Whether a search can claim this. Choices that it leaves to another interleaving may take more preemptions there.
pub(super) fn can_claim(explored: &Explored, coverage: Coverage) -> bool {
    !explored.has(Feature::C11) || explored.has(Feature::EveryStore) || !matches!(coverage, Coverage::Preemptions(_))
}

/// Of the failure that a replay ends with: what each step has missed, by its number.
pub(crate) fn missed_stores(found: &FoundFailure) -> BTreeMap<u64, &str> {
    found
        .details
        .iter()
        .filter_map(|own| if let Message::Missed { step, what } = own { Some((*step, what.as_str())) } else { None })
        .collect()
}
