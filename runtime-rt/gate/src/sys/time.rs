//! Times, and the pairs of numbers that the kernel and the C library take them as.

pub(crate) const SECOND: u64 = 1_000_000_000;

/// A point of virtual time, or a span of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Nanoseconds(pub(crate) u64);

/// What follows the seconds of a time. Its value is the nanoseconds of its unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fraction {
    /// In a `timespec`.
    Nano = 1,
    /// In a `timeval`.
    Micro = 1000,
}

impl Nanoseconds {
    pub(crate) fn of([seconds, rest]: [u64; 2], fraction: Fraction) -> Self {
        Self(seconds.saturating_mul(SECOND).saturating_add(rest.saturating_mul(fraction as u64)))
    }

    /// A `timespec`; `None` for what is no time.
    pub(crate) fn checked(seconds: i64, nanoseconds: i64) -> Option<Self> {
        let rest = u64::try_from(nanoseconds).ok().filter(|&rest| rest < SECOND)?;
        Some(Self::of([u64::try_from(seconds).ok()?, rest], Fraction::Nano))
    }

    pub(crate) fn parts(self, fraction: Fraction) -> [u64; 2] {
        [self.0 / SECOND, self.0 % SECOND / fraction as u64]
    }
}
