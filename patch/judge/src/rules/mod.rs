//! The rules, one per file. Each compares the original and patched builds, so a patch is not refused for a fault that was already there.

mod sharing;

mod balance;
mod concurrency;
mod coverage;
mod declarations;
mod exclusion;
mod foreign;
mod identity;
mod order;
mod owner;
mod templates;
mod waits;

mod judge;

pub use judge::Judge;

#[cfg(test)]
mod tests;
