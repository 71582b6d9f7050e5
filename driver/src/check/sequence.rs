//! Several searches, one after the other, that have one result.

use explorer::parts::total::total;
use explorer::target::watch::Explored;
use model::report::Coverage;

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
