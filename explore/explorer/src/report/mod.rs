//! Results as text: a schedule as a timeline, and two builds side by side.

pub mod compare;
pub mod timeline;
