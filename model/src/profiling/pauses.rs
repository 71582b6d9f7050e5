//! The table that tells recorded processes where to pause threads, and counts the outcomes. A thread that has made the first access of an
//! atomic pair (a *trigger*) pauses at a site before the second (a *place*), so that another thread can come between the two.
//!
//! It is a file beside the folder of the recordings, named with [`SUFFIX`]. All processes of a run map it and count in it, so a test suite
//! of many processes pauses no more than one process would. It lasts for one run, and consists of 64-bit words in the machine's order:
//!
//! | Words | Content |
//! |---|---|
//! | [`HEADER`] | the number of places; the monotonic time, in nanoseconds, before which no thread may pause |
//! | [`PLACE`] for each place | its site; pauses in which another thread made a conflicting access; pauses without one; arrivals; the arrival at which the next pause is due |
//! | [`TRIGGER`] for each of the rest | the site of a pair's first access; the number of its place |
//!
//! Places and triggers are sorted by site.

/// What is appended to the name of the folder.
pub const SUFFIX: &str = ".pauses";

/// Places that one run can be given.
pub const MOST_PLACES: usize = 128;

/// The words before the first place.
pub const HEADER: usize = 2;
/// The words of a place.
pub const PLACE: usize = 5;
/// The words of a trigger.
pub const TRIGGER: usize = 2;
