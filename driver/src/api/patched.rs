//! Finds the types through which a test reaches patched code, and the files to link their scenario interpreters with.
//!
//! Only types that the test calls are known to be public. A patch may change the contract of any other, for example by making the caller
//! take a lock. An interpreter includes the test's source, so it sees the same headers, macros and template arguments.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use capture::InputKind;
use model::program::{Function, Program};
use scenarios::code::interpreter::includes;
use scenarios::declarations::{self, Form, MODULE, Outlined, Shape};

use super::compiler::{Compiler, language_of};
use super::functions::{by_name, file, leading_to, named, scope, source_name, writes_global};
use super::header::with_run_path;
use super::source::Source;
use super::target::{Read, Target, Test, declaring};
use super::tree::uses;
use crate::base::error::Failure;
use crate::base::input;
use crate::build::gated::Subject;

/// So many types are compared.
const MOST_TYPES: usize = 2;
/// So many are read to find them.
const MOST_READ: usize = 8;

/// A function that a test calls in another file.
pub(super) struct Entry {
    /// With its scopes, and in C++ the arguments of its templates.
    name: String,
    /// Whether it is known to lead to patched code. One that gets there through a pointer is not.
    is_patched: bool,
    /// Whether it leads to patched code that writes a global.
    has_global_state: bool,
}

/// The source of the test among these, with what it calls. It has `main`, or registers its cases with a framework that has.
pub(super) fn test<'s, 'u>(
    sources: &'s [Source<'u>],
    program: &Program,
    changed: &BTreeSet<String>,
) -> Option<(&'s Source<'u>, Vec<Entry>)> {
    let by_name = by_name(program);
    let patched = leading_to(&by_name, changed);
    let global = leading_to(&by_name, changed.iter().filter(|name| by_name.get(*name).copied().is_some_and(writes_global)));
    let described = |source: &'s Source<'u>| {
        let is_own = |file: &str| Path::new(file).file_name() == source.path.file_name();
        let is_written_here = |function: &Function| is_own(file(function));
        let has_main = source.functions.iter().any(|name| name == "main");
        let registers = program.constructors.iter().filter_map(|name| by_name.get(name)).any(|function| is_own(&function.module));
        let own = program.functions.iter().filter(|function| (has_main || registers) && is_written_here(function));
        let entry = |name: &str| {
            let function = by_name.get(name).filter(|called| !is_written_here(called) && !model::site::is_system_header(file(called)))?;
            Some(Entry {
                name: source_name(&function.name),
                is_patched: patched.contains_key(name),
                has_global_state: global.contains_key(name),
            })
        };
        (source, own.flat_map(named).collect::<BTreeSet<_>>().into_iter().filter_map(entry).collect::<Vec<_>>(), has_main)
    };
    let all = sources.iter().map(described).filter(|(_, entries, _)| !entries.is_empty());
    let best = all.max_by_key(|(_, entries, has_main)| (entries.iter().any(|entry| entry.is_patched), *has_main));
    best.map(|(source, entries, _)| (source, entries))
}

/// The types of a test's entries, or else their module; `None` if its source cannot be read. Files that they need go to `folder`.
pub(super) fn types(test: &Source<'_>, entries: &[Entry], folder: &Path) -> Result<Option<Vec<Read>>, Failure> {
    let Some((dialect, mut outline, _)) = test.outline(&[], &[]) else { return Ok(None) };
    let (header, source) = (folder.join("test.h"), includes(std::slice::from_ref(&dialect.home)));
    input::write(&header, format!("#define main atomfix_test_main\n{source}#undef main\n").as_bytes())?;
    let (headers, test) = (vec![header.display().to_string()], Test::new(dialect.clone()));
    let Some(client) = test.client() else { return Ok(None) };
    let used: BTreeSet<&String> = client.statements.iter().flat_map(|statement| &statement.headers).collect();
    let any_is_patched = entries.iter().any(|entry| entry.is_patched);
    let mut wanted: Vec<&str> = entries.iter().filter(|entry| entry.is_patched || !any_is_patched).map(|entry| &*entry.name).collect();
    let mut of_module = wanted.clone();
    let words: BTreeSet<&str> =
        client.statements.iter().flat_map(|own| own.text.split(|letter: char| !letter.is_alphanumeric() && letter != '_')).collect();
    let names: Vec<String> = entries.iter().map(|entry| entry.name.clone()).collect();
    let read = |mut target: Target| {
        target.spellings.splice(..0, uses(&target.name, &names));
        target.tests.push(test.clone());
        let mut read = target.read().ok()?;
        for functions in [&mut read.declared.functions, &mut read.declared.suppliers] {
            functions.retain(|function| declaring(function).is_some_and(|file| language_of(&file).is_none()));
        }
        Some(read)
    };
    let rank = |own: &Outlined| {
        let has_method = [wanted.iter().any(|name| is_member(name, &own.name)), names.iter().any(|name| is_member(name, &own.name))];
        let is_named = words.contains(own.name.rsplit([' ', ':']).next().unwrap_or_default());
        Reverse((has_method, is_named, own.files.iter().any(|file| used.contains(file))))
    };
    outline.sort_by_cached_key(rank);
    let has_free = wanted.iter().any(|name| outline.iter().all(|own| !is_member(name, &own.name)));
    let likely = outline.iter().filter(|own| has_free || names.iter().any(|name| is_member(name, &own.name))).take(MOST_READ);
    let mut found = Vec::new();
    for outlined in likely {
        if wanted.is_empty() {
            break;
        }
        let Some(own) = read(Target::of(outlined, headers.clone(), dialect.clone())) else { continue };
        let Read { target, declared, .. } = &own;
        // Such a structure is a value that the module takes.
        let is_value = declared.subject.is_plain() && declared.functions.iter().all(|own| own.form == Form::Free);
        if is_value && entries.iter().any(|entry| entry.has_global_state) {
            continue;
        }
        let has = |name: &str, is_fit: fn(&declarations::Function) -> bool| {
            is_member(name, &target.name) || declared.functions.iter().any(|own| declares(own, name) && is_fit(own))
        };
        let count = wanted.iter().filter(|name| has(name, |_| true)).count();
        // Threads call what makes an object only as a function of the module.
        of_module.retain(|name| !has(name, takes_object));
        // A method of a base, or a function of several structures, may belong to another type too.
        wanted.retain(|name| outlined.is_base || !has(name, takes_only_object));
        found.extend((count > 0).then_some((count, own)));
    }
    found.sort_by_key(|(count, _)| Reverse(*count));
    let (mut found, wanted) = (Vec::from_iter(found.into_iter().map(|(_, own)| own).take(MOST_TYPES)), of_module);
    if !wanted.is_empty()
        && found.len() < MOST_TYPES
        && let Some(Read { mut target, mut declared, details }) = read(Target::of_alias(MODULE, headers.clone(), dialect.clone()))
    {
        let called = declared.functions.iter().filter(|own| wanted.iter().any(|name| declares(own, name)));
        let files: BTreeSet<PathBuf> = called.filter_map(declaring).collect();
        declared.functions.retain(|function| declaring(function).is_some_and(|file| files.contains(&file)));
        declared.functions.retain(|function| wanted.iter().any(|name| name.split('<').next().and_then(scope) == scope(&function.name)));
        target.name = files.iter().filter_map(|file| file.file_name()?.to_str()).collect::<Vec<_>>().join(" and ");
        found.extend((!files.is_empty()).then_some(Read { target, declared, details }));
    }
    Ok(Some(found))
}

/// The program's libraries, and its objects but that of the test. If a framework has a `main`, the interpreter's comes first.
pub(super) fn compiler(atomfix: PathBuf, program: &Subject, test: &Source<'_>, folder: &Path) -> Result<Compiler, Failure> {
    let (capture, mut inputs) = (&program.own().capture, vec!["-Wl,--allow-multiple-definition".to_owned()]);
    let others = capture.objects().filter(|(_, units)| !units.iter().any(|unit| std::ptr::eq(unit, test.unit)));
    for (number, (content, _)) in others.enumerate() {
        let object = folder.join(format!("object-{number}.o"));
        input::write(&object, content)?;
        inputs.push(object.display().to_string());
    }
    let libraries = capture.record.inputs.iter().filter(|input| matches!(input.kind, InputKind::Archive | InputKind::Shared));
    let paths: BTreeSet<String> = libraries.map(|library| capture.record.absolute(&library.path).display().to_string()).collect();
    inputs.push("-Wl,--start-group".to_owned());
    inputs.extend(paths.iter().flat_map(|path| with_run_path(path)).chain(["-Wl,--end-group".to_owned()]));
    inputs.extend(capture.record.arguments.iter().filter(|word| word.starts_with("--wrap=")).map(|word| format!("-Wl,{word}")));
    // Generated calls may reach code that the link has discarded. What no other input defines is data here, so a call of it crashes.
    let stub = |(number, name): (usize, &String)| format!("char stub_{number}[256] __asm__({name:?});\n");
    let stubs: String = capture.unneeded_imports(&program.own().path).iter().enumerate().map(stub).collect();
    if !stubs.is_empty() {
        let library = folder.join("libstubs.so");
        capture::compile_c(&stubs, &["-shared", "-fPIC", "-nostdlib"].map(AsRef::as_ref), &library)?;
        inputs.extend(["-lm", "-lgcc", "-lc"].map(str::to_owned).into_iter().chain(with_run_path(&library.display().to_string())));
    }
    Ok(Compiler { atomfix, inputs, has_cxx: capture.record.language == capture::Language::Cxx })
}

fn is_member(function: &str, class: &str) -> bool {
    function.strip_prefix(class).is_some_and(|rest| rest.starts_with("::") || rest.starts_with('<'))
}

fn takes_object(function: &declarations::Function) -> bool {
    function.form != Form::Free || function.parameters.iter().any(|own| own.of.shape == Shape::Subject || own.of.points_to_subject())
}

fn takes_only_object(function: &declarations::Function) -> bool {
    let mut others = function.parameters.iter().filter_map(|own| own.of.target()).filter(|_| function.form == Form::Free);
    takes_object(function) && !others.any(|of| matches!(of.shape, Shape::Record { .. }) && !of.is_plain())
}

fn declares(declared: &declarations::Function, function: &str) -> bool {
    match declared.form {
        Form::Free => function.split(['<', '[']).next() == Some(&declared.name),
        _ => function.strip_suffix(&declared.name).is_some_and(|scope| scope.ends_with("::")),
    }
}
