//! The cases within one test program of GoogleTest, Catch2, doctest, Acutest or GLib.
//!
//! A framework is recognized by a string in the program, so that no other program is ever run with options that it does not know.

use std::path::Path;
use std::process::{Command, Stdio};

use explorer::expectations::ENV_MUST_PRINT;

use super::case::{Case, LISTING};
use crate::base::child;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Framework {
    GoogleTest,
    Catch2,
    /// Catch2 before version 3.
    OldCatch2,
    Doctest,
    /// It forks for each case, unless it runs just one.
    Acutest,
    GLib,
}

/// The first that matches counts. Linkage names are there when the framework is a shared library too.
const SIGNS: [(&str, Framework); 6] = [
    ("_ZN7testing4Test", Framework::GoogleTest),
    ("--list-test-names-only", Framework::OldCatch2),
    ("_ZN5Catch7AutoReg", Framework::Catch2),
    ("_ZN7doctest6detail", Framework::Doctest),
    ("Run the specified unit tests; or if the option", Framework::Acutest),
    ("\0g_test_run\0", Framework::GLib),
];

impl Framework {
    pub(crate) fn of(program: &Path) -> Option<Self> {
        let bytes = std::fs::read(program).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        SIGNS.iter().find(|(sign, _)| text.contains(sign)).map(|&(_, framework)| framework)
    }

    /// One test for each case that the command runs; the command itself if it runs just one, or does not list them.
    pub(crate) fn split(self, mut command: Case, stop: fn() -> bool) -> Vec<Case> {
        // A pattern for the output is about that of the whole command.
        let is_whole = self.is_selected(&command) || command.variable(ENV_MUST_PRINT).is_some();
        let mut names = if is_whole { Vec::new() } else { self.list(&command, stop).unwrap_or_default() };
        if self == Self::Catch2 {
            make_repeatable(&mut command);
        }
        if names.is_empty() {
            return vec![command];
        }
        if self == Self::GoogleTest {
            keep_shard(&mut command, &mut names);
        }
        let case = |name: &String| {
            let mut case = Case { name: format!("{} {name}", command.name), ..command.clone() };
            case.arguments.extend((self == Self::GLib).then_some("-p".into()).into_iter().chain([self.selector(name).into()]));
            case
        };
        names.iter().map(case).collect()
    }

    /// Whether a further selector would be needless, or would add to the command's own. Catch2 runs what any of them matches.
    fn is_selected(self, command: &Case) -> bool {
        let mut arguments = command.arguments.iter().map(|argument| argument.to_string_lossy());
        match self {
            Self::GoogleTest => arguments.any(|word| word.starts_with("--gtest_filter=") && !word[2..].contains(['*', '?', ':', '-'])),
            Self::Catch2 | Self::OldCatch2 | Self::Doctest => arguments.next().is_some(),
            Self::Acutest => arguments.any(|word| !word.starts_with('-')),
            Self::GLib => arguments.any(|word| word.starts_with("-p") || word.starts_with("-r") || word.starts_with("-s")),
        }
    }

    fn list(self, command: &Case, stop: fn() -> bool) -> Option<Vec<String>> {
        let options: &[&str] = match self {
            Self::GoogleTest => &["--gtest_list_tests"],
            Self::Catch2 => &["--list-tests", "--verbosity", "quiet"],
            Self::OldCatch2 => &["--list-test-names-only"],
            Self::Doctest => &["--list-test-cases"],
            Self::Acutest => &["--list"],
            Self::GLib => &["-l"],
        };
        let mut listing = Command::new(&command.program);
        listing.args(&command.arguments).args(options).stdin(Stdio::null());
        let ran = child::run_in(&command.surroundings, &mut listing, LISTING, stop).ok()?;
        // The old Catch2 exits with the number of cases.
        ran.status?.code().filter(|&code| code == 0 || self == Self::OldCatch2).map(|_| self.names(&ran.output))
    }

    fn names(self, listing: &str) -> Vec<String> {
        let lines = listing.lines().filter(|line| !line.trim().is_empty());
        match self {
            Self::GoogleTest => {
                let mut suite = None;
                let name = |line: &str| {
                    // A comment with the parameter may follow.
                    let word = line.split("  # ").next()?.trim();
                    if !line.starts_with("  ") {
                        suite = word.ends_with('.').then(|| word.to_owned());
                        return None;
                    }
                    Some(suite.clone()? + word).filter(|name| !name.split(['.', '/']).any(|part| part.starts_with("DISABLED_")))
                };
                lines.filter_map(name).collect()
            }
            Self::Catch2 | Self::OldCatch2 => {
                // A name that begins with `#` is listed in quotes.
                lines.map(|line| if line.starts_with("\"#") { line.trim_matches('"') } else { line }.to_owned()).collect()
            }
            Self::Doctest => {
                let is_name = |line: &&str| !line.starts_with("=====");
                lines.skip_while(is_name).skip(1).take_while(is_name).map(str::to_owned).collect()
            }
            Self::Acutest => lines.filter_map(|line| line.strip_prefix("  ")).map(str::to_owned).collect(),
            // Newer versions list them as comments of TAP.
            Self::GLib => lines.map(|line| line.trim_start_matches("# ")).filter(|line| line.starts_with('/')).map(str::to_owned).collect(),
        }
    }

    /// The argument that runs one case.
    fn selector(self, name: &str) -> String {
        let escaped = |special: &str| -> String {
            name.chars().flat_map(|letter| special.contains(letter).then_some('\\').into_iter().chain([letter])).collect()
        };
        match self {
            // A filter has no escapes for its separators, but a wildcard for one letter.
            Self::GoogleTest => format!("--gtest_filter={}", name.replace(['-', ':'], "?")),
            // A leading dash would begin an option.
            Self::Catch2 | Self::OldCatch2 => if name.starts_with('-') { "\\" } else { "" }.to_owned() + &escaped("\\,[]*~\""),
            Self::Doctest => format!("--test-case={}", escaped("\\,")),
            Self::Acutest | Self::GLib => name.to_owned(),
        }
    }
}

/// Catch2 3 shuffles its cases with a random seed, and fails a run whose only case skips itself.
fn make_repeatable(command: &mut Case) {
    let options: [&[&str]; 2] = [&["--rng-seed", "1"], &["--allow-running-no-tests", "--warn", "UnmatchedTestSpec"]];
    for words in options {
        if !command.arguments.iter().any(|own| own.to_string_lossy().starts_with(words[0])) {
            command.arguments.extend(words.iter().map(Into::into));
        }
    }
}

/// Keeps the cases of the shard that GoogleTest's variables name, which its list ignores. Each then runs as the only shard.
fn keep_shard(command: &mut Case, names: &mut Vec<String>) {
    const VARIABLES: [&str; 2] = ["GTEST_TOTAL_SHARDS", "GTEST_SHARD_INDEX"];
    if let [Some(total), Some(index)] = VARIABLES.map(|name| command.variable(name)?.to_str()?.parse::<usize>().ok()) {
        *names = std::mem::take(names).into_iter().skip(index).step_by(total.max(1)).collect();
        VARIABLES.into_iter().zip(["1", "0"]).for_each(|(name, value)| command.set(name, value));
    }
}

#[cfg(test)]
mod tests;
