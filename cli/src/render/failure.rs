//! One failure that `check` found: what and where, the interleaving behind it, and how to replay it.

use driver::check::{CheckedBuild, Critical, Interleaving, Step, Unprotected};
use driver::wording::pasted;
use explorer::protocol::found::ENDS;
use explorer::protocol::habits::Feature;
use explorer::runner::watch::Ending;
use model::report::{Build, Failure, FailureKind};

use super::Detail;
use super::excerpt::excerpt;

/// Lines about waiting threads in the brief form.
const DETAILS_SHOWN: usize = 6;

/// The failure with this index, in three lines.
pub(super) fn short(build: &CheckedBuild, index: usize) -> String {
    heading(build, index) + &replay(&build.result.failures[index])
}

/// The failure with this index, with its source and causes.
pub(super) fn long(build: &CheckedBuild, index: usize, detail: Detail) -> String {
    explained(build, index, detail) + &replay(&build.result.failures[index])
}

/// The same, without the command that replays it.
pub(super) fn explained(build: &CheckedBuild, index: usize, detail: Detail) -> String {
    let (failure, diagnosis) = (&build.result.failures[index], &build.diagnoses[index]);
    let pairs = diagnosis.interleavings.as_deref().unwrap_or_default();
    let mut labels = vec![(diagnosis.location.as_str(), place_label(failure.kind).to_owned())];
    for (number, step) in (1..).zip(pairs.iter().take(1).flat_map(|pair| [&pair.first, &pair.remote, &pair.second])) {
        labels.extend(step.position.as_deref().map(|position| (position, format!("({number}) {}", action(step)))));
    }
    let mut lines: Vec<String> = diagnosis.details.iter().take(detail.room(DETAILS_SHOWN)).cloned().collect();
    if lines.len() < diagnosis.details.len() {
        lines.push(format!("... and {} more (-v shows all)", diagnosis.details.len() - lines.len()));
    }
    let is_hardened = build.result.build == Build::Hardened;
    for pair in pairs.iter().take(detail.room(if is_hardened { 2 } else { 1 })) {
        lines.push(interleaved(pair));
        lines.extend(pair.unprotected.as_ref().map(|why| format!("  not protected: {}", unprotected(why))));
    }
    if is_hardened && pairs.is_empty() && !build.explored.has(Feature::C11) {
        lines.push(match diagnosis.interleavings {
            Some(_) => "no interleaved pair on one variable: this may be an order violation, or involve several variables".to_owned(),
            None => "hardening does not repair this kind of failure".to_owned(),
        });
    }
    if detail == Detail::Full {
        lines.extend(failure.violations.iter().map(|violation| format!("profile: {violation}")));
    }
    lines.extend(diagnosis.critical.as_ref().map(critical));
    let lines: String = lines.iter().map(|line| format!("  {line}\n")).collect();
    heading(build, index) + &excerpt(&build.files, &labels) + &lines
}

/// What the place of a failure is. That of an exit status is the call of `exit`, or the last access before `main` returns.
pub(super) fn place_label(kind: FailureKind) -> &'static str {
    if kind == FailureKind::ExitStatus { "last known place before the program ends" } else { "fails here" }
}

fn heading(CheckedBuild { result, explored, diagnoses, .. }: &CheckedBuild, index: usize) -> String {
    let failure = &result.failures[index];
    let thread = explored.found.failures[index].thread.map(|thread| format!(", thread {thread}")).unwrap_or_default();
    let count = match failure.count {
        0 => "found before the search restarted to track newly shared memory".to_owned(),
        // A killed process has not reported its final counts.
        count if explored.ending != Ending::Ended => format!("in at least {count} of {} schedules", result.schedules),
        count => format!("in {count} of {} schedules", result.schedules),
    };
    format!("failure: {}: {}\n  at {}{thread}, {count}\n", failure.kind, failure.message, diagnoses[index].location)
}

fn replay(failure: &Failure) -> String {
    let input = std::fs::read_link("/proc/self/fd/0").ok().filter(|path| path.is_file());
    let input = input.map(|path| format!(" < {}", pasted(&path))).unwrap_or_default();
    format!("  to reproduce: atomfix replay {}{input}\n", pasted(failure.schedule.as_ref()))
}

/// `t1 reads counter`.
fn action(step: &Step) -> String {
    let (thread, operation) = (step.actor(), step.operation.trim_start_matches("atomic-"));
    if operation.starts_with("acquire-") {
        return format!("{thread} takes an injected lock");
    }
    let is_verb = matches!(
        operation,
        "read"
            | "write"
            | "update"
            | "free"
            | "delete"
            | "lock"
            | "unlock"
            | "signal"
            | "start"
            | "exit"
            | "run"
            | "yield"
            | "select"
            | "proceed"
    );
    match (&step.variable, is_verb) {
        (Some(variable), true) => format!("{thread} {operation}s {variable}"),
        (Some(variable), false) => format!("{thread} does {operation} on {variable}"),
        (None, true) => format!("{thread} {operation}s"),
        (None, false) => format!("{thread} does {operation}"),
    }
}

fn place(step: &Step) -> String {
    step.position.as_ref().map(|position| format!(" at {position}")).unwrap_or_default()
}

pub(super) fn interleaved(Interleaving { first, remote, second, .. }: &Interleaving) -> String {
    let [one, other] = [first, second].map(|step| format!("{}{}", step.operation, place(step)));
    format!("interleaved pair: {}{} between {}'s {one} and {other}", action(remote), place(remote), first.actor())
}

fn unprotected(why: &Unprotected) -> String {
    match why {
        Unprotected::Disabled(lock) => format!("{lock} is disabled in the plan"),
        Unprotected::Released(lock, cause) => format!("{lock} covers the pair, but was lost during the search: {}", cause.story()),
        Unprotected::Refused(why) => format!("the plan refused this pair: {why}"),
        Unprotected::Excepted(lock, wait) => format!("{lock} is not held on paths through {wait}"),
        Unprotected::NotExcluded(lock) => format!("{lock} covers the pair, but does not exclude this remote access"),
        Unprotected::LearnedAsLegal => "passing runs interleaved this pair too; profile with tests that detect the wrong result".to_owned(),
        Unprotected::NotPlanned => "the pair is in the profile but not in the plan; see `atomfix infer --explain FILE:LINE`".to_owned(),
        Unprotected::InLibrary => {
            "the pair is inside the C++ library; run `atomfix infer --explain FILE:LINE` on the calling line".to_owned()
        }
        Unprotected::NeverObserved => "the pair was never observed in the profile; profile a test that runs this code".to_owned(),
        Unprotected::NoProfile => {
            "the plan does not list this pair, and the program has no profile of its own; a library's locks never span two calls".to_owned()
        }
    }
}

fn critical(critical: &Critical) -> String {
    match critical {
        Critical::Never => "no critical step: some random continuations of this schedule pass".to_owned(),
        Critical::Start => format!("no critical step: {ENDS} of {ENDS} random schedules failed too"),
        Critical::After { number, of, step } => {
            format!("critical step {number} of {of}: {}{} ({ENDS} of {ENDS} random continuations failed)", action(step), place(step))
        }
    }
}
