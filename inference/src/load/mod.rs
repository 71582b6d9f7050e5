//! Proposes repairs from the conflicts that a failing load or a race report shows. They are witnesses, like those of overlapped calls,
//! and become locks in the same way. Nothing here knows which one is right: the load decides.

mod steps;

pub mod causes;

mod gates;

mod stale;

pub mod reported;

pub mod collided;

pub use steps::{Cut, Repair, Subject, repairs, unjudged};
