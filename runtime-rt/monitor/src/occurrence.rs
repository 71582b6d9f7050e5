//! Decodes the words that an instrumented site passes to its hook into property events and their values.

use alloc::ffi::CString;
use alloc::vec::Vec;

use monitors::binding::Binding;
use monitors::specification::{Code, Origin, Property, Specification, Trigger, VALUES};

use crate::host::{self, Thread};
use crate::sys;

/// One event of one property, with its values.
#[derive(Clone, Copy)]
pub(crate) struct Occurrence {
    pub(crate) property: &'static Property,
    pub(crate) trigger: &'static Trigger,
    pub(crate) binding: Binding,
    /// Whether only a detour of its thread sees it.
    pub(crate) is_exempt: bool,
    values: [u64; VALUES],
}

/// Occurrences are equal if monitors cannot tell them apart.
impl PartialEq for Occurrence {
    fn eq(&self, other: &Self) -> bool {
        let key = |one: &Self| (one.trigger.property, one.trigger.event, one.binding, one.is_exempt);
        key(self) == key(other)
    }
}

impl Occurrence {
    pub(crate) fn name(&self) -> &'static str {
        self.trigger.event.map_or("retire", |event| &self.property.events[event.0])
    }

    pub(crate) fn c_name(&self) -> CString {
        CString::new(self.name()).unwrap_or_default()
    }

    /// Runs its condition or action.
    pub(crate) fn run(&self, code: Code) -> bool {
        host::run(code, self.values, &self.c_name())
    }

    /// The end of a call that freed its argument is no event: the address may belong to another object by now.
    fn applies(&self, thread: &Thread, mark: u64) -> bool {
        let mut objects = self.trigger.values.iter().zip(self.values).filter(|(value, _)| value.parameter.is_some());
        !objects.any(|(value, object)| value.origin == Origin::Argument && thread.has_freed(object, mark))
            && self.trigger.thread_name.as_deref().is_none_or(sys::has_name)
            && self.trigger.condition.is_none_or(|condition| self.run(condition))
    }
}

/// The events whose conditions hold, each once. `model::weave` defines `words` and `mark`.
pub(crate) fn decode(specification: &'static Specification, thread: &Thread, words: &[u64], mark: u64) -> Vec<Occurrence> {
    let (mut words, mut found) = (words.iter().copied(), Vec::new());
    while let Some(trigger) = words.next().and_then(|index| specification.triggers.get(usize::try_from(index).ok()?)) {
        let mut values = [0; VALUES];
        for ((value, slot), word) in trigger.values.iter().zip(&mut values).zip(&mut words) {
            *slot = if value.origin == Origin::Thread { thread.number.get() } else { word };
        }
        let binding = trigger.values.iter().zip(values).filter_map(|(value, word)| Some((value.parameter?, word))).collect();
        let occurrence = Occurrence { property: &specification.properties[trigger.property], trigger, binding, is_exempt: false, values };
        if !found.contains(&occurrence) && occurrence.applies(thread, mark) {
            found.push(occurrence);
        }
    }
    found
}
