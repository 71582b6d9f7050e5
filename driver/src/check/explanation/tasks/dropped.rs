//! Names the futures that `select!` and `timeout` drop in a schedule before they are ready.

use std::collections::BTreeSet;

use explorer::protocol::detail::Dropped;
use explorer::protocol::message::Message;
use model::ids::SiteKey;

use crate::base::wording::rust_name;
use crate::build::sources::Sources;
use crate::check::traced::Traced;

/// The most that are named.
const MOST: usize = 3;

/// A line for each, the nearest to the critical step or else to the end first. A site stands for its position.
pub(crate) fn cancellations(traced: &Traced<'_>, critical: Option<u64>, sources: &Sources<'_>) -> Vec<String> {
    let mut all = Vec::from_iter(traced.remarks().filter_map(|remark| if let Message::Dropped(one) = *remark { Some(one) } else { None }));
    all.sort_by_key(|one| one.step.abs_diff(critical.unwrap_or(u64::MAX)));
    let mut named = BTreeSet::new();
    all.retain(|one| named.insert((one.poll, one.by, one.suspended)));
    let line = |Dropped { task, is_timeout, poll, by, suspended, .. }| {
        let symbol = sources.called_name(poll)?.split('.').next()?;
        let future = future(&format!("{:#}", rustc_demangle::try_demangle(symbol).ok()?))?;
        let at = |site: SiteKey| format!(" at {site}");
        let (owner, place) = (if is_timeout { "timeout" } else { "select!" }, by.map(at).unwrap_or_default());
        Some(format!("cancellation: task {task}'s `{owner}`{place} drops {future}, suspended{}", at(suspended.or(by)?)))
    };
    all.into_iter().filter_map(line).take(MOST).collect()
}

/// The future that the function of this name polls. `None` for a reference, whose future lives on.
fn future(poll: &str) -> Option<String> {
    if let Some(owner) = poll.strip_prefix('<').filter(|_| poll.ends_with(">::poll")) {
        let (name, _) = owner.rsplit_once(" as ")?;
        return (!name.trim_start_matches("core::pin::Pin<").starts_with('&')).then(|| format!("a `{}`", rust_name(name)));
    }
    // In a linkage name, an `async` body is a closure of its function.
    let (mut function, mut depth) = (poll, 0);
    while let Some((outer, _)) = function.rsplit_once("::{").filter(|_| function.ends_with('}')) {
        (function, depth) = (outer, depth + 1);
    }
    Some(format!("{} `{}`", if depth > 1 { "an async block in" } else { "the future of" }, rust_name(function)))
}

#[cfg(test)]
mod tests;
