//! What a stage tells its caller while it runs.

use explorer::runner::watch::Progress;

/// Receives the events of a stage, on the calling thread. `&|_| ()` ignores them.
pub type Observer<'a> = &'a dyn Fn(Event<'_>);

/// Progress, or a warning.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    /// Something that the user should know, and that does not stop the stage.
    Warning(&'a str),
    /// Bitcode and profiles are being read.
    Reading,
    /// A plan is being inferred.
    Inferring,
    /// Inference begins one of its steps.
    Deciding {
        /// Counted from 1.
        step: usize,
        /// All of them.
        steps: usize,
    },
    /// Two builds are being timed.
    Measuring,
    /// An instrumented or hardened program is being built.
    Building,
    /// A profiling run is about to start.
    Profiling {
        /// Runs planned.
        runs: u32,
        /// Runs that passed so far.
        passed: u32,
        /// Runs that failed so far.
        failed: u32,
    },
    /// A command is about to run once more, with threads paused within their pairs.
    Forcing {
        /// Counted from 1.
        run: u32,
    },
    /// `fix` is about to explore with one more constraint.
    Trying {
        /// What it enforces.
        constraint: &'a str,
        /// What it should exclude.
        failure: &'a str,
    },
    /// The tests of a suite are being run.
    Testing {
        /// Those that have their verdict.
        ended: usize,
        /// All of them.
        tests: usize,
    },
    /// A source patch with this title is being compiled, to be explored.
    Patching(&'a str),
    /// Patches for a failure are being written.
    Proposing,
    /// A patch that removes its failure is being checked against other callers.
    Judging,
    /// Schedules are being explored. Sent several times a second.
    Exploring {
        /// The name of the program.
        program: &'a str,
        /// The counts so far.
        progress: Progress,
    },
    /// The hardened file runs under the profiled command.
    Running,
    /// A load is being recorded.
    RecordingLoad,
    /// A load is about to run on real threads.
    RunningLoad {
        /// With what, for people.
        build: &'a str,
        /// Counted from 1 for each build.
        run: usize,
    },
    /// The units of an instrumented build are being compiled.
    Compiling {
        /// Those that are compiled.
        done: usize,
        /// All that were not cached.
        units: usize,
    },
    /// The tests of a suite are being explored. Sent several times a second.
    ExploringSuite {
        /// The tests that have their verdict.
        ended: usize,
        /// All tests.
        tests: usize,
        /// The schedules of all tests so far, roughly.
        schedules: u64,
    },
}

/// An observer that passes on all but warnings, for files that another stage warns of.
pub(crate) fn without_warnings<'a>(observer: Observer<'a>) -> impl Fn(Event<'_>) + 'a {
    move |event| Some(event).filter(|event| !matches!(event, Event::Warning(_))).map_or((), observer)
}
