//! Several searches, one after the other, that share their limits and have one result.

use explorer::parts::total::total;
use explorer::target::setup::Setup;
use explorer::target::watch::{Explored, Limits};
use model::report::Coverage;

use super::exploration::Task;

/// The setup and limits, less what was used.
pub(super) fn remaining(task: &Task<'_>, done: &Explored) -> (Setup, Limits) {
    let mut setup = task.setup.clone();
    setup.strategy.executions = setup.strategy.executions.map(|most| most.saturating_sub(done.counts.executions()));
    (setup, Limits { whole: task.limits.whole.map(|whole| whole.saturating_sub(done.time)), ..task.limits })
}

/// Two searches as one. The later says what is covered.
pub(crate) fn followed_by(earlier: &Explored, later: Explored) -> Explored {
    let mut both = total([earlier, &later].into_iter());
    both.found.coverage = match later.found.coverage {
        Some(Coverage::Partial(_)) => Some(Coverage::Partial(both.counts.schedules)),
        coverage => coverage,
    };
    both.found.reads_from = later.found.reads_from;
    Explored { ending: later.ending, estimate: later.estimate, earlier: later.earlier, timed_out: later.timed_out, ..both }
}
