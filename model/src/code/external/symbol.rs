//! Looks up a symbol in a table, under its own name or that of the function it is a variant of.

/// The function of which this is a variant, or itself. Headers call variants in its stead: those that scan as newer standards want it, and those that
/// check how long buffers are (`_FORTIFY_SOURCE`).
///
/// What tables say of a function they say of its variants too. One has a row of its own only where its arguments are others.
#[must_use]
pub fn plain(name: &str) -> &str {
    let scans = ["__isoc99_", "__isoc23_"].into_iter().find_map(|prefix| name.strip_prefix(prefix));
    scans.or_else(|| name.strip_prefix("__")?.strip_suffix("_chk")).unwrap_or(name)
}

/// The row of a sorted table that tells of a function.
pub(crate) fn row<T>(table: &'static [T], name: &str, name_of: impl Fn(&T) -> &'static str) -> Option<&'static T> {
    let find = |name| table.binary_search_by(|row| name_of(row).cmp(name)).ok().map(|index| &table[index]);
    find(name).or_else(|| find(plain(name)))
}
