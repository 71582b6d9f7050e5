//! The failed expectations in the console output of GoogleTest, Catch2 and doctest. These frameworks go on after one and only set the exit status.

use alloc::vec::Vec;
use core::fmt;

/// A variable of a test's environment: a regular expression that its output must match, whatever its exit status.
pub const ENV_MUST_PRINT: &str = "ATOMFIX_MUST_PRINT";
/// Likewise: one that its output must not match.
pub const ENV_MUST_NOT_PRINT: &str = "ATOMFIX_MUST_NOT_PRINT";
/// Likewise: one by which its output says that it has skipped itself.
pub const ENV_SKIPS_BY: &str = "ATOMFIX_SKIPS_BY";
/// Likewise: set if its output is in the Test Anything Protocol.
pub const ENV_TAP: &str = "ATOMFIX_TAP";
/// Likewise: the digest that its output must have, in decimal.
pub const ENV_SAME_OUTPUT: &str = "ATOMFIX_SAME_OUTPUT";
/// Likewise: that of the files which it changes in the sandbox.
pub const ENV_SAME_FILES: &str = "ATOMFIX_SAME_FILES";
/// Likewise: a file that is its standard input.
pub const ENV_INPUT: &str = "ATOMFIX_INPUT";

/// Likewise: the [`Followed`] child of a runner that forks for each test.
pub const ENV_CHILD: &str = "ATOMFIX_CHILD";
/// Likewise: the milliseconds after which its suite gives it up, if that is sooner than [`PATIENCE_MS`].
pub const ENV_TIME_LIMIT: &str = "ATOMFIX_TIME_LIMIT";
/// A wake-up that is late by so many milliseconds counts as lost.
pub const PATIENCE_MS: u64 = 10_000;

/// So many lines are kept of what a framework says about one expectation.
const LINES: usize = 12;

/// A child of a forking runner whose threads are explored. Its text is the number, with `-` before it if the other children run, and
/// `:shown` or `:hidden` after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Followed {
    /// Of its fork, from 1.
    pub number: u32,
    /// Whether the other children run. Otherwise they exit with 0 at once.
    pub others_run: bool,
    pub death: Death,
}

/// What happens if a followed child crashes, or exits with a status other than 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Death {
    /// The execution fails.
    Fails,
    /// The runner sees it, and decides.
    Shown,
    /// The runner sees an exit with 0 in its place, and decides.
    Hidden,
}

impl Followed {
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (number, death) = match text.split_once(':') {
            None => (text, Death::Fails),
            Some((number, "shown")) => (number, Death::Shown),
            Some((number, "hidden")) => (number, Death::Hidden),
            Some(_) => return None,
        };
        let unsigned = number.strip_prefix('-');
        Some(Self { number: unsigned.unwrap_or(number).parse().ok()?, others_run: unsigned.is_some(), death })
    }
}

impl fmt::Display for Followed {
    fn fmt(&self, text: &mut fmt::Formatter<'_>) -> fmt::Result {
        let death = match self.death {
            Death::Fails => "",
            Death::Shown => ":shown",
            Death::Hidden => ":hidden",
        };
        write!(text, "{}{}{death}", if self.others_run { "-" } else { "" }, self.number)
    }
}

/// One failed expectation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expectation<'a> {
    /// The name of its test.
    pub test: &'a str,
    /// `FILE:LINE`.
    pub location: &'a str,
    /// The expression and its values.
    pub lines: Vec<&'a str>,
}

/// The failed expectations of an output, each once.
#[must_use]
pub fn failed(output: &str) -> Vec<Expectation<'_>> {
    let lines: Vec<&str> = output.lines().collect();
    let (mut found, mut test): (Vec<Expectation<'_>>, _) = (Vec::new(), None);
    for (at, line) in lines.iter().enumerate() {
        // Catch2 puts the name between two rules, the first of which follows an empty line.
        let is_heading = at >= 2 && lines[at - 2].is_empty() && is_rule(lines[at - 1], '-');
        let begun = line.split_once("[ RUN      ] ").map(|(_, name)| name.trim_start_matches("\x1b[m"));
        test = begun.or(line.strip_prefix("TEST CASE:  ")).or(is_heading.then_some(*line)).or(test);
        if let Some((test, location)) = test.zip(location(line))
            && !found.iter().any(|known| (known.test, known.location) == (test, location))
        {
            let own = lines[at + 1..].iter().take_while(|line| {
                !line.is_empty() && !line.trim_start_matches("\x1b[0;31m").starts_with("[  ") && self::location(line).is_none()
            });
            let expression = doctest(line).map(|(_, expression)| expression);
            found.push(Expectation { test, location, lines: expression.into_iter().chain(own.copied()).take(LINES).collect() });
        }
    }
    found
}

fn is_rule(line: &str, mark: char) -> bool {
    line.len() >= 40 && line.chars().all(|letter| letter == mark)
}

/// doctest has the location and the expression on one line.
fn doctest(line: &str) -> Option<(&str, &str)> {
    line.split_once(": ERROR: ").or_else(|| line.split_once(": FATAL ERROR: "))
}

fn location(line: &str) -> Option<&str> {
    let location = line.strip_suffix(": Failure").or_else(|| line.strip_suffix(": FAILED:")).or_else(|| Some(doctest(line)?.0))?;
    (location == "unknown file" || location.rsplit_once(':')?.1.parse::<u32>().is_ok()).then_some(location)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn googletest_expectations_are_told_apart_and_repeats_count_once() {
        let output = "[ RUN      ] A.b\na.cc:8: Failure\n  n\n    Which is: 1\na.cc:8: Failure\n  n\n[  FAILED  ] A.b\n\
                      [ RUN      ] A.c\na.cc:14: Failure\nFailed\n[  FAILED  ] A.c\n";
        let first = Expectation { test: "A.b", location: "a.cc:8", lines: ["  n", "    Which is: 1"].into() };
        assert_eq!(failed(output), [first, Expectation { test: "A.c", location: "a.cc:14", lines: ["Failed"].into() }]);
    }

    #[test]
    fn googletest_may_print_colors() {
        let output = "\x1b[0;32m[ RUN      ] \x1b[mA.b\na.cc:8: Failure\nFailed\n\x1b[0;31m[  FAILED  ] \x1b[mA.b\n";
        assert_eq!(failed(output), [Expectation { test: "A.b", location: "a.cc:8", lines: ["Failed"].into() }]);
    }

    #[test]
    fn catch2_names_its_test_between_rules() {
        let output = "\n%\ncounts\n%\na.cc:5\n...\n\na.cc:9: FAILED:\n  CHECK( n == 2 )\nwith expansion:\n  1 == 2\n\n"
            .replace('%', &"-".repeat(79));
        let lines = ["  CHECK( n == 2 )", "with expansion:", "  1 == 2"].into();
        assert_eq!(failed(&output), [Expectation { test: "counts", location: "a.cc:9", lines }]);
    }

    #[test]
    fn doctest_has_the_expression_beside_the_location() {
        let output = "a.cc:5:\nTEST CASE:  counts\n\na.cc:9: ERROR: CHECK( n == 2 ) is NOT correct!\n  values: CHECK( 1 == 2 )\n\n";
        let lines = ["CHECK( n == 2 ) is NOT correct!", "  values: CHECK( 1 == 2 )"].into();
        assert_eq!(failed(output), [Expectation { test: "counts", location: "a.cc:9", lines }]);
    }

    #[test]
    fn other_output_has_none() {
        assert_eq!(failed("a.cc:8: Failure\n[ RUN      ] A.b\nlogin: Failure\n"), []);
    }
}
