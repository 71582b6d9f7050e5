//! ThreadSanitizer's suppression file, which `TSAN_OPTIONS` names with `suppressions=FILE`. Its `signal` and `called_from_lib` lines are not used.

use std::path::Path;

use explorer::protocol::warning::Kind;

use crate::base::error::Failure;
use crate::base::input;
use crate::suite::discovery::Case;

const OPTIONS: &str = "TSAN_OPTIONS";

/// The patterns of a file.
#[derive(Debug, Default)]
pub(crate) struct Suppressions {
    /// For any frame, or the variable.
    anywhere: Vec<String>,
    /// For the innermost frame.
    top: Vec<String>,
    /// For any frame of a lock-order inversion.
    deadlocks: Vec<String>,
    /// For any frame of a warning about a mutex.
    mutexes: Vec<String>,
    /// For any frame that has created a leaked thread.
    threads: Vec<String>,
}

impl Suppressions {
    /// Those of a test.
    pub(crate) fn of(case: &Case) -> Result<Self, Failure> {
        let options = case.variable(OPTIONS).unwrap_or_default().to_string_lossy().into_owned();
        let Some(file) = named(&options) else { return Ok(Self::default()) };
        let path = case.surroundings.folder.as_deref().unwrap_or(Path::new("")).join(file);
        let beside = case.program.with_file_name(file);
        let path = if !path.exists() && beside.exists() { beside } else { path };
        let text = input::read_lossy(&path, 16).map_err(|error| {
            Failure::usage(format!("{}: cannot read the suppressions of {OPTIONS}: {error}", path.display()), "correct or unset it")
        })?;
        Ok(Self::parse(&text))
    }

    fn parse(text: &str) -> Self {
        let of_type = |kind: &str| text.lines().filter_map(|line| line.trim().strip_prefix(kind)).map(str::to_owned).collect();
        Self {
            anywhere: of_type("race:"),
            top: of_type("race_top:"),
            deadlocks: of_type("deadlock:"),
            mutexes: of_type("mutex:"),
            threads: of_type("thread:"),
        }
    }

    pub(crate) fn cover_deadlock(&self, name: &str) -> bool {
        self.deadlocks.iter().any(|pattern| matches(pattern, name))
    }

    pub(crate) fn cover_warning(&self, kind: Kind, name: &str) -> bool {
        let patterns = if kind == Kind::ThreadLeak { &self.threads } else { &self.mutexes };
        patterns.iter().any(|pattern| matches(pattern, name))
    }

    /// Whether it may suppress a warning.
    pub(crate) fn has_warnings(&self) -> bool {
        !self.mutexes.is_empty() || !self.threads.is_empty()
    }

    /// Whether it suppresses no race.
    pub(crate) fn is_empty(&self) -> bool {
        self.anywhere.is_empty() && self.top.is_empty()
    }

    /// Whether one matches a function, file or variable of a race. `depth` is that of its frame, from the innermost.
    pub(crate) fn cover(&self, name: &str, depth: usize) -> bool {
        self.anywhere.iter().chain(self.top.iter().filter(|_| depth == 0)).any(|pattern| matches(pattern, name))
    }
}

/// The file that the options name last.
fn named(options: &str) -> Option<&str> {
    let (_, value) = options
        .rsplit_once("suppressions=")
        .filter(|(before, _)| !before.ends_with('_'))
        .or_else(|| options.split_once("suppressions=").filter(|(before, _)| !before.ends_with('_')))?;
    match value.chars().next()? {
        quote @ ('"' | '\'') => value[1..].split(quote).next(),
        _ => value.split([' ', ',', ':', '\t', '\n']).next(),
    }
    .filter(|file| !file.is_empty())
}

/// A pattern matches any part of a name. `*` stands for any text, and `^` and `$` for the ends.
fn matches(pattern: &str, name: &str) -> bool {
    let (open, closed) = (pattern.strip_prefix('^'), pattern.ends_with('$'));
    let mut parts: Vec<&str> = open.unwrap_or(pattern).trim_end_matches('$').split('*').collect();
    let mut rest = Some(name).filter(|name| !name.is_empty() && !pattern.is_empty());
    if open.is_some() {
        rest = rest.and_then(|rest| rest.strip_prefix(parts.remove(0)));
    }
    if closed {
        rest = rest.and_then(|rest| parts.pop().map_or(rest.is_empty().then_some(rest), |last| rest.strip_suffix(last)));
    }
    rest.and_then(|rest| parts.iter().try_fold(rest, |rest, part| Some(rest.split_once(part)?.1))).is_some()
}

#[cfg(test)]
mod tests;
