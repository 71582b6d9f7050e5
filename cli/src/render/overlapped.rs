//! What `profile` says of overlapped calls.

use driver::overlap::Contract;
use driver::profile::{Finding, Overlapped};
use driver::wording::counted;
use serde_json::{Value, json};

use super::Detail;
use super::check::show_rest;
use super::test::{plain, some_of};

/// The witnesses in the brief form.
const SHOWN: usize = 8;

pub(super) fn show(done: &Overlapped, detail: Detail) {
    println!("overlapped calls: {}", done.counts.words());
    if done.resumed > 0 {
        println!("  continued from the last profile, whose results for {} stay and are not counted here", counted(done.resumed, "test"));
    }
    for finding in done.findings.iter().take(detail.room(SHOWN)) {
        let witness = &finding.witness;
        let label = match (finding.is_repaired, finding.is_precaution) {
            (true, true) => "precaution",
            (true, false) => "repair",
            (false, _) => "not repaired",
        };
        println!("{}", plain(&format!("  {label}: {}", finding.title())));
        if !finding.is_repaired {
            println!("    the calls went wrong with each lock that was tried, so they get only a precaution");
        }
        println!("{}", plain(&format!("    {}", witness.advice())));
        println!("    to reproduce: {}", finding.replay.replace(char::is_control, " "));
    }
    show_rest(done.findings.len().saturating_sub(detail.room(SHOWN)), "more witness");
    for (why, tests) in &done.skipped {
        println!("{}", plain(&format!("  skipped {}, such as {}: {why}", counted(tests.len(), "test"), tests[0])));
    }
    if !done.cut.is_empty() {
        println!("{}", plain(&format!("  not traced to the end: {}", some_of(done.cut.iter().map(String::as_str), detail))));
    }
    if done.is_unfinished {
        println!("  help: what is left may hide a bug; run the same command to go on from here, or raise --explore");
    } else if done.counts.undecided > 0 {
        println!("  help: an undecided pair may hide a bug; raise --explore, or profile fewer tests at a time");
    }
    if !done.not_allowed.is_empty() {
        let names = some_of(done.not_allowed.iter().map(String::as_str), detail);
        println!("{}", plain(&format!("  not known to be allowed: {names}")));
        println!("  help: if threads may call some of these at the same time, add \"one|other\" = \"concurrent\" to [api] in atomfix.toml");
        println!("  help: these pairs come last; raise --explore to run them too");
    }
}

pub(super) fn json(Overlapped { counts, findings, skipped, not_allowed, cut, is_unfinished, .. }: &Overlapped) -> Value {
    let witness = |finding: &Finding| {
        let calls = finding.witness.calls.iter().map(|call| json!({ "function": call.function, "line": call.line }));
        json!({
            "calls": calls.collect::<Value>(),
            "failure": finding.failure,
            "allowed": finding.witness.contract != Contract::Unknown,
            "repaired": finding.is_repaired,
            "precaution": finding.is_precaution,
            "schedule": finding.schedule.to_string_lossy(),
        })
    };
    let skipped = skipped.iter().flat_map(|(why, tests)| tests.iter().map(move |command| json!({ "command": command, "why": why })));
    json!({
        "calls": counts.calls,
        "pairs": counts.pairs,
        "unrepeatable": counts.unrepeatable,
        "undecided": counts.undecided,
        "unknown": counts.unknown,
        "unknown_functions": not_allowed,
        "similar": counts.similar,
        "witnesses": findings.iter().map(witness).collect::<Value>(),
        "skipped": skipped.collect::<Value>(),
        "cut": cut,
        "unfinished": is_unfinished,
    })
}
