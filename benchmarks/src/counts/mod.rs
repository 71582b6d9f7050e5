//! Compares the number of executions that `dpor` explores with the counts that other model checkers record for their test programs. The
//! user builds those programs and names their folder.
//!
//! An execution is a class of schedules that differ only in the order of independent steps; an optimal search runs exactly one
//! of each. Executions with a blocked assumption end in a deadlock here, and are counted apart, as those suites do. Every
//! memory access is sequentially consistent, whatever order the program names.

mod compare;
mod suite;

pub use compare::run;
pub use suite::Suite;
