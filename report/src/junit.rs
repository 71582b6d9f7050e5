//! An exploration as JUnit XML.

use crate::input::Search;
use crate::template::render;

/// One failed test case for each failure, or else one case for the whole search. `error` makes that one an error with this message.
#[must_use]
pub fn junit(search: &Search, error: Option<&str>) -> String {
    let error = error.filter(|_| search.failures.is_empty());
    render(include_str!("../templates/junit.xml"), &serde_json::json!({ "search": search, "error": error }))
}
