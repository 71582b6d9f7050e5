//! The output of `atomfix replay`: the verdict, the failure, and the timeline.

use driver::replay::{Age, Replayed, Verdict};
use driver::wording::{counted, readable};

use super::Detail;
use super::excerpt::excerpt;
use super::paths::relative;

/// Rows of the brief timeline on each side of the critical step, and at its end.
const ROWS_SHOWN: usize = 8;

/// Prints how the execution ended, and its steps.
pub(crate) fn show(replayed: &Replayed, detail: Detail) {
    let mut text = match &replayed.verdict {
        Verdict::Reproduced(_) => "reproduced: the same failure as recorded\n".to_owned(),
        Verdict::Different(_) => "failed, but not as recorded\n".to_owned(),
        Verdict::Passed => "passed, as recorded\n".to_owned(),
        Verdict::Fixed => "passed: the recorded failure no longer occurs\n".to_owned(),
        Verdict::NotReproduced => "not reproduced\n".to_owned(),
        Verdict::Diverged(step) => format!("diverged at {step}\n"),
    };
    if replayed.age == Age::OfAnotherBuild {
        text += &format!("  note: {} was rebuilt since this schedule was found, and still follows it\n", replayed.process.name.display());
    }
    if let Verdict::Reproduced(failure) | Verdict::Different(failure) = &replayed.verdict {
        text += &format!("\nfailure: {}: {}\n  at {}\n", failure.kind, failure.message, failure.location);
        text += &excerpt(&replayed.files, &[(&failure.location, super::failure::place_label(failure.kind).to_owned())]);
        text.extend(failure.details.iter().map(|line| format!("  {line}\n")));
    }
    let stop = replayed.debug.debug.as_ref().map(|debug| debug.stop);
    let timeline = abridged(&replayed.timeline, replayed.critical, stop, &replayed.interleaved_steps(), detail.room(ROWS_SHOWN));
    print!("{}", relative(&readable(&format!("{text}\n{timeline}"))));
}

/// The timeline with its critical step marked; of a long one, only the rows within `reach` of that step, of the end,
/// or of an earlier `stop` of the debugger, and the rows of the steps in `kept`.
fn abridged(timeline: &str, critical: Option<u64>, stop: Option<u64>, kept: &[u64], reach: usize) -> String {
    let rows: Vec<(usize, &str)> = timeline.lines().enumerate().collect();
    let number = |row: &str| row.split_whitespace().next()?.parse::<u64>().ok();
    let row_of = |step: Option<u64>| rows.iter().rposition(|(_, row)| number(row).is_some_and(|number| Some(number) <= step));
    let [marked, stop, last] = [critical, stop, Some(u64::MAX)].map(row_of);
    let kept = Vec::from_iter(kept.iter().filter_map(|&step| row_of(Some(step))));
    let focus = marked.or(stop.filter(|_| stop != last));
    // A Rust program ends with many steps of its standard library.
    let end = rows.iter().rposition(|(_, row)| !row.contains("(/rustc/")).map_or(rows.len(), |last| last + 1);
    let is_shown = |at: usize| {
        rows.len() / 3 <= reach
            || at == 0
            || kept.contains(&at)
            || (at < end && end - at <= reach)
            || focus.is_some_and(|focus| focus.abs_diff(at) <= reach)
    };
    let mut text = String::new();
    for run in rows.chunk_by(|one, other| is_shown(one.0) == is_shown(other.0)) {
        if is_shown(run[0].0) {
            text.extend(run.iter().map(|&(at, row)| format!("{row}{}\n", if Some(at) == marked { "  <- critical step" } else { "" })));
        } else {
            text += &format!("  ...  {} (-v shows all)\n", counted(run.len(), "row"));
        }
    }
    text
}

#[cfg(test)]
mod tests;
