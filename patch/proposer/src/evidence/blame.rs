//! Whether a failure of a patched program involves a line that the patch added.

use model::event::EventKind;
use model::ids::ThreadId;
use model::report::FailureKind;

use super::code::{Code, Point};
use super::observed::{End, Observed};
use crate::syntax::file::Sources;
use crate::syntax::revert::is_added;

impl Observed {
    /// The function in which the failing execution is stuck at or under a lock that `original` lacks, or in which `thread` fails at one.
    #[must_use]
    pub fn blamed_edit(&self, code: &Code<'_>, original: &Sources, kind: FailureKind, thread: Option<ThreadId>) -> Option<String> {
        let is_stuck = kind.is_hang();
        let is_at_lock = |end: &&End| matches!(end.does, EventKind::Lock | EventKind::ReadLock | EventKind::Unlock);
        let ends = || self.ends.iter().filter(|end| is_stuck || Some(end.thread) == thread);
        let held = ends().filter(|_| is_stuck).flat_map(|end| &end.held).map(|&n| &self.acquisitions[n].stack);
        let is_new = |point: Point| {
            let position = code.position(point)?;
            let (old, new) = (original.file(&position.file)?, code.sources.file(&position.file)?);
            Some(is_added(&old.text, &new.text, position.line as usize))
        };
        let mut frames = ends().filter(is_at_lock).map(|end| &end.stack).chain(held).flatten();
        frames.find(|&&point| is_new(point) == Some(true)).map(|&(f, _)| code.function_name(f))
    }
}
