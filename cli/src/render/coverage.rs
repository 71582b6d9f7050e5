//! The output of `--coverage`: a table by file, and the suspects.

use std::cmp::Reverse;

use driver::coverage::{Counts, Coverage, Place};

use super::Detail;
use super::test::plain;

/// What the brief form has room for.
const FILES_SHOWN: usize = 20;
const SUSPECTS_SHOWN: usize = 10;

pub(crate) fn show(coverage: &Coverage, detail: Detail) {
    if coverage.files.is_empty() {
        return println!("\ncoverage: no critical section, atomic operation or shared write has a source line; build with -g");
    }
    println!("\ncoverage of critical sections, atomic operations and shared writes:\n  concurrent   alone   never  covered  file");
    let row = |counts: Counts, name: &str| {
        println!("{:12}{:8}{:8}{:8}%  {}", counts.concurrent, counts.alone, counts.never, counts.percent(), plain(name));
    };
    let mut files = Vec::from_iter(&coverage.files);
    files.sort_by_key(|file| Reverse(file.counts.alone + file.counts.never));
    files.iter().take(detail.room(FILES_SHOWN)).for_each(|file| row(file.counts, &file.file));
    let more = files.len().saturating_sub(detail.room(FILES_SHOWN));
    row(coverage.counts, &if more > 0 { format!("total, including {more} more (-v shows all)") } else { "total".to_owned() });
    if !coverage.suspects.is_empty() {
        println!("\nsuspects (leads for new tests, not failures):");
    }
    for (rank, suspect) in (1..).zip(&coverage.suspects).take(detail.room(SUSPECTS_SHOWN)) {
        let state = suspect.state.map(|state| format!(" ({})", state.told())).unwrap_or_default();
        println!("{rank:4}. {}", plain(&format!("{}: {} {}{state}", lines(&suspect.place), suspect.place.function, suspect.message)));
        println!("      {}", plain(&format!("call {}", calls(&suspect.place))));
        println!("      {}", plain(&format!("beside {} ({})", calls(&suspect.conflict), lines(&suspect.conflict))));
    }
    if let more @ 1.. = coverage.suspects.len().saturating_sub(detail.room(SUSPECTS_SHOWN)) {
        println!("  and {more} more; -v shows all");
    }
}

fn lines(place: &Place) -> String {
    format!("{}:{}", place.file, place.lines.iter().map(u32::to_string).collect::<Vec<_>>().join(","))
}

fn calls(place: &Place) -> String {
    if place.calls.is_empty() { place.function.clone() } else { place.calls.join(" or ") }
}
