//! Divides a test program into the test and the code under test, by its source files and how it is linked.
//!
//! Test code starts from the executable's objects that define `main`, or that register themselves and have no caller. If the executable
//! links a shared library with bitcode, all its own objects are test code. So is the rest of their source folders, provided that some code
//! lies elsewhere. In a one-file program, the test is the functions without a caller: `main` and the threads' start routines.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use model::ids::{FunctionKey, SiteKey};
use model::operation::is_standard_library;
use model::program::{Call, Callee, Function, Node, NodeKind, Program};
use model::site::is_system_header;

use crate::base::sets::closure;

/// Whose code a function is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Test,
    /// Under test, in a source file of the executable itself.
    Program,
    /// Under test, in a shared library, an archive or a header.
    Library,
    Standard,
}

pub struct Boundary {
    /// By function.
    pub(crate) roles: Vec<Role>,
    /// The functions that each one calls directly.
    pub(crate) callees: Vec<Vec<usize>>,
    /// The test's calls that may enter the code under test, each with its callee unless it is indirect.
    pub calls: BTreeMap<SiteKey, Option<usize>>,
    pub(crate) is_one_file: bool,
}

/// The modules that an executable links directly, and not from an archive.
#[derive(Default)]
pub struct Objects {
    pub modules: BTreeSet<String>,
    /// Their functions. A library may have a module of the same name.
    pub functions: BTreeSet<FunctionKey>,
    pub has_shared_library: bool,
    pub has_archive: bool,
}

impl Boundary {
    pub fn of(program: &Program, objects: &Objects) -> Self {
        let named: BTreeMap<String, usize> = program.functions.iter().map(Function::call_name).zip(0..).collect();
        let callee = |node: &Node| match &node.kind {
            NodeKind::Call(Call { callee: Callee::Direct(name), .. }) => named.get(name).copied(),
            _ => None,
        };
        let callees = program.functions.iter().map(|function| function.nodes.iter().filter_map(callee).collect()).collect();
        let mut found = Self { roles: Vec::new(), callees, calls: BTreeMap::new(), is_one_file: false };
        found.roles = found.by_files(program, objects);
        found.is_one_file = !program.functions.iter().zip(&found.roles).any(|(function, role)| role.is_tested() && !is_installed(function));
        if found.is_one_file {
            let called: Vec<usize> = found.having(Role::Test).flat_map(|caller| &found.callees[caller]).copied().collect();
            for function in called {
                if found.roles[function] == Role::Test {
                    found.roles[function] = Role::Program;
                }
            }
        }
        let enters = |node: &Node| match callee(node) {
            Some(callee) => found.roles[callee].is_tested(),
            None => matches!(node.kind, NodeKind::Call(Call { callee: Callee::Indirect(_), .. })),
        };
        let nodes = found.having(Role::Test).flat_map(|function| &program.functions[function].nodes).filter(|node| enters(node));
        let calls = nodes.filter_map(|node| Some((node.site?, callee(node)))).collect();
        Self { calls, ..found }
    }

    pub fn having(&self, role: Role) -> impl Iterator<Item = usize> {
        (0..self.roles.len()).filter(move |&function| self.roles[function] == role)
    }

    /// These functions, and those that their direct calls lead to.
    pub(crate) fn reached(&self, from: impl IntoIterator<Item = usize>, enters: impl Fn(Role) -> bool) -> BTreeSet<usize> {
        closure(from, |function| self.callees[function].iter().copied().filter(|&callee| enters(self.roles[callee])))
    }

    /// The functions that a created thread may reach, since one whose address is taken leads there.
    pub fn beyond_main(&self, program: &Program) -> BTreeSet<usize> {
        self.reached((0..self.roles.len()).filter(|&function| program.taken.contains(&program.functions[function].call_name())), |_| true)
    }

    fn by_files(&self, program: &Program, objects: &Objects) -> Vec<Role> {
        let (has_archive, linked) = (objects.has_archive, &objects.functions);
        let (has_shared_library, objects) = (objects.has_shared_library, BTreeSet::from_iter(objects.modules.iter().map(String::as_str)));
        let functions = &program.functions;
        let is_primary = |function: &Function| !is_in_header(function);
        let calls =
            functions.iter().zip(&self.callees).flat_map(|(caller, all)| all.iter().map(move |&callee| (caller, &functions[callee])));
        let called: BTreeSet<&str> = calls
            .filter(|(caller, callee)| caller.module != callee.module && is_primary(callee))
            .map(|(_, callee)| &*callee.module)
            .collect();
        let starts =
            |own: &&Function| own.name == "main" || (program.constructors.contains(&own.call_name()) && !called.contains(&*own.module));
        let tests = &functions.iter().filter(starts).map(|function| &*function.module).collect() & &objects;
        let tests = if tests.is_empty() || has_shared_library { &objects } else { &tests };
        // A runner may include the sources of its cases. Without a library, an included source is rather the code under test.
        // A generated one may name its templates by `#line`. No header defines an external function of C.
        let is_external = |own: &&Function| linked.contains(&own.key) && !own.local && !own.name.starts_with("_Z") && !is_installed(own);
        let sources: BTreeSet<&str> = functions.iter().filter(|own| !is_primary(own)).filter(is_external).map(file).collect();
        let is_included = |own: &Function| has_shared_library && (sources.contains(file(own)) || is_source(file(own)));
        let is_test = |function: &Function| {
            (is_primary(function) || is_included(function)) && tests.contains(&*function.module) && linked.contains(&function.key)
        };
        let folders: BTreeSet<_> = functions.iter().filter(|function| is_test(function)).map(folder).collect();
        let is_beside = |function: &Function| {
            linked.contains(&function.key) && objects.contains(&*function.module) && folders.contains(&folder(function))
        };
        let has_others = functions.iter().any(|own| !is_beside(own) && !is_installed(own) && !is_standard_library(&own.name));
        // A runner may reach its cases through a table.
        let is_listed = |own: &Function| has_archive && is_primary(own) && objects.contains(&*own.module) && !called.contains(&*own.module);
        let role = |function: &Function| match () {
            () if is_standard_library(&function.name) => Role::Standard,
            () if !linked.contains(&function.key) => Role::Library,
            () if is_test(function) || is_listed(function) || (has_others && is_beside(function)) => Role::Test,
            () if is_primary(function) && objects.contains(&*function.module) => Role::Program,
            () => Role::Library,
        };
        functions.iter().map(role).collect()
    }
}

impl Role {
    pub fn is_tested(self) -> bool {
        matches!(self, Self::Program | Self::Library)
    }
}

/// The file that defines a function. An alias has no lines.
pub fn file(function: &Function) -> &str {
    let mut files = function.nodes.iter().filter_map(|node| node.source.0.last()).map(|position| &*position.file);
    files.find(|file| !file.is_empty()).unwrap_or(&function.module)
}

/// Whether it comes from a header of the system or the compiler.
pub fn is_installed(function: &Function) -> bool {
    is_system_header(file(function))
}

/// Whether compilers take a file for a source of C or C++. CMake's unity build includes such files in one with another extension.
fn is_source(file: &str) -> bool {
    Path::new(file).extension().is_some_and(|own| ["c", "cc", "cp", "cpp", "cxx", "c++", "C", "CPP"].iter().any(|known| own == *known))
}

fn folder(function: &Function) -> Option<&Path> {
    Path::new(file(function).trim_start_matches("./")).parent()
}

fn is_in_header(function: &Function) -> bool {
    Path::new(file(function)).file_name() != Path::new(&function.module).file_name()
}

/// The sites of a function that lies in a header, each with its position.
pub fn positions(function: &Function, plain_name: fn(&str) -> String) -> impl Iterator<Item = (String, SiteKey)> {
    let name = is_in_header(function).then(|| plain_name(&function.name));
    function.nodes.iter().filter_map(move |node| {
        let at = node.source.0.first().filter(|at| at.line > 0)?;
        Some((format!("{}:{}:{}", name.as_ref()?, at.line, at.column), node.site?))
    })
}
