//! What is known at one point of one path.

use std::collections::BTreeMap;
use std::rc::Rc;

use outline::Register;

use super::pointer::{Hop, Origin, Pointer, Root, Value};
use super::site::Hold;
use crate::code::Code;

#[derive(Clone, Default, PartialEq)]
pub(super) struct State {
    /// Those that are missing are unknown.
    pub(super) registers: BTreeMap<Register, Value>,
    /// The contents of local variables, by offset.
    pub(super) cells: BTreeMap<(Origin, i64), Value>,
    /// What branches have shown: whether a value equals a number.
    pub(super) tested: BTreeMap<(Rc<Pointer>, i64), bool>,
    pub(super) held: Vec<Hold>,
    /// Mutexes of the caller that were unlocked.
    pub(super) released: Vec<Pointer>,
}

impl State {
    pub(super) fn load(&self, code: &Code<'_>, at: &Pointer) -> Value {
        at.cell().and_then(|cell| self.cells.get(&cell).cloned()).unwrap_or_else(|| Value::of(at.loaded(code)))
    }

    pub(super) fn store(&mut self, code: &Code<'_>, at: &Pointer, value: Value) {
        match at.cell() {
            Some(cell) => _ = self.cells.insert(cell, value),
            None => {
                self.forget(at);
                // An empty list or tree points to its own header.
                let is_header = |own: &Pointer| own.root == at.root && own.hops[..own.hops.len() - 1] == at.hops[..at.hops.len() - 1];
                if value == Value::Number(0) || value.pointer().is_some_and(is_header) {
                    self.take_out(&at.loaded(code));
                }
            }
        }
        if !self.tested.is_empty() {
            let old = at.loaded(code);
            self.tested.retain(|(own, _), _| !own.is_like(&old));
        }
    }

    /// Marks the copies of a pointer that locals hold.
    fn take_out(&mut self, old: &Pointer) {
        for value in self.cells.values_mut().chain(self.registers.values_mut()) {
            if let Some(own) = value.pointer().filter(|own| own.is(old)) {
                *value = Value::of(own.stepped(&Hop { is_taken_out: true, ..Hop::default() }));
            }
        }
    }

    /// Forgets what a local variable holds, if the pointer leads into one.
    pub(super) fn forget(&mut self, at: &Pointer) {
        if let (Root::Local(local), 1) = (&at.root, at.hops.len()) {
            self.cells.retain(|(own, _), _| own != local);
        }
    }

    /// Whether a value equals a number, where the branches so far tell. The address of a mutex that is held is not null.
    pub(super) fn knows(&self, value: &Rc<Pointer>, number: i64) -> Option<bool> {
        let is_held = || number == 0 && self.held.iter().any(|hold| hold.mutex.lies_in(value));
        self.tested.get(&(value.clone(), number)).copied().or_else(|| is_held().then_some(false))
    }

    pub(super) fn acquire(&mut self, hold: Hold) {
        match find(self.released.iter(), &hold.mutex) {
            Some(n) => drop(self.released.remove(n)),
            None => self.held.push(hold),
        }
    }

    /// Returns whether the mutex was held.
    pub(super) fn release(&mut self, mutex: &Pointer) -> bool {
        let found = find(self.held.iter().map(|hold| &hold.mutex), mutex);
        match found {
            Some(n) => drop(self.held.remove(n)),
            None => self.released.push(mutex.clone()),
        }
        found.is_some()
    }

    /// Whether two paths are to be merged.
    pub(super) fn has_same_mutexes(&self, other: &Self) -> bool {
        let is_same = |one: &Pointer, other: &Pointer| one.is_like(other) || has_same_field(one, other);
        (self.held.len(), self.released.len()) == (other.held.len(), other.released.len())
            && self.held.iter().zip(&other.held).all(|(one, other)| is_same(&one.mutex, &other.mutex) && one.is_shared == other.is_shared)
            && self.released.iter().zip(&other.released).all(|(one, other)| is_same(one, other))
    }

    /// Keeps what holds on another path too. Returns whether anything was forgotten.
    pub(super) fn merge(&mut self, other: &Self, activation: u64) -> bool {
        let mut has_changed = false;
        let mut merge = |own: &mut Value, other: Option<&Value>, origin| {
            let merged = other.map_or(Value::Unknown, |other| own.merged(other, origin));
            has_changed |= merged != *own;
            *own = merged;
        };
        self.registers.iter_mut().for_each(|(&register, own)| merge(own, other.registers.get(&register), Origin { activation, register }));
        self.cells.iter_mut().for_each(|(cell, own)| merge(own, other.cells.get(cell), cell.0));
        self.registers.retain(|_, value| *value != Value::Unknown);
        let tested = self.tested.len();
        self.tested.retain(|test, truth| other.tested.get(test) == Some(truth));
        has_changed || tested != self.tested.len()
    }
}

fn has_same_field(one: &Pointer, other: &Pointer) -> bool {
    one.fields().next().is_some() && one.fields().next_back() == other.fields().next_back()
}

/// The last of some mutexes that an unlock or relock of `mutex` most likely means.
pub(crate) fn find<'p>(
    mutexes: impl DoubleEndedIterator<Item = &'p Pointer> + ExactSizeIterator + Clone,
    mutex: &Pointer,
) -> Option<usize> {
    let is_unnamed = |pointer: &Pointer| !matches!(pointer.root, Root::Global(_) | Root::Parameter(_)) && pointer.fields().next().is_none();
    // `std::lock` gets the object around the mutex.
    let encloses = |own: &Pointer| {
        own.root == mutex.root && own.hops.len() == mutex.hops.len() && own.fields().eq(mutex.fields().take(own.fields().count()))
    };
    let tests: [&dyn Fn(&Pointer) -> bool; 4] = [
        &|own| own.is_like(mutex),
        &|own| {
            has_same_field(own, mutex) && (own.root == mutex.root || [own, mutex].iter().any(|one| matches!(one.root, Root::Unknown(_))))
        },
        &|own| encloses(own) && own.fields().count() < mutex.fields().count(),
        &|own| is_unnamed(own) || is_unnamed(mutex),
    ];
    tests.iter().find_map(|test| mutexes.clone().rposition(test))
}
