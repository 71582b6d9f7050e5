//! Tells a guided search whether a thread is in code that a change impacts, in trusted code, or at a targeted site.

use core::fmt::Debug;

use model::event::Event;
use model::ids::{SiteKey, ThreadId};

/// The properties of a thread's position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Marks {
    /// Whether a change impacts it.
    pub impacted: bool,
    /// In trusted code: a number that tells this call into it from the thread's other calls.
    pub trusted: Option<u64>,
}

/// Knows where threads are.
pub trait Locate: Debug {
    /// The marks of a thread that is stopped at `event`.
    fn marks(&self, thread: ThreadId, event: &Event) -> Marks;

    /// Whether a sampler holds a thread at this site until another one comes to conflict with it.
    fn is_aimed_at(&self, _site: SiteKey) -> bool {
        false
    }
}
