//! Which processes get a network of their own.

use explorer::target::surroundings::{Surroundings, observe};
use sandbox::Network;

use super::first_run::first_run;
use crate::check::exploration;
use crate::check::options::Options;
use crate::check::runner::Runner;

/// The same with a network of its own.
pub(crate) fn with_own_network(mut surroundings: Surroundings) -> Surroundings {
    surroundings.sandbox.iter_mut().for_each(|sandbox| sandbox.network = Network::Own);
    surroundings
}

/// Processes that explore side by side each get their own ports, if a first run shows that the program needs nothing of the host's network.
pub(in crate::check) fn for_workers(runner: &Runner<'_>, options: &Options) -> Surroundings {
    let (shared, own) = (Surroundings::current(), with_own_network(Surroundings::current()));
    if options.jobs.unwrap_or(1) == 1 || options.cluster.is_some() || !sandbox::is_on() {
        return shared;
    }
    let (run, found) = observe(|| own.enter(|| runner.search(&first_run(&runner.setup))));
    if run.is_ok_and(|run| !exploration::fails(&run)) && !found.reaches_out { own } else { shared }
}
