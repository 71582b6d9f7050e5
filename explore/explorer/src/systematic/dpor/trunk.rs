//! Divides a DPOR search into work units (*parts*). The *trunk* is their common path, with the branches that were assigned at each step.
//!
//! An interrupted search leaves its path and wakeup trees. The branches nearest to the root become new parts, and the search continues
//! below them. A part may then find a race whose backtracking point lies on the trunk, and *asks* for that wakeup sequence. The trunk makes
//! it a new part unless an assigned branch covers it, as a sequential search would: every assigned branch is eventually explored in full.
//!
//! Why this is complete. A part explores all schedules that start with its step, except those that can also start with a step assigned
//! earlier. It relies only on its own races, and never receives the sequences of other parts. So the threads in its initial sleep set cover
//! only sequences in which they take a step (source sets, Abdulla et al., JACM 2017, section 5). Suppose a schedule starts with none of the
//! steps assigned at a point, and take the assigned step that is independent of its longest prefix. That step's part runs it before this
//! prefix, finds a race with the next event, and asks for the reversal, which no assigned step covers. No class of schedules is explored
//! twice, but an execution may be abandoned because all its threads are in the sleep set.
//!
//! Not here: scheduling the parts (`parts::campaign`). Requests are handled in an order that does not depend on it.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use model::event::EventKind;
use model::ids::ThreadId;

use super::wakeup::{Seen, is_weak_initial};
use crate::base::threads::ThreadSet;
use crate::tree::asked::Asked;
use crate::tree::forest::{Forest, Picked, Planned, PlannedStep};
use crate::tree::subtree::{Repeat, Subtree};

/// Of how many sequences that have their first step in common a part tells whom it asks. One is enough to explore all of them; more tell whether
/// what was given away covers them. There may be as many as the part has executions.
pub(super) const TOLD: usize = 4;

/// Where a search was divided.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trunk {
    /// The steps. What is `planned` in place of one is what was asked for and given away since, as far as events are known; `todo` are
    /// those who were given away without sleeping there.
    subtree: Subtree,
}

impl Trunk {
    /// Divides what a search leaves: gives away at least so much of what is planned, nearest to the root first, if there is as much. What the
    /// search itself goes on with comes first. No trunk when there is nothing to give away.
    #[must_use]
    pub fn divide(left: Subtree, most: usize) -> (Option<Self>, Vec<Subtree>) {
        let given: Vec<Vec<&[Planned]>> = left
            .steps
            .iter()
            .map(|step| step.planned.trees().filter(|tree| !step.asleep.contains(tree[0].step.thread)).collect())
            .collect();
        let mut count = 0;
        // Not at the last step: it may be new, and nobody knows what it does.
        let open = left.closed..left.steps.len().saturating_sub(1);
        let divided = open.clone().filter(|&at| !given[at].is_empty()).take_while(|&at| {
            let before = count;
            count += given[at].len();
            before < most
        });
        let Some(cut) = divided.last().map(|at| at + 1) else { return (None, [left].into()) };
        let mut trunk: Vec<Repeat> = left.steps[..cut].to_vec();
        for (step, given) in trunk.iter_mut().zip(&given).skip(left.closed) {
            step.planned = Forest::default();
            given.iter().for_each(|tree| step.give(&tree[0].step));
        }
        let rest = trunk.iter().chain(&left.steps[cut..]).cloned().collect();
        let mut parts = Vec::from([Subtree { steps: rest, closed: cut, ..left.clone() }]);
        let trunk: Vec<Repeat> = trunk.iter().map(Repeat::taken).collect();
        for (at, given) in given.iter().enumerate().take(cut).skip(left.closed) {
            let here = &trunk[at];
            let mut asleep = here.asleep.union(&ThreadSet::one(here.thread));
            for tree in given {
                let todo = here.todo.difference(&asleep);
                parts.push(part(&trunk[..at], Repeat { todo, asleep, ..here.clone() }, tree));
                asleep.insert(tree[0].step.thread);
            }
        }
        (Some(Self { subtree: Subtree { steps: trunk, closed: left.closed, ..Subtree::default() } }), parts)
    }

    /// Whether something that is asked for is for this trunk to take in, and not for one that its search was given away from.
    #[must_use]
    pub fn is_asked(&self, asked: &Asked) -> bool {
        (self.subtree.closed..self.subtree.steps.len()).contains(&asked.level)
    }

    /// Takes in what is asked for: what is to be explored besides.
    #[must_use]
    pub fn take_in(&mut self, asked: &Asked) -> Vec<Subtree> {
        asked.sequences.trees().filter_map(|tree| self.take_in_tree(asked.level, tree)).collect()
    }

    /// Takes in sequences that have their first step in common: who explores one of them explores them all. Of many only some are told.
    fn take_in_tree(&mut self, at: usize, tree: &[Planned]) -> Option<Subtree> {
        let (before, rest) = self.subtree.steps.split_at_mut(at);
        let (here, first) = (rest.first_mut()?, &tree.first()?.step);
        if here.knows(first.thread) {
            return None;
        }
        let sequences = Forest::sequences(tree);
        let untold = sequences.first().filter(|_| sequences.len() >= TOLD);
        let sequence = sequences.iter().find(|sequence| !here.covers(sequence)).or(untold)?;
        let asleep = here.asleep.union(&here.todo).union(&ThreadSet::one(here.thread));
        here.give(first);
        here.planned.0.extend(first.event.map(|_| Planned { depth: 0, step: Arc::clone(first) }));
        let tree: Vec<Planned> = (0..).zip(sequence).map(|(depth, planned)| planned.at(depth)).collect();
        Some(part(before, Repeat { asleep, todo: ThreadSet::EMPTY, ..here.clone() }, &tree))
    }

    /// Appends the text form.
    pub fn write(&self, text: &mut String) {
        self.subtree.write(text);
        text.push_str("end\n");
    }

    /// Reads the text form up to `end`; `None` when it is not one.
    #[must_use]
    pub fn read<'a>(lines: &mut impl Iterator<Item = &'a str>) -> Option<Self> {
        Some(Self { subtree: Subtree::read(lines)? })
    }
}

/// What begins with some steps and then a planned one, which is given away at this point.
fn part(before: &[Repeat], point: Repeat, tree: &[Planned]) -> Subtree {
    let planned = |step: &Repeat| Repeat { planned: Forest::default(), ..step.clone() };
    let first = &tree[0].step;
    let todo = point.todo.difference(&ThreadSet::one(first.thread));
    let step = Repeat { thread: first.thread, what: None, todo, picks: Vec::new(), ..planned(&point) };
    let steps: Vec<Repeat> = before.iter().map(planned).chain([step]).collect();
    let at = before.len();
    Subtree { steps, closed: at + 1, floor: at, options: first.picks.clone(), guide: Forest::after(tree) }
}

impl Repeat {
    /// Notes that what begins with a planned step in place of this one is given away.
    fn give(&mut self, first: &PlannedStep) {
        self.todo.insert(first.thread);
        match first.event.map(|event| event.kind) {
            None => self.alone.insert(first.thread),
            // Nothing will be explored after it.
            Some(EventKind::Fail) => self.narrow.insert(first.thread),
            Some(_) => {}
        }
    }

    fn knows(&self, thread: ThreadId) -> bool {
        self.thread == thread || self.asleep.contains(thread) || self.todo.contains(thread)
    }

    /// Whether something that was asked for and given away covers a sequence that begins with none of it.
    fn covers(&self, sequence: &[&Planned]) -> bool {
        let picks: Vec<Vec<Picked>> = sequence
            .iter()
            .map(|planned| planned.step.picks.iter().map(|&taken| Picked { first: taken, taken, options: taken + 1 }).collect())
            .collect();
        let seen: Option<Vec<Seen<'_>>> = sequence
            .iter()
            .zip(&picks)
            .map(|(planned, picks)| (&planned.step, picks))
            .map(|(step, picks)| Some(Seen { picks, released: &step.released, ..Seen::new(step.thread, step.event.as_ref()?) }))
            .collect();
        let Some(seen) = seen else { return false };
        let is_narrow = |thread| !self.alone.is_empty() || self.narrow.contains(thread);
        let takes_part = |thread| seen.iter().any(|step| step.thread == thread);
        self.planned.0.iter().map(|planned| &planned.step).any(|given| {
            (takes_part(given.thread) || !is_narrow(given.thread)) && is_weak_initial(given.thread, || given.event.as_ref(), &seen)
        })
    }

    /// The same step as it was taken, with no other choice in it.
    fn taken(&self) -> Self {
        Self { todo: self.todo, ..self.fixed() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::format;

    #[test]
    fn what_is_not_told_is_explored_though_what_is_told_is_covered() {
        let write = |address: u32| format!("write {address:x}+4 - -");
        // In place of the step, t1 was given away, which is about to write to 10: independent of all that is asked for.
        let text = format!("t0 start - 1 - -\nplan 0 t1 {}\nt0 start - - - -\nend\n", write(0x10));
        let asked = |sequences: usize| {
            let last = (0..sequences).map(|at| format!("plan 1 t{} {}\n", 3 + at, write(0x20))).collect::<String>();
            let text = format!("plan 0 t2 {}\n{last}end\n", write(0x20));
            Asked::read("0", &mut text.lines()).expect("sequences")
        };
        for (sequences, parts) in [(1, 0), (TOLD - 1, 0), (TOLD, 1)] {
            let mut trunk = Trunk::read(&mut text.lines()).expect("a trunk");
            assert_eq!(trunk.take_in(&asked(sequences)).len(), parts, "{sequences} sequences");
            // Once taken in, it is known.
            assert!(trunk.take_in(&asked(TOLD)).len() + parts <= 1);
        }
    }
}
