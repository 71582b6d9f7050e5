//! Concurrency coverage by file, and its LCOV form.

use std::fmt::Write;

use judge::survey::{Point, State, Suspect};
use serde::Serialize;

/// What the tests have run of the project's critical sections, atomic operations and shared writes.
#[derive(Clone, Debug, Serialize)]
pub struct Coverage {
    /// Of all files.
    #[serde(flatten)]
    pub counts: Counts,
    /// Those that have any, sorted by path.
    pub files: Vec<CoveredFile>,
    /// The best first.
    pub suspects: Vec<Suspect>,
}

/// One source file.
#[derive(Clone, Debug, Serialize)]
pub struct CoveredFile {
    /// Absolute, if the file was found.
    pub file: String,
    /// Of its points.
    #[serde(flatten)]
    pub counts: Counts,
    /// Sorted by position.
    pub points: Vec<Point>,
    #[serde(skip)]
    pub(crate) text: Option<String>,
}

/// How many points have each state.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Counts {
    /// They ran beside a conflicting access.
    pub concurrent: usize,
    /// They ran only alone.
    pub alone: usize,
    /// They never ran.
    pub never: usize,
}

impl Counts {
    fn of<'p>(points: impl Iterator<Item = &'p Point> + Clone) -> Self {
        let count = |state| points.clone().filter(|point| point.state == state).count();
        Self { concurrent: count(State::Concurrent), alone: count(State::Alone), never: count(State::Never) }
    }

    /// The share that ran concurrently, rounded down.
    #[must_use]
    pub fn percent(self) -> usize {
        100 * self.concurrent / (self.concurrent + self.alone + self.never).max(1)
    }
}

impl CoveredFile {
    #[must_use]
    pub fn new(file: String, points: Vec<Point>, text: Option<String>) -> Self {
        Self { file, counts: Counts::of(points.iter()), points, text }
    }

    /// The points of each line that has any.
    pub(crate) fn lines(&self) -> impl Iterator<Item = &[Point]> {
        self.points.chunk_by(|one, other| one.line == other.line)
    }
}

impl Coverage {
    #[must_use]
    pub fn new(files: Vec<CoveredFile>, suspects: Vec<Suspect>) -> Self {
        Self { counts: Counts::of(files.iter().flat_map(|file| &file.points)), files, suspects }
    }

    /// An LCOV tracefile. A line is hit if one of its points ran. Each point also has two branches, since lcov refuses a line that is hit
    /// and has none taken: the first is taken if it ran, and the second if it ran concurrently.
    #[must_use]
    pub fn lcov(&self) -> String {
        let mut text = String::new();
        for file in &self.files {
            let has_run = |line: &[Point]| line.iter().any(|point| point.state != State::Never);
            let _ = writeln!(text, "TN:atomfix\nSF:{}", file.file.replace(char::is_control, "?"));
            for (block, Point { line, state, .. }) in file.lines().flat_map(|line| line.iter().enumerate()) {
                let [ran, concurrent] = [["-", "-"], ["1", "0"], ["1", "1"]][*state as usize];
                let _ = writeln!(text, "BRDA:{line},{block},0,{ran}\nBRDA:{line},{block},1,{concurrent}");
            }
            let _ = writeln!(text, "BRF:{}\nBRH:{}", 2 * file.points.len(), 2 * file.counts.concurrent + file.counts.alone);
            text.extend(file.lines().map(|line| format!("DA:{},{}\n", line[0].line, u8::from(has_run(line)))));
            let _ = writeln!(text, "LF:{}\nLH:{}\nend_of_record", file.lines().count(), file.lines().filter(|line| has_run(line)).count());
        }
        text
    }
}
