//! What the gate and the predictor exchange: a [`trace`] of one execution, and a [`direction`] for the next.
//!
//! Both name an operation by its thread and *position*: the number of accesses and synchronizations that the thread made before it.
//! Unlike the number of a step, that does not depend on which memory is known to be shared.

pub mod direction;
pub mod trace;
pub mod trap;
