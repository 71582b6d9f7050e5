//! Looks for scenarios that do what none of their sequential orders does.

mod engine;

mod oracle;

mod alone;

mod makers;

mod calibration;

mod generator;

mod finding;

mod causes;

mod comparison;

mod campaign;

pub use calibration::{Calibrated, calibrate};
pub use campaign::{Campaign, Counts};
pub use causes::{Cause, causes};
pub use comparison::regression;
pub use engine::{Engine, Fault, Mode, Outcome, Pace, Run};
pub use finding::{Finding, minimize};
pub use oracle::{Symptom, Verdict, judge};
