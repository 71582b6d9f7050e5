//! The output of `atomfix profile`.

use std::collections::BTreeMap;

use driver::profile::{Options, Profiled, Steps, Tally};
use driver::wording::{counted, not_covered, pasted, readable};
use inference::correlate::Candidates;
use model::ids::{FunctionId, NodeId, SiteKey};
use model::operation::is_standard_library;
use model::pair::Atomicity;
use model::profile::Profile;
use model::program::{NodeKind, Program};
use model::recording::Drop;
use model::wanted::Wanted;
use profiler::run::Statuses;

use super::Detail;

/// Unrecorded events that are worth a line without `-v`.
const LOSSES: [Drop; 4] = [Drop::TableFull, Drop::OutOfMemory, Drop::TooDeep, Drop::TooManyThreads];

/// Prints how the runs ended and what was learned.
pub(crate) fn show(options: &Options, profiled: &Profiled, detail: Detail) {
    let Profiled { tally, program, .. } = profiled;
    println!("seed {}: {}", profiled.seed.0, tally.outcome());
    if profiled.statuses == Statuses::Undefined {
        println!("note: main returns void, so exit statuses were ignored");
    }
    print!("{}{}", failed_directed(tally, program), used_after_free(tally, program));
    let Ok(processes) = profiled.stored else { return };
    if detail == Detail::Full && !tally.complaint.is_empty() {
        println!("the last failing run wrote: {}", tally.complaint);
    }
    println!("{}", summary(&tally.observations.profile(), program, detail));
    println!("{}", if options.paper { correlated(profiled.steps, &tally.watched) } else { adequacy(tally) });
    println!("The profile has {}. Next: atomfix infer {}", counted(processes, "process"), pasted(&options.program));
}

/// Whether the workload made threads meet, and whether more runs of it would teach more.
fn adequacy(tally: &Tally) -> String {
    if tally.conflicting.is_empty() {
        return "warning: no two threads made conflicting accesses concurrently; profile a workload in which they share data".to_owned();
    }
    let convergence = match tally.has_converged() {
        Some(true) => "the profile has converged",
        Some(false) => "the last runs still found new ones, so more runs will protect more",
        None => "too few runs to tell whether the profile has converged",
    };
    let mut pairs = tally.observations.runs.values().flat_map(|observed| observed.run.pairs.values());
    let overlap = match pairs.any(|pair| pair.atomicity != Atomicity::Exclusive) {
        true => "",
        false => "\nnote: threads never overlapped on shared data, so no run shows which interleavings are harmless",
    };
    format!("{}; {convergence}{overlap}", counted(tally.conflicting.len(), "conflicting access"))
}

/// The result of the search for correlated variables.
fn correlated(steps: Steps, candidates: &Candidates) -> String {
    let counting = counted(steps.counting, "run");
    match (steps.watching, candidates.sets.len()) {
        (0, _) => format!("correlated variables: {counting} analyzed; run this again to track them"),
        (_, 0) => format!("no correlated variables found ({counting} analyzed)"),
        (watching, sets) => {
            format!("correlated variables: {counting} analyzed; {} found and tracked in {}", counted(sets, "set"), counted(watching, "run"))
        }
    }
}

/// What runs failed of that were held to orders which no passing run has shown: that is what profiling is to keep out, and no cause for alarm.
fn failed_directed(tally: &Tally, program: &Program) -> String {
    if tally.failed_directed == 0 {
        return String::new();
    }
    let sites = program.sites();
    let place = |site| readable(&place_of(program, &sites, site));
    let line = |order: &Wanted| format!("\n  {} just before {} in another thread", place(order.between), place(order.second));
    let orders: String = tally.failed_orders.iter().map(line).collect();
    let runs = counted(tally.failed_directed, "failed run");
    format!("note: --directed forced new interleavings in {runs}; in the last one:{orders}\n")
}

/// Where memory was used that another thread had freed, a line each.
fn used_after_free(tally: &Tally, program: &Program) -> String {
    let sites = program.sites();
    let line = |(&site, &count): (&SiteKey, &u32)| {
        let (place, processes) = (readable(&place_of(program, &sites, site)), counted(count, "process"));
        format!("note: use after free at {place} in {processes}, counted as failed\n")
    };
    tally.used_after_free.iter().map(line).collect()
}

fn place_of(program: &Program, sites: &BTreeMap<SiteKey, (FunctionId, NodeId)>, site: SiteKey) -> String {
    sites.get(&site).map_or_else(|| site.to_string(), |&(function, node)| program.function(function).place_of(node))
}

/// What was learned, and how much of the program it covers.
fn summary(profile: &Profile, program: &Program, detail: Detail) -> String {
    let evidence = profile.evidence();
    let accesses = program
        .functions
        .iter()
        .filter(|function| !is_standard_library(&function.name))
        .flat_map(|function| &function.nodes)
        .filter(|node| matches!(node.kind, NodeKind::Access(_)));
    let keys: Vec<_> = accesses.filter_map(|node| node.site).collect();
    let ran = keys.iter().filter(|site| evidence.sites.contains_key(site)).count();
    let shared = evidence.pairs.values().filter(|(pair, _)| pair.shared > 0).count();
    let mut text = format!(
        "{} recorded; {}, {shared} on shared memory; {ran} of {} executed ({}%)",
        counted(evidence.runs, "process"),
        counted(evidence.pairs.len(), "pair"),
        counted(keys.len(), "access"),
        ran * 100 / keys.len().max(1)
    );
    for (why, names) in not_covered(&program.uncovered) {
        text.push_str(&format!("\nnot covered: {} ({why})", readable(&names)));
    }
    for (cause, count) in
        evidence.dropped.iter().filter(|(cause, _)| detail == Detail::Full || LOSSES.iter().any(|loss| loss.text() == *cause))
    {
        text.push_str(&format!("\nnot recorded: {count} {cause}"));
    }
    text
}
