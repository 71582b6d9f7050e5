//! One analyzed build: its function summaries, the entry points that outside callers may use, and which functions are client code.

use std::collections::BTreeSet;

use outline::Role;
use predictor::ordered::Gather;

use crate::code::{Code, Function, FunctionId, Linked};
use crate::flow::analyze;
use crate::flow::pointer::{Pointer, Root};
use crate::flow::site::{Act, Facts, Frame, Site};
use crate::lent::lent;
use crate::parts::virtual_functions;
use crate::streams::supplied;
use crate::targets::Stores;
use crate::verdict::Line;
use crate::witness::{Side, Spot};

pub(crate) struct Version<'u> {
    pub(crate) code: Code<'u>,
    pub(crate) facts: Vec<Facts>,
    /// For each function, the project's functions that call it.
    pub(crate) callers: Vec<Vec<FunctionId>>,
    /// The functions that may be called with no mutex held, by callers that this program need not have.
    pub(crate) entries: BTreeSet<FunctionId>,
    /// For each function, whether it makes or ends an object or a mutex, or directs threads.
    pub(crate) is_special: Vec<bool>,
    /// Those that threads start in.
    routines: BTreeSet<FunctionId>,
}

impl<'u> Version<'u> {
    pub(crate) fn new(units: &[Linked<'u>], is_project: &dyn Fn(&str) -> bool) -> Self {
        let mut code = Code::link(units, is_project);
        let stores = Stores::of(&code);
        (code.lent, code.targets, code.parts) = (lent(&code), stores.targets(&code), virtual_functions(&code, &stores));
        code.streams = supplied(&code);
        let (facts, mut callers) = (analyze(&code), vec![Vec::new(); code.functions.len()]);
        let (mut entries, mut routines) = (BTreeSet::new(), BTreeSet::new());
        for ((id, function), own) in code.functions.iter().enumerate().zip(&facts) {
            routines.extend(own.sites.iter().filter_map(|site| if let Act::Start(routine) = site.act { routine } else { None }));
            if function.is_project {
                own.callees.iter().filter(|&&callee| callee != id).for_each(|&callee| callers[callee].push(id));
                let is_outside = |&callee: &FunctionId| !code.is_local(callee) && !is_one_module(function, &code.functions[callee]);
                entries.extend(own.given_own_object.iter().copied().filter(is_outside));
            } else if code.symbols[&function.symbol].is_taken {
                entries.extend(&own.callees);
                // What `std::thread` and `std::async` run.
                routines.extend(own.callees.iter().filter(|_| function.outline.base == "_M_run"));
            }
        }
        // A module's call on a path that no execution can take still shows that the callee is its own.
        let main_file = code.function("main").map(|main| &code.functions[main].outline.file);
        let modules = code.functions.iter().enumerate().filter(|(_, own)| own.is_project && Some(&own.outline.file) != main_file);
        let inner: BTreeSet<FunctionId> =
            modules.flat_map(|(id, _)| code.called(id).filter_map(|symbol| code.function(symbol)).filter(move |&own| own != id)).gather();
        let is_open = |&(id, function): &(FunctionId, &Function<'u>)| {
            (callers[id].is_empty() && !inner.contains(&id)) || (code.symbols[&function.symbol].is_taken && !code.lent.contains(&id))
        };
        entries.extend(code.functions.iter().enumerate().filter(|(_, function)| function.is_project).filter(is_open).map(|(id, _)| id));
        let manages = |act: &Act| match act {
            Act::Free(block) => matches!(block.root, Root::Parameter(_)) && block.hops.len() == 1,
            _ => matches!(act, Act::Initialize { .. } | Act::Destroy(_) | Act::Start(_) | Act::Join),
        };
        let is_special = |(function, own): (&Function<'u>, &Facts)| {
            function.outline.role != Role::Plain || &*function.symbol == "main" || own.sites.iter().any(|site| manages(&site.act))
        };
        let is_special = code.functions.iter().zip(&facts).map(is_special).collect();
        Self { code, facts, callers, entries, is_special, routines }
    }

    /// The project's functions whose sites no caller's facts repeat in full.
    pub(crate) fn standing(&self) -> impl Iterator<Item = FunctionId> {
        let stands = |id: &FunctionId| !self.facts[*id].is_followed_wrapper() || self.entries.contains(id);
        self.project().filter(stands)
    }

    pub(crate) fn project(&self) -> impl Iterator<Item = FunctionId> {
        (0..self.facts.len()).filter(|&id| self.code.functions[id].is_project)
    }

    /// Whether a function may be called through a pointer.
    pub(crate) fn is_taken(&self, function: FunctionId) -> bool {
        self.code.symbols[&self.code.functions[function].symbol].is_taken
    }

    /// Whether an entry is known to start with no mutex. A callback, a function object or a virtual function may get its caller's.
    pub(crate) fn starts_unlocked(&self, entry: FunctionId) -> bool {
        self.routines.contains(&entry)
            || !(self.is_taken(entry) || self.code.is_local(entry) || self.code.functions[entry].outline.base == "operator()")
    }

    /// Whether a function is no entry, and each of its callers holds a mutex over it.
    pub(crate) fn is_only_called_locked(&self, function: FunctionId) -> bool {
        let sites = self.callers[function].iter().flat_map(|&caller| &self.facts[caller].sites);
        !self.entries.contains(&function) && sites.filter(|site| is_in(site, function)).all(|site| !site.held.is_empty())
    }

    /// The functions with such a site, and all that call them.
    pub(crate) fn leading_to(&self, is_wanted: impl Fn(&Site) -> bool) -> BTreeSet<FunctionId> {
        let has = |&id: &FunctionId| self.code.functions[id].is_project && self.facts[id].sites.iter().any(&is_wanted);
        reached((0..self.facts.len()).filter(has).collect(), |id| &self.callers[id])
    }

    /// Whether a function is reached only through its address, and that goes only to calls that also get such an object.
    pub(crate) fn is_given_only_to(&self, function: FunctionId, is_keeper: impl Fn(&Pointer) -> bool) -> bool {
        let symbol = &self.code.functions[function].symbol;
        let mut calls = self.facts.iter().flat_map(|facts| &facts.passed).filter(|(passed, _)| *passed == function).peekable();
        self.code.symbols[symbol].is_only_passed
            && self.callers[function].is_empty()
            && !self.routines.contains(&function)
            && calls.peek().is_some()
            && calls.all(|(_, pointers)| pointers.iter().any(&is_keeper))
    }

    /// The sites in a function's own lines.
    pub(crate) fn own_sites(&self, function: FunctionId) -> impl Iterator<Item = &Site> {
        self.facts[function].sites.iter().filter(|site| site.stack.len() == 1)
    }

    /// Whether a function initializes a mutex only on first use: it first tests some memory that it also sets. Its callers may then run
    /// at any time.
    pub(crate) fn initializes_lazily(&self, function: FunctionId) -> bool {
        let sites = &self.facts[function].sites;
        let first_write =
            |at: &Pointer| sites.iter().find(|site| matches!(&site.act, Act::Access { at: own, writes: true, .. } if own == at));
        sites.iter().filter(|site| matches!(site.act, Act::Initialize { .. })).any(|initialization| {
            sites.iter().take_while(|test| test.place < initialization.place).any(|test| match &test.act {
                Act::Access { at, writes: false, .. } => first_write(at).is_some_and(|write| test.place < write.place),
                _ => false,
            })
        })
    }

    /// Whether a function starts or joins threads, so that some of its code runs while they do not.
    pub(crate) fn directs_threads(&self, function: FunctionId) -> bool {
        &*self.code.functions[function].symbol == "main"
            || self.facts[function].sites.iter().any(|site| matches!(site.act, Act::Start(_) | Act::Join))
    }

    /// Whether a function stands in the file of `main`, where no other program can call it.
    pub(crate) fn is_beside_main(&self, function: FunctionId) -> bool {
        self.code.function("main").is_some_and(|main| self.code.functions[main].outline.file == self.code.functions[function].outline.file)
    }

    /// Whether it starts threads or is what one runs.
    pub(crate) fn is_thread_code(&self, function: FunctionId) -> bool {
        self.directs_threads(function) || self.routines.contains(&function)
    }

    /// The frames of one side of a conflict.
    pub(crate) fn stack(&self, side: &Side) -> Vec<Frame> {
        side.stack.iter().filter_map(|spot| self.frame(spot)).collect()
    }

    pub(crate) fn spot(&self, frame: &Frame) -> Spot {
        (self.code.functions[frame.function].symbol.to_string(), frame.position)
    }

    pub(crate) fn line(&self, function: FunctionId, line: u32) -> Line {
        let function = &self.code.functions[function];
        Line { file: function.outline.file.clone(), line, function: function.name() }
    }

    /// The lines of a stack, innermost first.
    pub(crate) fn lines(&self, stack: &[Frame]) -> Vec<Line> {
        stack.iter().rev().map(|frame| self.line(frame.function, frame.position[0])).collect()
    }
}

/// Whether a site lies in a function or calls it.
pub(crate) fn is_in(site: &Site, function: FunctionId) -> bool {
    matches!(site.act, Act::Call { function: own, .. } if own == function) || site.stack.iter().any(|frame| frame.function == function)
}

/// Some functions, and all that `next` leads to from them.
pub(crate) fn reached<'v, N: IntoIterator<Item = &'v FunctionId>>(
    mut open: Vec<FunctionId>,
    next: impl Fn(FunctionId) -> N,
) -> BTreeSet<FunctionId> {
    let mut found = BTreeSet::new();
    while let Some(id) = open.pop() {
        open.extend(found.insert(id).then(|| next(id)).into_iter().flatten());
    }
    found
}

/// Whether two functions belong to one class, or are free functions of one file.
fn is_one_module(caller: &Function<'_>, callee: &Function<'_>) -> bool {
    if callee.scope.is_empty() { caller.outline.file == callee.outline.file } else { caller.is_within(&callee.scope) }
}
