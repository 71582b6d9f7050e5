//! Collects the data that each function's body reads and writes, and the mutexes that it or its callers hold at each access.
//!
//! Data is named by the outermost member, such as `Pool::jobs` rather than `List::head`, so that the lists of two classes stay distinct. A
//! call like `push(&pool->jobs)` counts as making those accesses to the member that the callee makes without a mutex.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use outline::{Linkage, Operand, Operation};
use predictor::ordered::{Gather, set_of};

use super::findings::{Runs, State, SuspectKind};
use crate::code::{Field, FunctionId, Linked};
use crate::flow::pointer::{Name, Pointer, Root};
use crate::flow::site::{Act, Frame, Site};
use crate::mutexes::Guards;
use crate::version::Version;

/// One build. A unit counts as shared if it belongs to any library.
pub struct Survey<'u> {
    pub(super) version: Version<'u>,
    pub(super) guards: Guards,
    /// By function.
    pub(super) touches: Vec<Vec<Touch>>,
    /// By function: the mutexes that some caller holds over it.
    pub(super) inherited: Vec<BTreeSet<Name>>,
    /// The functions that may work on a caller's local variable, where the compiler sees that. Such accesses have no hooks.
    pub(super) given_locals: BTreeSet<FunctionId>,
    /// The globals that the project's code names, unless each thread has its own.
    globals: BTreeSet<Rc<str>>,
    /// The records that several others contain, such as a list.
    containers: BTreeSet<Rc<str>>,
}

/// An access to named data, or a call that makes one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Touch {
    pub(super) frame: Frame,
    pub(super) place: (outline::BlockId, usize),
    pub(super) data: Name,
    pub(super) writes: bool,
    /// What its own function holds there, on any path.
    pub(super) held: BTreeSet<Name>,
}

/// A suspect before it has names.
pub(super) struct Lead {
    pub(super) kind: SuspectKind,
    pub(super) score: f64,
    /// In one function. The first decides whether it is covered.
    pub(super) frames: Vec<Frame>,
    pub(super) data: Vec<Name>,
    pub(super) mutex: Option<Name>,
    pub(super) conflict: Option<Frame>,
}

/// By function and parameter: whether the function writes the object, if it uses it without a mutex.
type Effects = BTreeMap<(FunctionId, u32), bool>;

impl<'u> Survey<'u> {
    /// Analyzes the functions in the files for which `is_project` holds.
    #[must_use]
    pub fn new(units: &[Linked<'u>], is_project: &dyn Fn(&str) -> bool) -> Self {
        let version = Version::new(units, is_project);
        let (guards, count) = (Guards::of(&[&version]), version.facts.len());
        let (touches, (inherited, given_locals)) = (vec![Vec::new(); count], Default::default());
        let mut survey =
            Self { globals: globals(&version), containers: containers(&version), version, guards, touches, inherited, given_locals };
        let effects = survey.effects();
        for function in Vec::from_iter(survey.functions()) {
            survey.touches[function] = survey.touches_of(function, &effects);
        }
        (survey.inherited, survey.given_locals) = (survey.inherit(), survey.with_locals());
        survey
    }

    /// The project's functions that have lines, without the initializers of globals.
    pub(super) fn functions(&self) -> impl Iterator<Item = FunctionId> {
        let code = &self.version.code;
        let is_initializer = |symbol: &str| code.symbols[symbol].definition.is_some_and(|(own, _)| own.section == ".text.startup");
        self.version.project().filter(move |&id| !code.functions[id].outline.file.is_empty() && !is_initializer(&code.functions[id].symbol))
    }

    /// Whether a function only locks or only unlocks, for its callers.
    pub(super) fn is_wrapper(&self, function: FunctionId) -> bool {
        let facts = &self.version.facts[function];
        let locks = || facts.sites.iter().any(|site| matches!(site.act, Act::Acquire { .. }));
        facts.is_followed_wrapper() && !facts.imbalances.is_empty() && (facts.releases.is_empty() || !locks())
    }

    /// Where a function takes a mutex, itself or through wrappers. A library's call that also releases it begins no critical section.
    pub(super) fn acquisitions(&self, function: FunctionId) -> impl Iterator<Item = (&Site, &Pointer)> {
        let facts = &self.version.facts[function];
        let all =
            facts.sites.iter().filter_map(|site| if let Act::Acquire { hold, .. } = &site.act { Some((site, &hold.mutex)) } else { None });
        all.filter(move |(site, mutex)| {
            site.stack[1..].iter().all(|frame| self.is_wrapper(frame.function))
                && !self.is_foreign(mutex)
                && self.callee(function, site.place).is_none_or(|callee| self.keeps_locked(callee))
                && facts.releases.iter().all(|release| release.place != site.place || release.mutex != **mutex)
        })
    }

    /// Whether a function returns with a mutex. The standard library does so only with one that it is given.
    fn keeps_locked(&self, function: FunctionId) -> bool {
        let mut held = self.version.facts[function].imbalances.iter().filter(|own| own.is_held);
        held.any(|own| self.version.code.functions[function].is_project || matches!(own.mutex.root, Root::Parameter(_)))
    }

    pub(super) fn operation(&self, function: FunctionId, (block, index): (outline::BlockId, usize)) -> &'u Operation {
        &self.version.code.functions[function].outline.blocks[block as usize].operations[index].0
    }

    /// The function with a body that is called at a place.
    pub(super) fn callee(&self, function: FunctionId, place: (outline::BlockId, usize)) -> Option<FunctionId> {
        let Operation::Call { callee, .. } = self.operation(function, place) else { return None };
        self.version.code.function(self.version.code.callee(function, *callee)?)
    }

    pub(super) fn held(&self, site: &Site) -> impl Iterator<Item = Name> {
        site.held.iter().filter(|hold| !self.is_foreign(&hold.mutex)).filter_map(|hold| self.guards.name(&hold.mutex))
    }

    /// Whether other threads may have some memory of the project's.
    pub(super) fn may_be_shared(&self, at: &Pointer) -> bool {
        !at.is_private() && !self.is_foreign(at)
    }

    /// Whether memory is the standard library's, or one thread's.
    fn is_foreign(&self, at: &Pointer) -> bool {
        matches!(&at.root, Root::Global(global) if !self.globals.contains(global) && at.hops[1..].iter().all(|hop| hop.fields.is_empty()))
    }

    /// The name of some memory.
    pub(super) fn data(&self, at: &Pointer) -> Option<Name> {
        let is_global = matches!(at.root, Root::Global(_)) && at.hops.len() == 1;
        let field = member(at).filter(|field| !is_global || !self.containers.contains(&field.record));
        field.cloned().map(Name::Field).or_else(|| at.names().next()).filter(|_| self.may_be_shared(at))
    }

    pub(super) fn state(&self, runs: Runs<'_>, frame: Frame) -> Option<State> {
        let function = &self.version.code.functions[frame.function];
        runs(&function.symbol, &function.outline.file, frame.position)
    }

    /// The sites of a function, without those inside callees that lock or unlock.
    fn plain_sites(&self, function: FunctionId) -> impl Iterator<Item = &Site> {
        let is_plain = move |site: &&Site| {
            // The predicate of a library's wait is followed with it.
            let is_project = |&callee: &FunctionId| self.version.code.functions[callee].is_project || site.stack.len() == 1;
            self.callee(function, site.place).filter(is_project).is_none_or(|callee| !self.version.facts[callee].is_wrapper)
        };
        self.version.facts[function].sites.iter().filter(is_plain)
    }

    /// The memory that a site uses, whether it writes, and whether atomically.
    fn accesses(&self, site: &Site, effects: &Effects) -> Vec<(Pointer, bool, bool)> {
        match &site.act {
            Act::Access { at, writes, is_atomic } => vec![(at.clone(), *writes, *is_atomic)],
            Act::Call { function, arguments, .. } => {
                let given = (0..).zip(arguments).filter_map(|(n, own)| Some((own.pointer()?, *effects.get(&(*function, n))?)));
                let given = given.map(|(at, writes)| (at.resolved(&self.version.code), writes, false));
                given.filter(|(at, ..)| at.leaf().is_none_or(|leaf| !leaf.is_behind)).collect()
            }
            _ => Vec::new(),
        }
    }

    fn effects(&self) -> Effects {
        let (mut effects, mut open) = (Effects::new(), set_of(self.functions()));
        while let Some(function) = open.pop_first() {
            // An object that locks for itself needs no mutex of its owner.
            if self.acquisitions(function).next().is_some() {
                continue;
            }
            for (at, writes, is_atomic) in Vec::from_iter(self.plain_sites(function).flat_map(|site| self.accesses(site, &effects))) {
                if let (Root::Parameter(n), 1, false) = (at.root, at.hops.len(), is_atomic)
                    && effects.get(&(function, n)) < Some(&writes)
                {
                    effects.insert((function, n), writes);
                    open.extend(&self.version.callers[function]);
                }
            }
        }
        effects
    }

    fn touches_of(&self, function: FunctionId, effects: &Effects) -> Vec<Touch> {
        let mut found = BTreeMap::<Touch, BTreeSet<Name>>::new();
        for site in self.plain_sites(function) {
            for (at, writes, _) in self.accesses(site, effects) {
                // The nodes that a container's functions reach would have one name in all containers.
                let is_node = |data: &Name| site.stack.len() > 1 && data.record().is_some_and(|record| self.containers.contains(record));
                let Some(data) = self.data(&at).filter(|data| !is_node(data)) else { continue };
                let touch = Touch { frame: site.stack[0], place: site.place, data, writes, held: BTreeSet::new() };
                found.entry(touch).or_default().extend(self.held(site));
            }
        }
        found.into_iter().map(|(touch, held)| Touch { held, ..touch }).collect()
    }

    /// The project's functions that a site lies in or calls, below its own.
    pub(super) fn entered(site: &Site) -> impl Iterator<Item = FunctionId> {
        let called = if let Act::Call { function, .. } = site.act { Some(function) } else { None };
        site.stack[1..].iter().map(|frame| frame.function).chain(called)
    }

    fn inherit(&self) -> Vec<BTreeSet<Name>> {
        let facts = &self.version.facts;
        let sites = self.functions().flat_map(|function| &facts[function].sites);
        let mut open: BTreeSet<_> =
            sites.flat_map(|site| Self::entered(site).flat_map(|callee| self.held(site).map(move |mutex| (callee, mutex)))).gather();
        let mut inherited = vec![BTreeSet::new(); facts.len()];
        while let Some((function, mutex)) = open.pop_first() {
            let locks = |(site, own): (&Site, &Pointer)| site.released.is_empty() && self.guards.name(own).as_ref() == Some(&mutex);
            if !inherited[function].contains(&mutex) && !self.acquisitions(function).any(locks) {
                open.extend(facts[function].callees.iter().map(|&callee| (callee, mutex.clone())));
                inherited[function].insert(mutex);
            }
        }
        inherited
    }

    fn with_locals(&self) -> BTreeSet<FunctionId> {
        let Version { code, facts, .. } = &self.version;
        let is_visible = |caller: FunctionId, callee: FunctionId| {
            let own = &code.functions[callee];
            own.outline.file == code.functions[caller].outline.file
                || code.symbols[&own.symbol].definition.is_some_and(|(definition, _)| definition.linkage != Linkage::External)
        };
        let (mut found, mut open) = (BTreeSet::new(), Vec::from_iter(self.functions()));
        while let Some(caller) = open.pop() {
            let is_given = found.contains(&caller);
            let is_local = |at: &Pointer| {
                (matches!(at.root, Root::Local(_)) && at.hops.len() == 1) || (is_given && matches!(at.root, Root::Parameter(_)))
            };
            let sites = facts[caller].sites.iter().filter(|site| site.act.pointers().any(is_local));
            // A followed callee leaves no site for a local without fields.
            let is_followed = |&callee: &FunctionId| {
                !facts[caller].sites.iter().any(|site| matches!(site.act, Act::Call { function, .. } if function == callee))
            };
            let callees = sites.flat_map(Self::entered).chain(facts[caller].given_own_object.iter().copied().filter(is_followed));
            open.extend(callees.filter(|&callee| is_visible(caller, callee) && found.insert(callee)));
        }
        found
    }
}

/// The outermost member in the last object that has one.
fn member(at: &Pointer) -> Option<&Field> {
    at.hops.iter().rev().find_map(|hop| hop.fields.first())
}

fn globals(version: &Version<'_>) -> BTreeSet<Rc<str>> {
    let code = &version.code;
    let named = |id: FunctionId| {
        let inputs = code.functions[id].operations().flat_map(Operation::inputs);
        inputs.filter_map(move |input| if let Operand::Symbol(symbol, _) = input { Some(code.symbol_in(id, symbol)) } else { None })
    };
    // The compiler guards a local static with such a variable.
    let is_shared = |global: &&Rc<str>| code.variable(global).is_some_and(|own| !own.is_thread_local) && !global.starts_with("_ZGV");
    version.project().flat_map(named).filter(is_shared).cloned().gather()
}

fn containers(version: &Version<'_>) -> BTreeSet<Rc<str>> {
    let mut owners = BTreeMap::<&Rc<str>, BTreeSet<&Field>>::new();
    let pointers = version.facts.iter().flat_map(|facts| &facts.sites).flat_map(|site| site.act.pointers());
    for pair in pointers.flat_map(|at| &at.hops).flat_map(|hop| hop.fields.windows(2)) {
        owners.entry(&pair[1].record).or_default().insert(&pair[0]);
    }
    owners.into_iter().filter(|(_, owners)| owners.len() > 1).map(|(record, _)| record.clone()).gather()
}
