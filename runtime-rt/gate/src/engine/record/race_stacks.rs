//! The call stacks of both accesses of known data races. Only stacks at their sites are kept, so an execution may have any length.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use explorer::races::{Party, Race};
use model::event::Range;
use model::ids::{FunctionId, SiteKey, ThreadId};
use model::race_stacks::StackRequest;
use model::trace::mix;

use super::call_stack::TracedStack;
use crate::gate::objects::AddressMap;

#[derive(Default)]
pub(crate) struct RaceStacks {
    wanted: Vec<[SiteKey; 2]>,
    sites: BTreeSet<SiteKey>,
    suppressed: BTreeSet<SiteKey>,
    /// The function of each site of the user's code.
    functions: AddressMap,
    threads: Vec<TracedStack>,
    /// By site, thread and address: the key of the last access's stack.
    last: BTreeMap<(SiteKey, ThreadId, u64), u64>,
    stacks: BTreeMap<u64, Vec<SiteKey>>,
    /// The races of this execution, with the keys of their stacks.
    found: Vec<(Race, [Option<u64>; 2])>,
}

impl RaceStacks {
    pub(crate) fn new(StackRequest { races, functions, suppressed }: StackRequest) -> Self {
        let mut own = Self { sites: races.iter().flatten().copied().collect(), wanted: races, ..Self::default() };
        own.suppressed.extend(suppressed);
        functions.iter().for_each(|(site, function)| own.functions.insert(site.0, function.0));
        own
    }

    /// An execution begins.
    pub(crate) fn begin(&mut self) {
        self.last.clear();
        self.found.clear();
    }

    /// A thread begins.
    pub(crate) fn start(&mut self, thread: ThreadId) {
        self.threads.resize(self.threads.len().max(thread.index() + 1), TracedStack::default());
        self.threads[thread.index()] = TracedStack::default();
    }

    fn visit(&mut self, thread: ThreadId, site: SiteKey) -> Option<&mut TracedStack> {
        let (function, stack) = (self.functions.get(site.0)?, self.threads.get_mut(thread.index())?);
        stack.visit(FunctionId(function), site);
        Some(stack)
    }

    pub(crate) fn call(&mut self, thread: ThreadId, site: SiteKey) {
        self.visit(thread, site).into_iter().for_each(TracedStack::call);
    }

    /// The stack of a thread that is at this site, innermost first.
    pub(crate) fn at(&mut self, thread: ThreadId, site: SiteKey) -> Vec<SiteKey> {
        let is_in_frame = self.visit(thread, site).is_some();
        self.threads.get(thread.index()).map(|stack| stack.sites(is_in_frame)).unwrap_or_default()
    }

    /// An access is made, which is the second one of `race`, if any.
    pub(crate) fn access(&mut self, Party { thread, site, .. }: Party, range: Range, race: Option<Race>) {
        let is_in_frame = self.visit(thread, site).is_some();
        let Some(stack) = self.threads.get(thread.index()).filter(|_| self.sites.contains(&site)) else { return };
        let key = mix(stack.hash(), site.0);
        self.stacks.entry(key).or_insert_with(|| stack.sites(is_in_frame));
        if let Some(race @ Race { first, .. }) = race {
            let end = range.address.saturating_add(range.length.into());
            let earlier = self.last.range((first.site, first.thread, 0)..(first.site, first.thread, end)).next_back();
            self.found.push((race, [earlier.map(|(_, &key)| key), Some(key)]));
        }
        self.last.insert((site, thread, range.address), key);
    }

    /// The stacks of a race of this execution, innermost first. One that is not known is empty.
    pub(crate) fn of(&self, race: &Race) -> [Vec<SiteKey>; 2] {
        let keys = self.found.iter().find(|(known, _)| known == race).map(|&(_, keys)| keys).unwrap_or_default();
        keys.map(|key| key.and_then(|key| self.stacks.get(&key)).cloned().unwrap_or_default())
    }

    /// Whether any site is suppressed.
    pub(crate) fn suppresses(&self) -> bool {
        !self.suppressed.is_empty()
    }

    /// Drops the race of the access that was just made if it is suppressed, and says so.
    pub(crate) fn suppress(&mut self, race: &Race) -> bool {
        if !self.suppresses() {
            return false;
        }
        let ([first, _], second) = (self.of(race), self.at(race.second.thread, race.second.site));
        let is_suppressed = [race.first.site].iter().chain(&first).chain(&second).any(|site| self.suppressed.contains(site));
        self.found.pop_if(|(known, _)| is_suppressed && known == race);
        is_suppressed
    }

    /// The races of this execution were reported, and are no longer asked for.
    pub(crate) fn settle(&mut self) {
        self.wanted = self.missing().collect();
    }

    /// Whether every race that was asked for has been shown.
    pub(crate) fn is_complete(&self) -> bool {
        self.missing().next().is_none()
    }

    fn missing(&self) -> impl Iterator<Item = [SiteKey; 2]> {
        let has = |one, other| self.found.iter().any(|(race, _)| [race.first.site, race.second.site] == [one, other]);
        self.wanted.iter().copied().filter(move |&[one, other]| !has(one, other) && !has(other, one))
    }
}
