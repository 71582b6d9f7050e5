//! The file of known failures, with which only new ones fail a run.
//!
//! An entry has the text of the failing line and not its number, so it survives edits around that line. The number stands in only if the source
//! cannot be read. A key that is left out matches anything.
//!
//! ```toml
//! [[failure]]
//! test = "Queue.Drains"
//! kind = "assert"
//! file = "queue_test.cpp"
//! source = "EXPECT_EQ(queue.size(), 0);"
//! ```

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::Path;

use model::report::FailureKind;
use serde::{Deserialize, Serialize};

use super::options::Options;
use crate::base::error::Failure;
use crate::base::{input, tables};
use crate::build::source_files::SourceFiles;
use crate::project::captured::refuse_without_place;

const MOST_MEBIBYTES: u64 = 4;

/// One way in which a test fails.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Entry {
    test: Option<String>,
    kind: Option<FailureKind>,
    /// Without its folder, which depends on where the project is built.
    file: Option<String>,
    source: Option<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Known {
    #[serde(default, rename = "failure")]
    entries: Vec<Entry>,
}

impl Entry {
    pub(super) fn of(test: &str, kind: FailureKind, location: &str, files: &SourceFiles) -> Self {
        // The place of an exit status is only the last one that was seen.
        let place = report::line_of(location).filter(|_| kind != FailureKind::ExitStatus);
        let text = |file, line: usize| Some(files.read(file)?.lines().nth(line.checked_sub(1)?)?.trim().to_owned());
        // Without any source, an entry would cover the whole file.
        let source = place.map(|(file, line)| text(file, line).unwrap_or_else(|| format!("line {line}")));
        let file = place.and_then(|(file, _)| file.rsplit('/').next()).map(str::to_owned);
        Self { test: Some(test.to_owned()), kind: Some(kind), file, source }
    }

    /// A data race, from the entries of its two accesses in any order.
    pub(super) fn of_race(mut sides: [Self; 2]) -> Self {
        sides.sort();
        let [first, second] = sides;
        Self { source: first.source.zip(second.source).map(|(one, other)| format!("{one} and {other}")), ..first }
    }

    fn covers(&self, found: &Self) -> bool {
        let unspaced = |source: &String| source.split_whitespace().collect::<String>();
        (self.test.is_none() || self.test == found.test)
            && (self.kind.is_none() || self.kind == found.kind)
            && (self.file.is_none() || self.file == found.file)
            && (self.source.is_none() || self.source.as_ref().map(unspaced) == found.source.as_ref().map(unspaced))
    }
}

impl Known {
    /// Those of a run; none if it names no file.
    pub(super) fn of(options: &Options) -> Result<Self, Failure> {
        let Some(path) = &options.known_failures else { return Ok(Self::default()) };
        if options.records_failures {
            refuse_without_place(path)?;
        }
        let text = match input::read_text(path, MOST_MEBIBYTES) {
            Err(error) if error.kind() == ErrorKind::NotFound && options.records_failures => String::new(),
            read => read.map_err(|error| unreadable(path, &error))?,
        };
        Self::parse(&text, path)
    }

    fn parse(text: &str, path: &Path) -> Result<Self, Failure> {
        let check = |known: &Self| match known.entries.iter().any(|entry| entry.test.is_none() && entry.file.is_none()) {
            true => Err("an entry names neither a test nor a file".to_owned()),
            false => Ok(()),
        };
        tables::parse_large(text, check)
            .map_err(|mistake| Failure::usage(mistake.in_file(path.display()), "each [[failure]] has the keys test, kind, file and source"))
    }

    pub(super) fn covers(&self, found: &Entry) -> bool {
        self.entries.iter().any(|entry| entry.covers(found))
    }

    pub(super) fn names(&self, test: &str) -> bool {
        self.entries.iter().any(|entry| entry.test.as_deref() == Some(test))
    }

    /// Appends the new ones of these failures to its file, which keeps its comments. None is removed, since a search may miss one.
    pub(super) fn record<'e>(&self, path: &Path, found: impl Iterator<Item = &'e Entry>) -> Result<(), Failure> {
        let mut content = match input::read_text(path, MOST_MEBIBYTES) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                "# Failures that do not fail `atomfix test --known-failures`.\n".to_owned()
            }
            read => read.map_err(|error| unreadable(path, &error))?,
        };
        for entry in found.filter(|entry| !self.covers(entry)).collect::<BTreeSet<_>>() {
            let text = toml::to_string(&Self { entries: vec![entry.clone()] }).expect("an entry has a TOML form");
            content.extend(["\n", &text]);
        }
        // Tables cannot follow an inline array.
        Self::parse(&content, path)?;
        input::write(path, content.as_bytes())
    }
}

fn unreadable(path: &Path, error: &std::io::Error) -> Failure {
    let next =
        if error.kind() == ErrorKind::NotFound { "add --record-failures to create it" } else { "name a TOML file of known failures" };
    Failure::usage(format!("{}: cannot read the known failures: {error}", path.display()), next)
}
