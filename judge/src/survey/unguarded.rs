//! Accesses that lack the mutex which other accesses to their data hold, after Engler, Chen, Hallem, Chou and Chelf, "Bugs as Deviant
//! Behavior": the more functions hold it and the fewer lack it, the likelier a fault.
//!
//! A function that is sometimes called with the mutex relies on its callers, so those that call it without are blamed.

use std::collections::{BTreeMap, BTreeSet};

use outline::Role;

use super::findings::SuspectKind;
use super::touches::{Lead, Survey, Touch};
use crate::code::FunctionId;
use crate::flow::pointer::{Name, Pointer, Root};
use crate::flow::site::{Act, Frame, Site};

/// What is left of a score for each excuse: the access only reads, the mutex is another object's, or the function locks something.
const EXCUSED: f64 = 0.6;
/// The score of a notification that a waiter can miss.
const NOTIFICATION: f64 = 0.85;

/// The accesses to some data, each at the call or access whose function decides about the mutex, and whether it writes.
#[derive(Default)]
struct Uses {
    holding: BTreeSet<(bool, Frame)>,
    bare: BTreeSet<(bool, Frame)>,
}

/// By callee: its calls, with what each holds.
type Calls = BTreeMap<FunctionId, BTreeMap<Frame, BTreeSet<Name>>>;

impl Survey<'_> {
    /// One lead for each function and piece of data.
    pub(super) fn unguarded(&self) -> Vec<Lead> {
        let (mut by_data, mut calls) = (BTreeMap::<_, Vec<&Touch>>::new(), Calls::new());
        for touch in self.touches.iter().flatten().filter(|touch| !touch.is_atomic) {
            by_data.entry((&touch.data, touch.at.leaf().is_some_and(|leaf| leaf.is_behind))).or_default().push(touch);
        }
        for site in self.functions().flat_map(|function| &self.version.facts[function].sites) {
            if let Some(callee) = Self::entered(site).next().filter(|_| site.act.pointers().next().is_none_or(|at| !at.is_private())) {
                calls.entry(callee).or_default().entry(site.stack[0]).or_default().extend(self.held(site));
            }
        }
        let (builders, mut leads) = (self.builders(), Vec::new());
        for ((data, _), touches) in by_data {
            let Some(mutex) = self.guard(data, &touches) else { continue };
            let Uses { holding, mut bare } = self.uses(&touches, mutex, &calls);
            let Some(&(is_changed, conflict)) = holding.last() else { continue };
            bare.retain(|(writes, frame)| {
                (*writes || is_changed) && !builders.contains(&frame.function) && !self.makes(frame.function, mutex)
            });
            let functions = |uses: &BTreeSet<(bool, Frame)>| BTreeSet::from_iter(uses.iter().map(|(_, frame)| frame.function));
            let (holders, lacking) = (functions(&holding).len(), functions(&bare));
            for &function in lacking.iter().filter(|_| lacking.len() <= 2 * holders) {
                let (writes, frames): (Vec<bool>, Vec<Frame>) = bare.iter().rev().filter(|own| own.1.function == function).copied().unzip();
                let locks = self.acquisitions(function).next().is_some() || !self.inherited[function].is_empty();
                let excuses = [!(writes[0] && is_changed), data.record() != mutex.record(), locks].into_iter().filter(|&holds| holds);
                let score = excuses.fold(holders as f64 / (holders + lacking.len()) as f64, |score, _| score * EXCUSED);
                let (data, mutex) = (vec![data.clone()], Some(mutex.clone()));
                leads.push(Lead { kind: SuspectKind::UnguardedAccess, score, frames, data, mutex, conflict: Some(conflict) });
            }
        }
        leads
    }

    /// Writes to what a waiter tests, from which a notification is reached without the waiter's mutex.
    pub(super) fn notifications(&self) -> Vec<Lead> {
        let places =
            |function: FunctionId, is_it: fn(&Act) -> bool| self.version.facts[function].sites.iter().filter(move |own| is_it(&own.act));
        let (mut tested, mut leads) = (BTreeMap::new(), Vec::new());
        for function in self.functions() {
            for wait in places(function, |act| matches!(act, Act::Wait(_))).map(|site| (site.stack[0], site.place)).collect::<BTreeSet<_>>()
            {
                let again =
                    self.after(function, wait.1, &|place| self.version.facts[function].releases.iter().any(|own| own.place == place));
                let is_test = |own: &&Touch| !own.writes && (own.place == wait.1 || (own.frame < wait.0 && again.contains(&own.place)));
                tested
                    .extend(self.touches[function].iter().filter(is_test).filter_map(|own| Some((&own.data, (own.held.last()?, wait.0)))));
            }
        }
        for write in self.touches.iter().flatten().filter(|touch| touch.writes && touch.held.is_empty()) {
            let function = write.frame.function;
            let Some(&(mutex, wait)) = tested.get(&write.data).filter(|own| !self.inherited[function].contains(own.0)) else { continue };
            let locks: Vec<_> = self.acquisitions(function).map(|(site, _)| site.place).collect();
            let unlocked = self.after(function, write.place, &|place| locks.contains(&place));
            if let Some(notify) =
                places(function, |act| *act == Act::Notify).find(|site| unlocked.contains(&site.place) && site.held.is_empty())
            {
                let (frames, data, mutex) = (vec![write.frame, notify.stack[0]], vec![write.data.clone()], Some(mutex.clone()));
                leads.push(Lead {
                    kind: SuspectKind::UnguardedNotification,
                    score: NOTIFICATION,
                    frames,
                    data,
                    mutex,
                    conflict: Some(wait),
                });
            }
        }
        leads
    }

    /// The mutex that most functions hold over some data. One that only callers hold must lie beside the data.
    fn guard<'s>(&'s self, data: &Name, touches: &[&'s Touch]) -> Option<&'s Name> {
        let (mut holders, is_beside) = (BTreeMap::<&Name, BTreeSet<FunctionId>>::new(), |mutex: &&Name| mutex.record() == data.record());
        for touch in touches {
            for mutex in touch.held.iter().chain(self.inherited[touch.frame.function].iter().filter(is_beside)) {
                holders.entry(mutex).or_default().insert(touch.frame.function);
            }
        }
        holders.into_iter().max_by_key(|(mutex, all)| (all.len(), is_beside(mutex))).map(|(mutex, _)| mutex).filter(|mutex| *mutex != data)
    }

    fn uses(&self, touches: &[&Touch], mutex: &Name, calls: &Calls) -> Uses {
        let (mut uses, mut lifted) = (Uses::default(), BTreeSet::new());
        let mut open: Vec<_> = touches.iter().map(|touch| (touch.writes, touch.frame, &touch.held)).collect();
        while let Some((writes, frame, held)) = open.pop() {
            if held.contains(mutex) {
                uses.holding.insert((writes, frame));
            } else if !self.inherited[frame.function].contains(mutex) {
                uses.bare.insert((writes, frame));
            } else if lifted.insert((writes, frame.function)) {
                open.extend(calls.get(&frame.function).into_iter().flatten().map(|(call, held)| (writes, *call, held)));
            }
        }
        uses
    }

    /// Whether a function gives a new object its mutex: it initializes that, or stores the pointer or handle that stands for it.
    fn makes(&self, function: FunctionId, mutex: &Name) -> bool {
        let facts = &self.version.facts;
        let initializes = |function: FunctionId| facts[function].sites.iter().any(|site| matches!(site.act, Act::Initialize { .. }));
        let is_it = |at: &Pointer| self.guards.name(at).as_ref() == Some(mutex);
        facts[function].sites.iter().any(|site| match &site.act {
            Act::Initialize { mutex, .. } => is_it(mutex),
            Act::Call { function, .. } => initializes(*function) && site.act.pointers().any(is_it),
            Act::Access { at, writes, is_atomic } => {
                *writes && !is_atomic && site.stack.len() == 1 && at.names().next_back().as_ref() == Some(mutex)
            }
            _ => false,
        })
    }

    /// The functions that make or end an object or direct threads, and their own helpers. No other thread need have their data.
    fn builders(&self) -> BTreeSet<FunctionId> {
        let version = &self.version;
        let manages = |site: &Site| match &site.act {
            Act::Initialize { mutex, .. } => !mutex.is_private(),
            Act::Free(block) => block.root == Root::Parameter(0) && block.hops.len() == 1,
            act => matches!(act, Act::Destroy(_)),
        };
        let builds = |id: FunctionId| version.code.functions[id].outline.role != Role::Plain || version.facts[id].sites.iter().any(manages);
        // A wrapper that retries is not followed, so the mutex is seen only as its argument.
        let is_given_part = |site: &Site| match &site.act {
            Act::Call { function, .. } => {
                site.act.pointers().take(1).any(|at| !at.is_private() && at.hops.len() == 1) && {
                    let mut below = version.facts[*function].sites.iter();
                    below.any(
                        |own| matches!(&own.act, Act::Initialize { mutex, .. } | Act::Destroy(mutex) if mutex.root == Root::Parameter(0)),
                    )
                }
            }
            _ => false,
        };
        let mut found: BTreeSet<_> =
            self.functions().filter(|&id| builds(id) || version.facts[id].sites.iter().any(is_given_part)).collect();
        let mut open = Vec::from_iter(found.iter().copied());
        while let Some(builder) = open.pop() {
            let file = |id: FunctionId| &version.code.functions[id].outline.file;
            for &callee in
                version.facts[builder].callees.iter().filter(|&&own| !version.entries.contains(&own) && file(own) == file(builder))
            {
                open.extend(
                    (version.callers[callee].iter().all(|caller| found.contains(caller)) && found.insert(callee)).then_some(callee),
                );
            }
        }
        found.extend(self.functions().filter(|&id| version.directs_threads(id) && version.is_beside_main(id)));
        found
    }
}
