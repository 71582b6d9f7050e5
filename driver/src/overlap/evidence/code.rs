//! The test program's code, indexed by site.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use inference::decide::Suspect;
use model::external::SyncOp;
use model::external::kept::{Kept, kept};
use model::ids::{FunctionId, FunctionKey, NodeId, SiteKey};
use model::pointer::{Called, Flow};
use model::program::{Call, Callee, Function, Node, NodeKind, Program};

use super::footprint::Place;
use crate::base::error::Failure;
use crate::base::wording::readable;
use crate::build::boundary::{Boundary, Objects, Role, is_installed};
use crate::build::gated::Subject;
use crate::build::names::{file, plain_name};
use crate::build::units;
use crate::project::linked::Linked;

/// Whom the functions in an executable are written for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Callers {
    /// For other programs too, as when a test links a product's objects.
    Any,
    /// For this program alone. If it has threads, they show which calls it makes at the same time.
    ThisProgram,
}

pub(crate) struct Code {
    /// The source files of each shared library, headers included.
    libraries: Vec<BTreeSet<String>>,
    can_create_threads: bool,
    pub(crate) program: Program,
    pub(crate) boundary: Boundary,
    sites: HashMap<SiteKey, (FunctionId, NodeId)>,
    /// The accesses to `errno`. The gate has that of every thread at one address.
    pub(super) errno: BTreeSet<SiteKey>,
    /// Tests of the same code share this analysis.
    analyzed: Arc<OnceLock<(Vec<Suspect>, BTreeSet<SiteKey>)>>,
    suspects: OnceLock<BTreeMap<FunctionId, Vec<Suspect>>>,
}

/// The code of the program that was last asked for. The tests of one program follow each other.
#[derive(Default)]
pub(crate) struct LastCode(Option<(PathBuf, Result<Code, Failure>)>);

impl LastCode {
    pub(crate) fn of(&mut self, subject: &Subject) -> Result<&Code, Failure> {
        let last = self.0.take_if(|(path, _)| *path != subject.program).and_then(|(_, code)| code.ok());
        let inheriting = |code: Code| match last {
            Some(last) if last.tested().eq(code.tested()) => Code { analyzed: last.analyzed, ..code },
            _ => code,
        };
        self.0.get_or_insert_with(|| (subject.program.clone(), Code::of(subject).map(inheriting))).1.as_ref().map_err(Clone::clone)
    }
}

impl Code {
    pub(crate) fn of(subject: &Subject) -> Result<Self, Failure> {
        let program = subject.extracted(&|_| ())?;
        if subject.own().is_library() || program.functions.iter().any(|function| model::rust::is_source(file(function))) {
            return Err(Failure::usage(
                "only the calls of a C or C++ program that was built with `atomfix cc` can be overlapped",
                "name such a test",
            ));
        }
        let creates = |node: &Node| matches!(&node.kind, NodeKind::Call(Call { sync: Some((SyncOp::Create, _)), .. }));
        let can_create_threads = program.functions.iter().flat_map(|function| &function.nodes).any(creates);
        let files = |linked: &Linked| {
            let modules = units::extract(&Vec::from_iter(&linked.capture.units), &subject.project.cache());
            modules.map(|all| all.iter().flat_map(|module| &module.functions).map(|function| file(function).to_owned()).collect())
        };
        Ok(Self {
            libraries: subject.linked.iter().filter(|linked| linked.is_library()).map(files).collect::<Result<_, _>>()?,
            can_create_threads,
            boundary: Boundary::of(&program, &Objects::of(&subject.linked, &subject.project.cache())?),
            sites: program.sites().into_iter().collect(),
            errno: program.functions.iter().flat_map(uses_of_errno).collect(),
            analyzed: Arc::default(),
            suspects: OnceLock::new(),
            program,
        })
    }

    fn tested(&self) -> impl Iterator<Item = FunctionKey> {
        let all = self.program.functions.iter().zip(&self.boundary.roles);
        all.filter(|(function, role)| role.is_tested() && !is_installed(function)).map(|(function, _)| function.key)
    }

    pub(crate) fn function(&self, site: SiteKey) -> Option<FunctionId> {
        self.sites.get(&site).map(|&(function, _)| function)
    }

    pub(super) fn node(&self, site: SiteKey) -> Option<&Node> {
        self.sites.get(&site).map(|&(function, node)| self.program.function(function).node(node))
    }

    pub(crate) fn role(&self, function: FunctionId) -> Role {
        self.boundary.roles[function.index()]
    }

    /// Whether a function has all its callers in this threaded program, so that they say which of its calls overlap.
    pub(crate) fn is_closed(&self, function: FunctionId, callers: Callers, has_threads: bool) -> bool {
        match callers {
            Callers::ThisProgram => self.libraries.is_empty() && (has_threads || self.can_create_threads),
            Callers::Any => has_threads && self.boundary.is_one_file && self.role(function) == Role::Program,
        }
    }

    /// Whether a function is under test, and may have callers beyond this program.
    pub(crate) fn may_be_overlapped(&self, function: FunctionId) -> bool {
        self.role(function).is_tested() && !self.is_closed(function, Callers::Any, self.can_create_threads)
    }

    /// The functions with these linkage names, and all that call them.
    pub(crate) fn leading_to(&self, names: &BTreeSet<String>) -> BTreeSet<FunctionId> {
        let names: BTreeSet<&str> = names.iter().filter_map(|name| name.split('@').next()).collect();
        let mut found = Vec::from_iter(self.program.functions.iter().map(|function| names.contains(&*function.name)));
        loop {
            let callers =
                self.boundary.callees.iter().zip(&found).map(|(callees, &own)| own || callees.iter().any(|&callee| found[callee]));
            let wider = Vec::from_iter(callers);
            if std::mem::replace(&mut found, wider) == found {
                return (0..found.len()).filter(|&function| found[function]).map(FunctionId::new).collect();
            }
        }
    }

    /// Whether a function, or the one that has a site, breaks the locking discipline.
    pub(crate) fn is_suspect(&self, function: FunctionId, site: SiteKey) -> bool {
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
        self.analyzed.get_or_init(|| inference::decide::discipline(&self.program, readable))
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
    pub(crate) fn name(&self, function: FunctionId) -> String {
        plain_name(&self.program.function(function).name)
    }

    /// Whether it is a constructor of C++, which has the name of its class.
    pub(super) fn constructs(&self, function: FunctionId) -> bool {
        let name = self.name(function);
        let mut parts = name.rsplit("::");
        parts.next() == parts.next()
    }

    /// `FILE:LINE`.
    pub(crate) fn line(&self, site: SiteKey) -> String {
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

    pub(crate) fn file(&self, function: FunctionId) -> &str {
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
