//! What `atomfix api` asks about a header (`scenarios::declarations`).

mod library;

mod types;

mod outline;

mod members;

mod client;

mod answer;

pub use answer::answer;
