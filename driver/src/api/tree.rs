//! The types of a build directory. Flags come from its units, and template arguments and set-up from their code.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use capture::cache::Cache;
use capture::find::linked_below;
use capture::{InputKind, OutputKind, Unit};

use scenarios::declarations::{Language, Outlined, Synchronized};

use super::clients;
use super::compiler::{Arguments, Compiler};
use super::header::with_run_path;
use super::options::Options;
use super::source::Source;
use super::target::{Dialect, Library, MOST_TYPES, Target, choices, is_likely};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::parallel::in_parallel;

use crate::project::Project;
use crate::project::linked::Linked;

/// So many units of the libraries are read, and so many of the programs.
const MOST_UNITS: [usize; 2] = [200, 24];
/// So many of a template's uses are tried.
const MOST_USES: usize = 8;

/// A unit, and whether it belongs to a library or to a program.
struct Read<'a> {
    source: Source<'a>,
    is_library: bool,
}

pub(super) fn library(options: &Options, folder: &Path, observer: Observer<'_>) -> Result<Library, Failure> {
    let tree = std::path::absolute(&options.suite.target).unwrap_or_else(|_| options.suite.target.clone());
    let given = Arguments::split(options.suite.arguments.iter().map(|word| word.to_string_lossy().into_owned()));
    let records: Vec<_> = linked_below(&tree, usize::MAX).into_iter().filter(|(_, record)| record.hardened.is_none()).collect();
    let opened = |output| records.iter().filter(move |(_, record)| record.output == output).filter_map(|(path, _)| Linked::open(path).ok());
    let (mut libraries, programs): (Vec<_>, Vec<_>) = (opened(OutputKind::Shared).collect(), opened(OutputKind::Executable).collect());
    let mut archives = Vec::new();
    find_archives(&tree, &mut archives);
    let stem = |path: &Path| path.file_name().and_then(OsStr::to_str).and_then(|name| name.split('.').next()).map(str::to_owned);
    archives.retain(|archive| libraries.iter().all(|library| stem(&library.path) != stem(archive)));
    let mut compiler = Compiler { atomfix: options.atomfix.clone(), inputs: Vec::new(), has_cxx: true };
    let archives: Vec<String> = archives.iter().map(|path| path.display().to_string()).collect();
    let mut inputs =
        [&["-Wl,--start-group".to_owned()], &archives[..], &["-Wl,--end-group".to_owned(), "-Wl,--as-needed".to_owned()]].concat();
    inputs.extend(libraries.iter().flat_map(|library| with_run_path(&library.path.display().to_string())));
    let foreign = records.iter().flat_map(|(_, record)| {
        record.inputs.iter().filter(|input| input.kind == InputKind::Shared).map(|input| record.absolute(&input.path))
    });
    inputs.extend(foreign.filter(|path| !path.starts_with(&tree)).map(|path| path.display().to_string()).collect::<BTreeSet<_>>());
    inputs.extend(given.inputs.iter().flat_map(|input| with_run_path(input)));
    libraries.extend(whole(&compiler, &archives, folder)?);
    let read = units_to_read(&libraries, &programs, &Project::of(&folder.join("shared")).cache())?;
    if read.is_empty() {
        let next = "build it with CC=atomfix-cc CXX=atomfix-c++, or name a header";
        return Err(Failure::usage(format!("{}: nothing in it was built with `atomfix cc`", options.suite.target.display()), next));
    }
    observer(Event::Reading);
    let outlines = in_parallel(&read, options.suite.jobs, |read| read.source.outline(&given.flags).filter(|_| !(options.suite.stop)()));
    let outlines: Vec<_> = read.iter().zip(outlines).filter_map(|(read, outline)| Some((read, outline?))).collect();
    let (all, likely) = types(outlines.iter().cloned(), &tree);
    let wished = |wish: &String| {
        let unknown = || {
            Failure::usage(format!("{}: its headers declare no class or structure `{wish}`", options.suite.target.display()), choices(&all))
        };
        all.iter().find_map(|target| target.named(wish)).ok_or_else(unknown)
    };
    let mut targets = if options.types.is_empty() { likely } else { options.types.iter().map(wished).collect::<Result<_, _>>()? };
    if targets.is_empty() {
        return Err(Failure::usage(
            format!("{}: no public type in it has a mutex or an atomic", options.suite.target.display()),
            choices(&all),
        ));
    }
    if targets.iter().any(|target| target.spellings.len() > 1) {
        let names = function_names(&read);
        for target in targets.iter_mut().filter(|target| target.spellings.len() > 1) {
            let uses = uses(&target.name, &names);
            // The arguments of the first may be types of other headers.
            let words: Vec<&str> = uses.iter().take(1).flat_map(|spelling| spelling.split(['<', '>', ',', ' ', '*'])).collect();
            for header in all.iter().filter(|other| words.contains(&other.name.as_str())).flat_map(|other| &other.headers) {
                target.headers.extend((!target.headers.contains(header)).then(|| header.clone()));
            }
            target.spellings.splice(..0, uses);
        }
    }
    let programs: Vec<_> = outlines.iter().filter(|(read, _)| !read.is_library).map(|(_, outline)| outline).collect();
    let tested = if options.types.is_empty() { targets.len().min(MOST_TYPES) } else { targets.len() };
    clients::attach(&options.suite, &mut targets[..tested], &programs);
    (compiler.inputs, compiler.has_cxx) =
        (inputs, read.iter().any(|read| read.is_library && read.source.dialect(&[]).language == Language::Cxx));
    Ok(Library { targets, compiler })
}

fn find_archives(folder: &Path, found: &mut Vec<PathBuf>) {
    let mut entries: Vec<_> = std::fs::read_dir(folder).into_iter().flatten().flatten().collect();
    entries.sort_by_key(std::fs::DirEntry::file_name);
    for entry in entries {
        match (entry.file_type(), entry.path().extension().and_then(OsStr::to_str)) {
            (Ok(kind), extension) if kind.is_dir() && extension != Some("atomfix") => find_archives(&entry.path(), found),
            (Ok(kind), Some("a")) if kind.is_file() => found.push(entry.path()),
            _ => {}
        }
    }
}

/// An archive has no link record, so all are linked into a program that never runs.
fn whole(compiler: &Compiler, archives: &[String], folder: &Path) -> Result<Option<Linked>, Failure> {
    if archives.is_empty() {
        return Ok(None);
    }
    let program = folder.join("archives");
    let own = ["-Wl,--unresolved-symbols=ignore-all,--allow-multiple-definition,--whole-archive"]
        .into_iter()
        .chain(archives.iter().map(String::as_str));
    let object = folder.join("empty.o");
    capture::compile_c("int main(void) { return 0; }\n", &["-c".as_ref()], &object)?;
    let own: Vec<&OsStr> = [object.as_os_str()].into_iter().chain(own.chain(["-Wl,--no-whole-archive"]).map(OsStr::new)).collect();
    Ok(compiler.link(Language::Cxx, &own, &[], &program)?.ok().and_then(|()| Linked::open(&program).ok()))
}

fn units_to_read<'a>(libraries: &'a [Linked], programs: &'a [Linked], cache: &Cache) -> Result<Vec<Read<'a>>, Failure> {
    let (mut read, mut seen) = (Vec::new(), BTreeSet::new());
    for (linked, is_library, most) in [(libraries, true, MOST_UNITS[0]), (programs, false, MOST_UNITS[1])] {
        let all = linked.iter().flat_map(|linked| &linked.capture.units);
        let units: Vec<&Unit> = all.filter(|unit| seen.insert(blake3::hash(&unit.bitcode).to_hex())).collect();
        read.extend(Source::of(&units[..units.len().min(most)], cache)?.into_iter().map(|source| Read { source, is_library }));
    }
    Ok(read)
}

/// All types, and those to test, the likeliest first.
fn types<'a>(outlines: impl Iterator<Item = (&'a Read<'a>, (Dialect, Vec<Outlined>))>, tree: &Path) -> (Vec<Target>, Vec<Target>) {
    let mut types: BTreeMap<String, (Outlined, Dialect, BTreeSet<String>)> = BTreeMap::new();
    for (read, (dialect, outline)) in outlines {
        for outlined in outline {
            let name = outlined.name.trim_start_matches("struct ").to_owned();
            let (known, _, used) = types.entry(name).or_insert_with(|| (outlined.clone(), dialect.clone(), BTreeSet::new()));
            // Only the unit that implements an opaque type sees its parts.
            known.synchronized = if known.synchronized == Synchronized::Perhaps { outlined.synchronized } else { known.synchronized };
            known.is_base |= outlined.is_base;
            used.extend(outlined.files.into_iter().filter(|_| !read.is_library));
        }
    }
    // Public are the headers in a folder `include`; where there is none, those that programs use; and without programs, all.
    let is_installed =
        |file: &String| Path::new(file).components().any(|part| part.as_os_str() == "include") && !Path::new(file).starts_with(tree);
    let has_installed = types.values().any(|(outlined, ..)| is_likely(outlined) && outlined.files.iter().any(is_installed));
    let has_programs = types.values().any(|(outlined, _, used)| is_likely(outlined) && !used.is_empty());
    let (mut all, mut likely) = (Vec::new(), Vec::new());
    for (outlined, dialect, used) in types.into_values() {
        let public: Vec<String> = match () {
            () if has_installed => outlined.files.iter().filter(|file| is_installed(file)).cloned().collect(),
            () if has_programs => used.iter().cloned().collect(),
            () => outlined.files.clone(),
        };
        let is_tested = is_likely(&outlined) && !public.is_empty();
        let target = Target::of(&outlined, if public.is_empty() { outlined.files.clone() } else { public }, dialect);
        likely.extend(is_tested.then(|| ((outlined.synchronized != Synchronized::Yes, used.is_empty(), outlined.is_base), target.clone())));
        all.push(target);
    }
    likely.sort_by_key(|(rank, _)| *rank);
    (all, likely.into_iter().map(|(_, target)| target).collect())
}

/// The names of the functions in these units. A library may instantiate a template for the only arguments that work.
fn function_names(read: &[Read<'_>]) -> Vec<String> {
    let symbols = read.iter().flat_map(|read| &read.source.functions);
    symbols.filter_map(|symbol| cpp_demangle::Symbol::new(symbol).ok()?.demangle().ok()).collect()
}

/// How these functions instantiate a template. Those with the plainest arguments come first, since tests must make values of them.
pub(super) fn uses(template: &str, functions: &[String]) -> Vec<String> {
    let start = format!("{template}<");
    let instance = |function: &String| {
        let mut depth = 0;
        let mut closes = |letter: char| {
            depth += i32::from(letter == '<') - i32::from(letter == '>');
            letter == '>' && depth == 0
        };
        Some(function[..=function.starts_with(&start).then(|| function.find(&mut closes))??].to_owned())
    };
    let mut uses: Vec<String> = functions.iter().filter_map(instance).collect::<BTreeSet<_>>().into_iter().collect();
    uses.sort_by_key(|spelling| (!spelling.contains("int"), spelling.len()));
    uses.truncate(MOST_USES);
    uses
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_is_used_as_the_names_of_its_members_say() {
        let functions =
            ["c::Cache<char, c::Lru<char> >::get(char)", "c::Cache<int, c::Lru<int> >::put(int)", "c::CacheOf<int>::f()", "main"];
        assert_eq!(uses("c::Cache", &functions.map(str::to_owned)), ["c::Cache<int, c::Lru<int> >", "c::Cache<char, c::Lru<char> >"]);
    }
}
