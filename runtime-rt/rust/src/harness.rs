//! The crate `test` of a test program, in place of libtest: the items that `#[test]` expands to, and a runner.
//!
//! libtest starts a thread and a channel for each test, which would be most of every schedule and would make every test look threaded.
//! Here tests run on the main thread, one after the other. The verdicts and the arguments that select tests are libtest's. Output is not
//! captured, and a benchmark runs once, as under `cargo test`.
#![allow(missing_docs, reason = "the compiler prescribes these names, and they mean what they do in libtest")]

use std::cell::Cell;
use std::ffi::{CString, c_char, c_int};
use std::io::Write;
use std::panic::{self, AssertUnwindSafe};
use std::process::Termination;
use std::thread::{self, Thread, ThreadId};

pub use std::hint::black_box;
pub use std::process::ExitCode;

pub use TestFn::{StaticBenchFn, StaticTestFn};
pub use TestName::StaticTestName;

unsafe extern "C" {
    fn __atomfix_rust_panicked(message: *const c_char, location: *const c_char, is_echo: c_int);
}

/// libtest's exit status after a failed test or a wrong argument.
const FAILED: i32 = 101;
/// Options of libtest whose value is the next argument.
const VALUED: [&str; 7] = ["--format", "--test-threads", "--color", "--logfile", "--shuffle-seed", "-Z", "--skip"];

pub struct TestDescAndFn {
    pub desc: TestDesc,
    pub testfn: TestFn,
}

pub struct TestDesc {
    pub name: TestName,
    pub ignore: bool,
    pub ignore_message: Option<&'static str>,
    pub source_file: &'static str,
    pub start_line: usize,
    pub start_col: usize,
    pub end_line: usize,
    pub end_col: usize,
    pub compile_fail: bool,
    pub no_run: bool,
    pub should_panic: ShouldPanic,
    pub test_type: TestType,
}

pub enum TestName {
    StaticTestName(&'static str),
}

pub enum TestFn {
    StaticTestFn(fn() -> Result<(), String>),
    StaticBenchFn(fn(&mut Bencher) -> Result<(), String>),
}

pub enum ShouldPanic {
    No,
    Yes,
    YesWithMessage(&'static str),
}

pub enum TestType {
    UnitTest,
    IntegrationTest,
    Unknown,
}

pub struct Bencher {
    pub bytes: u64,
}

impl Bencher {
    pub fn iter<T>(&mut self, mut inner: impl FnMut() -> T) {
        black_box(inner());
    }
}

pub fn assert_test_result<T: Termination>(result: T) -> Result<(), String> {
    if result.report() == ExitCode::SUCCESS { Ok(()) } else { Err("the test returned an error".to_owned()) }
}

/// What the arguments ask for.
#[derive(Default)]
struct Selection {
    filters: Vec<String>,
    skipped: Vec<String>,
    is_exact: bool,
    only_ignored: bool,
    with_ignored: bool,
    lists: bool,
}

impl Selection {
    fn of(mut arguments: impl Iterator<Item = String>) -> Self {
        let mut selection = Self::default();
        while let Some(argument) = arguments.next() {
            let value = VALUED.contains(&argument.as_str()).then(|| arguments.next()).flatten();
            match argument.as_str() {
                "--exact" => selection.is_exact = true,
                "--ignored" => selection.only_ignored = true,
                "--include-ignored" => selection.with_ignored = true,
                "--list" => selection.lists = true,
                "--skip" => selection.skipped.extend(value),
                option if option.starts_with('-') => selection.skipped.extend(option.strip_prefix("--skip=").map(str::to_owned)),
                _ => selection.filters.push(argument),
            }
        }
        selection
    }

    fn has(&self, test: &TestDesc) -> bool {
        let StaticTestName(name) = test.name;
        let fits = |text: &String| if self.is_exact { name == text } else { name.contains(text.as_str()) };
        (self.filters.is_empty() || self.filters.iter().any(fits)) && !self.skipped.iter().any(fits) && (test.ignore || !self.only_ignored)
    }
}

thread_local! {
    /// In the main thread: its identity, and the test that it runs.
    static RUNNING: Cell<Option<(ThreadId, &'static str)>> = const { Cell::new(None) };
}

/// Stands for `Thread::name`, since libtest names a test's thread after the test.
#[unsafe(no_mangle)]
pub fn atomfix_rust_thread_name(thread: &Thread) -> Option<&str> {
    match RUNNING.get() {
        Some((main, test)) if main == thread.id() => Some(test),
        // No closure may make this call: in every other function it leads here.
        _ => thread.name(),
    }
}

/// What the `main` of an older rustc calls. A crate's `rust-toolchain.toml` may name one.
pub use test_main_env_args as test_main_static;

pub fn test_main_env_args(tests: &[&TestDescAndFn]) -> ! {
    let selection = Selection::of(std::env::args().skip(1));
    // A run of one test is what exploration repeats, so only its exit status has the verdict.
    let is_quiet = selection.is_exact && selection.filters.len() == 1;
    let mut has_failed = false;
    for test in tests.iter().filter(|test| selection.has(&test.desc)) {
        let StaticTestName(name) = test.desc.name;
        if selection.lists {
            say(format_args!("{name}: test"));
        } else if test.desc.ignore && !selection.only_ignored && !selection.with_ignored {
            say(format_args!("test {name} ... ignored"));
        } else {
            let has_passed = passes(test);
            has_failed |= !has_passed;
            if !is_quiet {
                say(format_args!("test {name} ... {}", if has_passed { "ok" } else { "FAILED" }));
            }
        }
    }
    std::process::exit(if has_failed { FAILED } else { 0 })
}

fn say(line: std::fmt::Arguments<'_>) {
    // The verdict is in the exit status too.
    let _ = writeln!(std::io::stdout(), "{line}");
}

fn passes(TestDescAndFn { desc, testfn }: &TestDescAndFn) -> bool {
    let StaticTestName(name) = desc.name;
    RUNNING.set(Some((thread::current().id(), name)));
    let result = panic::catch_unwind(AssertUnwindSafe(|| match testfn {
        StaticTestFn(test) => test(),
        StaticBenchFn(bench) => bench(&mut Bencher { bytes: 0 }),
    }));
    let why = match (&desc.should_panic, result) {
        (ShouldPanic::No, Ok(Ok(()))) | (ShouldPanic::Yes, Err(_)) => return true,
        (ShouldPanic::No, Err(_)) => return false,
        (ShouldPanic::No, Ok(Err(why))) => why,
        (_, Ok(_)) => "the test did not panic as expected".to_owned(),
        (ShouldPanic::YesWithMessage(expected), Err(payload)) => {
            let message = payload.downcast_ref::<&str>().copied().or_else(|| payload.downcast_ref::<String>().map(String::as_str));
            if message.is_some_and(|message| message.contains(expected)) {
                return true;
            }
            format!("the test's panic does not contain {expected:?}")
        }
    };
    say(format_args!("{why}"));
    let lasting = |text: String| CString::new(text).unwrap_or_default().into_raw();
    let location = format!("{}:{}:{}", desc.source_file, desc.start_line, desc.start_col);
    // SAFETY: both are C strings that are never freed.
    unsafe { __atomfix_rust_panicked(lasting(why), lasting(location), 0) };
    false
}
