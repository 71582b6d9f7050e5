//! The output of `atomfix harden`.

pub(crate) mod package;
pub(super) mod run;

use driver::harden::{Hardened, Options, profiled_arguments};
use driver::infer::repaired_failures;
use driver::wording::{counted, pasted, readable};

use super::gains::{Limits, limit_lines};
use super::infer;
use super::paths::relative;
use super::summary::{Rank, Summary};

const RELEASED: &str = "note: to avoid a hang, an injected lock may be released once its holder has blocked another thread for 100 ms \
                        (inspect_ms), and steps back where that keeps happening (ATOMFIX_OPTIONS=log=FILE records that)";
const ENDS: &str =
    "note: each lock ends with its call, so a value that one call leaves for the next (such as an error code) can still change";

/// Adds what was inferred and injected.
pub(crate) fn show(out: &mut Summary, options: &Options, hardened: &Hardened, limits: &Limits) {
    let plan = &hardened.plan;
    if let Some(inferred) = &hardened.inferred {
        infer::show_unrepaired(out, &options.infer);
        let mut failures = repaired_failures(&options.infer.program, inferred);
        if hardened.tried.as_ref().is_some_and(|tried| run::puts_repairs_in_doubt(tried, plan)) {
            out.extend(
                Rank::Warning,
                failures.drain(..).map(|failure| format!("not confirmed by a run of the file (see below): {failure}")),
            );
        }
        infer::show_plan(out, &failures, inferred, plan, limits);
    } else {
        out.extend(Rank::Warning, limit_lines(plan, limits).iter().map(|line| readable(line)));
    }
    let has_repair = inference::limits::locking_repairs(plan).next().is_some();
    let has_guard = plan.locks.iter().any(|lock| lock.evidence.iter().copied().any(model::evidence::Evidence::is_of_guard));
    out.extend(
        Rank::Verbose,
        has_repair.then_some(RELEASED).into_iter().chain((hardened.is_library && (has_guard || has_repair)).then_some(ENDS)),
    );
    for (n, overhead) in hardened.measured.iter().enumerate() {
        let verdict = match (
            hardened.inferred.as_ref().is_some_and(|inferred| overhead.worst() <= inferred.max_overhead),
            n + 1 == hardened.measured.len(),
        ) {
            (true, _) => "within the budget",
            (false, false) => "over the budget, so precautions now pause sooner",
            (false, true) => "still over the budget; repairs are always on",
        };
        let rank = if n + 1 == hardened.measured.len() { Rank::Result } else { Rank::Remark };
        out.add(rank, format!("measured overhead: {:.1}% wall, {:.1}% CPU: {verdict}", overhead.wall, overhead.cpu));
    }
    out.add(Rank::Verbose, format!("{} injected", counted(hardened.operations, "operation")));
    out.add(Rank::Verbose, format!("certificate {}: {}", hardened.certificate_hash, hardened.certificate_path.display()));
    let mut tried = hardened.tried.iter().flat_map(|tried| run::lines(tried, plan));
    let locks = counted(plan.locks.iter().filter(|lock| lock.enabled).count(), "lock");
    out.add(
        Rank::Result,
        [format!("{}: {locks}", options.output.display())].into_iter().chain(tried.next()).collect::<Vec<_>>().join("; "),
    );
    out.extend(Rank::Warning, tried);
    let libraries = hardened.unhardened.iter().map(|library| relative(&pasted(library)));
    out.extend(Rank::Warning, libraries.map(|library| format!("note: harden each library separately: atomfix harden {library} -o OUT")));
    // A library, or a program that a command starts, cannot be searched by itself.
    let next = match profiled_arguments(&options.infer.program).filter(|_| !hardened.is_library) {
        Some(arguments) => {
            let words: String = arguments.iter().map(|word| format!(" {}", pasted(word.as_ref()))).collect();
            format!("check {} --timeout 60{}{words}", pasted(&options.output), if words.is_empty() { "" } else { " --" })
        }
        None => format!("report {} -o report.html", pasted(&options.output)),
    };
    out.add(Rank::Result, format!("Next: atomfix {next}"));
}
