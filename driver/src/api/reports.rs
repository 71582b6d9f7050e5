//! The results as JSON, JUnit XML, SARIF and HTML, in the forms of a suite whose tests are the types.

use report::suite::{Case, Verdict};
use report::{Finding, Search, SourceFile, line_of};
use serde_json::{Value, json};

use super::outcome::{Bug, Tested, TestedType};
use crate::base::error::Failure;
use crate::base::input;
use crate::base::wording::counted;
use crate::suite::{Options, Status};

/// The version of the JSON form. Fields may be added, never changed.
const SCHEMA: u32 = 1;

/// Writes the files that the options name. One that cannot be written does not cost the others.
pub(super) fn write(options: &Options, tested: &Tested) -> Result<(), Failure> {
    let name = options.target.display().to_string();
    let formats: [(_, &dyn Fn() -> String); 4] = [
        (&options.json, &|| format!("{:#}\n", as_json(&name, tested))),
        (&options.junit, &|| report::suite::junit(&name, &tested.types.iter().map(case).collect::<Vec<_>>())),
        (&options.sarif, &|| report::sarif(&subject(&name, tested))),
        (&options.html, &|| report::html(&subject(&name, tested))),
    ];
    formats.iter().filter_map(|(path, text)| Some(input::write(path.as_ref()?, text().as_bytes()))).fold(Ok(()), Result::and)
}

/// A wrong result is located at the function at fault, and a crash or a hang where it happens.
fn finding(bug: &Bug) -> Option<Finding> {
    let found = bug.checked.summary().failures.into_iter().next()?;
    let (location, details) = if bug.kind == found.kind {
        (found.location, [bug.scenario.clone(), found.details].concat())
    } else {
        (bug.place.clone(), bug.scenario.clone())
    };
    Some(Finding { kind: bug.kind, message: bug.title.clone(), location, details, replay: bug.replay(), ..found })
}

fn as_json(name: &str, tested: &Tested) -> Value {
    let test = |TestedType { name, status, summary, time, scenarios, schedules, left_out, notes, workload, .. }: &TestedType| {
        json!({
            "name": name, "status": status, "summary": summary, "seconds": time.as_secs_f64(), "result": null,
            "scenarios": scenarios, "schedules": schedules, "left_out": left_out, "notes": notes,
            "workload": workload.as_ref().map(|words| words.each_ref().map(|word| word.to_string_lossy())),
        })
    };
    let bug = |(of, bug): (&TestedType, &Bug)| {
        let Finding { kind, message, location, replay, .. } = finding(bug)?;
        Some(json!({
            "kind": kind, "message": message, "location": location, "replay": replay, "tests": [of.name],
            "function": bug.function, "scenario": bug.scenario, "source": bug.source.to_string_lossy(), "rule": bug.rule,
        }))
    };
    let bugs: Value = tested.types.iter().flat_map(|of| of.bugs.iter().map(move |bug| (of, bug))).filter_map(bug).collect();
    let tests: Value = tested.types.iter().map(test).collect();
    json!({ "schema": SCHEMA, "target": name, "seconds": tested.time.as_secs_f64(), "tests": tests, "bugs": bugs })
}

fn case(tested: &TestedType) -> Case {
    let verdict = match tested.status {
        Status::Passed => Verdict::Passed,
        Status::Failed => Verdict::Failed,
        _ => Verdict::Skipped,
    };
    let mut case = Case::new(&tested.name, verdict, &tested.summary, tested.time.as_secs_f64());
    case.failures = tested.bugs.iter().filter_map(finding).collect();
    case
}

/// All types as one search of one program.
fn subject(name: &str, tested: &Tested) -> report::Subject {
    let bugs = || tested.types.iter().flat_map(|tested| &tested.bugs);
    let left_out = tested.types.iter().flat_map(|tested| &tested.left_out).map(|one| format!("{} is left out: {}", one.name, one.why));
    let open = tested
        .types
        .iter()
        .filter(|tested| tested.status == Status::Inconclusive)
        .map(|tested| format!("{}: {}", tested.name, tested.summary));
    let search = Search {
        program: name.to_owned(),
        schedules: tested.types.iter().map(|tested| tested.schedules).sum(),
        coverage: counted(tested.types.iter().map(|tested| tested.scenarios).sum::<u64>(), "generated scenario"),
        complete: false,
        seconds: tested.time.as_secs_f64(),
        notes: open.chain(left_out).collect(),
        outcomes: Vec::new(),
        failures: bugs().filter_map(finding).collect(),
    };
    let mut subject = report::Subject { name: name.to_owned(), ..report::Subject::default() };
    let here = std::env::current_dir().unwrap_or_default();
    let root = here.ancestors().find(|folder| folder.join(".git").exists()).unwrap_or(&here);
    for (bug, finding) in bugs().filter_map(|bug| Some((bug, finding(bug)?))) {
        for (file, _) in finding.timeline.iter().map(|step| &step.location).chain([&finding.location]).filter_map(|place| line_of(place)) {
            let path = bug.checked.files.find(file).unwrap_or_else(|| file.into());
            if let Ok(text) = std::fs::read_to_string(&path) {
                subject
                    .sources
                    .insert(file.to_owned(), SourceFile { path: path.strip_prefix(root).unwrap_or(&path).display().to_string(), text });
            }
        }
    }
    report::Subject { before: Some(search), ..subject }
}
