//! A thread's call stack, rebuilt from the sites that it passes.
//!
//! There is no hook for returns: a site of a function that is on the stack means that the thread has returned there. So recursive
//! activations count as one.

use alloc::vec::Vec;

use crate::base::ids::FunctionId;

/// What a [`CallStack`] keeps of an activation.
pub trait Frame {
    /// Its function.
    fn function(&self) -> FunctionId;

    /// Whether its latest site is a call.
    fn is_calling(&self) -> bool;
}

/// The activations of one thread. invariant: all but the innermost are calling.
#[derive(Clone, Debug)]
pub struct CallStack<F>(Vec<F>);

impl<F> Default for CallStack<F> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<F: Frame> CallStack<F> {
    /// The thread is at a site of `function`. `next` makes its frame from the one that it had, if any, and from its caller's.
    #[inline]
    pub fn visit(&mut self, function: FunctionId, next: impl FnOnce(Option<F>, Option<&F>) -> F) {
        let own = self.0.iter().rposition(|frame| frame.function() == function);
        let earlier = own.and_then(|depth| self.0.drain(depth..).next());
        self.0.pop_if(|frame| !frame.is_calling());
        let frame = next(earlier, self.0.last());
        self.0.push(frame);
    }

    /// Outermost first.
    #[must_use]
    pub fn frames(&self) -> &[F] {
        &self.0
    }

    /// The innermost frame.
    pub fn top_mut(&mut self) -> Option<&mut F> {
        self.0.last_mut()
    }

    /// The frame whose call led to code that has no frames, such as the C++ library.
    #[must_use]
    pub fn caller(&self) -> Option<&F> {
        self.0.iter().rfind(|frame| frame.is_calling())
    }

    /// All functions have returned.
    pub fn clear(&mut self) {
        self.0.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Frame for char {
        fn function(&self) -> FunctionId {
            FunctionId(self.to_ascii_lowercase().into())
        }

        fn is_calling(&self) -> bool {
            self.is_ascii_uppercase()
        }
    }

    /// A letter is a site of a function, and a capital one is a call.
    fn after(sites: &str) -> String {
        let mut stack = CallStack::default();
        sites.chars().for_each(|site| stack.visit(site.function(), |_, _| site));
        stack.frames().iter().collect()
    }

    #[test]
    fn a_site_shows_which_functions_have_returned() {
        for (sites, stack) in [("ABc", "ABc"), ("ABca", "a"), ("Abc", "Ac"), ("ABAB", "AB"), ("ab", "b")] {
            assert_eq!(after(sites), stack, "{sites}");
        }
    }
}
