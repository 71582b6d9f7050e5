//! What the user has said of which functions may run concurrently.

/// Functions are named as in the source, without the arguments of templates.
pub trait Rules: Sync {
    /// Whether the two must not overlap.
    fn forbid(&self, both: [&str; 2]) -> bool;

    /// Whether they may, whatever the code suggests.
    fn allow(&self, both: [&str; 2]) -> bool;

    /// Whether they must give the results of one of their serial orders.
    fn are_atomic(&self, both: [&str; 2]) -> bool;
}
