//! Selects tests as libtest's arguments do.

use crate::base::error::Failure;

/// Which tests are explored.
#[derive(Clone, Debug, Default)]
pub struct Filter {
    names: Vec<String>,
    skipped: Vec<String>,
    is_exact: bool,
    ignored: Ignored,
}

/// What becomes of the tests that are marked as ignored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Ignored {
    #[default]
    Skipped,
    Included,
    Only,
}

impl Filter {
    /// Reads names, `--exact`, `--skip NAME`, `--ignored` and `--include-ignored`.
    pub fn parse(arguments: impl IntoIterator<Item = String>) -> Result<Self, Failure> {
        const KNOWN: &str = "after `--` come names of tests, --exact, --skip NAME, --ignored or --include-ignored";
        let (mut filter, mut arguments) = (Self::default(), arguments.into_iter());
        while let Some(argument) = arguments.next() {
            match (argument.as_str(), argument.strip_prefix("--skip=")) {
                (_, Some(name)) => filter.skipped.push(name.to_owned()),
                ("--skip", _) => filter.skipped.push(arguments.next().ok_or_else(|| Failure::usage("--skip needs a name", KNOWN))?),
                ("--exact", _) => filter.is_exact = true,
                ("--ignored", _) if filter.ignored != Ignored::Included => filter.ignored = Ignored::Only,
                ("--include-ignored", _) if filter.ignored != Ignored::Only => filter.ignored = Ignored::Included,
                ("--ignored" | "--include-ignored", _) => {
                    return Err(Failure::usage("--ignored and --include-ignored exclude each other", "leave one out"));
                }
                (option, _) if option.starts_with('-') => return Err(Failure::usage(format!("{option}: not supported after `--`"), KNOWN)),
                _ => filter.names.push(argument),
            }
        }
        Ok(filter)
    }

    pub(super) fn selects(&self, test: &Test) -> bool {
        let matches = |text: &String| if self.is_exact { test.name == *text } else { test.name.contains(text) };
        (self.names.is_empty() || self.names.iter().any(matches))
            && !self.skipped.iter().any(matches)
            && (test.is_ignored || self.ignored != Ignored::Only)
    }

    /// Whether a selected test is only listed.
    pub(super) fn ignores(&self, test: &Test) -> bool {
        test.is_ignored && self.ignored == Ignored::Skipped
    }

    /// Whether all tests are asked for.
    pub(super) fn is_open(&self) -> bool {
        self.names.is_empty() && self.ignored != Ignored::Only
    }
}

/// A test, as its binary lists it.
pub(super) struct Test {
    pub(super) name: String,
    pub(super) is_ignored: bool,
}

#[cfg(test)]
mod tests;
