//! The objects of a surveyed test: heap blocks with their lifetimes, and the variables that calls were given.

use std::collections::{BTreeMap, BTreeSet};

use model::event::Range;
use model::ids::{FunctionId, SiteKey};

use super::footprint::{Call, Hold, Time};
use super::spans::byte;

/// The bits in which two addresses in one thread's part of the gate's heap may differ.
const PART: u64 = u32::MAX as u64;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Object {
    pub(super) range: Range,
    pub(super) born: Time,
    pub(super) died: Time,
    /// The innermost wrapped call that was running when it was allocated.
    pub(super) maker: Option<SiteKey>,
    /// When the first call began that used it.
    pub(super) first_use: Time,
    /// Whether the test has passed it to a call.
    pub(super) is_exposed: bool,
    /// One that lies in it.
    pub(super) mutex: Option<u64>,
    /// Whether a call has written it under a mutex. Its maker counts only if it has also made that mutex.
    pub(super) is_written_locked: bool,
    /// When the first call began that used it under a mutex, or set it up together with one.
    pub(super) first_locked: Time,
    /// The function whose call has allocated it, if that stored its address in static memory and nowhere else.
    pub(super) static_of: Option<FunctionId>,
}

#[derive(Default)]
pub(crate) struct Memory {
    /// By address, and then by age.
    blocks: BTreeMap<u64, Vec<Object>>,
    /// Arguments on a stack or in static memory, by address and length. Their lifetimes are not known.
    variables: BTreeMap<(u64, u32), Object>,
    pub(super) statics: Vec<Range>,
    /// The lengths of the static variables that calls were given, where their callers did not know them.
    lengths: BTreeMap<u64, u32>,
}

impl Object {
    fn new(range: Range, born: Time, maker: Option<SiteKey>) -> Self {
        Self {
            range,
            born,
            died: Time::MAX,
            maker,
            first_use: Time::MAX,
            is_exposed: false,
            mutex: None,
            is_written_locked: false,
            first_locked: Time::MAX,
            static_of: None,
        }
    }
}

impl Memory {
    pub(super) fn allocate(&mut self, range: Range, now: Time, maker: Option<SiteKey>) {
        self.blocks.entry(range.address).or_default().push(Object::new(range, now, maker));
    }

    /// The gate names each writable segment, and later single variables in them.
    pub(super) fn add_static(&mut self, range: Range) {
        if self.is_static(range.address) { _ = self.lengths.insert(range.address, range.length) } else { self.statics.push(range) }
    }

    pub(super) fn free(&mut self, range: Range, now: Time) {
        self.blocks.get_mut(&range.address).and_then(|all| all.last_mut()).into_iter().for_each(|block| block.died = now);
    }

    fn find_block(&self, address: u64, now: Time) -> Option<(u64, usize)> {
        let (&start, all) = self.blocks.range(..=address).next_back()?;
        let age = all.partition_point(|block| block.born <= now).checked_sub(1)?;
        (now < all[age].died && all[age].range.overlaps(byte(address))).then_some((start, age))
    }

    /// One that the call was given, or else the nearest that any call was given.
    fn find_variable(&self, address: u64, call: &Call) -> Option<(u64, u32)> {
        let own = call.did.arguments.iter().map(|argument| (argument.memory.address, argument.memory.length));
        let nearest = self.variables.range(..=(address, u32::MAX)).next_back().map(|(key, _)| *key);
        own.chain(nearest).find(|key| self.variables.get(key).is_some_and(|variable| variable.range.overlaps(byte(address))))
    }

    /// The heap block that has this address at this time.
    pub(super) fn block(&self, address: u64, now: Time) -> Option<&Object> {
        self.find_block(address, now).map(|(start, age)| &self.blocks[&start][age])
    }

    pub(super) fn birth(&self, address: u64, now: Time) -> Option<Time> {
        self.block(address, now).map(|block| block.born)
    }

    pub(super) fn rest_of_block(&self, address: u64, now: Time) -> Option<Range> {
        let whole = self.block(address, now)?.range;
        Some(Range { address, length: whole.length - u32::try_from(address - whole.address).ok()? })
    }

    /// The object that has this address when a surveyed call begins.
    pub(super) fn object(&self, address: u64, call: &Call) -> Option<&Object> {
        self.block(address, call.began).or_else(|| self.variables.get(&self.find_variable(address, call)?))
    }

    /// The gate gives the hidden state of the C library addresses at which there is no memory.
    pub(super) fn is_static(&self, address: u64) -> bool {
        address >= 1 << 47 || self.statics.iter().any(|range| range.overlaps(byte(address)))
    }

    /// Whether an address lies in a block that was allocated before the trace began, as by the initializer of a static variable.
    pub(super) fn is_early(&self, address: u64, now: Time) -> bool {
        let is_in_heap = self.blocks.range(address & !PART..=address | PART).next().is_some();
        is_in_heap && !self.is_static(address) && self.block(address, now).is_none()
    }

    /// Notes the blocks that a call has allocated for static variables alone.
    fn learn_statics(&mut self, call: &Call) {
        let allocated = BTreeSet::from_iter(call.did.allocated.iter().map(|block| block.address));
        let mut is_only_static = BTreeMap::new();
        for (access, block) in call.did.accesses.iter().filter_map(|own| Some((own, *allocated.get(&own.stored?)?))) {
            *is_only_static.entry(block).or_insert(true) &= self.is_static(access.range.address);
        }
        for (block, _) in is_only_static.into_iter().filter(|(_, is_only)| *is_only) {
            self.allocated_by(call, block).into_iter().for_each(|object| object.static_of = Some(call.function));
        }
    }

    fn allocated_by(&mut self, call: &Call, address: u64) -> Option<&mut Object> {
        let all = self.blocks.get_mut(&address)?;
        let age = all.partition_point(|own| own.born < call.began);
        all.get_mut(age)
    }

    /// Notes what a call has done to the objects that existed before it.
    pub(super) fn learn(&mut self, call: &Call) {
        self.learn_statics(call);
        for range in call.did.arguments.iter().map(|argument| argument.memory) {
            // A library may hand out a static object, such as its default context. A static result is only read.
            let whole = self.lengths.get(&range.address).map(|&length| Range { length, ..range });
            let range = whole.filter(|&whole| range.length == 0 && call.writes(whole)).unwrap_or(range);
            if range.length > 0 && self.block(range.address, call.began).is_none() {
                self.variables.entry((range.address, range.length)).or_insert_with(|| Object::new(range, 0, None));
            }
            self.change(range.address, call, |object| object.is_exposed = true);
        }
        call.mutexes().for_each(|mutex| self.change(mutex, call, |object| object.mutex = Some(mutex)));
        let note_locked = |object: &mut Object| object.first_locked = object.first_locked.min(call.began);
        if let Some(subject) = call.subject().filter(|_| !call.did.managed.is_empty()) {
            self.change(subject.memory.address, call, note_locked);
        }
        for block in call.did.allocated.iter().filter(|_| !call.did.managed.is_empty() || !call.did.acquisitions.is_empty()) {
            let Some(object) = self.allocated_by(call, block.address) else { continue };
            note_locked(object);
            let is_own = |hold: &Hold| call.did.managed.contains(&hold.mutex);
            object.is_written_locked |=
                call.classes.iter().any(|own| own.sample.writes && own.sample.held.iter().any(is_own) && own.memory.overlaps(*block));
        }
        for access in &call.did.accesses {
            self.change(access.range.address, call, |object| {
                object.first_use = object.first_use.min(call.began);
                object.is_written_locked |= access.writes && !access.held.is_empty();
                if !access.held.is_empty() {
                    note_locked(object);
                }
            });
        }
    }

    fn change(&mut self, address: u64, call: &Call, change: impl FnOnce(&mut Object)) {
        let object = match self.find_block(address, call.began) {
            Some((start, age)) => self.blocks.get_mut(&start).map(|all| &mut all[age]),
            None => self.find_variable(address, call).and_then(|key| self.variables.get_mut(&key)),
        };
        if let Some(object) = object {
            change(object);
        }
    }
}
