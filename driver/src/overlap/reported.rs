//! A race report shows that its two calls overlap in a real program, so they need no other contract.

use std::collections::BTreeSet;

use inference::overlap::Rules;

/// The functions on the two stacks of each race.
pub(crate) type Stacks = BTreeSet<[Vec<String>; 2]>;

/// The user's rules. If races were reported, their calls are the only ones to overlap.
pub(super) struct Reported<'a>(pub(super) &'a dyn Rules, pub(super) &'a Stacks);

impl Reported<'_> {
    fn has(&self, [one, other]: [&str; 2]) -> bool {
        let is_on = |stack: &[String], name: &str| stack.iter().any(|own| own == name);
        self.1.iter().any(|[a, b]| (is_on(a, one) && is_on(b, other)) || (is_on(a, other) && is_on(b, one)))
    }
}

impl Rules for Reported<'_> {
    fn forbid(&self, both: [&str; 2]) -> bool {
        self.0.forbid(both) || !(self.1.is_empty() || self.has(both))
    }

    fn allow(&self, both: [&str; 2]) -> bool {
        self.0.allow(both) || self.has(both)
    }

    fn are_atomic(&self, both: [&str; 2]) -> bool {
        self.0.are_atomic(both)
    }
}
