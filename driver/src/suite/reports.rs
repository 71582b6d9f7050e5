//! A suite's results as JSON, JUnit XML, SARIF and HTML. The last two have each distinct bug once.

use report::suite::{Case, Verdict};
use report::{Finding, Search, SourceFile, line_of};
use serde_json::{Value, json};

use super::options::Options;
use super::outcome::{Bug, Outcome, Status, Tested};
use crate::base::error::Failure;
use crate::base::input;
use crate::base::wording::counted;

/// The version of the JSON form. Fields may be added, never changed.
const SCHEMA: u32 = 1;

/// Writes the files that the options name. One that cannot be written does not cost the others.
pub(super) fn write(options: &Options, tested: &Tested) -> Result<(), Failure> {
    let name = options.target.display().to_string();
    let subject = || subject(&name, tested);
    let formats: [(_, &dyn Fn() -> String); 4] = [
        (&options.json, &|| format!("{:#}\n", as_json(&name, tested))),
        (&options.junit, &|| report::suite::junit(&name, &tested.outcomes.iter().map(case).collect::<Vec<_>>())),
        (&options.sarif, &|| report::sarif(&subject())),
        (&options.html, &|| report::html(&subject())),
    ];
    formats.iter().filter_map(|(path, text)| Some(input::write(path.as_ref()?, text().as_bytes()))).fold(Ok(()), Result::and)
}

fn findings(outcome: &Outcome) -> Vec<Finding> {
    let failures = outcome.checked.iter().flat_map(|checked| checked.summary().failures);
    failures.enumerate().map(|(index, finding)| Finding { replay: outcome.replay(index).unwrap_or_default(), ..finding }).collect()
}

fn finding(tested: &Tested, bug: &Bug) -> Finding {
    findings(&tested.outcomes[bug.tests[0]]).swap_remove(bug.failure)
}

fn names<'a>(tested: &'a Tested, bug: &Bug) -> Vec<&'a str> {
    bug.tests.iter().map(|&test| tested.outcomes[test].name.as_str()).collect()
}

fn as_json(name: &str, tested: &Tested) -> Value {
    let test = |outcome: &Outcome| {
        let Outcome { name, status, summary, time, checked, races, .. } = outcome;
        let result = checked.as_ref().map(|checked| &checked.result);
        json!({ "name": name, "status": status, "summary": summary, "seconds": time.as_secs_f64(), "result": result, "races": races })
    };
    let bug = |bug: &Bug| {
        let Finding { kind, message, location, replay, .. } = finding(tested, bug);
        json!({ "kind": kind, "message": message, "location": location, "replay": replay, "tests": names(tested, bug) })
    };
    let (tests, bugs): (Value, Value) = (tested.outcomes.iter().map(test).collect(), tested.bugs.iter().map(bug).collect());
    json!({ "schema": SCHEMA, "target": name, "seconds": tested.time.as_secs_f64(), "tests": tests, "bugs": bugs })
}

fn case(outcome: &Outcome) -> Case {
    let verdict = match outcome.status {
        Status::Passed => Verdict::Passed,
        Status::Failed => Verdict::Failed,
        Status::Timing | Status::Inconclusive | Status::Skipped => Verdict::Skipped,
    };
    let mut case = Case::new(&outcome.name, verdict, &outcome.summary, outcome.time.as_secs_f64());
    case.failures = findings(outcome);
    case
}

/// The whole suite as one search of one program.
fn subject(name: &str, tested: &Tested) -> report::Subject {
    let results = || tested.outcomes.iter().filter_map(|outcome| Some(&outcome.checked.as_ref()?.result));
    let is_open = |outcome: &&Outcome| matches!(outcome.status, Status::Timing | Status::Inconclusive);
    let notes: Vec<_> = tested.outcomes.iter().filter(is_open).map(|outcome| format!("{}: {}", outcome.name, outcome.summary)).collect();
    let mut search = Search {
        program: name.to_owned(),
        schedules: results().map(|result| result.schedules).sum(),
        coverage: format!("{} with threads", counted(results().count(), "test")),
        complete: notes.is_empty() && results().count() > 0 && results().all(|result| result.complete),
        seconds: tested.time.as_secs_f64(),
        notes,
        outcomes: Vec::new(),
        failures: Vec::new(),
    };
    let mut subject = report::Subject { name: name.to_owned(), ..report::Subject::default() };
    let here = std::env::current_dir().unwrap_or_default();
    let root = here.ancestors().find(|folder| folder.join(".git").exists()).unwrap_or(&here);
    for bug in &tested.bugs {
        let mut finding = finding(tested, bug);
        let places = finding.timeline.iter().map(|step| &step.location).chain([&finding.location]);
        for (file, _) in places.filter_map(|place| line_of(place)) {
            if !subject.sources.contains_key(file)
                && let Some(path) = tested.outcomes[bug.tests[0]].checked.as_ref().and_then(|checked| checked.files.find(file))
                && let Ok(text) = std::fs::read_to_string(&path)
            {
                let path = path.strip_prefix(root).unwrap_or(&path).display().to_string();
                subject.sources.insert(file.to_owned(), SourceFile { path, text });
            }
        }
        finding.details.push(format!("found by: {}", names(tested, bug).join(", ")));
        search.failures.push(finding);
    }
    report::Subject { before: Some(search), ..subject }
}
