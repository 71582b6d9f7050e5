//! Selects the suspects (code that deserves a concurrent test) that a type's functions lead to. For those that no generated scenario has
//! reached, it writes draft scenarios for the user to complete.

use std::path::{Path, PathBuf};

use scenarios::code::draft::draft;
use scenarios::declarations::{Form, Function, Topic, Type};

use super::options::Options;
use super::prepare::folder_of;
use super::target::Read;
use crate::base::error::Failure;
use crate::base::input;
use crate::base::wording::pasted;
use crate::coverage::{Place, Suspect};

/// A type is aimed at so many suspects, and gets so many drafts.
const MOST_SUSPECTS: usize = 8;
const MOST_DRAFTS: usize = 2;

/// The best of those that a function of the type leads to. Those in its own code come first.
pub(super) fn suspects_of(read: &Read, all: &[Suspect]) -> Vec<Suspect> {
    let mut own = Vec::from_iter(all.iter().filter(|own| entry(read, &own.place).or_else(|| entry(read, &own.conflict)).is_some()));
    own.sort_by_cached_key(|suspect| !is_own(read, suspect));
    own.into_iter().take(MOST_SUSPECTS).cloned().collect()
}

/// Whether it concerns the type's data or lies in one of its functions, and not in a logger or an allocator that those call.
fn is_own(read: &Read, suspect: &Suspect) -> bool {
    let names = [&*read.target.name, read.declared.subject.spelling.trim_start_matches("struct ")];
    suspect.records.iter().any(|record| names.contains(&&**record)) || declared(read, &suspect.place.function).is_some()
}

/// The nearest function of the type that leads to a place.
fn entry<'r>(read: &'r Read, place: &Place) -> Option<&'r Function> {
    place.callers.iter().find_map(|name| declared(read, name))
}

fn declared<'r>(read: &'r Read, name: &str) -> Option<&'r Function> {
    let method = name.strip_prefix(&read.target.name).and_then(|rest| rest.strip_prefix("::"));
    let is_named = |function: &&Function| Some(&*function.name) == if function.form == Form::Free { Some(name) } else { method };
    read.declared.functions.iter().filter(is_named).find(|function| !makes(function))
}

fn makes(function: &Function) -> bool {
    let mut taken = function.parameters.iter().map(|parameter| &parameter.of);
    let gives = function.result.points_to_subject() || taken.clone().filter_map(Type::target).any(Type::points_to_subject);
    function.form == Form::Constructor || (function.form == Form::Free && gives && !taken.any(Type::points_to_subject))
}

/// Only a draft that compiles is written. One that exists stays, since a person may have edited it.
pub(super) fn write<'s>(
    options: &Options,
    (read, initializer): (&Read, Option<&str>),
    suspects: impl Iterator<Item = &'s Suspect>,
    root: &Path,
) -> Result<Vec<PathBuf>, Failure> {
    let (Read { target, declared, .. }, mut written) = (read, Vec::new());
    let maker = declared.functions.iter().find(|function| initializer.map_or_else(|| makes(function), |name| name == function.name));
    for Suspect { message, place, conflict, .. } in suspects.filter(|suspect| is_own(read, suspect)).take(MOST_DRAFTS) {
        let calls = [place, conflict].map(|place| entry(read, place));
        let stem = format!("{}-{}", place.function, conflict.function.rsplit("::").next().unwrap_or_default())
            .replace(|letter: char| !letter.is_alphanumeric() && letter != '_', "-");
        let path = folder_of("drafts", root)?.join(stem.replace("--", "-")).with_extension(target.dialect.language.extension());
        let at = |place: &Place| format!("{} at {}:{}", place.function, place.file, place.lines.first().unwrap_or(&0));
        let more = options.suite.arguments.iter().map(|word| format!(" {}", pasted(word.as_ref()))).collect::<String>();
        let comment = [
            format!("Suspect: {message}"),
            format!("Make thread 1 reach {},", at(place)),
            format!("and thread 2 {}. Then run:", at(conflict)),
            format!(
                "atomfix api {} --scenario {}{}{more}",
                pasted(&options.suite.target),
                pasted(&path),
                if more.is_empty() { "" } else { " --" }
            ),
        ];
        let texts = maker.map(Some).into_iter().chain([None]).map(|maker| draft(declared, &target.headers, maker, calls, &comment));
        let compiles = |text: &String| target.dialect.ask(text.clone(), Topic::Calls).is_ok_and(|answer| answer.errors.is_empty());
        if let Some(text) = texts.take_while(|_| !path.exists()).find(compiles) {
            input::write(&path, text.as_bytes())?;
        }
        written.extend((path.exists() && !written.contains(&path)).then_some(path));
    }
    Ok(written)
}
