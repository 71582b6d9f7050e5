//! Looks for scenarios that do what none of their sequential orders does.

mod engine;

mod oracle;

mod alone;

mod makers;

mod calibration;

mod generator;

mod variation;

mod finding;

mod causes;

mod difference;

mod aim;

mod comparison;

mod campaign;

#[cfg(test)]
mod tests;

pub use aim::Aim;
pub use calibration::{Calibrated, calibrate};
pub use campaign::{Campaign, Counts};
pub use causes::{Cause, causes};
pub use comparison::{Comparison, compare};
pub use difference::{Difference, Version};
pub use engine::{Engine, Fault, Mode, Outcome, Pace, Run};
pub use finding::{Finding, minimize};
pub use oracle::{Symptom, Verdict, judge};
