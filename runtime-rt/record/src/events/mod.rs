//! Events in, observations out. `recorder` is tested as ordinary Rust; `observe` is Figure 5 of Weeratunge et al.

pub(crate) mod activity;
pub(crate) mod counter;
mod fork;
pub(crate) mod give_back;
pub(crate) mod instance;
pub(crate) mod joint;
pub(crate) mod link;
pub(crate) mod observe;
pub(crate) mod recorder;
mod synchronize;
pub(crate) mod thread;
pub(crate) mod watch;
