//! The output of `atomfix check`.

use driver::check::{Checked, CheckedBuild, Critical, Options};
use driver::wording::{about, counted, pasted};
use explorer::compare;
use explorer::target::found::ENDS;
use explorer::target::watch::Ending;
use model::report::{Estimate, FailureKind};

/// Prints the result of each build, and their comparison.
pub(crate) fn show(options: &Options, checked: &Checked) {
    for build in &checked.builds {
        show_build(options, build);
    }
    if let [before, after] = &checked.builds[..] {
        print!("\n{}", compare::table(&before.result, &after.result));
    }
}

fn certain(critical: &Critical, kind: FailureKind) -> String {
    match critical {
        Critical::Never => {
            let lasts = if kind == FailureKind::Livelock { ": it lasts as long as threads keep getting in each other's way" } else { "" };
            format!("never certain: random ends of its whole schedule come out well{lasts}")
        }
        Critical::Start => format!("certain from the start: so did {ENDS} random schedules end"),
        Critical::After { number, of, step } => {
            let variable = step.variable.as_ref().map_or_else(String::new, |variable| format!(" {variable}"));
            let place = step.position.as_ref().map_or_else(String::new, |place| format!(" at {place}"));
            format!("certain after step {number} of {of}, {} {}{variable}{place}: so did {ENDS} random ends", step.thread, step.operation)
        }
    }
}

fn show_build(options: &Options, CheckedBuild { result, diagnoses, explored }: &CheckedBuild) {
    let executions =
        if result.abandoned > 0 { format!(" (and {} abandoned as covered by others)", result.abandoned) } else { String::new() };
    let seen = if result.coverage.is_complete() && !result.complete { " of what is seen" } else { "" };
    println!(
        "{} ({}), {}: {}{executions}, covering {}{seen}",
        result.program,
        result.build,
        result.strategy,
        counted(result.schedules, "schedule"),
        result.coverage
    );
    let begun = explored.executions.max(1);
    println!(
        "  {:.2} s, {:.0} schedules a second, {:.1} steps a run, {}",
        result.seconds,
        result.schedules_per_second,
        per(explored.steps, begun),
        counted(explored.threads, "thread")
    );
    match result.estimate {
        // What has come to its end needs no estimate.
        Some(Estimate::Schedules(schedules)) if schedules > result.schedules => {
            println!("  {} schedules in all", about(schedules))
        }
        Some(Estimate::Unseen(unseen)) => println!("  {:.1} of 100 further schedules would be of a class not yet seen", 100.0 * unseen),
        Some(Estimate::Schedules(_)) | None => {}
    }
    for note in &result.notes {
        println!("  note: {note}");
    }
    if options.outcomes {
        for outcome in &result.outcomes {
            println!("  outcome: {} of {} schedules printed {:?}", outcome.count, result.schedules, outcome.text);
        }
    }
    if let Some(classes) = result.reads_from {
        println!("  {} by what each read reads from", counted(classes, "class"));
    }
    if result.failures.is_empty() {
        let nothing = explored.timed_out && result.schedules == 0;
        println!("  {}", if nothing { "nothing was found out: no schedule came to its end" } else { "no failure found" });
    }
    if options.kept {
        let what = if result.interleaved.is_empty() { "no schedule interleaves a pair that the plan keeps" } else { "interleaved pairs:" };
        println!("  {what}");
    }
    for sentence in &result.interleaved {
        println!("    {sentence}");
    }
    for ((failure, found), diagnosis) in result.failures.iter().zip(&explored.found.failures).zip(diagnoses) {
        println!("  failure: {}: {}", failure.kind, failure.message);
        let thread = found.thread.map(|thread| format!(", thread {thread}")).unwrap_or_default();
        let count = match failure.count {
            0 => "before more memory was found shared, and not since".to_owned(),
            // A process that was killed has not said the last.
            count if explored.ending != Ending::Ended => format!("in {count} of {} schedules at least", result.schedules),
            count => format!("in {count} of {} schedules", result.schedules),
        };
        println!("    at {}{thread}, {count}", failure.location);
        if let Some(critical) = &diagnosis.critical {
            println!("    {}", certain(critical, failure.kind));
        }
        for violation in &failure.violations {
            println!("    {violation}");
        }
        for detail in &diagnosis.details {
            println!("    {detail}");
        }
        println!("    atomfix replay {}", pasted(failure.schedule.as_ref()));
    }
}

#[expect(clippy::cast_precision_loss, reason = "an average for people")]
fn per(total: u64, count: u64) -> f64 {
    total as f64 / count as f64
}
