//! What every stage uses: errors, progress events, input files and the wording of names and counts.

pub(crate) mod child;
pub(crate) mod error;
pub(crate) mod event;
pub(crate) mod input;
pub(crate) mod parallel;
pub(crate) mod plain_run;
pub(crate) mod prices;
pub(crate) mod seeded;
pub(crate) mod settings;
pub(crate) mod starts;
pub(crate) mod stdin;
pub(crate) mod tables;
pub mod wording;
