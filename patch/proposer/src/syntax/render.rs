//! Writes typed edits into source files, with their indentation and line ends.

use std::collections::BTreeMap;
use std::ops::Range;

use super::edits::{Anchor, Edit, Edits};
use super::file::File;
use super::item::Item;
use super::run::Run;
use crate::change::spliced;

/// Replacements of text, by the path of their file.
#[derive(Default)]
struct Splices<'a>(BTreeMap<&'a str, OfFile<'a>>);

struct OfFile<'a> {
    file: &'a File,
    /// Insertions at one offset keep their order.
    replacements: Vec<(Range<usize>, String)>,
    /// The levels by which the lines at these offsets are indented.
    shifts: BTreeMap<usize, i32>,
}

/// The files that change, each with its new text. `None` if edits overlap.
pub(crate) fn render<'a>(edits: &Edits<'a>) -> Option<Vec<(&'a File, String)>> {
    let mut splices = Splices::default();
    edits.0.iter().for_each(|edit| splices.add(edit));
    let all: Option<Vec<_>> = splices.0.values().map(|edited| Some((edited.file, edited.applied()?))).collect();
    Some(all?.into_iter().filter(|(file, new)| file.text != *new).collect())
}

impl<'a> Splices<'a> {
    fn add(&mut self, edit: &Edit<'a>) {
        match edit {
            Edit::Insert { at: Anchor::Before(run), lines } => self.before(*run, lines),
            Edit::Insert { at: Anchor::After(run), lines } => self.after(*run, lines),
            Edit::Declare { before, declaration, value, .. } => self.before(*before, &[&format!("{declaration} = {value};")]),
            Edit::Move { item, to: Anchor::Before(run) } => {
                let (lines, blank) = self.take(*item);
                self.before(*run, &Vec::from_iter(lines.into_iter().chain(blank)));
            }
            Edit::Move { item, to: Anchor::After(run) } => {
                let (lines, blank) = self.take(*item);
                self.after(*run, &Vec::from_iter(blank.into_iter().chain(lines)));
            }
            Edit::Delete(item) => self.delete(item.file, item.bytes()),
            Edit::Replace { file, bytes, text } => self.splice(file, bytes.clone(), text),
            Edit::Enclose { run, before, after } => self.braced(*run, before, after),
            Edit::Condition { run, test } => {
                self.before(*run, &[&format!("if ({test}) {{")]);
                self.after(*run, &["}"]);
                self.shift(run.file(), first_line(*run)..end_of_lines(*run), 1);
            }
            Edit::Unwrap(block) => {
                self.delete(block.file, block.start()..block.start() + 1);
                self.delete(block.file, block.end() - 1..block.end());
                self.shift(block.file, block.start() + 1..block.end() - 1, -1);
            }
            Edit::Include { file, directive } => self.include_line(file, directive.clone()),
        }
    }

    fn of(&mut self, file: &'a File) -> &mut OfFile<'a> {
        self.0.entry(&file.path).or_insert_with(|| OfFile { file, replacements: Vec::new(), shifts: BTreeMap::new() })
    }

    /// An edit that is there already is not repeated.
    fn splice(&mut self, file: &'a File, bytes: Range<usize>, text: impl Into<String>) {
        let (edit, all) = ((bytes, text.into()), &mut self.of(file).replacements);
        all.extend((!all.contains(&edit)).then_some(edit));
    }

    fn insert(&mut self, file: &'a File, at: usize, text: impl Into<String>) {
        self.splice(file, at..at, text);
    }

    /// With its line, if it has that to itself.
    fn delete(&mut self, file: &'a File, Range { start, end }: Range<usize>) {
        let bytes = match file.starts_line(start) && file.text[end..file.line_end(end)].trim().is_empty() {
            true => file.line_start(start)..file.line_end(end),
            false => start..end + usize::from(file.text[end..].starts_with(' ')),
        };
        self.splice(file, bytes, "");
    }

    /// Lines before a run, above the comment that introduces it, and outside any `#if` that ends within it.
    fn before(&mut self, run: Run<'a>, lines: &[impl AsRef<str>]) {
        let (file, start) = (run.file(), run.first.start());
        if !file.starts_line(start) {
            return self.insert(file, start, lines.iter().map(|line| format!("{} ", line.as_ref().trim())).collect::<String>());
        }
        self.insert(file, first_line(run), indented(file.indentation(start), lines));
    }

    /// Lines after a run, outside any `#if` that begins within it.
    fn after(&mut self, run: Run<'a>, lines: &[impl AsRef<str>]) {
        let (file, end) = (run.file(), run.last.end());
        if !file.starts_line(run.first.start()) || !file.ends_line(end) {
            return self.insert(file, end, lines.iter().map(|line| format!(" {}", line.as_ref().trim())).collect::<String>());
        }
        self.insert(file, end_of_lines(run), indented(file.indentation(run.first.start()), lines));
    }

    /// Deletes an item with its comments. Returns its lines without their indentation, and a blank line if such stood around them.
    fn take(&mut self, item: Item<'a>) -> (Vec<&'a str>, Option<&'a str>) {
        let (file, indentation) = (item.file, item.file.indentation(item.start()));
        let lines = |text: &'a str| text.lines().map(|line| line.strip_prefix(indentation).unwrap_or(line)).collect();
        if !file.starts_line(item.start()) || !file.ends_line(item.end()) {
            self.delete(file, item.bytes());
            return (lines(item.text()), None);
        }
        let (start, end) = (first_line(item.into()), file.line_end(item.end()));
        let is_blank = |at: usize| file.line(at).trim().is_empty();
        let is_paragraph = start > 0 && is_blank(start - 1) && is_blank(end);
        self.splice(file, start..if is_paragraph { file.line_end(end) } else { end }, "");
        (lines(&file.text[start..end]), is_paragraph.then_some(""))
    }

    /// Puts lines around a run, and braces around these.
    fn braced(&mut self, run: Run<'a>, before: &[String], after: &[String]) {
        let (file, unit) = (run.file(), run.file().indent_unit());
        let has_lines = file.starts_line(run.first.start()) && file.ends_line(run.last.end());
        match run.first.parent().filter(|_| run.is_bare() && has_lines) {
            Some(control) => {
                let head = file.plain[..run.first.start()].trim_end().len();
                let comment = file.plain[file.line_start(head)..head].find("//").map(|at| file.line_start(head) + at);
                self.insert(file, comment.map_or(head, |at| file.plain[..at].trim_end().len()), " {");
                self.before(run, before);
                self.after(run, after);
                self.insert(file, end_of_lines(run), indented(file.indentation(control.start()), &["}"]));
            }
            None => {
                let inside = |line: &String| indented(unit, &[line]).trim_end().to_owned();
                self.before(run, &Vec::from_iter(["{".to_owned()].into_iter().chain(before.iter().map(inside))));
                self.after(run, &Vec::from_iter(after.iter().map(inside).chain(["}".to_owned()])));
                if has_lines {
                    self.shift(file, first_line(run)..end_of_lines(run), 1);
                }
            }
        }
    }

    /// Indents the lines that begin within some bytes.
    fn shift(&mut self, file: &'a File, bytes: Range<usize>, levels: i32) {
        let first = if file.line_start(bytes.start) == bytes.start { bytes.start } else { file.line_end(bytes.start) };
        for start in std::iter::successors(Some(first), |&at| Some(file.line_end(at))).take_while(|&at| at < bytes.end) {
            let line = file.line(start).trim();
            if !line.is_empty() && !line.starts_with('#') {
                *self.of(file).shifts.entry(start).or_default() += levels;
            }
        }
    }

    /// A standard header goes to its alphabetical place among the first ones.
    fn include_line(&mut self, file: &'a File, line: String) {
        let items = Item::root(file).children();
        let is_standard = |item: &&Item<'_>| item.is("preproc_include") && item.text().contains('<');
        let is_unconditional = |item: &&Item<'_>| {
            file.conditionals
                .iter()
                .all(|group| !group.contains(&item.start()) || items.last().is_some_and(|last| group.contains(&last.start())))
        };
        if items.iter().any(|item| item.text().starts_with(&line)) {
            return;
        }
        let head = || items.iter().take_while(|item| item.is("preproc_include")).filter(is_unconditional);
        let next = head().filter(is_standard).find(|item| line.contains('<') && item.text() > &*line).map(|item| item.start());
        let last = head().filter(is_standard).last().or(head().last()).map(|item| file.line_end(item.start()));
        let at = next.or(last).or(items.first().map(|item| item.start())).unwrap_or_default();
        self.insert(file, at, line + "\n");
    }
}

impl OfFile<'_> {
    fn applied(&self) -> Option<String> {
        let (old, unit) = (&self.file.text, self.file.indent_unit());
        let mut edits = self.replacements.clone();
        for (&at, &levels) in self.shifts.iter().filter(|(at, _)| !self.replacements.iter().any(|(bytes, _)| bytes.contains(at))) {
            let step = unit.repeat(levels.unsigned_abs() as usize);
            edits.extend(if levels > 0 {
                Some((at..at, step))
            } else {
                old[at..].starts_with(&step).then(|| (at..at + step.len(), String::new()))
            });
        }
        edits.sort_by_key(|(bytes, _)| (bytes.start, bytes.end));
        edits.is_sorted_by(|(one, _), (next, _)| one.end <= next.start).then(|| spliced(old, &edits))
    }
}

fn first_line(run: Run<'_>) -> usize {
    let (file, bytes) = (run.file(), run.bytes());
    let cut = file.conditionals.iter().filter(|group| group.contains(&bytes.start) && group.end <= bytes.end);
    let mut at = cut.map(|group| group.start).min().unwrap_or(file.line_start(bytes.start));
    while let Some(above) = at.checked_sub(1).map(|end| file.line_start(end))
        && let line = file.text[above..at].trim()
        && (line.starts_with("//") || (line.starts_with("/*") && line.find("*/") == Some(line.len() - 2)))
    {
        at = above;
    }
    at
}

fn end_of_lines(run: Run<'_>) -> usize {
    let (file, bytes) = (run.file(), run.bytes());
    let cut = file.conditionals.iter().filter(|group| group.start > bytes.start && group.contains(&(bytes.end - 1)));
    cut.map(|group| group.end).max().unwrap_or(file.line_end(bytes.end))
}

/// An entry may be several lines, of which directives stay at the margin.
pub(crate) fn indented(indentation: &str, lines: &[impl AsRef<str>]) -> String {
    let line = |line: &str| match line.trim_start() {
        bare if bare.is_empty() || bare.starts_with('#') => format!("{bare}\n"),
        _ => format!("{indentation}{line}\n"),
    };
    lines.iter().flat_map(|entry| entry.as_ref().split('\n')).map(line).collect()
}
