//! The output of `atomfix profile`.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::PathBuf;

use driver::profile::{Done, Experiments, Forced, Options, Positions, Profiled, Steps, Tally, concerned};
use driver::wording::{counted, not_covered, pasted, readable};
use inference::paper::correlate::Candidates;
use model::ids::SiteKey;
use model::observation::Observations;
use model::operation::is_standard_library;
use model::pair::Atomicity;
use model::program::{NodeKind, Program};
use model::recording::Drop;
use model::wanted::Wanted;
use profiler::run::Statuses;

use super::Detail;
use super::infer::{repair_lines, unrepaired_line};
use super::paths::relative;
use super::summary::{Rank, Summary};

/// Unrecorded events that are worth a line without `-v`.
const LOSSES: [Drop; 4] = [Drop::TableFull, Drop::OutOfMemory, Drop::TooDeep, Drop::TooManyThreads];

/// Prints how the runs ended and what was learned.
pub(crate) fn show(options: &Options, profiled: &Profiled, done: &Done, detail: Detail) {
    let (Profiled { tally, program, .. }, out) = (profiled, &mut Summary::new(detail));
    out.add(Rank::Result, format!("seed {}: {}", profiled.seed.0, tally.outcome()));
    out.extend(
        Rank::Warning,
        (profiled.statuses == Statuses::Undefined).then_some("note: main returns void, so exit statuses were ignored"),
    );
    if tally.shut_down > 0 {
        out.add(Rank::Remark, format!("note: {} shut down, which passes unless the program crashes", counted(tally.shut_down, "run")));
    }
    if tally.left_out > 0 {
        let processes = counted(tally.left_out, "process");
        out.add(Rank::Remark, format!("note: left out {processes} of the failed runs that did not exit with 0, and kept the others"));
    }
    out.extend(Rank::Warning, [failed_directed(tally, program), used_after_free(tally, program)]);
    let Ok(processes) = profiled.stored else { return };
    out.extend(Rank::Verbose, (!tally.complaint.is_empty()).then(|| format!("the last failing run wrote: {}", tally.complaint)));
    show_coverage(out, &tally.observations, program);
    let adequacy = match &done.overlapped {
        _ if options.paper => correlated(profiled.steps, &tally.watched),
        Some(overlapped) if tally.conflicting.is_empty() && overlapped.counts.pairs + overlapped.counts.undecided > 0 => {
            "no test runs this code concurrently".to_owned()
        }
        _ => adequacy(tally),
    };
    out.add(Rank::Entry, adequacy);
    out.extend(Rank::Remark, profiled.libraries.iter().map(|library| format!("recorded library: {}", relative(&pasted(library)))));
    out.extend(Rank::Warning, done.skipped.iter().map(|why| format!("note: no schedules are searched and no calls are overlapped {why}")));
    done.experiments.iter().for_each(|experiments| show_experiments(out, options, experiments));
    done.recorded.iter().for_each(|recorded| super::recorded::show(out, recorded));
    done.forced.iter().for_each(|forced| show_forced(out, forced));
    done.overlapped.iter().for_each(|overlapped| super::overlapped::show(out, overlapped));
    let named = |file: &PathBuf| if *file == options.program { pasted(file) } else { relative(&pasted(file)) };
    let files = if options.tree { vec!["PROGRAM_OR_LIBRARY".to_owned()] } else { concerned(options, profiled).iter().map(named).collect() };
    let commands: Vec<String> = files.iter().map(|file| format!("atomfix harden {file} -o OUT")).collect();
    out.add(Rank::Result, format!("The profile has {}. Next: {}", counted(processes, "process"), commands.join("\nThen: ")));
}

fn show_experiments(out: &mut Summary, options: &Options, experiments: &Experiments) {
    let verdict = match experiments {
        Experiments { schedules: 0, failed: false, .. } => {
            "the test is too long to explore; run `atomfix fix` with a shorter one".to_owned()
        }
        Experiments { schedules, failed: false, .. } => format!("no failure in {}", counted(*schedules, "forced schedule")),
        Experiments { left, sampled, unverified, .. } if left.is_empty() && unverified.is_empty() => {
            let sample = sampled.map(|count| format!(" in a sample of {}; `check` searches further", counted(count, "schedule")));
            format!("a forced interleaving fails the test, and the repairs exclude it{}", sample.unwrap_or_default())
        }
        Experiments { .. } => "a forced interleaving fails the test".to_owned(),
    };
    out.add(Rank::Result, format!("experiments: {verdict}"));
    let Experiments { unreached, pairs, timed_out, added, unverified, left, .. } = experiments;
    let missed = format!("  {unreached} of {} not reached: a bug there may get only a precaution", counted(*pairs, "pair"));
    out.extend(Rank::Remark, (*unreached > 0).then_some(missed));
    out.extend(Rank::Remark, timed_out.then_some("  a search hit its time limit, so another profile may give other repairs"));
    out.extend(Rank::Entry, repair_lines(added, unverified));
    out.extend(Rank::Warning, left.iter().map(|failure| unrepaired_line(failure, &options.program)));
}

fn show_forced(out: &mut Summary, forced: &Forced) {
    if forced.places == 0 {
        out.add(Rank::Result, "experiments: no interleaving was forced on real threads, since the command runs too long");
        return out.add(Rank::Warning, "  help: also profile a part of the tests that takes under 30 s");
    }
    let verdict = if forced.implicated.is_empty() { "no pair fails the command" } else { "a forced interleaving fails the command" };
    let (places, runs) = (counted(forced.places, "place"), counted(forced.runs, "run"));
    out.add(Rank::Result, format!("experiments: {verdict} (threads were interleaved at {} of {places}, in {runs})", forced.interleaved));
    let unfinished = counted(forced.unfinished, "place");
    let missed = format!("  the time ran out while {unfinished} still needed more attempts, so a bug there may be missed");
    out.extend(Rank::Remark, (forced.unfinished > 0).then_some(missed));
    out.extend(Rank::Entry, forced.implicated.iter().map(|(pair, ending)| format!("  repair: {pair}, against a failure ({ending})")));
    out.extend(Rank::Warning, forced.left.iter().map(|failure| format!("  not repaired: {failure}")));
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
    let positions = Positions::new(program);
    let place = |site| readable(&positions.of(site));
    let line = |order: &Wanted| format!("\n  {} just before {} in another thread", place(order.between), place(order.second));
    let orders: String = tally.failed_orders.iter().map(line).collect();
    let runs = counted(tally.failed_directed, "failed run");
    format!("note: --directed forced new interleavings in {runs}; in the last one:{orders}\n")
}

/// Where memory was used that another thread had freed, a line each.
fn used_after_free(tally: &Tally, program: &Program) -> String {
    let positions = Positions::new(program);
    let line = |(&site, &count): (&SiteKey, &u32)| {
        let (place, processes) = (readable(&positions.of(site)), counted(count, "process"));
        format!("note: use after free at {place} in {processes}, counted as failed\n")
    };
    tally.used_after_free.iter().map(line).collect()
}

/// What was learned, and how much of the program it covers.
fn show_coverage(out: &mut Summary, profile: &Observations, program: &Program) {
    let (mut sites, mut pairs, mut dropped) = (HashSet::<&SiteKey>::new(), HashMap::new(), BTreeMap::new());
    for (_, run) in profile.passing() {
        sites.extend(run.sites.keys());
        run.pairs.iter().for_each(|(key, pair)| *pairs.entry(key).or_insert(false) |= pair.shared > 0);
        run.dropped.iter().for_each(|(cause, count)| *dropped.entry(cause.clone()).or_insert(0) += count);
    }
    let accesses = program
        .functions
        .iter()
        .filter(|function| !is_standard_library(&function.name))
        .flat_map(|function| &function.nodes)
        .filter(|node| matches!(node.kind, NodeKind::Access(_)));
    let keys: Vec<_> = accesses.filter_map(|node| node.site).collect();
    let ran = keys.iter().filter(|site| sites.contains(site)).count();
    let shared = pairs.values().filter(|&&is_shared| is_shared).count();
    let counts = format!(
        "{} recorded; {}, {shared} on shared memory; {ran} of {} executed ({}%)",
        counted(profile.passing().count(), "process"),
        counted(pairs.len(), "pair"),
        counted(keys.len(), "access"),
        ran * 100 / keys.len().max(1)
    );
    out.add(Rank::Verbose, counts);
    out.extend(
        Rank::Remark,
        not_covered(&program.uncovered).iter().map(|(why, names)| format!("not covered: {} ({why})", readable(names))),
    );
    for (cause, count) in dropped {
        out.add(
            if LOSSES.iter().any(|loss| loss.text() == cause) { Rank::Warning } else { Rank::Verbose },
            format!("not recorded: {count} {cause}"),
        );
    }
}
