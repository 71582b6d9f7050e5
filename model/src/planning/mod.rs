//! What inference decides: plans, their certificates, and the constraints of `fix`.

#[cfg(feature = "serde")]
pub mod address;
#[cfg(feature = "serde")]
pub mod certificate;
#[cfg(feature = "serde")]
pub mod constraint;
#[cfg(feature = "serde")]
pub mod evidence;
pub mod order;
#[cfg(feature = "serde")]
pub mod plan;
