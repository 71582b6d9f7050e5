//! Ranks the possible bugs that a survey found. For each, names the public functions that reach it and those that reach the conflicting
//! code.

use std::collections::{BTreeMap, BTreeSet};

use predictor::ordered::{Arrange, Gather, set_of};

use super::findings::{Place, Runs, State, Suspect, SuspectKind};
use super::touches::{Lead, Survey, Touch};
use super::unguarded::Unguarded;
use crate::code::FunctionId;
use crate::flow::pointer::Name;
use crate::flow::site::Frame;

/// What is left of a score if tests have run the code concurrently. They may still lack the call or the assertion that shows its fault.
const COVERED: f64 = 0.8;
/// The same in a file with `main`, which is mostly a test's.
const IN_CLIENT: f64 = 0.5;
const MOST_SUSPECTS: usize = 200;
/// The calls and the data that a suspect names.
const MOST_NAMES: usize = 4;

impl Survey<'_> {
    /// The best first. A function has one for each mutex and kind.
    #[must_use]
    pub fn suspects(&self, unguarded: &[Unguarded], runs: Runs<'_>) -> Vec<Suspect> {
        let code = &self.version.code;
        let mains =
            code.functions.iter().filter(|own| own.outline.instance == "main").map(|own| &*own.outline.file).gather::<BTreeSet<_>>();
        let state = |lead: &Lead| {
            let may_lack_hook = lead.kind != SuspectKind::SplitSection && self.given_locals.contains(&lead.frames[0].function);
            self.state(runs, lead.frames[0]).filter(|&state| state != State::Never || !may_lack_hook)
        };
        let splits = self.functions().flat_map(|function| self.split_sections(function).into_iter().chain(self.split_atomics(function)));
        let mut leads: Vec<Lead> = splits.chain(self.notifications()).collect();
        let is_listed = |at: &Frame| leads.iter().any(|lead| lead.kind == SuspectKind::SplitAtomic && lead.frames.contains(at));
        let unguarded = unguarded.iter().filter_map(|one| self.unguarded(one)).filter(|lead| !lead.frames.iter().all(is_listed));
        leads.extend(Vec::from_iter(unguarded));
        // A header with `main` is a test framework.
        let frameworks = Vec::from_iter(mains.iter().filter(|file| file.ends_with(".h") || file.ends_with(".hpp")));
        leads.retain(|lead| !frameworks.contains(&&&*code.functions[lead.frames[0].function].outline.file));
        for lead in &mut leads {
            lead.score *= if state(lead) == Some(State::Concurrent) { COVERED } else { 1.0 };
            lead.score *= if mains.contains(&*code.functions[lead.frames[0].function].outline.file) { IN_CLIENT } else { 1.0 };
        }
        leads.arrange_by(|one, other| other.score.total_cmp(&one.score));
        self.joined(leads).iter().take(MOST_SUSPECTS).map(|lead| self.suspect(lead, state(lead), &mains)).collect()
    }

    /// Keeps the first lead of each function, mutex and kind. It gets the lines and the data of further unguarded accesses.
    fn joined(&self, leads: Vec<Lead>) -> Vec<Lead> {
        let (mut kept, mut known) = (Vec::<Lead>::new(), BTreeMap::new());
        for lead in leads {
            let function = self.version.code.functions[lead.frames[0].function].outline;
            let key = (&function.file, function.lines.first(), lead.mutex.clone(), lead.kind.min(SuspectKind::UnguardedAccess));
            let index = *known.entry(key).or_insert(kept.len());
            match kept.get_mut(index) {
                Some(first) if first.kind == SuspectKind::UnguardedAccess => {
                    first.frames.extend(lead.frames);
                    first.data.extend(lead.data);
                }
                Some(_) => {}
                None => kept.push(lead),
            }
        }
        kept
    }

    fn suspect(&self, lead: &Lead, state: Option<State>, mains: &BTreeSet<&str>) -> Suspect {
        let code = &self.version.code;
        let data: Vec<String> = distinct(lead.data.iter().map(|name| name.told(code))).take(MOST_NAMES).collect();
        let mutex = lead.mutex.as_ref().map(|name| name.told(code));
        let (what, guard) = (data.join(", "), mutex.as_deref().unwrap_or("a mutex"));
        let message = match lead.kind {
            SuspectKind::SplitSection if data.is_empty() => format!("releases {guard} and takes it again"),
            SuspectKind::SplitSection => format!("releases {guard} and takes it again, while it works on {what}"),
            SuspectKind::SplitAtomic => format!("loads and then stores {}", data.first().map_or("an atomic", String::as_str)),
            SuspectKind::UnguardedAccess => format!("uses {what} without {guard}"),
            SuspectKind::UnguardedNotification => format!("changes {what} and notifies without {guard}"),
        };
        let is_rival = |touch: &&Touch| {
            let is_apart = touch.frame.function != lead.frames[0].function && !self.version.is_special[touch.frame.function];
            touch.writes && lead.data.first() == Some(&touch.data) && is_apart && lead.mutex.iter().all(|own| touch.held.contains(own))
        };
        let conflict = lead.conflict.or_else(|| Some(self.touches.iter().flatten().find(is_rival)?.frame)).unwrap_or(lead.frames[0]);
        let records = distinct(lead.mutex.iter().chain(&lead.data).filter_map(Name::record).map(str::to_owned)).collect();
        let (place, conflict) = (self.place(&lead.frames, mains), self.place(&[conflict], mains));
        Suspect { kind: lead.kind, message, score: (lead.score * 100.0).round() / 100.0, data, records, mutex, place, conflict, state }
    }

    /// A function is public if a client calls it or nobody does, or if it is visible while others are hidden. Rust's bitcode does not
    /// tell, so there all count.
    fn place(&self, frames: &[Frame], mains: &BTreeSet<&str>) -> Place {
        let (version, code, function) = (&self.version, &self.version.code, frames[0].function);
        let (definition, file) =
            (|id: FunctionId| code.symbols[&code.functions[id].symbol].definition, |id: FunctionId| &*code.functions[id].outline.file);
        let is_library = |id: FunctionId| definition(id).is_some_and(|(_, unit)| unit.is_shared);
        let is_client = |caller: FunctionId, callee: FunctionId| {
            let is_outside = file(caller) != file(callee);
            (is_outside && is_library(callee) && !is_library(caller))
                || (mains.contains(file(caller)) && (is_outside || version.is_thread_code(caller)))
        };
        let (mut reaching, mut seen, mut next) = (vec![function], set_of([function]), 0);
        while let Some(&callee) = reaching.get(next) {
            reaching.extend(version.callers[callee].iter().filter(|&&caller| !is_client(caller, callee) && seen.insert(caller)));
            next += 1;
        }
        // A thunk stands for a virtual function that is listed itself.
        reaching.retain(|&id| !code.functions[id].symbol.starts_with("_ZT"));
        let is_hidden = |id: FunctionId| definition(id).is_some_and(|(own, _)| own.is_hidden);
        let hides = reaching.iter().any(|&id| is_hidden(id));
        let is_exported = |id: FunctionId| (hides && !is_hidden(id) && !code.is_local(id)) || model::rust::is_source(file(id));
        let is_public = |&id: &FunctionId| {
            is_exported(id)
                || version.is_taken(id)
                || version.callers[id].is_empty()
                || version.callers[id].iter().any(|&caller| is_client(caller, id))
        };
        let mut public: Vec<FunctionId> = reaching.iter().copied().filter(is_public).collect();
        public.arrange_by_key(|&id| (!is_exported(id), !is_exported(id) && code.is_local(id)));
        let names = |all: Vec<FunctionId>| distinct(all.into_iter().map(|id| code.functions[id].name()));
        Place {
            function: code.functions[function].name(),
            file: file(function).to_owned(),
            lines: frames.iter().map(|frame| frame.position[0]).gather::<BTreeSet<_>>().into_iter().collect(),
            calls: names(public).take(MOST_NAMES).collect(),
            callers: names(reaching).collect(),
        }
    }
}

fn distinct(names: impl Iterator<Item = String>) -> impl Iterator<Item = String> {
    let mut seen = BTreeSet::new();
    names.filter(move |name| seen.insert(name.clone()))
}
