//! The output of `atomfix harden`.

pub(crate) mod package;

use driver::harden::{Hardened, Options, profiled_arguments};
use driver::infer::repaired_failures;
use driver::wording::{counted, pasted, readable};

use super::gains::{Limits, limit_lines};
use super::paths::relative;
use super::{Detail, hardened_run, infer};

/// Prints what was inferred and injected.
pub(crate) fn show(options: &Options, hardened: &Hardened, limits: &Limits, detail: Detail) {
    let plan = &hardened.plan;
    if let Some(inferred) = &hardened.inferred {
        infer::show_unrepaired(&options.infer);
        let mut failures = repaired_failures(&options.infer.program, inferred);
        if hardened.tried.as_ref().is_some_and(|tried| hardened_run::puts_repairs_in_doubt(tried, plan)) {
            failures.drain(..).for_each(|failure| println!("not confirmed by a run of the file (see below): {failure}"));
        }
        print!("{}", infer::summary(&failures, inferred, plan, limits, detail));
    } else {
        limit_lines(plan, limits).iter().for_each(|line| println!("{}", readable(line)));
    }
    if inference::limits::locking_repairs(plan).next().is_some() {
        println!(
            "note: to avoid a hang, an injected lock may be released once its holder has blocked another thread for 100 ms (inspect_ms), and steps back where that keeps happening (ATOMFIX_OPTIONS=log=FILE records that)"
        );
    }
    let has_guard = plan.locks.iter().any(|lock| lock.evidence.iter().copied().any(model::evidence::Evidence::is_of_guard));
    if hardened.is_library && (has_guard || inference::limits::locking_repairs(plan).next().is_some()) {
        println!(
            "note: each lock ends with its call, so a value that one call leaves for the next (such as an error code) can still change"
        );
    }
    for (n, overhead) in hardened.measured.iter().enumerate() {
        let verdict = match (
            hardened.inferred.as_ref().is_some_and(|inferred| overhead.worst() <= inferred.max_overhead),
            n + 1 == hardened.measured.len(),
        ) {
            (true, _) => "within the budget",
            (false, false) => "over the budget, so precautions now pause sooner",
            (false, true) => "still over the budget; repairs are always on",
        };
        println!("measured overhead: {:.1}% wall, {:.1}% CPU: {verdict}", overhead.wall, overhead.cpu);
    }
    let enabled = plan.locks.iter().filter(|lock| lock.enabled).count();
    let (locks, operations) = (counted(enabled, "lock"), counted(hardened.operations, "operation"));
    println!("{}: {locks}, {operations} injected", options.output.display());
    println!("certificate {}: {}", hardened.certificate_hash, hardened.certificate_path.display());
    hardened.tried.iter().flat_map(|tried| hardened_run::lines(tried, plan)).for_each(|line| println!("{line}"));
    for library in &hardened.unhardened {
        println!("note: harden each library separately: atomfix harden {} -o OUT", relative(&pasted(library)));
    }
    // A library, or a program that a command starts, cannot be searched by itself.
    match profiled_arguments(&options.infer.program).filter(|_| !hardened.is_library) {
        Some(arguments) => {
            let words: String = arguments.iter().map(|word| format!(" {}", pasted(word.as_ref()))).collect();
            println!("Next: atomfix check {} --timeout 60{}{words}", pasted(&options.output), if words.is_empty() { "" } else { " --" });
        }
        None => println!("Next: atomfix report {} -o report.html", pasted(&options.output)),
    }
}
