//! The test suite's rules for whether a test's output means pass, fail or skip. `atomfix test` passes them in environment variables, so
//! replays and `fix` apply the same rules.

use alloc::string::String;
use alloc::vec::Vec;
use core::ffi::CStr;

use explorer::expectations::{ENV_MUST_NOT_PRINT, ENV_MUST_PRINT, ENV_SAME_FILES, ENV_SAME_OUTPUT, ENV_SKIPS_BY, ENV_TAP};
use regex_automata::nfa::thompson;
use regex_automata::nfa::thompson::pikevm::PikeVM;
use regex_automata::util::syntax;
use sandbox::digest::Lines;

use crate::engine::host::control;

/// Nothing is expected by default.
#[derive(Default)]
pub(crate) struct Expected {
    required: Option<PikeVM>,
    forbidden: Option<PikeVM>,
    skipping: Option<PikeVM>,
    pub(crate) is_tap: bool,
    /// The digests of what plain runs print and write.
    output: Option<u64>,
    pub(crate) files: Option<u64>,
}

/// Before any execution: the value of an environment variable.
pub(crate) fn variable(name: &str) -> Option<String> {
    let name = alloc::format!("{name}\0");
    // SAFETY: the name ends with a zero, and no thread of the program runs.
    let value = unsafe { libc::getenv(name.as_ptr().cast()) };
    // SAFETY: the environment's strings end with a zero.
    (!value.is_null()).then(|| unsafe { CStr::from_ptr(value) }.to_string_lossy().into_owned())
}

fn pattern(name: &str) -> Option<PikeVM> {
    let mut builder = PikeVM::builder();
    builder.syntax(syntax::Config::new().unicode(false).utf8(false)).thompson(thompson::Config::new().utf8(false));
    let built = builder.build(&variable(name)?);
    Some(
        built
            .unwrap_or_else(|_| control::unable(&alloc::format!("{name} is not a valid regular expression"), "correct the test's pattern")),
    )
}

impl Expected {
    /// Before any execution: reads the environment.
    pub(crate) fn read() -> Self {
        let [output, files] = [ENV_SAME_OUTPUT, ENV_SAME_FILES].map(|name| variable(name)?.parse().ok());
        Self {
            required: pattern(ENV_MUST_PRINT),
            forbidden: pattern(ENV_MUST_NOT_PRINT),
            skipping: pattern(ENV_SKIPS_BY),
            is_tap: variable(ENV_TAP).is_some(),
            output,
            files,
        }
    }

    /// Whether the output alone decides.
    pub(crate) fn ignores_status(&self) -> bool {
        self.required.is_some()
    }

    /// Whether an output says that the test has skipped itself.
    pub(crate) fn skips(&self, output: impl FnOnce() -> Vec<u8>) -> bool {
        self.skipping.as_ref().is_some_and(|pattern| pattern.is_match(&mut pattern.create_cache(), &output()[..]))
    }

    /// Why an output fails the test, if it does.
    pub(crate) fn fault(&self, output: impl FnOnce() -> Vec<u8>) -> Option<&'static str> {
        if self.required.is_none() && self.forbidden.is_none() && !self.is_tap && self.output.is_none() {
            return None;
        }
        let output = output();
        if self.output.is_some_and(|plain| plain != Lines::of(&output)) {
            return Some("the output differs from that of plain runs");
        }
        let matches = |pattern: &PikeVM| pattern.is_match(&mut pattern.create_cache(), &output[..]);
        if self.forbidden.as_ref().is_some_and(matches) {
            return Some("the output matches the pattern that fails the test");
        }
        if self.required.as_ref().is_some_and(|pattern| !matches(pattern)) {
            return Some("the output does not match the pattern that passes the test");
        }
        self.is_tap.then(|| explorer::tap::fault(&String::from_utf8_lossy(&output)))?
    }
}
