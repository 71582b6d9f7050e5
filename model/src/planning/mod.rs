//! What inference decides: plans, their certificates, and the constraints of `fix`.

#[cfg(feature = "serde")]
pub mod address;
pub mod certificate;
#[cfg(feature = "serde")]
pub mod constraint;
#[cfg(feature = "serde")]
#[doc(hidden)]
pub mod evidence;
#[cfg(feature = "serde")]
pub mod hardening;
pub mod order;
pub mod plan;
#[cfg(feature = "serde")]
pub mod repair;
