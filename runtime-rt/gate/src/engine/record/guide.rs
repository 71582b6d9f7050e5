//! Holds the data that steers a guided search, and tracks the call stacks that it needs. In other searches this costs one branch per hook.

use alloc::boxed::Box;
use alloc::rc::Rc;
use core::cell::OnceCell;

use explorer::guided::{Guidance, Stacks};
use explorer::interface::strategy::Strategy;
use explorer::select::config::Config;
use model::ids::{SiteKey, ThreadId};

/// Empty unless the search is guided.
#[derive(Default)]
pub(crate) struct Guide(OnceCell<(Guidance, Rc<Stacks>)>);

impl Guide {
    /// Before the first execution.
    pub(crate) fn adopt(&self, guidance: Option<Guidance>) {
        if let Some(mut guidance) = guidance {
            let stacks = Rc::new(Stacks::new(core::mem::take(&mut guidance.sites)));
            self.0.get_or_init(|| (guidance, stacks));
        }
    }

    /// The strategy of a whole search.
    pub(crate) fn strategy(&self, config: &Config) -> Box<dyn Strategy> {
        self.0.get().map_or_else(|| config.build(), |(guidance, stacks)| guidance.build(config, stacks.clone()))
    }

    /// Whether the search is guided.
    pub(crate) fn is_on(&self) -> bool {
        self.0.get().is_some()
    }

    /// An execution begins.
    pub(crate) fn begin(&self) {
        if let Some((_, stacks)) = self.0.get() {
            stacks.begin();
        }
    }

    /// A thread comes to an access or a call.
    #[inline(always)]
    pub(crate) fn pass(&self, thread: ThreadId, site: SiteKey) {
        if let Some((_, stacks)) = self.0.get() {
            stacks.pass(thread, site);
        }
    }
}
