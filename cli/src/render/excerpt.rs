//! Source excerpts with labels, as rustc shows them.

use std::collections::BTreeMap;
use std::ops::Range;

use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use driver::SourceFiles;
use driver::wording::readable;

/// The source lines at these positions (`FILE:LINE` or `FILE:LINE:COLUMN`), each with its label; the first is the primary one.
/// Positions in system headers or without available source are left out, so the result may be empty.
pub(super) fn excerpt(files: &SourceFiles, labels: &[(&str, String)]) -> String {
    let mut by_file: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for (index, (position, label)) in labels.iter().enumerate() {
        let Some((file, line, column)) = split(position).filter(|(file, ..)| !model::site::is_system_header(&readable(file))) else {
            continue;
        };
        let kind = if index == 0 { AnnotationKind::Primary } else { AnnotationKind::Context };
        by_file.entry(file).or_default().push((kind, line, column, label));
    }
    let snippets = by_file.into_iter().filter_map(|(file, labels)| {
        let text = files.read(file)?;
        let marks: Vec<_> =
            labels.into_iter().filter_map(|(kind, line, column, label)| Some(kind.span(span(&text, line, column)?).label(label))).collect();
        (!marks.is_empty()).then(|| Snippet::source(text).path(file).annotations(marks))
    });
    let snippets: Vec<_> = snippets.collect();
    if snippets.is_empty() {
        return String::new();
    }
    Renderer::plain().render(&[Group::with_level(Level::ERROR).elements(snippets)]).lines().map(|line| format!("  {line}\n")).collect()
}

fn split(position: &str) -> Option<(&str, usize, Option<usize>)> {
    fn number(text: &str) -> Option<(&str, usize)> {
        let (before, number) = text.rsplit_once(':')?;
        Some((before, number.parse().ok()?))
    }
    let (before, last) = number(position)?;
    Some(number(before).map_or((before, last, None), |(file, line)| (file, line, Some(last))))
}

/// The bytes of the word or character at a column; without a valid column, those of the whole line.
fn span(text: &str, line: usize, column: Option<usize>) -> Option<Range<usize>> {
    let start: usize = text.split_inclusive('\n').take(line.checked_sub(1)?).map(str::len).sum();
    let line = text[start..].lines().next()?.trim_end();
    let token = column.and_then(|column| {
        let at = column.checked_sub(1)?;
        let rest = line.get(at..)?;
        let word = rest.find(|letter: char| !letter.is_alphanumeric() && letter != '_').unwrap_or(rest.len());
        Some(at..at + word.max(rest.chars().next()?.len_utf8()))
    });
    let within = token.unwrap_or(line.len() - line.trim_start().len()..line.len());
    Some(start + within.start..start + within.end)
}

#[cfg(test)]
mod tests;
