//! The output of `atomfix profile`.

use std::collections::BTreeMap;

use driver::profile::{Options, Profiled, Steps, Tally};
use driver::wording::{counted, not_covered, pasted, readable};
use inference::correlate::Candidates;
use model::ids::{FunctionId, NodeId, SiteKey};
use model::profile::Profile;
use model::program::{NodeKind, Program};
use model::wanted::Wanted;
use profiler::run::Statuses;

use super::Detail;

/// Prints how the runs ended and what was learned.
pub(crate) fn show(options: &Options, profiled: &Profiled, detail: Detail) {
    let Profiled { tally, program, .. } = profiled;
    println!("seed {}: {}", profiled.seed.0, tally.outcome());
    if profiled.statuses == Statuses::Undefined {
        println!("note: main returns nothing, so exit statuses say nothing and were not looked at");
    }
    print!("{}{}", failed_directed(tally, program), used_after_free(tally, program));
    let Ok(processes) = profiled.stored else { return };
    if detail == Detail::Full && !tally.complaint.is_empty() {
        println!("the last failing run wrote: {}", tally.complaint);
    }
    println!("{}", summary(&tally.profile, program));
    println!("{}", correlated(profiled.steps, &tally.watched));
    println!("The profile has {}. Next: atomfix infer {}", counted(processes, "process"), pasted(&options.program));
}

/// The result of the search for correlated variables.
fn correlated(steps: Steps, candidates: &Candidates) -> String {
    let counting = counted(steps.counting, "run");
    match (steps.watching, candidates.sets.len()) {
        (0, _) => format!("correlated sets: looked for in {counting}; run this again to watch what was found"),
        (watching, 0) => format!("correlated sets: looked for in {counting}, none found; {watching} more watched none"),
        (watching, sets) => {
            format!("correlated sets: looked for in {counting}; {} found and watched in {}", counted(sets, "set"), counted(watching, "run"))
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
    format!("note: threads were held back in {runs}, to see what no run had shown before; in the last one{orders}\n")
}

/// Where memory was used that another thread had freed, a line each.
fn used_after_free(tally: &Tally, program: &Program) -> String {
    let sites = program.sites();
    let line = |(&site, &count): (&SiteKey, &u32)| {
        let (place, processes) = (readable(&place_of(program, &sites, site)), counted(count, "process"));
        format!("note: memory was used that another thread had freed, at {place} in {processes}: nothing was learnt from there\n")
    };
    tally.used_after_free.iter().map(line).collect()
}

fn place_of(program: &Program, sites: &BTreeMap<SiteKey, (FunctionId, NodeId)>, site: SiteKey) -> String {
    sites.get(&site).map_or_else(|| site.to_string(), |&(function, node)| program.function(function).place_of(node))
}

/// What was learned, and how much of the program it covers.
fn summary(profile: &Profile, program: &Program) -> String {
    let evidence = profile.evidence();
    let accesses = program.functions.iter().flat_map(|function| &function.nodes).filter(|node| matches!(node.kind, NodeKind::Access(_)));
    let keys: Vec<_> = accesses.filter_map(|node| node.site).collect();
    let ran = keys.iter().filter(|site| evidence.sites.contains_key(site)).count();
    let shared = evidence.pairs.values().filter(|(pair, _)| pair.shared > 0).count();
    let mut text = format!(
        "{} recorded; {}, {shared} of them on memory that several threads use; {ran} of {} ran ({} %)",
        counted(evidence.runs, "process"),
        counted(evidence.pairs.len(), "pair"),
        counted(keys.len(), "access"),
        ran * 100 / keys.len().max(1)
    );
    for (why, names) in not_covered(&program.uncovered) {
        text.push_str(&format!("\nnot covered: {} ({why})", readable(&names)));
    }
    for (cause, count) in &evidence.dropped {
        text.push_str(&format!("\nnot recorded: {count} {cause}"));
    }
    text
}
