//! Judges the locking of a patch under the `#if`s that this build does not take.
//!
//! The text says which branches bear on it. Each is compiled and judged by itself, and then all together. One that does not compile here,
//! as for another system, refuses the patch unless its text is harmless.
//!
//! Not seen: files that this build lacks, and what an unknown call does in such a branch outside the edited functions.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use judge::{Body, Judge, Line, Locking, Refusal, Rule};
use model::external;

use super::conditionals::{Branch, Choice, Source, directive, extent};
use crate::base::error::Failure;
use crate::build::gated::Subject;
use crate::fix::patch::branches::words;
use crate::fix::patch::reading::{Basis, Reader};
use crate::fix::patch::verify::{Author, too_brief};
use crate::fix::patch::workspace::{Overlay, Workspace};

const JUMPS: [&str; 5] = ["return", "goto", "break", "continue", "throw"];

/// A branch that bears on the patch and is not compiled.
struct Other<'s> {
    place: Line,
    choice: Choice,
    /// Its whole conditional.
    code: &'s [String],
    is_harmless: bool,
}

/// By the compiler's names.
type Sources<'t> = BTreeMap<&'t str, Source<'t>>;

pub(in crate::fix::patch) fn check(
    (reader, workspace): (&Reader<'_>, &Workspace),
    judge: &Judge<'_>,
    basis: &Basis,
    (patched, overlay): (&Subject, &Overlay),
    has_ended: &dyn Fn() -> bool,
) -> Result<Option<Refusal>, Failure> {
    let (locking, overlays) = (judge.locking(), [&basis.overlay, overlay]);
    if locking.bodies.is_empty() {
        return Ok(None);
    }
    let (files, units) = (workspace.files(), workspace.preprocessed(overlay)?);
    let sources: [Sources<'_>; 2] =
        overlays.map(|own| files.iter().map(|(name, file)| (&**name, Source::new(own.get(&file.path).unwrap_or(&file.text)))).collect());
    let others =
        others(&locking, &sources[1], &|file, lines| units.iter().any(|unit| unit.has_output(file, lines.start + 1..lines.end + 1)));
    let names = locking.bodies.iter().map(|body| &body.file).chain(others.iter().map(|other| &other.place.file));
    let paths: Vec<&String> = names.filter_map(|name| Some(&files.get(name)?.path)).chain(overlay.keys()).collect();
    // `None` if the original does not compile so.
    let judged = |choice: &Choice, only: Option<&[String]>| {
        if has_ended() {
            return Ok(Some(Some(too_brief())));
        }
        let [before, after] = [0, 1].map(|n| {
            let force = |source: &Source<'_>| source.forced(choice, |code| only.is_none_or(|only| only == code));
            let forced = sources[n].iter().filter_map(|(&name, source)| Some((files[name].path.clone(), force(source)?)));
            overlays[n].clone().into_iter().chain(forced).collect::<Overlay>()
        });
        if only.is_some() && before == basis.overlay {
            return Ok(None);
        }
        let templates = judge.unemitted().cloned().unwrap_or_default();
        let findings = reader.unemitted(basis, (patched, overlay), [&before, &after], &paths, &templates)?;
        let counts = |own: &Refusal| matches!(own.rule, Rule::Order | Rule::ForeignCode | Rule::NotJudged | Rule::Declarations);
        Ok::<_, Failure>(findings.map(|mut own| Author::Atomfix.refusals(&mut own).into_iter().find(counts)))
    };
    let elsewhere = |mut refusal: Refusal, place: Option<&Line>| {
        if refusal.rule != Rule::Failure {
            refusal.message += " under another `#if`";
            refusal.lines.extend(place.cloned());
        }
        refusal
    };
    let mut compiles = BTreeMap::new();
    for Other { place, choice, code, is_harmless } in &others {
        let mut verdict = if compiles.contains_key(choice) { None } else { judged(choice, None)? };
        if !*compiles.entry(choice).or_insert(verdict.is_some()) && !is_harmless {
            let unknown = Refusal::new(Rule::NotJudged, "has locking that depends on code which does not compile here,");
            verdict = judged(choice, Some(code))?.or(Some(Some(unknown)));
        }
        if let Some(refusal) = verdict.flatten() {
            return Ok(Some(elsewhere(refusal, Some(place))));
        }
    }
    let all: Choice = compiles.iter().filter(|(_, compiles)| **compiles).flat_map(|(&choice, _)| choice.clone()).collect();
    let together = if all.is_empty() || compiles.contains_key(&all) { None } else { judged(&all, None)? };
    Ok(together.flatten().map(|refusal| elsewhere(refusal, None)))
}

fn others<'s>(locking: &Locking, sources: &'s Sources<'_>, has_output: &dyn Fn(&str, Range<usize>) -> bool) -> Vec<Other<'s>> {
    let bodies = Vec::from_iter(locking.bodies.iter().filter_map(|body| Some((body, lines_of(body, sources.get(&*body.file)?)?))));
    let mut definitions = BTreeMap::<&str, Vec<&str>>::new();
    for (name, body) in sources.values().flat_map(|source| &source.code).filter_map(|line| definition(line)) {
        definitions.entry(name).or_default().extend(words(body));
    }
    let used = expanded(bodies.iter().flat_map(|(body, lines)| named(&sources[&*body.file].code[lines.clone()])).collect(), &definitions);
    let is_concerned = |word: &&str| locking.mutexes.contains(*word) || bodies.iter().any(|(body, _)| body.name == *word);
    let blocks = |word: &&str| {
        locking.mutexes.contains(*word) || locking.blocking.contains(*word) || external::lookup(word).is_some_and(|own| own.sync.is_some())
    };
    let mut found = Vec::new();
    for (&file, source) in sources {
        let is_taken =
            |all: &[Branch], own: &Branch| has_output(file, own.lines.clone()) || (own.test.is_none() && !has_output(file, extent(all)));
        let untaken = source.conditionals.iter().flat_map(|all| all.iter().filter(|own| !is_taken(all, own)).map(move |own| (all, own)));
        let untaken = Vec::from_iter(untaken);
        for &(all, branch) in &untaken {
            let (whole, code) = (extent(all), &source.code[branch.lines.clone()]);
            let around = untaken.iter().filter(|(_, outer)| outer.lines.start < whole.start && whole.end < outer.lines.end);
            let choice: Choice = around.flat_map(|(_, outer)| outer.choice.clone()).chain(branch.choice.clone()).collect();
            let within = Vec::from_iter(bodies.iter().filter(|(body, lines)| body.file == file && lines.contains(&whole.start)));
            let macros = Vec::from_iter(code.iter().filter_map(|line| definition(line)).filter(|(name, _)| used.contains(name)));
            let own = expanded(named(code).collect(), &definitions);
            let is_dead = choice.get("0") == Some(&true) || choice.get("1") == Some(&false);
            if is_dead || (within.is_empty() && macros.is_empty() && !own.iter().any(is_concerned)) {
                continue;
            }
            // What the compiled branch names too has been judged there, as in a lock function with a branch for each system.
            let taken = all.iter().filter(|other| is_taken(all, other)).flat_map(|other| named(&source.code[other.lines.clone()]));
            let new = &own - &expanded(taken.collect(), &definitions);
            let jumps = macros.iter().flat_map(|(_, body)| words(body)).any(|word| JUMPS.contains(&word));
            let is_harmless = !jumps && !new.iter().any(blocks) && within.iter().all(|(body, _)| !body.is_edited);
            let function = within.first().map_or("", |(body, _)| &body.name);
            let place = Line::new(file, u32::try_from(branch.lines.start + 1).unwrap_or(0), function);
            found.push(Other { place, choice, code: &source.code[whole], is_harmless });
        }
    }
    found
}

/// A function's lines from its name on, since an `#if` may come before its first code.
fn lines_of(body: &Body, source: &Source<'_>) -> Option<Range<usize>> {
    let (first, code) = (*body.lines.start() as usize, source.code.get(..*body.lines.end() as usize)?);
    let head = code[..first].iter().rposition(|line| words(line).any(|word| Some(word) == words(&body.name).next()));
    Some(head.unwrap_or(first.saturating_sub(1))..code.len())
}

/// A macro's name, and what follows that.
fn definition(line: &str) -> Option<(&str, &str)> {
    let rest = directive(line).filter(|(word, _)| *word == "define")?.1.trim_start();
    rest.split_at_checked(words(rest).next()?.len())
}

/// The words of statements, declarations and the bodies of macros.
fn named(code: &[String]) -> impl Iterator<Item = &str> {
    code.iter().filter_map(|line| if directive(line).is_some() { Some(definition(line)?.1) } else { Some(&**line) }).flat_map(words)
}

/// Some words, with all that they stand for in any build.
fn expanded<'s>(mut open: Vec<&'s str>, macros: &BTreeMap<&str, Vec<&'s str>>) -> BTreeSet<&'s str> {
    let mut found = BTreeSet::new();
    while let Some(word) = open.pop() {
        open.extend(macros.get(word).filter(|_| !found.contains(word)).into_iter().flatten());
        found.insert(word);
    }
    found
}
