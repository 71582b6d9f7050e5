//! Converts the results of `api` to the report formats of `atomfix test`, with each type as one test.

use report::suite::Case;
use report::{Finding, Search};
use serde_json::{Value, json};

use super::outcome::{Bug, Tested, TestedType};
use crate::base::wording::counted;
use crate::build::source_files::SourceFiles;
use crate::coverage::Coverage;
use crate::suite::Status;
use crate::suite::reports::{Results, case};

impl Results for Tested {
    fn coverage(&self) -> Option<&Coverage> {
        self.coverage.as_ref()
    }

    fn as_json(&self) -> (f64, Value, Value) {
        let test =
            |TestedType { name, status, summary, time, scenarios, schedules, left_out, notes, workload, drafts, .. }: &TestedType| {
                json!({
                    "name": name, "status": status, "summary": summary, "seconds": time.as_secs_f64(), "result": null,
                    "scenarios": scenarios, "schedules": schedules, "left_out": left_out, "notes": notes,
                    "workload": workload.as_ref().map(|words| words.each_ref().map(|word| word.to_string_lossy())),
                    "drafts": drafts.iter().map(|path| path.to_string_lossy()).collect::<Vec<_>>(),
                })
            };
        let bug = |(of, bug): (&TestedType, &Bug)| {
            let Finding { kind, message, location, replay, .. } = finding(bug)?;
            Some(json!({
                "kind": kind, "message": message, "location": location, "replay": replay, "tests": [of.name],
                "function": bug.function, "scenario": bug.scenario, "source": bug.source.to_string_lossy(), "rule": bug.rule,
            }))
        };

        let bugs = self.types.iter().flat_map(|of| of.bugs.iter().map(move |bug| (of, bug))).filter_map(bug).collect();
        (self.time.as_secs_f64(), self.types.iter().map(test).collect(), bugs)
    }

    fn cases(&self) -> Vec<Case> {
        self.types.iter().map(|of| case(&of.name, of.status, &of.summary, of.time, of.bugs.iter().filter_map(finding).collect())).collect()
    }

    fn as_search(&self, name: &str) -> (Search, Vec<Option<&SourceFiles>>) {
        let left_out = self.types.iter().flat_map(|of| &of.left_out).map(|one| format!("{} is left out: {}", one.name, one.why));
        let open = self.types.iter().filter(|of| of.status == Status::Inconclusive).map(|of| format!("{}: {}", of.name, of.summary));
        let bugs = self.types.iter().flat_map(|of| &of.bugs);
        let (failures, files) = bugs.filter_map(|bug| Some((finding(bug)?, Some(&bug.checked.files)))).unzip();
        let search = Search {
            program: name.to_owned(),
            schedules: self.types.iter().map(|of| of.schedules).sum(),
            coverage: counted(self.types.iter().map(|of| of.scenarios).sum::<u64>(), "generated scenario"),
            complete: false,
            seconds: self.time.as_secs_f64(),
            notes: open.chain(left_out).collect(),
            outcomes: Vec::new(),
            failures,
        };
        (search, files)
    }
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
