//! What `atomfix api` asks about a header (`scenarios::declarations`).

mod library;

mod opaque;
mod types;

mod outline;

mod interfaces;

mod members;

mod bodies;
mod client;

mod answer;

pub use answer::answer;
