//! Runs a server's real test with atomfix between the server and its clients: to record them, or to give them an execution's answers.

mod stream;

mod process;

mod tap;

pub(crate) mod recorder;

mod alike;

pub(crate) mod referee;

pub(crate) mod stored;

pub(crate) mod desk;

pub(crate) use tap::Tap;
