//! The tests of a suite as JUnit XML.

use serde::Serialize;

use crate::bugs::Listed;
use crate::input::Finding;
use crate::template::render;

/// How a test counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Verdict {
    /// No schedule failed.
    Passed,
    /// One did.
    Failed,
    /// Neither is known.
    Skipped,
}

/// One test.
#[derive(Clone, Debug, Serialize)]
pub struct Case {
    /// Its name.
    pub name: String,
    /// How it counts.
    pub verdict: Verdict,
    /// Why, in one line.
    pub summary: String,
    /// Wall time.
    pub seconds: f64,
    /// What went wrong, whether or not that counts.
    pub failures: Vec<Finding>,
    /// What it has shown besides.
    pub listed: Vec<Listed>,
}

impl Case {
    /// A test without failures.
    #[must_use]
    pub fn new(name: &str, verdict: Verdict, summary: &str, seconds: f64) -> Self {
        Self { name: name.to_owned(), verdict, summary: summary.to_owned(), seconds, failures: Vec::new(), listed: Vec::new() }
    }
}

/// One test case for each test.
#[must_use]
pub fn junit(name: &str, cases: &[Case]) -> String {
    let count = |verdict| cases.iter().filter(|case| case.verdict == verdict).count();
    let seconds: f64 = cases.iter().map(|case| case.seconds).sum();
    let (failed, skipped) = (count(Verdict::Failed), count(Verdict::Skipped));
    let values = serde_json::json!({ "name": name, "cases": cases, "failed": failed, "skipped": skipped, "seconds": seconds });
    render(include_str!("../templates/suite.xml"), &values)
}
