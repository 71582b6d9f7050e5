//! The rules, one to a file. Each compares the two builds, so a fault that the original has too refuses nothing.

mod sharing;

mod balance;
mod concurrency;
mod coverage;
mod declarations;
mod exclusion;
mod foreign;
mod order;
mod owner;
mod templates;
mod waits;

mod judge;

pub use judge::Judge;

#[cfg(test)]
mod tests;
