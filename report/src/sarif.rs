//! SARIF 2.1.0: each failure with a flow for each thread, and the pairs with a data race or a failing run against them.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::fnv1a;
use model::repair::Risk;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use serde_sarif::sarif::{SCHEMA_URL, Sarif};

use crate::input::{Finding, Step, Subject, line_of};

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_');

/// The rules that were used, and the results by their fingerprint before it is made unique.
#[derive(Default)]
struct Log {
    rules: BTreeMap<String, String>,
    results: Vec<Value>,
    fingerprints: BTreeMap<u64, usize>,
}

/// The log. A failure that the plan leaves is an error, one that it suppresses a warning.
#[must_use]
pub fn sarif(subject: &Subject) -> String {
    let (mut log, mut seen) = (Log::default(), BTreeSet::new());
    let searches =
        [&subject.after, &subject.before].into_iter().flatten().zip([("error", ""), ("warning", " (not found in the hardened build)")]);
    for (search, (level, fate)) in searches {
        for failure in search.failures.iter().filter(|failure| seen.insert((failure.kind, &failure.location))) {
            let text = format!("{}{fate}. To reproduce: {}", failure.message, failure.replay);
            let result = json!({ "level": level, "message": message(&text), "codeFlows": flows(subject, failure) });
            log.add(
                subject,
                [&failure.kind.to_string(), &format!("A thread schedule fails: {}", failure.kind)],
                &[&failure.location],
                result,
            );
        }
    }
    add_pairs(subject, &mut log);
    let rules: Value = log.rules.iter().map(|(id, text)| json!({ "id": id, "shortDescription": { "text": text } })).collect();
    let tool = json!({ "driver": { "name": "atomfix", "version": env!("CARGO_PKG_VERSION"), "rules": rules } });
    let log = json!({ "$schema": SCHEMA_URL, "version": "2.1.0", "runs": [{ "tool": tool, "results": log.results }] });
    serde_json::from_value::<Sarif>(log).and_then(|typed| serde_json::to_string_pretty(&typed)).expect("the log fits the schema") + "\n"
}

fn add_pairs(subject: &Subject, log: &mut Log) {
    let locked = subject.locks().flat_map(|lock| lock.pairs.iter().map(|pair| (&pair.from, &pair.to, &lock.variable, pair.risk, None)));
    let refused = subject.plan.refused.iter().map(|pair| (&pair.from, &pair.to, &pair.variable, pair.risk, Some(&pair.why)));
    let mut seen = BTreeSet::new();
    for (from, to, variable, risk, why) in locked.chain(refused) {
        let Some(risk) = risk.filter(|&risk| risk <= Risk::Race && seen.insert((from, to, variable))) else { continue };
        let (rule, level, fate) = match why {
            None => (["protected-pair", "Only an injected lock keeps two accesses atomic"], "note", "atomfix locks them".to_owned()),
            Some(why) => (["unprotected-pair", "Another thread can come between two accesses"], "warning", format!("not locked: {why}")),
        };
        let text = format!("Accesses to {variable} can be interleaved ({risk}); {fate}.");
        log.add(
            subject,
            rule,
            &[from, to],
            json!({ "level": level, "message": message(&text), "relatedLocations": [location(subject, to)] }),
        );
    }
}

impl Log {
    /// A fingerprint is made of the code at a result's places, not of line numbers, so it survives edits elsewhere.
    fn add(&mut self, subject: &Subject, [rule, description]: [&str; 2], places: &[&str], mut result: Value) {
        let code = |place: &&str| {
            [line_of(place).map_or("", |(file, _)| path(subject, file)), subject.code_at(place).unwrap_or_default()].join("\n")
        };
        let hash = fnv1a(places.iter().map(code).chain([rule.to_owned()]).collect::<String>().as_bytes());
        let repeat = self.fingerprints.entry(hash).and_modify(|count| *count += 1).or_insert(1);
        result["partialFingerprints"] = json!({ "atomfix/v1": format!("{hash:016x}:{repeat}") });
        result["locations"] = json!([location(subject, places[0])]);
        result["ruleId"] = json!(rule);
        self.rules.insert(rule.to_owned(), description.to_owned());
        self.results.push(result);
    }
}

fn flows(subject: &Subject, failure: &Finding) -> Option<Value> {
    let mut threads: BTreeMap<u32, Vec<Value>> = BTreeMap::new();
    for Step { number, thread, action, location: place, critical } in &failure.timeline {
        let (mut location, importance) = (location(subject, place), if *critical { "essential" } else { "important" });
        location["message"] = message(action);
        threads.entry(*thread).or_default().push(json!({ "location": location, "executionOrder": number, "importance": importance }));
    }
    let flows: Vec<Value> = threads.iter().map(|(thread, steps)| json!({ "id": format!("t{thread}"), "locations": steps })).collect();
    (!flows.is_empty()).then(|| json!([{ "threadFlows": flows }]))
}

fn path<'a>(subject: &'a Subject, file: &'a str) -> &'a str {
    subject.sources.get(file).map_or(file, |source| &source.path)
}

/// What has no line is placed in the program itself: viewers refuse a location without a file.
fn location(subject: &Subject, place: &str) -> Value {
    let (file, region) =
        line_of(place).map_or((&*subject.name, None), |(file, line)| (path(subject, file), Some(json!({ "startLine": line }))));
    let uri = format!("{}{}", if file.starts_with('/') { "file://" } else { "" }, utf8_percent_encode(file, ESCAPED));
    json!({ "physicalLocation": { "artifactLocation": { "uri": uri }, "region": region } })
}

/// In a SARIF message brackets would make a link, and braces a placeholder.
fn message(text: &str) -> Value {
    json!({ "text": text.replace('\\', "\\\\").replace('[', "\\[").replace(']', "\\]").replace('{', "{{").replace('}', "}}") })
}
