//! Turns the judge's rulings into a test's status and its one-line summary.

use explorer::protocol::found::FoundFailure;
use explorer::protocol::message::sentences;
use model::report::FailureKind;

use super::outcome::Status;
use crate::base::wording::counted;
use crate::check::plain::Plain;
use crate::check::plan::Length;
use crate::check::verdict::{Evidence, Needs, Replay, Ruling};
use crate::check::{CheckedBuild, Verdict};

/// A pass after fewer schedules of an incomplete search is called weak.
const FEW: u64 = 100;

impl Status {
    pub(super) fn of(ruling: Ruling) -> Self {
        match ruling {
            Ruling::Bug => Self::Failed,
            Ruling::Timing | Ruling::InStep => Self::Timing,
            Ruling::Doubtful(_) => Self::Inconclusive,
        }
    }
}

/// The line of a test with a failure.
pub(super) fn failure(ruling: Ruling, evidence: &Evidence, checked: &CheckedBuild) -> String {
    // Races that the same execution had come before the failure that was judged.
    let failures = checked.result.failures.iter().zip(&checked.diagnoses);
    let judged = failures.min_by_key(|(failure, _)| failure.kind == FailureKind::DataRace);
    let what = judged.map(|(failure, diagnosis)| format!("{} at {}", failure.kind, diagnosis.location)).unwrap_or_default();
    match (ruling, &evidence.needs) {
        (Ruling::Bug, _) if evidence.plain == Plain::Fail => format!("{what}; plain runs fail too, though possibly at another location"),
        (Ruling::Bug, _) if evidence.replay == Replay::Differs => format!("{what}; its schedule does not replay"),
        (Ruling::Bug, Needs::Stall(Some(stall))) if let Some(missed) = &stall.missed_signal => format!("{what}, if {stall}: {missed}"),
        (Ruling::Bug, Needs::Stall(Some(stall))) => format!("{what}, if {stall}, which belongs to the code under test"),
        (Ruling::Bug, _) => what,
        (Ruling::Timing, Needs::Stall(Some(stall))) => format!("only if {stall}: {what}"),
        (Ruling::Timing, Needs::StillClock) => format!("only if no time passes between two readings of the clock: {what}"),
        (Ruling::Timing, _) => format!("only if a thread stalls for 10 ms or more: {what}"),
        (Ruling::InStep, _) => format!("only if threads keep retrying in lockstep: {what}"),
        (Ruling::Doubtful(doubt), _) => format!("{}: {what}", doubt.words()),
    }
}

/// The line of a test without a failure. `limit` is the first limit that an execution hit, and `unfinished` says why no
/// schedule ended otherwise. `is_over` if more time would not have added schedules.
pub(super) fn search(
    checked: &CheckedBuild,
    (length, is_over): (Length, bool),
    limit: Option<String>,
    unfinished: String,
    time_option: &str,
) -> String {
    let (ended, cut) = (checked.result.schedules - checked.result.cut, checked.result.cut);
    let schedules = counted(ended, "schedule");
    match (checked.verdict(), length) {
        (Verdict::Complete, _) => format!("{schedules}, complete"),
        (Verdict::Incomplete, _) => {
            let weak = match ended < FEW {
                true if is_over && length.is_short() => "; more time would add no schedules, but -v says what is not covered",
                true => "; weak search, so raise --timeout",
                false => "",
            };
            let cut = if cut > 0 { format!("; {cut} more hit a limit") } else { String::new() };
            format!("{schedules}{cut}{weak}")
        }
        (Verdict::Hung, _) if ended > 0 && checked.explored.counts.cut > 0 => {
            format!("an execution does not end within its limits; {schedules} ended")
        }
        (Verdict::Hung, _) if ended > 0 => format!("an execution took no step within its time limit; {schedules} ended"),
        (Verdict::NoResult, Length::Beyond(steps)) if cut > 0 => {
            format!(
                "an execution has over {steps} steps; no failure in the explored prefixes of {}; raise {time_option} or shorten the test",
                counted(cut, "schedule")
            )
        }
        _ => limit.unwrap_or(unfinished),
    }
}

/// A failure's message with the last line of its details, which is the program's last output.
pub(super) fn told(found: &FoundFailure) -> String {
    sentences(&found.details).next_back().map_or_else(|| found.message.clone(), |last| format!("{}; {}", found.message, last.trim()))
}
