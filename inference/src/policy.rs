//! The numbers by which the default engine decides whether a pair is protected, each with its reason.

/// The default time budget, in percent.
pub const DEFAULT_OVERHEAD: f64 = 5.0;

/// Nanoseconds of a run that nobody notices. A precaution with a known fault may always cost so much for its merges and hoists, since a
/// short test cannot show it to be hot.
pub(crate) const UNNOTICED_NS: f64 = 3_000_000.0;

/// The share of that which is always allowed to all guesses together, in a library or a short run.
pub(crate) const SHARE_OF_GUESSES: f64 = 0.1;

/// The share of the budget for guesses that never raced. The runtime pauses them beyond it.
pub(crate) const SHARE_OF_PAIRS: f64 = 0.2;

/// A run of at most so many nodes says nothing about how hot its code is, so those guesses may have the whole budget.
pub(crate) const SHORT_RUN: f64 = 100_000.0;

/// The precautions of one budget are taken in at most so many places. Each such function gets further bodies.
pub(crate) const MOST_PLACES: usize = 512;
/// A precaution lists at most so many uses of its data, for the same reason.
pub(crate) const MOST_USES: usize = MOST_PLACES / 4;

/// A site that runs less often than this in a run may have missed its conflicts by chance.
pub(crate) const ENOUGH_EXECUTIONS: u32 = 64;

/// An access that never ran joins no more variables than this, since points-to classes are coarse.
pub(crate) const MOST_JOINED: usize = 4;

/// So many harmless interleavings are no luck, however few the runs.
pub(crate) const ROUTINE_INTERLEAVINGS: u64 = 256;

/// So many passing runs show that an interleaving after a completed update is harmless, or that one of failing runs is unusual.
pub(crate) const ENOUGH_RUNS: usize = 3;

/// One failing run implicates at most so many pairs: among more, some are there by chance.
pub(crate) const MOST_IMPLICATED: usize = 4;

/// A loop of at most so many nodes around one atomic update is taken for a spin lock.
pub(crate) const SPIN_LOOP_NODES: usize = 12;

/// A loop iterates if it makes so many iterations for each entry. Fewer are retries.
pub(crate) const ITERATES: f64 = 1.2;

/// No region of a constraint is longer, in nanoseconds. A lock around whole threads would exclude any failure, and all parallelism.
pub(crate) const LONGEST_REGION_NS: f64 = 2_000_000.0;

/// What it takes to hand a contended mutex to another thread, in nanoseconds. To keep it over a quicker call costs less.
pub(crate) const HANDOVER_NS: f64 = 5_000.0;

/// The bytes of an access that one atomic instruction, or the lock of one cache line, covers.
pub(crate) const SCALAR_BYTES: u32 = 8;

/// What is left of a suspect's score for each reason to doubt it.
pub(crate) const DOUBTED: f64 = 0.6;

/// Where more functions than this lack a mutex for each that holds it, that is the design.
pub(crate) const MOST_LACKING: usize = 2;
