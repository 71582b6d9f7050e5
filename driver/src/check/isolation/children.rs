//! Turns failures that do not replay into notes, for programs that fork and for servers. A schedule controls neither child processes nor a
//! server's start-up.

use explorer::protocol::page::Note;
use explorer::runner::watch::Explored;

use crate::base::error::Failure;
use crate::check::exploration::{fails, is_failure};
use crate::check::runner::Runner;
use crate::check::verdict::{Replay, timing};

/// Turns each failure whose schedule does not replay into a note. Without any other, the search is an error and no pass.
pub(in crate::check) fn drop_unrepeatable(runner: &Runner<'_>, explored: &mut Explored) -> Result<(), Failure> {
    let (forks, mut last) = (explored.shows(Note::Forks), None);
    let [why, help] = match forks {
        true => [", since child processes are not controlled", "test it with threads in place of those processes"],
        false => ["", "`--strategy assetfuzzer --swap` pauses the server's real threads"],
    };
    for at in (0..explored.found.failures.len()).rev().filter(|_| !runner.is_stopped()) {
        let found = &explored.found.failures[at];
        if (forks || runner.has_clients())
            && is_failure(found)
            && timing::replay(runner, explored, found, explored.habits())? == Replay::Differs
        {
            let note = format!("an execution failed ({}), but its schedule does not replay{why}", found.message);
            explored.found.failures.remove(at);
            explored.found.remarks.push(last.insert(note).clone().into());
        }
    }
    let refused = |note: String| Failure::usage(format!("{}: {}", runner.name(), runner.sources().resolve(&note)), help);
    last.filter(|_| !fails(explored)).map_or(Ok(()), |note| Err(refused(note)))
}
