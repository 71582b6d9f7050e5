//! The bytes of a profile file, in every version that was released.

use model::observation::{OBSERVATIONS, Observations};
use model::wire::{self, Damage, PROFILE};

/// Why bytes are no profile.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Unreadable {
    /// The frame is wrong.
    #[error(transparent)]
    Frame(#[from] Damage),
    /// The body is.
    #[error("its body does not decode: {0}")]
    Body(#[from] postcard::DeserializerError<postcard::UnexpectedEnd, std::convert::Infallible>),
}

/// Reads a profile.
pub fn decode(bytes: &[u8]) -> Result<Observations, Unreadable> {
    match wire::unframe(PROFILE, bytes) {
        Err(Damage::OtherVersion { .. }) => Ok(postcard::from_bytes(wire::unframe(OBSERVATIONS, bytes)?)?),
        body => Ok(Observations { paper: postcard::from_bytes(body?)?, ..Observations::default() }),
    }
}

/// Writes a profile, in the older version if that can hold it.
#[must_use]
pub fn encode(profile: &Observations) -> Vec<u8> {
    let (kind, body) =
        if profile.runs.is_empty() { (PROFILE, postcard::to_vec(&profile.paper)) } else { (OBSERVATIONS, postcard::to_vec(profile)) };
    wire::frame(kind, &body.expect("a profile encodes"))
}
