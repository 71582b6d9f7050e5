//! Chooses the types and modules to test, with their headers, template arguments and tests.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use scenarios::declarations::{MODULE, Outlined, Synchronized};

use super::files::Files;
use super::ranking::Ranking;
use super::reading::{Outline, outlines};
use crate::api::options::Options;
use crate::api::prepare::shared_cache;
use crate::api::target::{Library, Target, Test, choices, is_likely};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::base::wording::closing;

/// So many of a template's uses are tried.
const MOST_USES: usize = 8;
/// So many tests are read for one type.
const MOST_TESTS: usize = 3;

/// A type or a module, as all units see it.
struct Seen {
    outlined: Outlined,
    target: Target,
    /// As in [`Ranking::weight`].
    members: BTreeSet<String>,
    /// Its headers that programs include.
    used: BTreeSet<String>,
    /// The programs that see it, each with how often it names it.
    tests: Vec<(usize, Test)>,
}

pub(in crate::api) fn library(options: &Options, folder: &Path, observer: Observer<'_>) -> Result<Library, Failure> {
    let files = Files::open(options)?;
    observer(Event::Reading);
    let (read, ranking) = outlines(options, &files, &shared_cache(folder), observer)?;
    let (all, likely) = chosen(seen(&read, &ranking), &ranking, &files.tree);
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
    Ok(Library { targets, compiler: files.compiler, suspects: ranking.suspects })
}

fn seen(read: &[Outline<'_>], ranking: &Ranking) -> Vec<Seen> {
    let mut all = BTreeMap::<String, Seen>::new();
    for Outline { source, is_library, dialect, types, details } in read {
        let (test, text) =
            (Test::new(dialect.clone()), String::from_utf8_lossy(&input::read(&source.path).unwrap_or_default()).into_owned());
        let types = types.iter().map(|own| (own.clone(), Target::of(own, own.files.clone(), dialect.clone()), &details.members[&own.name]));
        let modules = details.modules.iter().map(|(header, functions)| {
            let synchronized = if ranking.has_global_state(functions) { Synchronized::Yes } else { Synchronized::No };
            let outlined = Outlined { name: header.clone(), files: vec![header.clone()], is_template: false, is_base: false, synchronized };
            (outlined, Target::of_module(header, dialect.clone()), functions)
        });
        for (outlined, target, members) in types.chain(modules) {
            let new =
                |target| Seen { outlined: outlined.clone(), target, members: BTreeSet::new(), used: BTreeSet::new(), tests: Vec::new() };
            let known = all.entry(target.name.clone()).or_insert_with(|| new(target));
            // Only the unit that implements an opaque type sees its parts.
            if known.outlined.synchronized == Synchronized::Perhaps {
                known.outlined.synchronized = outlined.synchronized;
            }
            known.outlined.is_base |= outlined.is_base;
            known.members.extend(members.iter().cloned());
            if !is_library {
                let names = members.iter().chain([&known.target.name]).filter_map(|name| name.rsplit("::").next());
                known.tests.push((names.map(|name| text.matches(name).count()).sum(), test.clone()));
                known.used.extend(outlined.files);
            }
        }
    }
    for seen in all.values_mut().filter(|seen| seen.target.spellings != [MODULE] && ranking.synchronizes(&seen.members)) {
        seen.outlined.synchronized = Synchronized::Yes;
    }
    // A header with `main` is a test framework.
    let is_framework = |file: &String| read.iter().any(|own| own.details.modules.get(file).is_some_and(|names| names.contains("main")));
    all.into_values().filter(|seen| !seen.outlined.files.iter().all(is_framework)).collect()
}

/// All types, and those to test, the likeliest first.
fn chosen(types: Vec<Seen>, ranking: &Ranking, tree: &Path) -> (Vec<Target>, Vec<Target>) {
    // Public are the headers in a folder `include`; where there is none, those in the folders that programs use; and without programs, all.
    let is_installed =
        |file: &String| Path::new(file).components().any(|part| part.as_os_str() == "include") && !Path::new(file).starts_with(tree);
    let has_installed = types.iter().any(|Seen { outlined, .. }| is_likely(outlined) && outlined.files.iter().any(is_installed));
    let has_programs = types.iter().any(|Seen { outlined, used, .. }| is_likely(outlined) && !used.is_empty());
    let folder = |file: &String| Path::new(file).with_file_name("");
    let used_folders = BTreeSet::from_iter(types.iter().flat_map(|seen| &seen.used).map(folder));
    let (mut all, mut likely) = (Vec::new(), Vec::new());
    for Seen { outlined, mut target, members, used, mut tests } in types {
        let public: Vec<String> = match () {
            () if has_installed => outlined.files.iter().filter(|file| is_installed(file)).cloned().collect(),
            () if has_programs && used.is_empty() => {
                outlined.files.iter().filter(|file| used_folders.contains(&folder(file))).cloned().collect()
            }
            () if has_programs => used.iter().cloned().collect(),
            () => outlined.files.clone(),
        };
        let is_tested = is_likely(&outlined) && !public.is_empty();
        if !public.is_empty() {
            target.headers = public;
        }
        tests.sort_by_key(|(mentions, _)| Reverse(*mentions));
        target.tests = tests.into_iter().filter(|(mentions, _)| *mentions > 0).map(|(_, test)| test).take(MOST_TESTS).collect();
        let rank = (outlined.synchronized != Synchronized::Yes, used.is_empty(), outlined.is_base);
        likely.extend(is_tested.then(|| (ranking.weight(&members), rank, target.clone())));
        all.push(target);
    }
    likely.sort_by(|one, other| other.0.total_cmp(&one.0).then(one.1.cmp(&other.1)));
    (all, likely.into_iter().map(|(.., target)| target).collect())
}

/// The names of the functions in these units. A library may instantiate a template for the only arguments that work.
fn function_names(read: &[Outline<'_>]) -> Vec<String> {
    let symbols = read.iter().flat_map(|read| &read.source.functions);
    symbols.filter_map(|symbol| cpp_demangle::Symbol::new(symbol).ok()?.demangle().ok()).collect()
}

/// How these functions instantiate a template. Those with the plainest arguments come first, since tests must make values of them.
pub(in crate::api) fn uses(template: &str, functions: &[String]) -> Vec<String> {
    let start = format!("{template}<");
    let instance = |name: &String| name.starts_with(&start).then(|| name[..template.len() + closing(&name[template.len()..])].to_owned());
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
