//! A call stack as the user reads it.

use model::ids::SiteKey;
use serde::{Deserialize, Serialize};

use crate::build::sources::Sources;

/// A function on a stack.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frame {
    /// Its name; empty if that is not known.
    pub function: String,
    /// `FILE:LINE:COLUMN`, or `?`.
    pub location: String,
    /// There is no hook for returns, so a function that returns to prebuilt code looks like a caller of what that code calls next.
    #[serde(skip)]
    may_have_returned: bool,
    /// Its further names for suppressions.
    #[serde(skip)]
    symbolized: Vec<String>,
}

impl Frame {
    pub(crate) fn at(function: &str, location: &str) -> Self {
        Self { function: function.to_owned(), location: location.to_owned(), may_have_returned: false, symbolized: Vec::new() }
    }

    /// The frames at these sites, which come innermost first; or else that of `site` alone.
    pub(crate) fn stack(sites: impl Iterator<Item = SiteKey>, site: Option<SiteKey>, sources: &Sources<'_>) -> Vec<Self> {
        let frame = |site: Option<SiteKey>, may_have_returned: bool| Self {
            function: site
                .and_then(|site| sources.users_function(site))
                .map(|function| sources.function_name(function))
                .unwrap_or_default(),
            location: site.and_then(|site| sources.position(site)).unwrap_or("?").to_owned(),
            may_have_returned,
            symbolized: site.map(|site| sources.symbolized(site)).unwrap_or_default(),
        };
        let (sites, mut stack) = (without_returned(sites.collect(), sources), Vec::<Self>::new());
        for run in sites.chunk_by(|_, &outer| !sources.calls_prebuilt(outer)) {
            let may_have_returned = !stack.is_empty() && run.iter().all(|&site| sources.is_last_call(site));
            stack.extend(run.iter().map(|&site| frame(Some(site), may_have_returned)));
        }
        stack.extend(stack.is_empty().then(|| frame(site, false)));
        stack
    }

    /// Leaves out the frames that may have returned. Suppressions are matched before that.
    pub(crate) fn trim(stack: &mut Vec<Self>) {
        stack.retain(|frame| !frame.may_have_returned);
    }

    /// What a suppression may match.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.symbolized.iter().map(String::as_str).chain([&self.function, file_of(&self.location)])
    }

    /// The places of a call and of its caller. They tell calls apart, since many projects wrap their mutexes and threads.
    pub(crate) fn call_places(stack: &[Self]) -> Vec<&str> {
        stack.iter().take(2).map(|frame| frame.location.as_str()).collect()
    }
}

/// Leaves out the functions that have returned to code without frames: each is at its last call, which cannot have led to the next frame.
fn without_returned(mut sites: Vec<SiteKey>, sources: &Sources<'_>) -> Vec<SiteKey> {
    for inner in 0..sites.len() {
        let Some(function) = sites.get(inner).and_then(|&site| sources.users_function(site)) else { continue };
        let Some(caller) = (inner + 1..sites.len()).find(|&at| sources.may_enter(sites[at], function)) else { continue };
        if sites[inner + 1..caller].iter().all(|&site| sources.is_last_call(site)) {
            sites.drain(inner + 1..caller);
        }
    }
    sites
}

pub(crate) fn file_of(location: &str) -> &str {
    location.split(':').next().unwrap_or_default()
}
