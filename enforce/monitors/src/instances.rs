//! The monitor instances of one property (Chen and Roşu, "Parametric Trace Slicing and Monitoring").
//!
//! Each instance belongs to a binding of parameters. From its first creation event on, it sees the events that bind a subset of it:
//! `{a=1, b=2}` also sees those of `{a=1}`. The union of two compatible instances' bindings always has an instance too. So among the
//! subsets of a new binding there is a single largest instance, and the new one starts as a copy of it.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::ops::RangeInclusive;

use crate::binding::{Binding, Domain, PARAMETERS};
use crate::machine::State;
use crate::monitor::{Event, Monitor, Overflow};
use crate::specification::Property;

/// One instance.
#[derive(Clone, PartialEq, Eq)]
pub enum Instance {
    /// It is monitored.
    Running(State),
    /// Its property was violated. What follows would only be reported again, so all its events are allowed.
    Off,
}

/// Why an event switches an instance off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It leaves the category to keep.
    Violation,
    /// The monitor cannot follow.
    Overflow(Overflow),
}

/// What an event does to one instance.
pub struct Change {
    /// Which instance.
    pub binding: Binding,
    /// What it becomes; `None` if it need not be kept.
    pub to: Option<Instance>,
    /// Why it is switched off, if it is.
    pub fault: Option<Fault>,
}

/// All instances of a property.
pub struct Instances<'p> {
    property: &'p Property,
    start: Instance,
    all: BTreeMap<Binding, Instance>,
    by_value: BTreeSet<(u64, Binding)>,
    /// The domains that instances have had, the largest first.
    domains: Vec<Domain>,
}

impl<'p> Instances<'p> {
    /// None yet.
    #[must_use]
    pub fn new(property: &'p Property) -> Self {
        let start = Instance::Running(property.machine.start());
        Self { property, start, all: BTreeMap::new(), by_value: BTreeSet::new(), domains: Vec::with_capacity(1 << PARAMETERS) }
    }

    /// What an event would change.
    #[must_use]
    pub fn trial(&self, event: Event, binding: Binding) -> Vec<Change> {
        let creates = self.property.creation.contains(&event);
        if self.property.is_uniform {
            let known = self.all.get(&binding);
            return known
                .or(creates.then_some(&self.start))
                .and_then(|from| self.change(binding, known, from, event))
                .into_iter()
                .collect();
        }
        let mut affected: BTreeSet<Binding> = self.compatible(binding).into_iter().filter_map(|other| other.joined(binding)).collect();
        affected.extend(creates.then_some(binding));
        affected.into_iter().filter_map(|one| self.change(one, self.all.get(&one), self.largest_part(one), event)).collect()
    }

    /// Adds, replaces or removes an instance, and returns what it was.
    pub fn set(&mut self, binding: Binding, to: Option<Instance>) -> Option<Instance> {
        let entries = binding.iter().map(|(_, value)| (value, binding));
        let Some(instance) = to else {
            entries.for_each(|entry| _ = self.by_value.remove(&entry));
            return self.all.remove(&binding);
        };
        let before = self.all.insert(binding, instance);
        if before.is_none() {
            self.by_value.extend(entries);
            if let Err(at) = self.domains.binary_search_by(|known| binding.domain.cmp(known)) {
                self.domains.insert(at, binding.domain);
            }
        }
        before
    }

    /// The instances that have a value in a range, each with that value.
    pub fn within(&self, values: RangeInclusive<u64>) -> impl Iterator<Item = (u64, Binding)> {
        self.by_value.range((*values.start(), Binding::default())..).copied().take_while(move |(value, _)| value <= values.end())
    }

    /// The instances that a binding is part of.
    #[must_use]
    pub fn extending(&self, part: Binding) -> Vec<Binding> {
        self.compatible(part).into_iter().filter(|other| other.restricted(part.domain) == part).collect()
    }

    /// A superset of the instances that agree with a binding.
    fn compatible(&self, binding: Binding) -> Vec<Binding> {
        let mut found = Vec::new();
        for &domain in &self.domains {
            let (common, first, end) = (binding.restricted(domain), Binding::first_of(domain), Binding::first_of(domain + 1));
            match common.iter().last() {
                _ if common.domain == domain => found.extend(self.all.contains_key(&common).then_some(common)),
                Some((_, value)) => found.extend(self.by_value.range((value, first)..(value, end)).map(|(_, other)| other)),
                None => found.extend(self.all.range(first..end).map(|(other, _)| other)),
            }
        }
        found
    }

    fn largest_part(&self, binding: Binding) -> &Instance {
        let mut parts = self.domains.iter().filter(|&&domain| domain & binding.domain == domain);
        parts.find_map(|&domain| self.all.get(&binding.restricted(domain))).unwrap_or(&self.start)
    }

    /// The step of an instance that is `known`, or else starts as `from`; `None` if nothing changes.
    fn change(&self, binding: Binding, known: Option<&Instance>, from: &Instance, event: Event) -> Option<Change> {
        let Property { machine, keep, creation, events, is_uniform, .. } = self.property;
        let (next, fault) = match from {
            Instance::Off => (Instance::Off, None),
            Instance::Running(state) => match machine.step(state, event) {
                Ok(next) if keep.contains(&machine.verdict(&next)) => (Instance::Running(next), None),
                Ok(_) => (Instance::Off, Some(Fault::Violation)),
                Err(overflow) => (Instance::Off, Some(Fault::Overflow(overflow))),
            },
        };
        // Any event would bring such an instance back as it is.
        let is_implied = *is_uniform && creation.len() == events.len() && next == self.start;
        let to = (!is_implied).then_some(next);
        (to.as_ref() != known).then_some(Change { binding, to, fault })
    }
}
