//! The output of `atomfix infer`.

use std::cmp::Reverse;

use driver::infer::{Options, Planned};
use driver::wording::{counted, pasted, readable};
use inference::Inferred;
use model::pair::Atomicity;
use model::plan::{Lock, Plan, Refused};

use super::Detail;

/// What an accepted plan may claim.
pub(crate) const CHECKED: &str = "checked: every pair is covered, every way out releases, and no cycle of waits has part in these locks";

/// Locks that a summary shows in full.
const LOCKS_SHOWN: usize = 12;

/// Pairs of one lock that it shows.
const PAIRS_SHOWN: usize = 3;

/// Refused pairs that it shows.
const REFUSALS_SHOWN: usize = 6;

/// Prints the plan's summary; in full, its statistics too.
pub(crate) fn show(options: &Options, planned: &Planned, detail: Detail) {
    let inferred = &planned.inferred;
    print!("{}", summary(inferred));
    if inferred.certificate.checked {
        println!("{CHECKED} ({})", planned.certificate_path.display());
    }
    if detail == Detail::Full {
        print!("\n{}", readable(&inferred.statistics.to_string()));
    }
    let hardened = format!("{}.hard", options.program.display());
    println!(
        "\nThe plan is in {}. Next: atomfix harden {} -o {}",
        planned.plan_path.display(),
        pasted(&options.program),
        pasted(hardened.as_ref())
    );
}

/// What was inferred, for people: locks with their source lines, what was refused, what is not covered. The plan has it in full.
pub(crate) fn summary(inferred: &Inferred) -> String {
    let Plan { locks, refused, .. } = &inferred.plan;
    let mut text = locks_text(locks);
    let pairs: usize = locks.iter().map(|lock| lock.pairs.len()).sum();
    let keep = if locks.len() == 1 { "keeps" } else { "keep" };
    let were = if refused.len() == 1 { "was" } else { "were" };
    let (kept, refusals) = (counted(pairs, "pair"), counted(refused.len(), "pair"));
    text.push_str(&format!("{} {keep} {kept}; {refusals} {were} refused", counted(locks.len(), "lock")));
    text.push_str(if refused.is_empty() { "\n" } else { ":\n" });
    text.push_str(&refusals_text(refused));
    for finding in in_one_line(&inferred.findings, "the profile is incomplete: ") {
        text.push_str(&format!("note: {}\n", readable(&finding)));
    }
    text
}

/// The refused pairs that were seen most, each with its ends in the source and the reason.
fn refusals_text(refused: &[Refused]) -> String {
    let mut refused: Vec<&Refused> = refused.iter().collect();
    refused.sort_by_key(|pair| (Reverse(pair.seen), *pair));
    let line = |pair: &&Refused| {
        let (variable, from, to) = (&pair.variable, &pair.from, &pair.to);
        format!("    {variable}: {from} .. {to}, seen {}: {}\n", counted(pair.seen, "time"), pair.why)
    };
    let mut text: String = refused.iter().take(REFUSALS_SHOWN).map(line).collect();
    if let Some(more @ 1..) = refused.len().checked_sub(REFUSALS_SHOWN) {
        text.push_str(&format!("    … and {more} more (plan.toml)\n"));
    }
    text
}

/// The findings, with all that begin with `topic` joined where the first of them stands.
fn in_one_line(findings: &[String], topic: &str) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for finding in findings {
        let about = finding.strip_prefix(topic);
        match (about, lines.iter_mut().find(|line| line.starts_with(topic))) {
            (Some(more), Some(line)) => line.push_str(&format!(", {more}")),
            _ => lines.push(finding.clone()),
        }
    }
    lines
}

fn locks_text(locks: &[Lock]) -> String {
    let mut text: String = locks.iter().take(LOCKS_SHOWN).map(lock_text).collect();
    if let Some(more @ 1..) = locks.len().checked_sub(LOCKS_SHOWN) {
        text.push_str(&format!("… and {} (plan.toml)\n", counted(more, "more lock")));
    }
    text
}

fn lock_text(lock: &Lock) -> String {
    let mut text = format!("{} protects {}\n", lock.id, readable(&lock.variable));
    let mut pairs: Vec<_> = lock.pairs.iter().collect();
    pairs.sort_by_key(|pair| Reverse(pair.seen));
    for pair in pairs.iter().take(PAIRS_SHOWN) {
        let kept = match pair.atomicity {
            Atomicity::Exclusive => "no remote access",
            Atomicity::Read | Atomicity::None => "no remote write",
        };
        let (seen, threads, runs) = (counted(pair.seen, "time"), counted(pair.threads, "thread"), counted(pair.runs, "run"));
        let (from, to, near, confidence) = (&pair.from, &pair.to, pair.near, pair.confidence());
        let except = pair.except.as_ref().map_or_else(String::new, |what| format!("; not on ways over {what}"));
        text.push_str(&format!(
            "    {kept} between {from} and {to}: seen {seen} by {threads} in {runs}, with others near {near}: {confidence} % sure{except}\n"
        ));
    }
    if let Some(more @ 1..) = pairs.len().checked_sub(PAIRS_SHOWN) {
        text.push_str(&format!("    … and {more} more (plan.toml)\n"));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::ids::{LockId, NodeId};
    use model::plan::PlannedPair;

    fn lock(seen: &[u64]) -> Lock {
        let pair = |&seen: &u64| PlannedPair {
            function: "f0000000000000000".parse().expect("a key"),
            head: NodeId(0),
            tail: NodeId(1),
            atomicity: Atomicity::Exclusive,
            seen,
            near: seen,
            threads: 2,
            runs: 1,
            from: "a.c:1 (f)".to_owned(),
            to: "a.c:2 (f)".to_owned(),
            except: None,
        };
        let pairs = seen.iter().map(pair).collect();
        Lock { id: LockId(0), enabled: true, variable: "v".to_owned(), cost: 0, pairs, operations: Vec::new() }
    }

    #[test]
    fn a_lock_shows_the_pairs_that_were_seen_most() {
        let text = lock_text(&lock(&[1, 5, 9, 7, 3]));
        let shown: Vec<_> = text.lines().skip(1).map(|line| line.split_once(": ").map_or(line, |(_, seen)| seen)).collect();
        let seen = |count, sure| format!("seen {count} times by 2 threads in 1 run, with others near {count}: {sure} % sure");
        assert_eq!(shown[..3], [seen(9, 90), seen(7, 88), seen(5, 85)]);
        assert_eq!(shown[3..], ["    … and 2 more (plan.toml)"]);
        assert!(!lock_text(&lock(&[1, 2, 3])).contains('…'));
    }

    #[test]
    fn refused_pairs_show_both_ends_and_the_reason_those_seen_most_first() {
        let pair = |seen| Refused {
            why: "it may wait".to_owned(),
            variable: "v".to_owned(),
            from: format!("a.c:{seen} (f)"),
            to: "a.c:9 (f)".to_owned(),
            seen,
        };
        let text = refusals_text(&(1..=8).map(pair).collect::<Vec<_>>());
        assert!(text.starts_with("    v: a.c:8 (f) .. a.c:9 (f), seen 8 times: it may wait\n    v: a.c:7 "), "{text}");
        assert!(text.ends_with("    v: a.c:3 (f) .. a.c:9 (f), seen 3 times: it may wait\n    … and 2 more (plan.toml)\n"), "{text}");
        assert_eq!(refusals_text(&[]), "");
    }

    #[test]
    fn locks_beyond_a_dozen_are_counted() {
        for (count, last) in [(12, None), (13, Some("… and 1 more lock (plan.toml)")), (15, Some("… and 3 more locks (plan.toml)"))] {
            let text = locks_text(&vec![lock(&[]); count]);
            assert_eq!(text.matches("protects").count(), 12);
            assert_eq!(text.lines().last().filter(|line| line.starts_with('…')), last);
        }
    }

    #[test]
    fn findings_on_one_topic_take_one_line() {
        let findings = ["topic: 1 x a", "other", "topic: 2 x b"].map(str::to_owned);
        assert_eq!(in_one_line(&findings, "topic: "), ["topic: 1 x a, 2 x b", "other"]);
        assert_eq!(in_one_line(&["other".to_owned(), "other".to_owned()], "topic: "), ["other", "other"]);
    }
}
