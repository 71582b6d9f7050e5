//! Results on their way to another thread.
//!
//! An `Explored` is not `Send`, because of the subtrees that a part of a divided search leaves to others. A test's searches are whole and
//! have none, so all else is moved and put together again.

use explorer::target::found::Found;
use explorer::target::watch::Explored;

use super::outcome::Outcome;
use crate::check::CheckedBuild;

pub(super) struct Portable<T>(Box<dyn FnOnce() -> T + Send>);

impl<T> Portable<T> {
    pub(super) fn unpack(self) -> T {
        (self.0)()
    }
}

// These closures capture the fields that they name, and not the whole value.

impl From<Explored> for Portable<Explored> {
    fn from(explored: Explored) -> Self {
        Self(Box::new(move || Explored { found: Found { left: Vec::new(), asked: Vec::new(), ..explored.found }, ..explored }))
    }
}

impl From<CheckedBuild> for Portable<CheckedBuild> {
    fn from(checked: CheckedBuild) -> Self {
        let explored = Portable::from(checked.explored);
        Self(Box::new(move || CheckedBuild { explored: explored.unpack(), ..checked }))
    }
}

impl From<Outcome> for Portable<Outcome> {
    fn from(outcome: Outcome) -> Self {
        let checked = outcome.checked.map(Portable::from);
        Self(Box::new(move || Outcome { checked: checked.map(Portable::unpack), ..outcome }))
    }
}
