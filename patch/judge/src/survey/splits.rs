//! Finds operations that look atomic but take two steps: consecutive critical sections of one mutex, or a load and a store of one atomic.
//!
//! The second step must come later in the source, so successive iterations of a loop do not count.

use std::collections::BTreeSet;

use outline::{BlockId, End, Operation};

use super::findings::SuspectKind;
use super::touches::{Lead, Survey, Touch};
use crate::code::FunctionId;
use crate::flow::pointer::{Name, Pointer, Value};
use crate::flow::site::{Act, Frame, Site};

/// The scores of a gap without a call, of a write that rests on a read before the gap, and of one whose data is tested again.
const IDLE: f64 = 0.9;
const STALE: f64 = 0.6;
const RETESTED: f64 = 0.25;
/// The score of a load and a store.
const ATOMIC: f64 = 0.5;

type Place = (BlockId, usize);

/// Where a critical section begins or ends. A call of a function that locks for itself is both.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Border {
    frame: Frame,
    place: Place,
    mutex: Pointer,
    is_shared: bool,
    callee: Option<FunctionId>,
}

impl Survey<'_> {
    pub(super) fn split_sections(&self, function: FunctionId) -> Vec<Lead> {
        let ([begins, ends], mut leads) = (self.borders(function), Vec::new());
        for end in &ends {
            let same: Vec<&Border> = begins.iter().filter(|begin| begin.mutex.is_like(&end.mutex)).collect();
            let gap = self.after(function, end.place, &|place| same.iter().any(|begin| begin.place == place));
            let first = same.iter().rfind(|begin| begin.frame <= end.frame);
            for next in same.iter().filter(|next| next.frame > end.frame && gap.contains(&next.place)) {
                let (mutex, last) = (self.guards.name(&end.mutex), same.iter().find(|begin| begin.frame > next.frame));
                let before = self.inside(end, &|at| first.is_none_or(|first| first.frame < at) && at <= end.frame);
                let behind = self.inside(next, &|at| next.frame < at && last.is_none_or(|last| at < last.frame));
                // A call that also writes has claimed something, such as a reference, and is no mere check.
                if end.callee.is_some() && before.iter().any(|touch| touch.writes) {
                    continue;
                }
                let (mut score, mut data) = stale(&before, &behind);
                let is_work = |&(block, index): &Place| {
                    let (operation, at) = &self.version.code.functions[function].outline.blocks[block as usize].operations[index];
                    matches!(operation, Operation::Call { .. }) && end.frame.position < *at && at[0] < next.frame.position[0]
                };
                // A reader has to unlock before it can write.
                let is_alike = first.is_none_or(|first| first.is_shared == next.is_shared);
                if end.callee.or(next.callee).is_none() && is_alike && !gap.iter().any(is_work) {
                    score = IDLE + (1.0 - IDLE) * score;
                    data.extend(behind.iter().chain(&before).filter(|touch| touch.writes).map(|touch| touch.data.clone()));
                }
                let frames = vec![next.frame, end.frame];
                leads.extend((score > 0.0).then_some(Lead { kind: SuspectKind::SplitSection, score, frames, data, mutex, conflict: None }));
            }
        }
        leads
    }

    pub(super) fn split_atomics(&self, function: FunctionId) -> Vec<Lead> {
        let is_bare = |site: &&Site| site.held.is_empty() && self.inherited[function].is_empty();
        let atomics = self.version.facts[function].sites.iter().filter(is_bare).filter_map(|site| match &site.act {
            Act::Access { at, writes, is_atomic: true } if self.may_be_shared(at) => Some((site, at, *writes)),
            _ => None,
        });
        let is_users = |callee: FunctionId| self.version.code.functions[callee].is_project || self.is_of_atomic(callee);
        let atomics: Vec<_> = atomics.filter(|(site, ..)| self.callee(function, site.place).is_none_or(is_users)).collect();
        let mut leads = Vec::new();
        for &(load, at, _) in atomics.iter().filter(|(.., writes)| !writes) {
            let writes = || atomics.iter().filter(|(_, other, writes)| *writes && other.is_like(at)).map(|(site, ..)| site);
            let later = self.after(function, load.place, &|place| writes().any(|write| write.place == place));
            let mut next = writes().filter(|write| later.contains(&write.place) && write.stack[0].position[0] >= load.stack[0].position[0]);
            if let Some(store) = next.find(|write| !self.updates(function, self.operation(function, write.place), &mut BTreeSet::new())) {
                let (frames, data) = (vec![store.stack[0], load.stack[0]], Vec::from_iter(self.data(at)));
                leads.push(Lead { kind: SuspectKind::SplitAtomic, score: ATOMIC, frames, data, mutex: None, conflict: None });
            }
        }
        leads
    }

    /// Whether an operation is a read-modify-write, or calls one.
    fn updates(&self, function: FunctionId, operation: &Operation, seen: &mut BTreeSet<FunctionId>) -> bool {
        let code = &self.version.code;
        let Operation::Call { callee, .. } = operation else {
            return matches!(operation, Operation::Access { to: Some(_), stored: Some(_), .. });
        };
        let callee = code.callee(function, *callee).and_then(|symbol| code.function(symbol)).filter(|&callee| seen.insert(callee));
        callee.is_some_and(|callee| code.functions[callee].operations().any(|own| self.updates(callee, own, seen)))
    }

    /// Where sections begin, and where they end, in the order of the source. A callee's ends one only if its result is used.
    fn borders(&self, function: FunctionId) -> [BTreeSet<Border>; 2] {
        let (code, mut begins, mut ends) = (&self.version.code, BTreeSet::new(), BTreeSet::new());
        let border = |frame, place, mutex: &Pointer| Border { frame, place, mutex: mutex.clone(), is_shared: false, callee: None };
        for (site, mutex) in self.acquisitions(function) {
            let is_shared = matches!(&site.act, Act::Acquire { hold, .. } if hold.is_shared);
            begins.insert(Border { is_shared, ..border(site.stack[0], site.place, mutex) });
        }
        let is_own =
            |place| self.callee(function, place).is_none_or(|callee| self.version.facts[callee].imbalances.iter().any(|own| !own.is_held));
        let releases = self.version.facts[function].releases.iter().filter(|release| is_own(release.place));
        ends.extend(releases.map(|release| border(release.frame, release.place, &release.mutex)));
        for site in self.version.own_sites(function).filter(|site| site.held.is_empty()) {
            let Act::Call { function: callee, arguments, is_used, .. } = &site.act else { continue };
            for mutex in self.acquisitions(*callee).filter_map(|(_, own)| own.seen_by_caller(arguments, |at| Value::of(at.loaded(code)))) {
                let call = Border { callee: Some(*callee), ..border(site.stack[0], site.place, &mutex.resolved(code)) };
                ends.extend((*is_used && !mutex.is_private()).then(|| call.clone()));
                begins.insert(call);
            }
        }
        [begins, ends]
    }

    /// What the section at a border touches, with what its direct callees do. `is_in` bounds one of the function's own.
    fn inside(&self, border: &Border, is_in: &dyn Fn(Frame) -> bool) -> Vec<&Touch> {
        let (function, is_in) = (border.callee.unwrap_or(border.frame.function), |at| border.callee.is_some() || is_in(at));
        let own = self.touches[function].iter().filter(|touch| !touch.held.is_empty() && is_in(touch.frame));
        let calls = self.version.own_sites(function).filter(|site| !site.held.is_empty() && is_in(site.stack[0]));
        let mutex = self.guards.name(&border.mutex);
        let is_beside = |touch: &&Touch| mutex.as_ref().is_some_and(|mutex| mutex.record() == touch.data.record());
        own.chain(calls.flat_map(Self::entered).flat_map(|callee| &self.touches[callee]).filter(is_beside)).collect()
    }

    /// The places that control can reach from one, up to and with those where it `stops`.
    pub(super) fn after(&self, function: FunctionId, (block, index): Place, stops: &dyn Fn(Place) -> bool) -> BTreeSet<Place> {
        let (blocks, mut seen, mut open) =
            (&self.version.code.functions[function].outline.blocks, BTreeSet::new(), vec![(block, index + 1)]);
        let is_operation = |&(block, index): &Place| index < blocks[block as usize].operations.len();
        while let Some(place @ (block, index)) = open.pop() {
            match &blocks[block as usize].end {
                _ if !seen.insert(place) || stops(place) => {}
                _ if is_operation(&place) => open.push((block, index + 1)),
                End::Jump { cases, others, .. } => open.extend(cases.iter().map(|case| &case.1).chain(others).map(|&next| (next, 0))),
                End::Return(_) => {}
            }
        }
        seen.retain(is_operation);
        seen
    }
}

/// The data that one section only reads and the next one writes, with a score.
fn stale(before: &[&Touch], behind: &[&Touch]) -> (f64, Vec<Name>) {
    let is_checked = |data: &Name| before.iter().filter(|touch| touch.data == *data).map(|touch| touch.writes).max() == Some(false);
    let writes: Vec<_> = behind.iter().filter(|touch| touch.writes && is_checked(&touch.data)).collect();
    let line = |touch: &Touch| (touch.frame.function, touch.frame.position[0]);
    let score =
        |write: &Touch| if behind.iter().any(|test| test.data == write.data && line(test) < line(write)) { RETESTED } else { STALE };
    (writes.iter().map(|write| score(write)).fold(0.0, f64::max), writes.iter().map(|write| write.data.clone()).collect())
}
