//! Writes SARIF 2.1.0: each failure with a code flow per thread, and the atomic pairs that have a data race or that a failing run
//! implicates.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::fnv1a;
use model::plan::Risk;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use similar::{DiffOp, DiffTag, TextDiff};

use crate::bugs::{Bug, Collided, Diagnosed, Listed};
use crate::input::{Finding, Step, Subject, line_of};

const SCHEMA_URL: &str = "https://schemastore.azurewebsites.net/schemas/json/sarif-2.1.0.json";
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_');

/// The rules that were used, and the results by their fingerprint before it is made unique.
#[derive(Default)]
struct Log {
    rules: BTreeMap<String, String>,
    results: Vec<Value>,
    fingerprints: BTreeMap<u64, usize>,
}

/// The log. A failure that the plan leaves is an error, one that it suppresses a warning.
/// Each bug has its accesses as related locations, and its patch as a fix.
#[must_use]
pub fn sarif(subject: &Subject, diagnosed: &Diagnosed) -> String {
    let mut bugs: Vec<usize> = (0..diagnosed.bugs.len()).collect();
    let (mut log, mut seen) = (Log::default(), BTreeSet::new());
    let searches =
        [&subject.after, &subject.before].into_iter().flatten().zip([("error", ""), ("warning", " (not found in the hardened build)")]);
    for (search, (level, fate)) in searches {
        for failure in search.failures.iter().filter(|failure| seen.insert((failure.kind, &failure.location))) {
            let text = format!("{}{fate}. To reproduce: {}", failure.message, failure.replay);
            let mut result = json!({ "level": level, "message": message(&text) });
            if let Some(flows) = flows(subject, failure) {
                result["codeFlows"] = flows;
            }
            if let Some(n) = bugs.extract_if(.., |&mut n| diagnosed.bugs[n].is(failure)).next() {
                add_bug(subject, diagnosed, n, &mut result);
            }
            log.add(
                subject,
                [&failure.kind.to_string(), &format!("A thread schedule fails: {}", failure.kind)],
                &[&failure.location],
                result,
            );
        }
    }
    for n in bugs {
        let Bug { kind, location, .. } = &diagnosed.bugs[n];
        let description = format!("A thread schedule fails: {kind}");
        let mut result = json!({ "level": "warning", "message": message(&description) });
        add_bug(subject, diagnosed, n, &mut result);
        log.add(subject, [kind, &description], &[location], result);
    }
    for Listed { rule, title, places } in &diagnosed.listed {
        let related: Value = places.iter().skip(1).map(|place| location(subject, place)).collect();
        let result = json!({ "level": "warning", "message": message(title), "relatedLocations": related });
        log.add(subject, *rule, &Vec::from_iter(places.iter().map(String::as_str)), result);
    }
    for Collided { place, title, rule } in &diagnosed.collisions {
        let text =
            rule.as_ref().map_or_else(|| title.clone(), |rule| format!("{title}. If that is deliberate, add to atomfix.toml:\n{rule}"));
        let result = json!({ "level": if rule.is_some() { "warning" } else { "note" }, "message": message(&text) });
        log.add(subject, ["collision", "Two threads met at a precaution of a hardened program"], &[place], result);
    }
    add_pairs(subject, &mut log);
    let rules: Value = log.rules.iter().map(|(id, title)| rule(id, title)).collect();
    let tool = json!({ "driver": { "name": "atomfix", "version": env!("CARGO_PKG_VERSION"), "rules": rules } });
    let log = json!({ "$schema": SCHEMA_URL, "version": "2.1.0", "runs": [{ "tool": tool, "results": log.results }] });
    format!("{log:#}\n")
}

/// GitHub's code scanning requires both descriptions and the help.
fn rule(id: &str, title: &str) -> Value {
    let [meaning, help] = match id {
        "collision" => ["Without the lock, they would have used the same data at once", "Pass the log to `atomfix harden --race-report`"],
        "protected-pair" => ["The source has the bug, and the hardened build hides it", "Hold one mutex over both accesses"],
        "unprotected-pair" => ["The hardened build has no lock there", "Hold one mutex over both accesses"],
        "listed-data-race" => ["Nothing orders them, which is undefined behavior", "Hold a common mutex at both, or make them atomic"],
        "lock-order-inversion" => ["Threads that do so at the same time can deadlock", "Lock the mutexes in one order everywhere"],
        "misuse" => ["POSIX leaves the result undefined", "Correct the call that the message names"],
        _ => ["It fails again in every replay", "Run the command in the message to replay it; `atomfix fix --patch` proposes a patch"],
    };
    let [short, full, help] = [title.to_owned(), format!("{title}. {meaning}."), format!("{help}.")].map(|text| json!({ "text": text }));
    json!({ "id": id, "shortDescription": short, "fullDescription": full, "help": help })
}

/// A fix is relative to the unpatched files, so it includes the earlier patches that it was verified on.
fn add_bug(subject: &Subject, diagnosed: &Diagnosed, n: usize, result: &mut Value) {
    let related = diagnosed.bugs[n].accesses.iter().enumerate().map(|(id, access)| {
        let mut related = location(subject, &access.stack[0].place);
        (related["id"], related["message"]) = (json!(id), message(&format!("t{} {}", access.thread, access.action)));
        related
    });
    result["relatedLocations"] = related.collect();
    let Some(patch) = &diagnosed.bugs[n].patch else { return };
    let mut files: BTreeMap<String, [&str; 2]> = BTreeMap::new();
    for change in diagnosed.bugs[..=n].iter().flat_map(|bug| &bug.patch).flat_map(|patch| &patch.changes) {
        files.entry(change.path_from(&diagnosed.root)).or_insert([&change.old; 2])[1] = &change.new;
    }
    let change = |(path, [old, new]): (&String, &[&str; 2])| {
        let (diff, lines) = (TextDiff::from_lines(*old, *new), new.split_inclusive('\n').collect::<Vec<_>>());
        let replacement = |edit: &DiffOp| {
            let (from, to) = (edit.old_range().start + 1, edit.old_range().end + 1);
            let region = json!({ "startLine": from, "startColumn": 1, "endLine": to, "endColumn": 1 });
            json!({ "deletedRegion": region, "insertedContent": { "text": lines[edit.new_range()].concat() } })
        };
        let replacements: Value = diff.ops().iter().filter(|edit| edit.tag() != DiffTag::Equal).map(replacement).collect();
        json!({ "artifactLocation": { "uri": uri(path) }, "replacements": replacements })
    };
    result["fixes"] = json!([{ "description": message(&patch.message()), "artifactChanges": files.iter().map(change).collect::<Value>() }]);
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
    let physical = match line_of(place) {
        Some((file, line)) => json!({ "artifactLocation": { "uri": uri(path(subject, file)) }, "region": { "startLine": line } }),
        None => json!({ "artifactLocation": { "uri": uri(&subject.name) } }),
    };
    json!({ "physicalLocation": physical })
}

fn uri(file: &str) -> String {
    format!("{}{}", if file.starts_with('/') { "file://" } else { "" }, utf8_percent_encode(file, ESCAPED))
}

/// In a SARIF message brackets would make a link, and braces a placeholder.
fn message(text: &str) -> Value {
    json!({ "text": text.replace('\\', "\\\\").replace('[', "\\[").replace(']', "\\]").replace('{', "{{").replace('}', "}}") })
}
