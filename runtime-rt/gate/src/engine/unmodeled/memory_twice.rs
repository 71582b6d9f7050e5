//! Detects aliased memory: a writable region that is mapped at two addresses, a mapped file that is also read or written by system calls,
//! and memory that the kernel accesses on its own.
//!
//! Conflicts are found by address, so those through an alias are missed. After a call that may create one, the process's memory map is
//! checked, and the result notes any alias. A file that is mapped once, or only for reading, is ordinary memory. Mapped files are
//! remembered, so that the map is read only for those.
//! Not handled: files that were mapped privately or read-only before `main`, or are truncated by path before they are mapped; and aliases
//! in another process.

use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use explorer::protocol::page::Note;

use crate::engine::host::control;
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::kernel::row::Caveat;
use crate::gate::model::Model;
use crate::sys::call::{descriptor, process, word};
use crate::sys::maps::{self, Mapping};
use crate::sys::poll;

/// What was mapped that may be a file, or be mapped again.
#[derive(Default)]
pub(crate) struct Mapped {
    any: Cell<bool>,
    /// Whether the program had a writable shared mapping before `main`. It holds for all executions.
    pub(crate) before_main: Cell<bool>,
    /// The numbers of files. They are told apart by number alone: few file systems agree on what their device is.
    files: RefCell<Vec<u64>>,
}

impl Mapped {
    /// An execution begins.
    pub(super) fn begin(&self) {
        self.any.set(false);
        self.files.borrow_mut().clear();
    }

    /// A file is mapped; whether it was before.
    fn add(&self, file: u64) -> bool {
        self.any.set(true);
        let mut files = self.files.borrow_mut();
        let was = files.contains(&file);
        if !was {
            files.push(file);
        }
        was
    }

    /// After a call: notes what is memory twice.
    pub(super) fn look(&self, model: &RefCell<Model>, call: &Call, outcome: Outcome) {
        // Said once, it is said.
        if control::has_noted(Note::MemoryTwice) {
            return;
        }
        let has_flag = |at: usize, flag: i32| call.arguments[at] & word(flag) != 0;
        let has_mapped = self.any.get() || self.before_main.get();
        let beside_others = || !model.borrow().is_last();
        let moves = |from, to| beside_others() && (self.is_mapped(from, |mapping| mapping.shared) || self.is_mapped(to, |_| true));
        let maps_again = || {
            self.any.set(true);
            is_at_two_addresses()
        };
        let is_twice = match call.row().caveat {
            Caveat::Maps if !has_flag(3, libc::MAP_ANONYMOUS) => {
                number_of(call.int(4)).is_some_and(|file| self.add(file)) && is_at_two_addresses()
            }
            Caveat::Maps if has_flag(3, libc::MAP_SHARED) => return self.any.set(true),
            Caveat::MapsAgain => maps_again(),
            Caveat::Reaches => beside_others(),
            Caveat::ReachesProcess => call.arguments[0] == process() && beside_others(),
            Caveat::Lends => true,
            _ if !has_mapped => false,
            Caveat::Protects => has_flag(2, libc::PROT_WRITE) && maps_again(),
            Caveat::Cuts => beside_others(),
            Caveat::Reads => moves(Some(call.int(0)), None),
            Caveat::Writes => moves(None, Some(call.int(0))),
            Caveat::Moves(from, to) => moves(from.map(|at| call.int(at)), to.map(|at| call.int(at))),
            Caveat::Opens(Some(flags)) => has_flag(flags, libc::O_TRUNC) && moves(None, outcome.ok().map(descriptor)),
            _ => false,
        };
        if is_twice {
            control::note(Note::MemoryTwice);
        }
    }

    /// Whether a file is memory, in a way that matters.
    fn is_mapped(&self, file: Option<i32>, matters: impl Fn(&Mapping) -> bool) -> bool {
        let may_be = |number: &u64| self.before_main.get() || self.files.borrow().contains(number);
        let Some(number) = file.and_then(number_of).filter(may_be) else { return false };
        maps::mappings()
            .is_ok_and(|mappings| mappings.iter().any(|mapping| mapping.file.is_some_and(|file| file.number == number) && matters(mapping)))
    }
}

fn number_of(file: i32) -> Option<u64> {
    poll::identity(file).map(|(_, number)| number)
}

/// Whether two mappings have a part of one file in common, and one of them can be written to.
fn is_at_two_addresses() -> bool {
    let Ok(mappings) = maps::mappings() else { return false };
    let files: Vec<_> = mappings.iter().filter_map(|mapping| Some((mapping, mapping.file?))).collect();
    files.iter().enumerate().any(|(index, (one, file))| {
        files[index + 1..].iter().any(|(other, same)| {
            let begins_before_end = |a: u64, b: u64, mapping: &Mapping| a < b + (mapping.end - mapping.start) as u64;
            let overlap = begins_before_end(file.offset, same.offset, other) && begins_before_end(same.offset, file.offset, one);
            file.number == same.number && file.name == same.name && overlap && (one.shared || other.shared)
        })
    })
}
