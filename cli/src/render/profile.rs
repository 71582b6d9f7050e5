//! The output of `atomfix profile`.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::PathBuf;

use driver::profile::{Experiments, Forced, Options, Overlapped, Positions, Profiled, Recorded, Steps, Tally, concerned};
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
use super::paths::relative;

/// Unrecorded events that are worth a line without `-v`.
const LOSSES: [Drop; 4] = [Drop::TableFull, Drop::OutOfMemory, Drop::TooDeep, Drop::TooManyThreads];

/// The experiments that followed the runs.
#[derive(Default)]
pub(crate) struct Done {
    /// On a program that ran directly.
    pub(crate) experiments: Option<Experiments>,
    /// On the real threads of a command.
    pub(crate) forced: Option<Forced>,
    /// On the processes of a command, one by one.
    pub(crate) recorded: Option<Recorded>,
    /// On the tests' own calls.
    pub(crate) overlapped: Option<Overlapped>,
    /// Why there were none, though the user has not turned them off.
    pub(crate) skipped: Option<String>,
}

impl Done {
    /// The failures that they found and did not repair; `None` if there were no experiments.
    pub(crate) fn unrepaired(&self) -> Option<Vec<&String>> {
        let lists = [
            self.experiments.as_ref().map(|done| &done.left[..]),
            self.forced.as_ref().map(|done| done.left.as_slice()),
            self.recorded.as_ref().map(|done| &done.repaired.left[..]),
            self.overlapped.as_ref().map(|done| &done.left[..]),
        ];
        lists.iter().any(Option::is_some).then(|| lists.into_iter().flatten().flatten().collect())
    }

    /// What they did not finish, a sentence each.
    pub(crate) fn cut_short(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.skipped.iter().map(|why| format!("no schedules were searched {why}")));
        let mut add = |count: usize, noun: &str, what: &str| all.extend((count > 0).then(|| format!("{} {what}", counted(count, noun))));
        if let Some(done) = &self.experiments {
            add(usize::from(done.timed_out || done.schedules == 0 && !done.failed), "search", "of schedules ran out of time");
            add(done.unreached, "pair", "of accesses could not be interleaved");
        }
        self.forced.iter().for_each(|done| add(done.unfinished, "place", "needed more attempts to interleave real threads"));
        if let Some(done) = &self.recorded {
            add(done.unexplored.values().map(Vec::len).sum(), "process", "with shared data could not be explored");
        }
        if let Some(done) = &self.overlapped {
            add(done.counts.undecided, "pair", "of overlapped calls stayed undecided");
            add(done.cut.len() + done.skipped.values().map(Vec::len).sum::<usize>(), "test", "could not be traced to the end");
        }
        all
    }
}

/// Prints how the runs ended and what was learned.
pub(crate) fn show(options: &Options, profiled: &Profiled, done: &Done, detail: Detail) {
    let Profiled { tally, program, .. } = profiled;
    println!("seed {}: {}", profiled.seed.0, tally.outcome());
    if profiled.statuses == Statuses::Undefined {
        println!("note: main returns void, so exit statuses were ignored");
    }
    if tally.shut_down > 0 {
        println!("note: {} shut down, which passes unless the program crashes", counted(tally.shut_down, "run"));
    }
    if tally.left_out > 0 {
        println!("note: left out {} of the failed runs that did not exit with 0, and kept the others", counted(tally.left_out, "process"));
    }
    print!("{}{}", failed_directed(tally, program), used_after_free(tally, program));
    let Ok(processes) = profiled.stored else { return };
    if detail == Detail::Full && !tally.complaint.is_empty() {
        println!("the last failing run wrote: {}", tally.complaint);
    }
    println!("{}", summary(&tally.observations, program, detail));
    match &done.overlapped {
        _ if options.paper => println!("{}", correlated(profiled.steps, &tally.watched)),
        Some(overlapped) if tally.conflicting.is_empty() && overlapped.counts.pairs + overlapped.counts.undecided > 0 => {
            println!("no test runs this code concurrently")
        }
        _ => println!("{}", adequacy(tally)),
    }
    for library in &profiled.libraries {
        println!("recorded library: {}", relative(&pasted(library)));
    }
    done.skipped.iter().for_each(|why| println!("note: no schedules are searched and no calls are overlapped {why}"));
    done.experiments.iter().for_each(|experiments| show_experiments(options, experiments));
    done.forced.iter().for_each(show_forced);
    done.recorded.iter().for_each(|recorded| super::recorded::show(recorded, detail));
    done.overlapped.iter().for_each(|overlapped| super::overlapped::show(overlapped, detail));
    let named = |file: &PathBuf| if *file == options.program { pasted(file) } else { relative(&pasted(file)) };
    let files = if options.tree { vec!["PROGRAM_OR_LIBRARY".to_owned()] } else { concerned(options, profiled).iter().map(named).collect() };
    let commands: Vec<String> = files.iter().map(|file| format!("atomfix harden {file} -o OUT")).collect();
    println!("The profile has {}. Next: {}", counted(processes, "process"), commands.join("\nThen: "));
}

fn show_experiments(options: &Options, experiments: &Experiments) {
    let verdict = match experiments {
        Experiments { schedules: 0, failed: false, .. } => {
            "the test is too long to explore; run `atomfix fix` with a shorter one".to_owned()
        }
        Experiments { schedules, failed: false, .. } => format!("no failure in {}", counted(*schedules, "forced schedule")),
        Experiments { left, sampled, .. } if left.is_empty() => {
            let sample = sampled.map(|count| format!(" in a sample of {}; `check` searches further", counted(count, "schedule")));
            format!("a forced interleaving fails the test, and the repairs exclude it{}", sample.unwrap_or_default())
        }
        Experiments { .. } => "a forced interleaving fails the test".to_owned(),
    };
    println!("experiments: {verdict}");
    if experiments.unreached > 0 {
        let pairs = counted(experiments.pairs, "pair");
        println!("  {} of {pairs} not reached: a bug there may get only a precaution", experiments.unreached);
    }
    if experiments.timed_out {
        println!("  a search hit its time limit, so another profile may give other repairs");
    }
    for added in &experiments.added {
        println!("  repair: {}, against {}", added.summary, added.failure);
    }
    for failure in &experiments.left {
        println!("  not repaired: {failure}; try `atomfix fix {} -o OUT`", pasted(&options.program));
    }
}

fn show_forced(forced: &Forced) {
    if forced.places == 0 {
        println!("experiments: no interleaving was forced on real threads, since the command runs too long");
        println!("  help: also profile a part of the tests that takes under 30 s");
        return;
    }
    let verdict = if forced.implicated.is_empty() { "no pair fails the command" } else { "a forced interleaving fails the command" };
    let (places, runs) = (counted(forced.places, "place"), counted(forced.runs, "run"));
    println!("experiments: {verdict} (threads were interleaved at {} of {places}, in {runs})", forced.interleaved);
    if forced.unfinished > 0 {
        println!(
            "  the time ran out while {} still needed more attempts, so a bug there may be missed",
            counted(forced.unfinished, "place")
        );
    }
    for (pair, ending) in &forced.implicated {
        println!("  repair: {pair}, against a failure ({ending})");
    }
    forced.left.iter().for_each(|failure| println!("  not repaired: {failure}"));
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
fn summary(profile: &Observations, program: &Program, detail: Detail) -> String {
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
    let mut text = format!(
        "{} recorded; {}, {shared} on shared memory; {ran} of {} executed ({}%)",
        counted(profile.passing().count(), "process"),
        counted(pairs.len(), "pair"),
        counted(keys.len(), "access"),
        ran * 100 / keys.len().max(1)
    );
    for (why, names) in not_covered(&program.uncovered) {
        text.push_str(&format!("\nnot covered: {} ({why})", readable(&names)));
    }
    for (cause, count) in dropped.iter().filter(|(cause, _)| detail == Detail::Full || LOSSES.iter().any(|loss| loss.text() == *cause)) {
        text.push_str(&format!("\nnot recorded: {count} {cause}"));
    }
    text
}
