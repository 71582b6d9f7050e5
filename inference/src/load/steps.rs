//! The order in which repairs are tried: from a lock within single functions to one around whole calls.

use std::collections::BTreeSet;

use model::ids::{FunctionId, FunctionKey, SiteKey};
use model::observation::Observations;
use model::program::Program;
use predictor::ordered::Gather;

use crate::context::Context;
use crate::held::holds::Holds;
use crate::options::Options;
use crate::overlap::boundary::positions;
use crate::parties::calls::Scope;
use crate::parties::data::data;
use crate::parties::holders::Data::{Conflicting, Racing, Streams};
use crate::parties::holders::Extent::{Calls, Levels, Operations, Reported};
use crate::parties::holders::Guard::{Cheapest, New};
use crate::parties::holders::{Step, witnesses};
use crate::pointers::analyzed::Analyzed;
use crate::rules::Rules;
use crate::uses::table::Table;
use crate::witness::StoredWitness;

const STEPS: [Step; 13] = [
    (Racing, Levels(0), Cheapest),
    (Racing, Levels(0), New),
    (Streams, Levels(0), New),
    (Racing, Levels(1), Cheapest),
    (Conflicting, Levels(0), Cheapest),
    (Racing, Levels(1), New),
    (Conflicting, Levels(1), Cheapest),
    (Conflicting, Levels(1), New),
    (Streams, Levels(1), New),
    (Racing, Operations, New),
    (Conflicting, Operations, Cheapest),
    (Conflicting, Operations, New),
    (Conflicting, Calls, New),
];

/// One linked file under a load.
#[derive(Clone, Copy)]
pub struct Subject<'a> {
    pub program: &'a Program,
    /// Its recordings, as passing runs.
    pub seen: &'a Observations,
    /// The functions that may be the load itself. A lock there would spare only this load, so they come last.
    pub tests: &'a BTreeSet<FunctionKey>,
    /// Turns a linkage name into that of the source, without the arguments of templates.
    pub plain_name: fn(&str) -> String,
}

/// What one step adds to a file's witnesses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Repair {
    pub witnesses: Vec<StoredWitness>,
    /// The data of those that have no race.
    synchronized: Vec<BTreeSet<SiteKey>>,
}

/// Something that a repair may not need.
#[derive(Clone, Copy, Debug)]
pub enum Cut {
    /// Its hold over the callbacks that the program makes without a mutex.
    Callbacks,
    /// One of its witnesses that have no race.
    Witness(usize),
    /// One lock for all objects. Not beside the program's mutex, which would take its place and may cover less.
    Objects,
}

impl Repair {
    pub fn cuts(&self) -> Vec<Cut> {
        let spare = (0..self.synchronized.len()).filter(|_| self.witnesses.len() > 1);
        let is_plain = |own: &StoredWitness| own.needs_lock && own.scratch.is_empty() && own.parties.iter().all(|party| party.at_fault);
        let objects = self.witnesses.iter().all(is_plain).then_some(Cut::Objects);
        [Cut::Callbacks].into_iter().chain(spare.map(Cut::Witness)).chain(objects).collect()
    }

    pub fn cut(&mut self, cut: Cut) {
        match cut {
            Cut::Callbacks => self.witnesses.iter_mut().for_each(|witness| witness.ends_at_callbacks = true),
            Cut::Witness(n) => self.witnesses.retain(|witness| witness.data != self.synchronized[n]),
            Cut::Objects => self.witnesses.iter_mut().for_each(|witness| witness.needs_lock = false),
        }
    }
}

/// One for each step, and as many for every file. Some are empty, or alike.
pub fn repairs(subject: Subject<'_>) -> Vec<Repair> {
    by_steps(subject, [&STEPS, &STEPS[..STEPS.len() - 1]])
}

/// The one for reported races, which no load judges. A race between critical sections needs a new lock.
pub fn unjudged(subject: Subject<'_>) -> Vec<StoredWitness> {
    let (steps, mut found) = ([(Conflicting, Reported, Cheapest), (Conflicting, Reported, New)], Vec::<StoredWitness>::new());
    for witness in by_steps(subject, [&steps; 2]).into_iter().flat_map(|repair| repair.witnesses) {
        found.extend(found.iter().all(|known| known.data.is_disjoint(&witness.data)).then_some(witness));
    }
    found
}

/// Takes the first steps without the test's functions, and the others with them.
fn by_steps(subject: Subject<'_>, steps: [&[Step]; 2]) -> Vec<Repair> {
    // Constructors and destructors are known by their names in the source.
    let rules = Rules { list: Vec::new(), readable: subject.plain_name };
    let (analyzed, options) = (Analyzed::of(subject.program), Options { rules, ..Options::default() });
    let context = &Context::of(&analyzed, subject.seen, &options);
    let holds = Holds::of(context);
    let (data, all) = (data(&holds, &Table::of(&holds)), || context.code.functions());
    let of = |open, steps: &[Step]| {
        let scope = Scope::new(context, &holds, open);
        Vec::from_iter(steps.iter().map(|&step| repair(context, subject, witnesses(&scope, &data, step))))
    };
    let is_tested = |function: &FunctionId| !subject.tests.contains(&analyzed.program.function(*function).key);
    let tested = of(all().filter(is_tested).collect(), steps[0]);
    let whole = if all().all(|function| is_tested(&function)) { tested[..steps[1].len()].to_vec() } else { of(all().collect(), steps[1]) };
    [tested, whole].concat()
}

fn repair(context: &Context<'_>, subject: Subject<'_>, found: Vec<(StoredWitness, bool)>) -> Repair {
    let mut repair = Repair::default();
    for (mut witness, races) in found {
        finish(context, subject, &mut witness);
        repair.synchronized.extend((!races).then(|| witness.data.clone()));
        repair.witnesses.push(witness);
    }
    repair
}

/// Adds what a witness needs to be stored.
pub(super) fn finish(Context { code, .. }: &Context<'_>, subject: Subject<'_>, witness: &mut StoredWitness) {
    let function = |site: &SiteKey| code.point(*site).map(|point| point.0);
    let faulty =
        witness.parties.iter().filter(|party| party.at_fault && !party.is_sibling).filter_map(|party| function(party.sites.first()?));
    let names = Vec::from_iter(faulty.map(|own| (subject.plain_name)(&code.program.function(own).name)));
    witness.functions = [names.first(), names.last()].map(|name| name.cloned().unwrap_or_default());
    let sites = witness.parties.iter().flat_map(|party| party.sites.iter().chain(&party.callers).chain(&party.lock));
    let sites: BTreeSet<SiteKey> = sites.chain(&witness.data).copied().gather();
    let functions: BTreeSet<FunctionId> = sites.iter().filter_map(function).gather();
    let all = functions.into_iter().flat_map(|own| positions(code.program.function(own), subject.plain_name));
    for (position, site) in all.filter(|(_, site)| sites.contains(site)) {
        witness.positions.entry(position).or_default().insert(site);
    }
}
