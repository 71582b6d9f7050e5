//! Looks up the source position of an instrumented operation (a *site*) and what it accesses. This is done lazily, when output needs it.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use capture::Unit;
use explorer::timeline::Words;
use model::event::{EventKind, KindCode};
use model::external::{self, SyncOp, handed};
use model::ids::{FunctionId, SiteKey};
use model::memory::OrderSite;
use model::operation::is_standard_library;
use model::pair::Rw;
use model::program::{Call, Callee, Function, Node, NodeKind, Place, Program};

use crate::base::event::{Event, Observer};
use crate::base::wording::{from_crate, readable};
use crate::build::gated::Subject;
use crate::build::source_files::SourceFiles;
use crate::build::units;
use crate::project::linked::Linked;

/// What the source says of a program's sites.
pub(crate) struct Sources<'a> {
    subject: &'a Subject,
    observer: Observer<'a>,
    sites: Arc<OnceLock<Sites>>,
    orders: OnceCell<Vec<OrderSite>>,
    library_modules: OnceCell<BTreeSet<String>>,
    files: OnceCell<SourceFiles>,
    paths: RefCell<BTreeMap<String, Option<PathBuf>>>,
}

/// What was read of the program that was last asked about. The tests of one program follow each other, and a suite may have more
/// programs than fit into memory.
#[derive(Default)]
pub(crate) struct LastRead(Mutex<(PathBuf, Arc<OnceLock<Sites>>)>);

struct Sites {
    by_key: BTreeMap<SiteKey, Site>,
    /// By `FunctionId`: the linkage name and the module.
    functions: Vec<(String, String)>,
    /// Those that may run without hooks, and so have no frame.
    unhooked: BTreeSet<FunctionId>,
}

struct Site {
    /// Its position, where that is known.
    position: Option<String>,
    /// What it accesses, where that has a name.
    variable: Option<String>,
    /// The function that it gives a block of the heap back by, if it does.
    gives_back: Option<String>,
    /// The function of the C library that it calls, if that has hidden state, as `strtok` does.
    stateful_call: Option<String>,
    in_library: bool,
    in_workspace: bool,
    is_atomic: bool,
    function: FunctionId,
    /// The function that it calls by name.
    called: Option<FunctionId>,
    /// The same, unless it stands in a closure of Rust.
    callee: Option<FunctionId>,
    calls_prebuilt: bool,
    never_calls_back: bool,
    is_last_call: bool,
}

impl<'a> Sources<'a> {
    /// Nothing is read yet.
    pub(crate) fn of(subject: &'a Subject, observer: Observer<'a>) -> Self {
        Self {
            subject,
            observer,
            sites: Arc::default(),
            orders: OnceCell::new(),
            library_modules: OnceCell::new(),
            files: OnceCell::new(),
            paths: RefCell::default(),
        }
    }

    /// The same, without reading again what `last` has.
    pub(crate) fn sharing(subject: &'a Subject, last: &LastRead) -> Self {
        let mut last = last.0.lock().unwrap_or_else(PoisonError::into_inner);
        if last.0 != subject.program {
            *last = (subject.program.clone(), Arc::default());
        }
        Self { sites: last.1.clone(), ..Self::of(subject, &|_| ()) }
    }

    /// The same for a caller that has extracted the subject's program.
    pub(crate) fn of_extracted(subject: &'a Subject, program: &Program, observer: Observer<'a>) -> Self {
        Self { sites: Arc::new(sites_of(program).into()), ..Self::of(subject, observer) }
    }

    fn site(&self, site: SiteKey) -> Option<&Site> {
        self.sites().by_key.get(&site)
    }

    fn sites(&self) -> &Sites {
        self.sites.get_or_init(|| sites(self.subject, self.observer))
    }

    /// The name of a function in the source.
    pub(crate) fn function_name(&self, function: FunctionId) -> String {
        readable(&self.sites().functions[function.index()].0).split('@').next().unwrap_or_default().to_owned()
    }

    /// Whether a function was linked from a static or shared library.
    pub(crate) fn is_from_library(&self, function: FunctionId) -> bool {
        let functions = &self.sites().functions;
        let modules =
            self.library_modules.get_or_init(|| library_modules(&self.subject.linked, functions.iter().map(|(_, module)| module)));
        modules.contains(&functions[function.index()].1)
    }

    /// The function that a named function calls by name at this site.
    pub(crate) fn callee(&self, site: SiteKey) -> Option<FunctionId> {
        self.site(site)?.callee
    }

    /// The linkage name of the function that is called at this site.
    pub(crate) fn called_name(&self, site: SiteKey) -> Option<&str> {
        Some(&self.sites().functions[self.site(site)?.called?.index()].0)
    }

    /// Whether a site calls a function by name that was not built with `atomfix cc`.
    pub(crate) fn calls_prebuilt(&self, site: SiteKey) -> bool {
        self.site(site).is_some_and(|site| site.calls_prebuilt)
    }

    /// Whether the call at a site can lead to a function with no frame of the user's code between them.
    pub(crate) fn may_enter(&self, site: SiteKey, function: FunctionId) -> bool {
        let leads_there = |callee: FunctionId| {
            let [called, entered] = [callee, function].map(|one| &self.sites().functions[one.index()].0);
            called == entered || is_standard_library(called) || self.sites().unhooked.contains(&callee)
        };
        self.site(site).is_none_or(|site| !site.never_calls_back && site.callee.is_none_or(leads_there))
    }

    /// What ThreadSanitizer matches its suppressions against: a function's signature, the whole path of a site's file, and its module.
    pub(crate) fn symbolized(&self, site: SiteKey) -> Vec<String> {
        let Some(Site { function, position, .. }) = self.site(site) else { return Vec::new() };
        let (name, module) = &self.sites().functions[function.index()];
        let signature = cpp_demangle::Symbol::new(name).ok().filter(|_| name.starts_with("_Z")).and_then(|symbol| symbol.demangle().ok());
        let files = self.files.get_or_init(|| SourceFiles::of(&self.subject.project.program, &self.subject.linked));
        let whole = |file: &str| self.paths.borrow_mut().entry(file.to_owned()).or_insert_with(|| files.find(file)).clone();
        let path = position.as_ref().and_then(|position| whole(position.split(':').next()?));
        let is_own = |unit: &Unit| Path::new(&unit.module).file_name() == Path::new(module).file_name();
        let linked = self.subject.linked.iter().rfind(|linked| linked.capture.units.iter().any(is_own)).map(|linked| &linked.path);
        path.iter().chain(linked).map(|path| path.display().to_string()).chain(signature).collect()
    }

    /// Whether a site is in the Rust of the workspace.
    pub(crate) fn is_in_workspace(&self, site: SiteKey) -> bool {
        self.site(site).is_some_and(|site| site.in_workspace)
    }

    /// The atomic accesses among those sites.
    pub(crate) fn atomics_of_workspace(&self) -> Vec<SiteKey> {
        self.sites().by_key.iter().filter(|(_, site)| site.in_workspace && site.is_atomic).map(|(&key, _)| key).collect()
    }

    /// Whether a site is in a crate that the workspace depends on.
    pub(crate) fn is_in_dependency(&self, site: SiteKey) -> bool {
        let file = self.position(site).and_then(|place| place.split(':').next());
        file.is_some_and(model::rust::is_in_dependency)
    }

    /// Whether a site is a call after which its function may return without another one.
    pub(crate) fn is_last_call(&self, site: SiteKey) -> bool {
        self.site(site).is_some_and(|site| site.is_last_call)
    }

    /// The position of a site, where that is known.
    pub(crate) fn position(&self, site: SiteKey) -> Option<&str> {
        self.site(site)?.position.as_deref()
    }

    /// The position of a fence, which is no node of the program.
    fn fence(&self, site: SiteKey) -> Option<String> {
        let orders = self.orders.get_or_init(|| units::order_sites(&self.subject.linked).unwrap_or_default());
        Some(orders.iter().find(|order| order.site == site)?.position.to_string()).filter(|position| !position.is_empty())
    }

    /// Whether a site is in the C++ library's headers.
    pub(crate) fn is_in_library(&self, site: SiteKey) -> bool {
        self.site(site).is_some_and(|site| site.in_library)
    }

    /// The function that contains a site, unless that is in the C++ library's headers.
    pub(crate) fn users_function(&self, site: SiteKey) -> Option<FunctionId> {
        self.site(site).filter(|site| !site.in_library).map(|site| site.function)
    }

    /// The function of each site outside the standard library.
    pub(crate) fn users_functions(&self) -> Vec<(SiteKey, FunctionId)> {
        self.sites().by_key.iter().filter(|(_, site)| !site.in_library).map(|(&key, site)| (key, site.function)).collect()
    }

    /// The variable or synchronization object that a site is about, where it has a name.
    pub(crate) fn variable(&self, site: SiteKey) -> Option<&str> {
        self.site(site)?.variable.as_deref()
    }

    /// What happens at a step, in a word. A free, or a use of the C library's hidden state, is named by its function.
    pub(crate) fn verb(&self, site: Option<SiteKey>, kind: KindCode) -> String {
        let function = site.and_then(|site| self.site(site)).zip(kind.access()).and_then(|(site, rw)| {
            site.gives_back
                .as_deref()
                .filter(|_| rw == Rw::Write)
                .or(site.stateful_call.as_deref().filter(|_| matches!(kind.kind(), EventKind::Access { atomic: true, .. })))
        });
        function.map_or_else(|| kind.to_string(), str::to_owned)
    }

    /// A text with every site in it replaced by its position.
    pub(crate) fn resolve(&self, text: &str) -> String {
        let word = |word: &str| match word.trim_end_matches(',').parse::<SiteKey>() {
            Ok(site) => {
                let place = self.position(site).map(str::to_owned).or_else(|| self.fence(site)).unwrap_or_else(|| "?".to_owned());
                if word.ends_with(',') { place + "," } else { place }
            }
            Err(_) => word.to_owned(),
        };
        text.split(' ').map(word).collect::<Vec<_>>().join(" ")
    }
}

impl Words for Sources<'_> {
    fn place(&self, site: SiteKey) -> Option<String> {
        // A timeline cuts what is too long for its column.
        self.position(site).map(|place| from_crate(place).to_owned())
    }

    fn name(&self, site: SiteKey) -> Option<String> {
        self.variable(site).map(str::to_owned)
    }

    fn verb(&self, site: SiteKey, kind: KindCode) -> Option<String> {
        Some(self.verb(Some(site), kind))
    }
}

/// Those of these modules whose file names only libraries have. A unit does not know the folder of its source.
fn library_modules<'m>(linked: &[Linked], modules: impl Iterator<Item = &'m String>) -> BTreeSet<String> {
    let (mut of_libraries, mut others) = (BTreeSet::new(), BTreeSet::new());
    for linked in linked {
        let archived: BTreeSet<*const Unit> = linked.capture.archived().map(std::ptr::from_ref).collect();
        for unit in &linked.capture.units {
            let names = if linked.is_library() || archived.contains(&std::ptr::from_ref(unit)) { &mut of_libraries } else { &mut others };
            names.insert(Path::new(&unit.module).file_name());
        }
    }
    of_libraries.retain(|name| !others.contains(name));
    modules.filter(|module| of_libraries.contains(&Path::new(module).file_name())).cloned().collect()
}

fn sites(subject: &Subject, observer: Observer<'_>) -> Sites {
    let program = subject.extracted(observer).unwrap_or_else(|failure| {
        observer(Event::Warning(&format!("source positions are not available: {failure}")));
        Program::default()
    });
    sites_of(&program)
}

fn sites_of(program: &Program) -> Sites {
    let name = |function: &Function| if function.local { format!("{}@{}", function.name, function.module) } else { function.name.clone() };
    let ids: BTreeMap<String, FunctionId> = program.functions.iter().map(name).zip((0..).map(FunctionId)).collect();
    let called = |node: &Node| {
        let NodeKind::Call(Call { callee: Callee::Direct(name), .. }) = &node.kind else { return None };
        ids.get(name).copied()
    };
    // `#[test]` wraps the test in a closure, which rustc names `{closure#0}`.
    let callee = |node: &Node| called(node).filter(|_| !node.source.0.first().is_some_and(|position| position.function.starts_with('{')));
    let mut sites = BTreeMap::new();
    let functions = (0..).map(FunctionId).zip(&program.functions);
    for (id, function, node) in functions.flat_map(|(id, function)| function.nodes.iter().map(move |node| (id, function, node))) {
        if let Some(site) = node.site {
            let position = (!node.source.0.is_empty()).then(|| node.source.to_string());
            sites.entry(site).or_insert_with(|| Site {
                position,
                variable: variable(program, node),
                gives_back: gives_back(node),
                stateful_call: stateful_call(node),
                in_library: is_standard_library(&function.name),
                in_workspace: node.source.0.first().is_some_and(|position| model::rust::is_in_workspace(&position.file)),
                is_atomic: node.accesses().iter().any(|access| access.atomic),
                function: id,
                called: called(node),
                callee: callee(node),
                calls_prebuilt: matches!(&node.kind, NodeKind::Call(Call { callee: Callee::Direct(name), .. }) if !ids.contains_key(name)),
                never_calls_back: callee(node).is_none() && never_calls_back(node),
                is_last_call: matches!(node.kind, NodeKind::Call(_)) && returns_without_call(function, node),
            });
        }
    }
    let unhooked =
        (0..).map(FunctionId).zip(&program.functions).filter_map(|(id, function)| function.refused.as_ref().map(|_| id)).collect();
    Sites {
        by_key: sites,
        unhooked,
        functions: program.functions.iter().map(|function| (function.name.clone(), function.module.clone())).collect(),
    }
}

/// Whether a node calls the C library to print or to unlock, with which many functions end.
fn never_calls_back(node: &Node) -> bool {
    let NodeKind::Call(Call { callee: Callee::Direct(name), sync, .. }) = &node.kind else { return false };
    matches!(sync, Some((SyncOp::Unlock, _))) || handed::stream(name).is_some() || handed::standard(name).is_some()
}

fn returns_without_call(function: &Function, from: &Node) -> bool {
    let (mut next, mut seen) = (from.successors.clone(), BTreeSet::new());
    while let Some(id) = next.pop() {
        let node = &function.nodes[id.index()];
        match node.kind {
            NodeKind::Return => return true,
            NodeKind::Block | NodeKind::Access(_) if seen.insert(id) => next.extend(&node.successors),
            _ => {}
        }
    }
    false
}

fn variable(program: &Program, node: &Node) -> Option<String> {
    let place = match &node.kind {
        NodeKind::Call(call) => call.sync.as_ref().and_then(|(_, places)| places.first()).or_else(|| Some(&call.accesses.first()?.place)),
        _ => node.accesses().first().map(|access| &access.place),
    };
    let name = place.filter(|place| !matches!(place, Place::Pointer { .. })).map(|place| readable(&program.name_of(place)))?;
    // The module of a local variable stands in the position beside it.
    Some(name.split('@').next().unwrap_or_default().to_owned())
}

fn stateful_call(node: &Node) -> Option<String> {
    let NodeKind::Call(Call { callee: Callee::Direct(name), .. }) = &node.kind else { return None };
    external::kept::kept(name).next().map(|_| name.clone())
}

/// The name of the function, an operator of C++ in short.
fn gives_back(node: &Node) -> Option<String> {
    let NodeKind::Call(Call { callee: Callee::Direct(name), .. }) = &node.kind else { return None };
    external::gives_back(name).then(|| if name.starts_with("_Z") { "delete".to_owned() } else { name.clone() })
}
