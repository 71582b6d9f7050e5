//! Shows what happens inside the C++ library at the user's call that led there.

use std::collections::BTreeMap;

use explorer::protocol::detail::{Disposal, Racing};
use explorer::protocol::found::{FoundFailure, TakenStep};
use explorer::protocol::message::Message;
use model::ids::{SiteKey, ThreadId};
use model::trace::Record;
use predictor::execution::Execution;

use crate::build::sources::Sources;
use crate::check::traced::Traced;

/// The user's calls in one execution.
#[derive(Default)]
pub(crate) struct Callers {
    /// For each step, by its number from 1.
    of_step: BTreeMap<u32, SiteKey>,
    /// For the last time that a thread was at a site of the library.
    of_site: BTreeMap<(ThreadId, SiteKey), SiteKey>,
}

impl Callers {
    /// Those of a replay that ends at this site. Without its trace, positions stay those in the headers.
    pub(crate) fn of(traced: &Traced<'_>, end: Option<SiteKey>, sources: &Sources<'_>) -> Self {
        Self::outside(&|site| sources.is_in_library(site), traced, end, sources)
    }

    /// The same for any code that the user has not written.
    pub(super) fn outside(is_foreign: &dyn Fn(SiteKey) -> bool, traced: &Traced<'_>, end: Option<SiteKey>, sources: &Sources<'_>) -> Self {
        let mut callers = Self::default();
        if !traced.steps().iter().filter_map(|step| step.site).chain(end).any(is_foreign) {
            return callers;
        }
        let records = traced.records();
        let (execution, mut step) = (Execution::of(records, &|site| sources.users_function(site).filter(|_| !is_foreign(site))), 0);
        for ((thread, site), event) in records.iter().filter_map(Record::origin).zip(execution.events()) {
            let is_step = std::mem::replace(&mut step, event.step) < event.step;
            if let Some((site, call)) = site.zip(event.operation.site).filter(|&(site, call)| site != call && is_foreign(site)) {
                callers.of_site.insert((thread, site), call);
                callers.of_step.extend(is_step.then_some((event.step, call)));
            }
        }
        callers
    }

    pub(crate) fn steps(&self, steps: &[TakenStep]) -> Vec<TakenStep> {
        (1..)
            .zip(steps)
            .map(|(number, step)| TakenStep { site: self.of_step.get(&number).copied().or(step.site), ..step.clone() })
            .collect()
    }

    /// The failure with the user's calls in place of the library's sites.
    pub(crate) fn failure(&self, found: &FoundFailure) -> FoundFailure {
        let caller = |thread: Option<ThreadId>, site: Option<SiteKey>| self.of_site.get(&(thread?, site?)).copied();
        let in_words = |line: &str| {
            let thread = line.split(' ').find_map(|word| word.strip_prefix('t')?.parse().ok().map(ThreadId));
            let words =
                line.split(' ').map(|word| caller(thread, word.parse().ok()).map_or_else(|| word.to_owned(), |call| call.to_string()));
            words.collect::<Vec<_>>().join(" ")
        };
        let detail = |detail: &Message| match *detail {
            Message::Text(ref line) => Message::Text(in_words(line)),
            Message::Missed { step, ref what } => Message::Missed { step, what: in_words(what) },
            Message::Access(own) => Message::Access(Racing { site: caller(Some(own.thread), Some(own.site)).unwrap_or(own.site), ..own }),
            Message::Disposal(own) => Message::Disposal(Disposal { site: caller(Some(own.by), own.site).or(own.site), ..own }),
            _ => detail.clone(),
        };
        FoundFailure {
            site: caller(found.thread, found.site).or(found.site),
            details: found.details.iter().map(detail).collect(),
            minimized: Some(self.steps(found.minimized.as_ref().unwrap_or(&found.steps))),
            ..found.clone()
        }
    }
}
