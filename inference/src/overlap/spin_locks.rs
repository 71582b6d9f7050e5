//! Finds the locks that a traced program makes of atomics: a word that a thread swaps from zero, and then sets to zero again.

use std::collections::{BTreeMap, BTreeSet};

use model::event::EventKind;
use model::overlap::Mark;
use model::pair::Rw;
use model::trace::Record;

use super::footprint::Time;

/// The records that take or release such a lock within one call of the test.
pub(super) fn operations(records: &[Record]) -> BTreeSet<Time> {
    let (mut taken, mut found) = (BTreeMap::new(), BTreeSet::new());
    for (now, record) in records.iter().enumerate() {
        if let Record::Mark(thread, Mark::Returns { .. }) = record {
            taken.retain(|(owner, _), _| owner != thread);
        }
        let Record::Done(operation) = record else { continue };
        let (EventKind::Access { rw, atomic: true }, Some(range)) = (operation.kind.kind(), operation.range) else { continue };
        let word = (operation.thread, range.address);
        match (rw, operation.value, operation.operand) {
            (Rw::Update, 0, 1..) => drop(taken.insert(word, now)),
            (Rw::Write | Rw::Update, 1.., 0) => found.extend(taken.remove(&word).into_iter().flat_map(|since| [since, now])),
            _ => {}
        }
    }
    found
}
