//! Whether a thread is inside `std::lock`, and since when (see `liveness::several`).

use core::cell::Cell;

/// Whether a thread takes several locks at once.
#[derive(Clone, Default)]
pub(crate) struct TakesSeveral(Cell<Option<Activation>>);

/// The outermost call.
#[derive(Clone, Copy)]
struct Activation {
    /// The address that hooks name it by.
    frame: u64,
    /// The number of the step that it began in.
    since: u64,
}

impl TakesSeveral {
    /// A call begins in the step with this number.
    pub(crate) fn begin(&self, frame: u64, since: u64) {
        if self.0.get().is_none() {
            self.0.set(Some(Activation { frame, since }));
        }
    }

    /// A call has ended.
    pub(crate) fn end(&self, frame: u64) {
        if self.0.get().is_some_and(|call| call.frame == frame) {
            self.0.set(None);
        }
    }

    /// Whether it has been in one call since this step.
    pub(crate) fn has_since(&self, step: u64) -> bool {
        self.0.get().is_some_and(|call| call.since <= step)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_outermost_call_counts_until_it_ends() {
        let thread = TakesSeveral::default();
        assert!(!thread.has_since(9));
        thread.begin(100, 4);
        thread.begin(50, 6);
        thread.end(50);
        assert_eq!([3, 4, 9].map(|step| thread.has_since(step)), [false, true, true]);
        thread.end(100);
        thread.begin(100, 8);
        assert_eq!([4, 8].map(|step| thread.has_since(step)), [false, true], "another call of the same function");
    }
}
