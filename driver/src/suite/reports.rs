//! A suite's results as JSON, JUnit XML, SARIF and HTML. The last two have each distinct bug once.

use std::collections::BTreeSet;
use std::time::Duration;

use report::bugs::{Diagnosed, Listed};
use report::suite::{Case, Verdict};
use report::{Finding, Search};
use serde_json::{Value, json};

use super::findings::lines::RacingLine;
use super::options::Options;
use super::outcome::{Bug, Outcome, Status, Tested};
use crate::base::error::Failure;
use crate::base::input;
use crate::base::wording::counted;
use crate::build::source_files::SourceFiles;
use crate::check::explanation::frames::Frame;
use crate::check::summary::with_sources;
use crate::coverage::Coverage;
use crate::project::captured::refuse_unwritable;

/// The version of the JSON form. Fields may be added, never changed.
const SCHEMA: u32 = 1;

/// What the reports say of tests, or of anything that stands in their place.
pub(crate) trait Results {
    /// The fields `seconds`, `tests` and `bugs` of the JSON form.
    fn as_json(&self) -> (f64, Value, Value);
    /// One for each test.
    fn cases(&self) -> Vec<Case>;
    /// All tests as one search of this program, and for each of its failures the files that it may name.
    fn as_search(&self, name: &str) -> (Search, Vec<Option<&SourceFiles>>);
    /// If it was measured.
    fn coverage(&self) -> Option<&Coverage> {
        None
    }
}

/// Refuses, before any work, the reports that could not be made.
pub(crate) fn refuse_unfit(options: &Options) -> Result<(), Failure> {
    if options.measures_coverage() && options.cluster.is_some() {
        return Err(Failure::usage("coverage is not gathered from the jobs of --slurm", "measure it in a run on one machine, with -j"));
    }
    [&options.json, &options.junit, &options.sarif, &options.html, &options.lcov]
        .into_iter()
        .flatten()
        .try_for_each(|path| refuse_unwritable(path))
}

/// Writes the files that the options name. One that cannot be written does not cost the others.
pub(crate) fn write(options: &Options, results: &impl Results) -> Result<(), Failure> {
    let name = options.target.display().to_string();
    let json = || {
        let (seconds, tests, bugs) = results.as_json();
        let mut all = json!({ "schema": SCHEMA, "target": name, "seconds": seconds, "tests": tests, "bugs": bugs });
        results.coverage().into_iter().for_each(|coverage| all["coverage"] = json!(coverage));
        all
    };
    let listed = Vec::from_iter(BTreeSet::from_iter(results.cases().into_iter().flat_map(|case| case.listed)));
    let diagnosed = Diagnosed { listed, ..Diagnosed::default() };
    let formats: [(_, &dyn Fn() -> String); 5] = [
        (&options.json, &|| format!("{:#}\n", json())),
        (&options.junit, &|| report::suite::junit(&name, &results.cases())),
        (&options.sarif, &|| report::sarif(&subject(&name, results), &diagnosed)),
        (&options.html, &|| report::page(&subject(&name, results), &diagnosed, results.coverage())),
        (&options.lcov.clone().filter(|_| results.coverage().is_some()), &|| results.coverage().map(Coverage::lcov).unwrap_or_default()),
    ];
    formats.iter().filter_map(|(path, text)| Some(input::write(path.as_ref()?, text().as_bytes()))).fold(Ok(()), Result::and)
}

/// One test in JUnit's terms.
pub(crate) fn case(name: &str, status: Status, summary: &str, time: Duration, failures: Vec<Finding>) -> Case {
    let verdict = match status {
        Status::Passed => Verdict::Passed,
        Status::Failed => Verdict::Failed,
        Status::Timing | Status::Inconclusive | Status::Skipped | Status::Known => Verdict::Skipped,
    };
    let mut case = Case::new(name, verdict, summary, time.as_secs_f64());
    case.failures = failures;
    case
}

fn subject(name: &str, results: &impl Results) -> report::Subject {
    let (search, files) = results.as_search(name);
    with_sources(name, search, files)
}

fn findings(outcome: &Outcome) -> Vec<Finding> {
    let failures = outcome.checked.iter().flat_map(|checked| checked.summary().failures);
    failures.enumerate().map(|(index, finding)| Finding { replay: outcome.replay(index).unwrap_or_default(), ..finding }).collect()
}

fn listed(Outcome { races, inversions, warnings, .. }: &Outcome) -> Vec<Listed> {
    let place = |stack: &[Frame]| stack.first().map_or("?", |frame| &frame.location).to_owned();
    let races = RacingLine::all(races).into_iter().map(|line| Listed {
        rule: ["listed-data-race", "Two accesses race, and no test fails for it"],
        title: line.title(),
        places: line.places().into_iter().map(str::to_owned).collect(),
    });
    let inversions = inversions.iter().map(|inversion| Listed {
        rule: ["lock-order-inversion", "Mutexes are locked in a cycle"],
        title: "lock-order inversion (potential deadlock)".to_owned(),
        places: inversion.locks.iter().map(|lock| place(&lock.stack)).collect(),
    });
    let warnings = warnings.iter().map(|warning| Listed {
        rule: ["misuse", "A mutex or a thread is used wrongly"],
        title: warning.kind.words()[0].to_owned(),
        places: vec![place(&warning.stack)],
    });
    races.chain(inversions).chain(warnings).collect()
}

fn finding(tested: &Tested, bug: &Bug) -> Finding {
    findings(&tested.outcomes[bug.tests[0]]).swap_remove(bug.failure)
}

fn names<'a>(tested: &'a Tested, bug: &Bug) -> Vec<&'a str> {
    bug.tests.iter().map(|&test| tested.outcomes[test].name.as_str()).collect()
}

impl Results for Tested {
    fn coverage(&self) -> Option<&Coverage> {
        self.coverage.as_ref()
    }

    fn as_json(&self) -> (f64, Value, Value) {
        let test = |outcome: &Outcome| {
            let Outcome { name, status, summary, time, checked, races, inversions, warnings, .. } = outcome;
            let result = checked.as_ref().map(|checked| &checked.result);
            json!({
                "name": name, "status": status, "summary": summary, "seconds": time.as_secs_f64(), "result": result,
                "races": races, "inversions": inversions, "warnings": warnings, "sampled": outcome.sampled,
            })
        };
        let bug = |bug: &Bug| {
            let Finding { kind, message, location, replay, .. } = finding(self, bug);
            let (tests, stacks) = (names(self, bug), self.outcomes[bug.tests[0]].backtraces(bug.failure));
            json!({ "kind": kind, "message": message, "location": location, "replay": replay, "tests": tests, "stacks": stacks })
        };
        (self.time.as_secs_f64(), self.outcomes.iter().map(test).collect(), self.bugs.iter().map(bug).collect())
    }

    fn cases(&self) -> Vec<Case> {
        let with_listed = |own: &Outcome| {
            let mut case = case(&own.name, own.status, &own.summary, own.time, findings(own));
            case.listed = listed(own);
            case
        };
        self.outcomes.iter().map(with_listed).collect()
    }

    fn as_search(&self, name: &str) -> (Search, Vec<Option<&SourceFiles>>) {
        let results = || self.outcomes.iter().filter_map(|outcome| Some(&outcome.checked.as_ref()?.result));
        let is_open = |outcome: &&Outcome| matches!(outcome.status, Status::Timing | Status::Inconclusive | Status::Known);
        let notes: Vec<_> = self.outcomes.iter().filter(is_open).map(|outcome| format!("{}: {}", outcome.name, outcome.summary)).collect();
        let failure = |bug: &Bug| {
            let mut finding = finding(self, bug);
            finding.details.push(format!("found by: {}", names(self, bug).join(", ")));
            finding
        };
        let search = Search {
            program: name.to_owned(),
            schedules: results().map(|result| result.schedules).sum(),
            coverage: format!("{} with threads", counted(results().count(), "test")),
            complete: notes.is_empty() && results().count() > 0 && results().all(|result| result.complete),
            seconds: self.time.as_secs_f64(),
            notes,
            outcomes: Vec::new(),
            failures: self.bugs.iter().map(failure).collect(),
        };
        (search, self.bugs.iter().map(|bug| Some(&self.outcomes[bug.tests[0]].checked.as_ref()?.files)).collect())
    }
}
