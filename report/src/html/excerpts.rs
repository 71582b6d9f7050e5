//! The source around each region, with the locks that cover each line.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::LockId;
use serde_json::{Value, json};

use crate::input::{Subject, line_of};

/// Lines shown around a marked one.
const CONTEXT: usize = 3;
/// The page has at most so many lines of source, of so many characters.
const MOST_LINES: usize = 20_000;
const MOST_COLUMNS: usize = 200;

/// For each line, its locks and what they do there.
type Marks = BTreeMap<usize, BTreeMap<LockId, &'static str>>;

pub(super) fn files(subject: &Subject) -> Vec<Value> {
    let mut room = MOST_LINES;
    let file = |(name, marks): (&str, Marks)| {
        let Some(source) = subject.sources.get(name) else { return json!({ "path": name, "lines": null }) };
        let line = |(number, text)| {
            let locks: Value = marks.get(&number).into_iter().flatten().map(|(lock, role)| json!([lock.to_string(), role])).collect();
            json!({ "number": number, "text": clipped(text), "locks": locks })
        };
        let lines: Vec<Value> = near(&source.text, marks.keys().copied().collect()).take(room).map(line).collect();
        room -= lines.len();
        json!({ "path": source.path, "lines": lines, "cut": room == 0 })
    };
    marks(subject).into_iter().map(file).collect()
}

/// The lines around the marked ones, each with its number.
pub(super) fn near(text: &str, marked: BTreeSet<usize>) -> impl Iterator<Item = (usize, &str)> {
    let is_near = move |number: usize| marked.range(number.saturating_sub(CONTEXT)..=number + CONTEXT).next().is_some();
    (1..).zip(text.lines()).filter(move |&(number, _)| is_near(number))
}

pub(super) fn clipped(line: &str) -> String {
    line.char_indices().nth(MOST_COLUMNS).map_or_else(|| line.to_owned(), |(end, _)| format!("{}…", &line[..end]))
}

fn marks(subject: &Subject) -> BTreeMap<&str, Marks> {
    let functions: BTreeMap<_, _> = subject.program.functions.iter().map(|function| (function.key, function)).collect();
    let mut files: BTreeMap<&str, Marks> = BTreeMap::new();
    for lock in subject.locks() {
        let position = |function, node| functions.get(&function)?.node(node).source.0.first().filter(|position| position.line > 0);
        let pairs = lock.pairs.iter().map(|pair| (pair.function, pair.head, pair.tail));
        let mut lines = BTreeSet::new();
        for (function, head, tail) in pairs.chain(lock.accesses.iter().map(|access| (access.function, access.node, access.node))) {
            if let Some((from, to)) = position(function, head).zip(position(function, tail)).filter(|(from, to)| from.file == to.file) {
                lines.extend((from.line.min(to.line)..=from.line.max(to.line)).map(|line| ((&*from.file, line as usize), "")));
            }
        }
        lines.extend(
            lock.order.iter().filter_map(|point| Some((line_of(&point.source)?, if point.role.is_wait() { " waits" } else { " signals" }))),
        );
        for ((file, line), role) in lines {
            files.entry(file).or_default().entry(line).or_default().insert(lock.id, role);
        }
    }
    files
}
