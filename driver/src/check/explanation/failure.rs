//! A failure and its traced replay, which runs once and is shared by the verdict, the diagnosis, the call stacks and the search for
//! repairs.

use std::cell::OnceCell;

use explorer::protocol::found::FoundFailure;
use explorer::runner::watch::Explored;
use model::trace::Record;

use super::callers::Callers;
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::exploration;
use crate::check::runner::Runner;
use crate::check::traced::Traced;
use crate::check::verdict::stacks::{Frame, Stacks};
use crate::check::verdict::{Evidence, Needs, timing};

/// What replays show of a failure. Each runs once, when it is first needed.
pub(crate) struct Explanation<'t> {
    pub(crate) found: FoundFailure,
    pub(crate) traced: Traced<'t>,
    needs: OnceCell<Result<Needs, Failure>>,
}

impl<'t> Explanation<'t> {
    /// That of a failure which a search has found. Its replays keep to the runner's limits.
    pub(crate) fn of(runner: &Runner<'t>, explored: &Explored, found: &FoundFailure) -> Self {
        Self { found: found.clone(), traced: Traced::of(runner, found, explored.habits()), needs: OnceCell::new() }
    }

    /// What it needs of the machine's timing. `explored` is the search that has found it.
    pub(crate) fn needs(&self, explored: &Explored, sources: &Sources<'_>) -> Result<Needs, Failure> {
        // A server's timers end on time on every machine.
        if self.traced.runner.has_clients() {
            return Ok(Evidence::of(self.found.kind).needs);
        }
        self.needs.get_or_init(|| timing::needs(&self.traced, explored, &self.found, sources)).clone()
    }

    /// Its trace, for a reader that cannot do without.
    pub(crate) fn trace(&self) -> Result<&[Record], Failure> {
        self.traced.explored().map(|_| self.traced.records())
    }

    /// The number of the step after which it is certain.
    pub(crate) fn critical(&self) -> u32 {
        u32::try_from(self.found.critical.or_else(|| self.traced.preempted()).unwrap_or(self.traced.steps().len() as u64))
            .unwrap_or(u32::MAX)
    }

    /// Where it is; inside the C++ library, at the user's call.
    pub(crate) fn location(&self, sources: &Sources<'_>) -> String {
        exploration::location(&self.shown(sources), sources)
    }

    /// The failure with the user's calls in place of the library's sites.
    pub(super) fn shown(&self, sources: &Sources<'_>) -> FoundFailure {
        Callers::of(&self.traced, self.found.site, sources).failure(&self.found)
    }

    /// The records that `pick` gives a value, by their index. Each value comes with the stack there, outermost first.
    pub(super) fn stacks<T>(&self, sources: &Sources<'_>, pick: impl Fn(usize, &Record) -> Option<T>) -> Vec<(T, Vec<Frame>)> {
        let mut stacks = Stacks::default();
        let picked = |(at, record)| {
            let stack = stacks.follow(record, sources);
            Some((pick(at, record)?, stack.to_vec()))
        };
        self.traced.records().iter().enumerate().filter_map(picked).collect()
    }
}
