//! A call stack as the user reads it.

use model::ids::SiteKey;
use serde::{Deserialize, Serialize};

use crate::build::sources::Sources;

/// A function on a stack.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Frame {
    /// Its name; empty if that is not known.
    pub function: String,
    /// `FILE:LINE:COLUMN`, or `?`.
    pub location: String,
    /// There is no hook for returns, so a function that returns to prebuilt code looks like a caller of what that code calls next.
    #[serde(skip)]
    may_have_returned: bool,
}

impl Frame {
    /// The frames at these sites, which come innermost first; or else that of `site` alone.
    pub(super) fn stack(sites: impl Iterator<Item = SiteKey>, site: Option<SiteKey>, sources: &Sources<'_>) -> Vec<Self> {
        let frame = |site: Option<SiteKey>, may_have_returned: bool| Self {
            function: site
                .and_then(|site| sources.users_function(site))
                .map(|function| sources.function_name(function))
                .unwrap_or_default(),
            location: site.and_then(|site| sources.position(site)).unwrap_or("?").to_owned(),
            may_have_returned,
        };
        let (sites, mut stack): (Vec<SiteKey>, Vec<Self>) = (sites.collect(), Vec::new());
        for run in sites.chunk_by(|_, &outer| !sources.calls_prebuilt(outer)) {
            let may_have_returned = !stack.is_empty() && run.iter().all(|&site| sources.is_last_call(site));
            stack.extend(run.iter().map(|&site| frame(Some(site), may_have_returned)));
        }
        stack.extend(stack.is_empty().then(|| frame(site, false)));
        stack
    }

    /// Leaves out the frames that may have returned. Suppressions are matched before that.
    pub(super) fn trim(stack: &mut Vec<Self>) {
        stack.retain(|frame| !frame.may_have_returned);
    }

    pub(super) fn file(&self) -> &str {
        file_of(&self.location)
    }

    /// The places of a call and of its caller. They tell calls apart, since many projects wrap their mutexes and threads.
    pub(super) fn call_places(stack: &[Self]) -> Vec<&str> {
        stack.iter().take(2).map(|frame| frame.location.as_str()).collect()
    }
}

pub(super) fn file_of(location: &str) -> &str {
    location.split(':').next().unwrap_or_default()
}
