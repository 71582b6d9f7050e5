//! Describes for the user which checks a verified patch has passed.

use judge::Line;
use report::bugs::{ClientKind, Shown};

use super::verify::Version;
use crate::base::wording::counted;
use crate::check::conclusion;
use crate::repair::searches::Goal;

/// So many lines are named.
const MOST_NAMED: usize = 8;

/// The last paragraph of its commit message.
pub(super) fn verification(version: &Version<'_>) -> String {
    let (explored, shown) = (version.searched(), version.shown.borrow());
    let result = match (version.explored.found.failures.is_empty(), version.goal) {
        (false, _) => "neither this failure nor a new one",
        (true, Goal::Failures) => "no failure",
        (true, Goal::DataRacesToo) => "no failure and no data race",
        (true, Goal::TimelyFailures) => "no failure, unless a thread stalls for 10 ms or more",
    };
    let first = format!(
        "Verified by atomfix: the patched source compiles without a new warning, and {} search of {} finds {result}.",
        if conclusion::is_complete(&version.runner, explored) { "a complete" } else { "an incomplete" },
        counted(explored.counts.schedules, "schedule"),
    );
    [vec![first], sentences(&shown)].concat().join(" ")
}

pub(super) fn sentences(shown: &Shown) -> Vec<String> {
    let of = |kind| shown.clients.iter().filter(move |client| client.kind == kind);
    let (others, mut all) = (of(ClientKind::OtherTest).count(), Vec::new());
    all.extend((others > 0).then(|| format!("It also passes {}.", counted(others, "other test"))));
    all.extend(of(ClientKind::Sequential).zip(of(ClientKind::Concurrent)).map(|(one, several)| {
        let sequential = counted(one.runs, "generated scenario");
        format!("It was compared with the original in {sequential} of {} on one thread, and {} on several.", one.name, several.runs)
    }));
    all.extend(of(ClientKind::Overlapped).map(|own| format!("It passes {} of overlapped calls.", counted(own.runs, "pair"))));
    all.extend(shown.left_out.iter().map(|what| format!("Not run: {}.", what.lines().next().unwrap_or_default())));
    all.push(match (shown.lines_run.len(), shown.lines_not_run.len()) {
        (0, 0) => "It adds no line with code in this program.".to_owned(),
        (_, 0) => "Every changed line with code in this program ran.".to_owned(),
        (run, not) => {
            format!(
                "Of {}, {run} ran; no test or scenario was seen to run {}.",
                counted(run + not, "changed line"),
                named(&shown.lines_not_run)
            )
        }
    });
    all.extend((!shown.lookalikes.is_empty()).then(|| format!("Similar code that it does not change: {}.", named(&shown.lookalikes))));
    all
}

fn named(lines: &[Line]) -> String {
    let more = (lines.len() > MOST_NAMED).then(|| format!("and {} more", lines.len() - MOST_NAMED));
    lines.iter().take(MOST_NAMED).map(Line::to_string).chain(more).collect::<Vec<_>>().join(", ")
}
