//! What a search does about the sandbox: which network its processes get, and the one real run at its end.

mod children;
mod first_run;

mod leftovers;
mod network;
mod real_run;

pub(super) use children::drop_unrepeatable;
pub(crate) use first_run::{first_run, sampling};
pub(super) use leftovers::refuse_leftovers;
pub(super) use network::for_workers;
pub(crate) use network::refuse_needy;
pub(super) use real_run::leave_files;
