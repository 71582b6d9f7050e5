//! Turns a read lock under which a thread writes into a write lock.

use std::collections::BTreeSet;

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::observed::{Access, Observed};
use crate::locks::idiom::Idiom;
use crate::locks::mutex::holding_frame;
use crate::locks::written::exclusive;
use crate::syntax::edits::Edits;

/// Upgrades every read lock of the mutex that has a racing write, if the failure has one.
pub(crate) fn upgrade<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let taken = |n: usize| &observed.acquisitions[n];
    let reading = |(own, other): (&Access, &Access)| {
        let is_common = |&n: &usize| taken(n).is_shared && other.held.iter().any(|&theirs| taken(theirs).mutex == taken(n).mutex);
        let n = own.held.iter().copied().find(is_common).filter(|_| own.writes && !(own.is_atomic && other.is_atomic))?;
        Some((n, holding_frame(&taken(n).stack, &own.stack), *own.stack.last()?))
    };
    let (first, _, write) = observed.failing_races().find_map(reading)?;
    let all = observed.races().filter_map(reading).filter(|&(n, ..)| taken(n).mutex == taken(first).mutex);
    let (mut edits, mut functions) = (Edits::default(), Vec::new());
    for (n, depth) in all.map(|(n, depth, _)| (n, depth)).collect::<BTreeSet<_>>() {
        let (shared, statement) = Idiom::observed(code, taken(n), depth)?;
        let exclusive = exclusive(code, &shared, statement)?;
        edits.replace(statement, if statement.text().ends_with(';') { &exclusive.lock } else { exclusive.lock.trim_end_matches(';') });
        let later = statement.function()?.descendants().into_iter().filter(|item| item.start() > statement.start());
        for item in later.take_while(|item| item.text() != shared.lock).filter(|item| Some(item.text()) == shared.unlock.as_deref()) {
            edits.replace(item, exclusive.unlock.clone()?);
        }
        functions.push(function_of(statement));
    }
    let why = "A read lock does not exclude other readers, so code that writes now takes the write lock.".to_owned();
    Some(Draft::new(format!("Take the write lock in {}", listed(functions)), why, edits).about([write]))
}
