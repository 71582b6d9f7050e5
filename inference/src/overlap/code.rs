//! The test program's code, indexed by site.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::OnceLock;

use model::external::SyncOp;
use model::external::kept::{Kept, kept};
use model::ids::{FunctionId, FunctionKey, NodeId, SiteKey};
use model::pointer::{Called, Flow};
use model::program::{Call, Callee, Function, Node, NodeKind, Program};

use super::boundary::{Boundary, Objects, Role, file, is_installed};
use super::footprint::{self, Place};
use crate::base::sets::closure;
use crate::decide::{Suspect, discipline};

/// Whom the functions in an executable are written for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Callers {
    /// For other programs too, as when a test links a product's objects.
    Any,
    /// Its libraries and headers for other programs too, and its own source files for it alone, as when no other program links them.
    OfLibraries,
    /// For this program alone. If it has threads, they show which calls it makes at the same time.
    ThisProgram,
}

/// What turns a linkage name into one of the source.
#[derive(Clone, Copy)]
pub struct Naming {
    pub readable: fn(&str) -> String,
    /// Without the arguments of templates.
    pub plain: fn(&str) -> String,
}

pub struct Code {
    pub(super) naming: Naming,
    /// The source files of each shared library, headers included.
    libraries: Vec<BTreeSet<String>>,
    can_create_threads: bool,
    pub program: Program,
    pub boundary: Boundary,
    sites: HashMap<SiteKey, (FunctionId, NodeId)>,
    /// The accesses to `errno`. The gate has that of every thread at one address.
    pub(super) errno: BTreeSet<SiteKey>,
    /// Tests of the same code share this analysis.
    analyzed: OnceLock<(Vec<Suspect>, BTreeSet<SiteKey>)>,
    suspects: OnceLock<BTreeMap<FunctionId, Vec<Suspect>>>,
}

impl Code {
    /// `libraries` has the source files of each shared library.
    pub fn of(program: Program, objects: &Objects, libraries: Vec<BTreeSet<String>>, naming: Naming) -> Self {
        let creates = |node: &Node| matches!(&node.kind, NodeKind::Call(Call { sync: Some((SyncOp::Create, _)), .. }));
        Self {
            naming,
            libraries,
            can_create_threads: program.functions.iter().flat_map(|function| &function.nodes).any(creates),
            boundary: Boundary::of(&program, objects),
            sites: program.sites().into_iter().collect(),
            errno: program.functions.iter().flat_map(uses_of_errno).collect(),
            analyzed: OnceLock::new(),
            suspects: OnceLock::new(),
            program,
        }
    }

    /// The same, with the analysis of an earlier test if that has the same code under test.
    #[must_use]
    pub fn inheriting(self, earlier: Option<Self>) -> Self {
        match earlier {
            Some(earlier) if earlier.tested().eq(self.tested()) => Self { analyzed: earlier.analyzed, ..self },
            _ => self,
        }
    }

    fn tested(&self) -> impl Iterator<Item = FunctionKey> {
        let all = self.program.functions.iter().zip(&self.boundary.roles);
        all.filter(|(function, role)| role.is_tested() && !is_installed(function)).map(|(function, _)| function.key)
    }

    pub fn function(&self, site: SiteKey) -> Option<FunctionId> {
        self.sites.get(&site).map(|&(function, _)| function)
    }

    pub(super) fn node(&self, site: SiteKey) -> Option<&Node> {
        self.sites.get(&site).map(|&(function, node)| self.program.function(function).node(node))
    }

    pub fn role(&self, function: FunctionId) -> Role {
        self.boundary.roles[function.index()]
    }

    /// Whether a function has all its callers in this threaded program, so that they say which of its calls overlap.
    pub fn has_all_callers(&self, function: FunctionId, callers: Callers, has_threads: bool) -> bool {
        match callers {
            Callers::ThisProgram => self.libraries.is_empty() && (has_threads || self.can_create_threads),
            Callers::OfLibraries if self.can_create_threads => self.role(function) == Role::Program,
            Callers::Any | Callers::OfLibraries => has_threads && self.boundary.is_one_file && self.role(function) == Role::Program,
        }
    }

    /// Whether a function is under test, and may have callers beyond this program.
    pub fn may_be_overlapped(&self, function: FunctionId) -> bool {
        self.role(function).is_tested() && !self.has_all_callers(function, Callers::Any, self.can_create_threads)
    }

    /// The functions with these linkage names, and all that call them.
    pub fn leading_to(&self, names: &BTreeSet<String>) -> BTreeSet<FunctionId> {
        let names: BTreeSet<&str> = names.iter().filter_map(|name| name.split('@').next()).collect();
        let mut callers = vec![Vec::new(); self.program.functions.len()];
        self.boundary.callees.iter().enumerate().for_each(|(caller, all)| all.iter().for_each(|&callee| callers[callee].push(caller)));
        let named = (0..callers.len()).filter(|&function| names.contains(&*self.program.functions[function].name));
        closure(named, |function| callers[function].iter().copied()).into_iter().map(FunctionId::new).collect()
    }

    /// Whether a function, or the one that has a site, breaks the locking discipline.
    pub fn is_suspect(&self, function: FunctionId, site: SiteKey) -> bool {
        self.function(site).iter().chain([&function]).any(|function| self.suspects().contains_key(function))
    }

    /// The suspect at an access whose data has a mutex of its own, which other functions take. A function that those call under it is
    /// none, since it leaves the locking to its callers.
    pub(super) fn lacked_mutex(&self, place: &Place) -> Option<&Suspect> {
        // A suspect call further out may be one for other data.
        let own = self.suspects().get(&self.function(place.site)?)?;
        let found = own.iter().find(|one| one.is_likely && one.has_own_mutex && one.sites.contains(&place.site))?;
        let entry = self.program.function(self.function(place.outward().last()?.site)?).call_name();
        found.rivals.iter().all(|&rival| self.callee(rival) != Some(&entry)).then_some(found)
    }

    /// Whether the code has a critical section around this place, which a run may have skipped.
    pub(super) fn is_in_section(&self, place: &Place) -> bool {
        place.outward().any(|own| self.discipline().1.contains(&own.site))
    }

    fn discipline(&self) -> &(Vec<Suspect>, BTreeSet<SiteKey>) {
        self.analyzed.get_or_init(|| discipline(&self.program, self.naming.readable))
    }

    fn suspects(&self) -> &BTreeMap<FunctionId, Vec<Suspect>> {
        self.suspects.get_or_init(|| {
            let mut found = BTreeMap::<_, Vec<_>>::new();
            for suspect in &self.discipline().0 {
                if let Some(function) = suspect.sites.first().and_then(|&site| self.function(site)) {
                    found.entry(function).or_default().push(suspect.clone());
                }
            }
            found
        })
    }

    fn callee(&self, site: SiteKey) -> Option<&String> {
        if let NodeKind::Call(Call { callee: Callee::Direct(name), .. }) = &self.node(site)?.kind { Some(name) } else { None }
    }

    /// As the rules of `[api]` name it.
    pub fn name(&self, function: FunctionId) -> String {
        (self.naming.plain)(&self.program.function(function).name)
    }

    /// Whether it is a constructor of C++, which has the name of its class.
    pub(super) fn constructs(&self, function: FunctionId) -> bool {
        let name = self.name(function);
        let mut parts = name.rsplit("::");
        parts.next() == parts.next()
    }

    /// Where the test makes a call, or where a turn first uses memory.
    pub fn line_of(&self, call: &footprint::Call) -> String {
        self.line(call.did.accesses.first().filter(|_| call.id.is_turn()).map_or(call.id.site, |first| first.place.stack()[0].site))
    }

    /// `FILE:LINE`.
    fn line(&self, site: SiteKey) -> String {
        self.node(site).and_then(|node| node.source.0.first()).map_or_else(|| "?".to_owned(), |at| format!("{}:{}", at.file, at.line))
    }

    /// Whether a site calls code without bitcode, of which only the arguments are known.
    pub(super) fn is_opaque(&self, site: SiteKey) -> bool {
        self.node(site).is_some_and(|node| matches!(&node.kind, NodeKind::Call(call) if call.accesses.is_empty()))
    }

    /// Whether a site calls a function of the C library that goes on where its last call in any thread has stopped, as `strtok` does.
    pub(super) fn continues_earlier_call(&self, site: SiteKey) -> bool {
        self.callee(site).is_some_and(|name| kept(name).any(|(state, _)| state == Kept::Tokens))
    }

    pub fn file(&self, function: FunctionId) -> &str {
        file(self.program.function(function))
    }

    pub(super) fn are_of_one_library(&self, functions: [FunctionId; 2]) -> bool {
        self.libraries.iter().any(|files| functions.iter().all(|&function| files.contains(self.file(function))))
    }

    /// The file of a function, and the files that any function of that file leads to without passing through the test.
    pub(super) fn files_behind(&self, function: FunctionId) -> BTreeSet<&str> {
        let functions = &self.program.functions;
        let beside = (0..functions.len()).filter(|&other| file(&functions[other]) == self.file(function));
        let reached = self.boundary.reached(beside, Role::is_tested).into_iter().map(|reached| &functions[reached]);
        reached.filter(|reached| !is_installed(reached)).map(file).chain([self.file(function)]).collect()
    }
}

/// Whether a node calls a function that returns a static buffer of the C library.
pub fn returns_static(node: &Node) -> bool {
    let NodeKind::Call(Call { callee: Callee::Direct(name), .. }) = &node.kind else { return false };
    kept(name).any(|(state, _)| state.has_static_result())
}

fn uses_of_errno(function: &Function) -> impl Iterator<Item = SiteKey> {
    let addresses = Vec::from_iter(function.pointers.flows.iter().filter_map(|flow| match flow {
        Flow::Call { callee: Called::Named(name), result, .. } if name == "__errno_location" => *result,
        _ => None,
    }));
    let places = Vec::from_iter(function.pointers.behind.iter().filter(|(_, pointer)| addresses.contains(pointer)).map(|(place, _)| place));
    function
        .nodes
        .iter()
        .filter(move |node| matches!(&node.kind, NodeKind::Access(own) if places.contains(&&own.place)))
        .filter_map(|node| node.site)
}
