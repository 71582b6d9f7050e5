//! Writes the events and schedules of `atomfix/test.h` into C and C++ source.

mod place;

mod effects;

mod unused;

mod outline;

mod locate;

mod rewrite;

pub use locate::{Operation, Source};
pub use outline::{Point, Role};
pub use place::Place;
pub use rewrite::Rewrite;
pub use unused::Reach;
