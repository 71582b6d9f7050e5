//! What the predictor makes of a trace: a [`direction`] for the gate, or a [`trap`] for real threads.
//!
//! Traces and directions name an operation by its thread and *position*: the number of accesses and synchronizations that the thread made before it.
//! Unlike the number of a step, that does not depend on which memory is known to be shared.

pub mod direction;
pub mod trap;
