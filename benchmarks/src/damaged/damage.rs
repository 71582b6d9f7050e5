//! The six kinds of damage, each at every place where it fits.
//!
//! They work on lines, and rely on the subjects' layout: one statement a line, and an empty line between functions and nowhere else.

use std::collections::BTreeSet;

use diffy::{DiffOptions, Line};

/// The kinds, in the order of [`of_function`].
pub(super) const KINDS: [&str; 6] = ["drop-hunk", "drop-unlock", "other-mutex", "narrow", "delete-lock", "change-result"];

const LOCKS: [&str; 4] = ["pthread_mutex_lock(", "pthread_rwlock_rdlock(", "pthread_rwlock_wrlock(", "std::lock_guard<"];
const UNLOCKS: [&str; 2] = ["pthread_mutex_unlock(", "pthread_rwlock_unlock("];
/// The first that fits a line changes what it returns or stores.
const RESULTS: [[&str; 2]; 7] = [
    ["return true", "return false"],
    ["return false", "return true"],
    ["return ", "return 1 + "],
    ["++;", " += 2;"],
    ["--;", " -= 2;"],
    [" += ", " -= "],
    [" -= ", " += "],
];

/// The distinct damaged forms of the `right` text, each with its kind. None is the `original`.
pub(super) fn damaged(original: &str, right: &str) -> Vec<(&'static str, String)> {
    let diff = DiffOptions::new().set_context_len(original.len()).create_patch(original, right);
    let lines = diff.hunks().first().map_or(&[][..], |hunk| hunk.lines());
    let functions: Vec<[Vec<&str>; 2]> = lines.split_inclusive(|line| *line == Line::Context("\n")).map(sides).collect();
    let joined = |some: &[[Vec<&str>; 2]]| some.iter().map(|[_, new]| new.concat()).collect::<String>();
    let (mutexes, mut all) = (right.lines().filter_map(mutex).collect(), Vec::new());
    for (at, [old, new]) in functions.iter().enumerate() {
        for (kind, texts) in KINDS.into_iter().zip(of_function(old, new, &mutexes)) {
            all.extend(texts.iter().map(|text| (kind, joined(&functions[..at]) + text + &joined(&functions[at + 1..]))));
        }
    }
    let mut seen = BTreeSet::from([original, right].map(str::to_owned));
    all.retain(|(_, text)| seen.insert(text.clone()));
    all
}

fn sides<'t>(lines: &[Line<'t, str>]) -> [Vec<&'t str>; 2] {
    let old = lines.iter().filter_map(|line| if let Line::Context(text) | Line::Delete(text) = line { Some(*text) } else { None });
    let new = lines.iter().filter_map(|line| if let Line::Context(text) | Line::Insert(text) = line { Some(*text) } else { None });
    [old.collect(), new.collect()]
}

fn of_function(old: &[&str], new: &[&str], mutexes: &BTreeSet<&str>) -> [Vec<String>; 6] {
    let own: BTreeSet<&str> = new.iter().copied().filter_map(mutex).collect();
    if old == new {
        let unlocked = own.iter().map(|&one| new.iter().copied().filter(|line| mutex(line) != Some(one)).collect());
        return [vec![], vec![], vec![], vec![], unlocked.collect(), vec![]];
    }
    let replaced = |at: usize, line: &str| [&new[..at], &[line], &new[at + 1..]].concat().concat();
    let changed =
        |at: usize| RESULTS.iter().find(|[from, _]| new[at].contains(from)).map(|[from, to]| replaced(at, &new[at].replace(from, to)));
    [
        vec![old.concat()],
        (0..new.len()).filter(|&at| is_one_of(new[at], &UNLOCKS)).map(|at| replaced(at, "")).collect(),
        own.iter().flat_map(|one| mutexes.iter().map(move |other| new.concat().replace(one, other))).collect(),
        (0..new.len()).filter_map(|at| narrowed(new, at)).collect(),
        vec![],
        (0..new.len()).filter_map(changed).collect(),
    ]
}

/// Moves a lock behind the next statement, or an unlock before the last, unless that statement uses the mutex.
fn narrowed(lines: &[&str], at: usize) -> Option<String> {
    let (own, mut lines) = (mutex(lines[at])?, lines.to_vec());
    let depth = |n: usize| lines[n].len() - lines[n].trim_start().len();
    let is_boundary = |&n: &usize| depth(n) < depth(at) || (depth(n) == depth(at) && !lines[n].trim_start().starts_with('}'));
    let passed =
        if is_one_of(lines[at], &LOCKS) { at + 1..(at + 2..lines.len()).find(is_boundary)? } else { (0..at).rfind(is_boundary)?..at };
    if depth(passed.start) != depth(at) || lines[passed.clone()].iter().any(|line| line.contains(own)) {
        return None;
    }
    let moved = lines.remove(at);
    lines.insert(if passed.start > at { passed.end - 1 } else { passed.start }, moved);
    Some(lines.concat())
}

/// What a line locks or unlocks.
fn mutex(line: &str) -> Option<&str> {
    line.split(['(', ')']).nth(1).filter(|_| is_one_of(line, &LOCKS) || is_one_of(line, &UNLOCKS))
}

fn is_one_of(line: &str, starts: &[&str]) -> bool {
    starts.iter().any(|start| line.trim_start().starts_with(start))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_damages_one_place() {
        let text = |short: &str| short.replace('L', "pthread_mutex_lock").replace('U', "pthread_mutex_unlock").replace('|', "\n");
        let right = "f {| L(&a)| if|  x++;| y| U(&a)|}||g {| L(&b)| z| U(&b)|}||new|";
        let expected = [
            ("drop-hunk", " L(&a)| if|  x++;| y| U(&a)", " if|  x++;| y"),
            ("drop-unlock", " U(&a)|", ""),
            ("other-mutex", "&a", "&b"),
            ("narrow", " L(&a)| if|  x++;", " if|  x++;| L(&a)"),
            ("narrow", " y| U(&a)", " U(&a)| y"),
            ("change-result", "++", " += 2"),
            ("delete-lock", " L(&b)| z| U(&b)", " z"),
            ("drop-hunk", "new", "old"),
        ];
        let found = damaged(&text("f {| if|  x++;| y|}||g {| L(&b)| z| U(&b)|}||old|"), &text(right));
        assert_eq!(found, expected.map(|(kind, from, to)| (kind, text(&right.replace(from, to)))));
    }
}
