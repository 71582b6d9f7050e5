//! What `profile` says of overlapped calls.

use driver::overlap::Contract;
use driver::profile::{Finding, Overlapped};
use driver::wording::counted;
use serde_json::{Value, json};

use super::summary::{Rank, Summary};
use super::test::{plain, some_of};

pub(super) fn show(out: &mut Summary, done: &Overlapped) {
    out.add(Rank::Result, format!("overlapped calls: {}", done.counts.words()));
    let resumed =
        format!("  continued from the last profile, whose results for {} stay and are not counted here", counted(done.resumed, "test"));
    out.extend(Rank::Warning, (done.resumed > 0).then_some(resumed));
    for finding in &done.findings {
        let (rank, label) = match (finding.is_repaired, finding.is_precaution) {
            (true, true) => (Rank::Entry, "precaution"),
            (true, false) => (Rank::Entry, "repair"),
            (false, _) => (Rank::Warning, "not repaired"),
        };
        out.add(rank, plain(&format!("  {label}: {}", finding.title())));
        out.extend(
            rank,
            (!finding.is_repaired).then_some("    the calls went wrong with each lock that was tried, so they get only a precaution"),
        );
        out.add(Rank::Remark, plain(&format!("    {}", finding.witness.advice())));
        out.add(Rank::Remark, format!("    to reproduce: {}", finding.replay.replace(char::is_control, " ")));
    }
    for (why, tests) in &done.skipped {
        out.add(Rank::Warning, plain(&format!("  skipped {}, such as {}: {why}", counted(tests.len(), "test"), tests[0])));
    }
    let [cut, names] = [&done.cut, &done.not_allowed].map(|all| plain(&some_of(all.iter().map(String::as_str), out.detail)));
    out.extend(Rank::Remark, (!done.cut.is_empty()).then(|| format!("  not traced to the end: {cut}")));
    if done.is_unfinished {
        out.add(Rank::Warning, "  help: what is left may hide a bug; run the same command to go on from here, or raise --explore");
    } else if done.counts.undecided > 0 {
        out.add(Rank::Remark, "  help: an undecided pair may hide a bug; raise --explore, or profile fewer tests at a time");
    }
    if !done.not_allowed.is_empty() {
        out.add(Rank::Remark, format!("  not known to be allowed: {names}"));
        out.add(
            Rank::Remark,
            "  help: if threads may call some of these at the same time, add \"one|other\" = \"concurrent\" to [api] in atomfix.toml",
        );
        out.add(Rank::Remark, "  help: these pairs come last; raise --explore to run them too");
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
