//! Which network the processes of a search get, and what becomes of a search whose program needs more than it gets.

use explorer::runner::watch::Explored;
use sandbox::{Findings, Network, Withheld};

use super::first_run::first_run;
use crate::base::error::Failure;
use crate::check::options::Options;
use crate::check::runner::Runner;
use crate::check::{exploration, plain};

/// Processes that explore side by side each get their own ports, unless a first run shows that the program needs the machine's services.
pub(in crate::check) fn for_workers<'a>(runner: &Runner<'a>, options: &Options) -> Result<Runner<'a>, Failure> {
    let (usual, own) = (runner.clone(), runner.inside(runner.surroundings.clone().on(Network::Crowded)));
    let may_share = || sandbox::are_services_allowed() || sandbox::refusal_of_namespaces().is_some();
    if options.jobs.unwrap_or(1) == 1 || options.cluster.is_some() || !sandbox::is_on() || !may_share() {
        return Ok(usual);
    }
    let (run, found) = own.observe(|own| own.search(&first_run(&own.setup)));
    match found.withheld {
        Some(port @ Withheld::Port(_)) => Err(needs(runner, &port)),
        None if run.is_ok_and(|run| !exploration::fails(&run)) => Ok(own),
        _ => Ok(usual),
    }
}

/// A search shows nothing if every schedule has failed for lack of something that the sandbox withholds, as plain runs do there too.
pub(crate) fn refuse_needy(runner: &Runner<'_>, explored: &Explored, found: Findings) -> Result<(), Failure> {
    let needed = found.withheld.filter(|_| plain::never_passes(explored) && plain::fail_twice(runner, runner.limits.step));
    needed.map_or(Ok(()), |what| Err(needs(runner, &what)))
}

fn needs(runner: &Runner<'_>, what: &Withheld) -> Failure {
    Failure::usage(format!("{}: it needs {what}, which the sandbox withholds", runner.name()), what.help())
}
