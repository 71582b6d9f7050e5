//! Which processes get a network of their own.

use explorer::target::surroundings::{Surroundings, observe};

use super::first_run::first_run;
use crate::base::starts::with_own_network;
use crate::check::exploration;
use crate::check::options::Options;
use crate::check::runner::Runner;

/// Processes that explore side by side each get their own ports, if a first run shows that the program needs nothing of the host's network.
pub(in crate::check) fn for_workers(runner: &Runner<'_>, options: &Options) -> Surroundings {
    let (shared, own) = (Surroundings::current(), with_own_network(Surroundings::current()));
    if options.jobs.unwrap_or(1) == 1 || options.cluster.is_some() || !sandbox::is_on() {
        return shared;
    }
    let (run, found) = observe(|| own.enter(|| runner.search(&first_run(&runner.setup))));
    if run.is_ok_and(|run| !exploration::fails(&run)) && !found.reaches_out { own } else { shared }
}
