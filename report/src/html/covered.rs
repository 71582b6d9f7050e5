//! Concurrency coverage for the page: the suspects, the counts, and the source around each point.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use judge::survey::{Place, State, Suspect};
use serde_json::{Value, json};

use super::excerpts::{clipped, near};
use crate::coverage::{Coverage, CoveredFile};

/// The page has at most so many lines of source, and so many suspects.
const MOST_LINES: usize = 100_000;
const MOST_SUSPECTS: usize = 30;

pub(super) fn section(coverage: &Coverage) -> Value {
    let mut folders = coverage.files.iter().take(1).flat_map(|first| Path::new(&first.file).ancestors().skip(1));
    let root = folders.find(|folder| coverage.files.iter().all(|own| Path::new(&own.file).starts_with(folder))).unwrap_or(Path::new(""));
    let name = |file: &str| Path::new(file).strip_prefix(root).unwrap_or(file.as_ref()).display().to_string();
    let (suspects, mut room) = (&coverage.suspects[..coverage.suspects.len().min(MOST_SUSPECTS)], MOST_LINES);
    let file = |file: &CoveredFile| {
        let lines = lines(file, suspects).filter(|lines| lines.len() <= room);
        room -= lines.as_ref().map_or(0, Vec::len);
        json!({ "path": name(&file.file), "counts": file.counts, "percent": file.counts.percent(), "lines": lines })
    };
    let files: Vec<Value> = coverage.files.iter().map(file).collect();
    let place = |place: &Place| {
        let shown = coverage.files.iter().zip(&files).position(|(own, shown)| own.file == place.file && !shown["lines"].is_null());
        json!({ "function": place.function, "path": name(&place.file), "line": place.lines[0], "calls": place.calls, "file": shown })
    };
    let suspect = |own: &Suspect| json!({ "message": own.message, "state": own.state.map(State::told), "place": place(&own.place), "conflict": place(&own.conflict) });
    let suspects: Value = suspects.iter().map(suspect).collect();
    json!({ "counts": coverage.counts, "percent": coverage.counts.percent(), "files": files, "suspects": suspects, "all": coverage.suspects.len() })
}

/// A line has the state of its least covered point.
fn lines(file: &CoveredFile, suspects: &[Suspect]) -> Option<Vec<Value>> {
    let worst = file.lines().filter_map(|line| line.iter().min_by_key(|point| point.state));
    let points: BTreeMap<usize, _> = worst.map(|point| (point.line as usize, point)).collect();
    let here = |place: &Place| Vec::from_iter(place.lines.iter().filter(|_| place.file == file.file).map(|&line| line as usize));
    let ranks: BTreeMap<usize, usize> =
        suspects.iter().enumerate().rev().flat_map(|(n, own)| here(&own.place).into_iter().map(move |line| (line, n + 1))).collect();
    let marked: BTreeSet<usize> =
        points.keys().chain(ranks.keys()).copied().chain(suspects.iter().flat_map(|own| here(&own.conflict))).collect();
    let line =
        |(number, text)| json!({ "number": number, "text": clipped(text), "point": points.get(&number), "rank": ranks.get(&number) });
    Some(near(file.text.as_ref()?, marked).map(line).collect())
}
