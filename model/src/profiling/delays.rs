//! How strongly a profiling run is perturbed: the `delay` option of the recorder.

/// Which delays the recorder injects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delays {
    /// None.
    None = 0,
    /// At the start of threads, at synchronization and at sampled accesses.
    Full = 1,
    /// Only at the start of threads.
    Starts = 2,
    /// Each new thread gets a head start of some milliseconds. Recording slows short threads so much that they overlap where they would
    /// not otherwise; this undoes that.
    Staggered = 3,
}

impl Delays {
    /// The inverse of `as u64`; other numbers mean `Full`.
    #[must_use]
    pub fn from_number(number: u64) -> Self {
        [Self::None, Self::Starts, Self::Staggered].into_iter().find(|delays| *delays as u64 == number).unwrap_or(Self::Full)
    }
}
