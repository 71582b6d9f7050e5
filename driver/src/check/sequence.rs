//! Several searches, one after the other, that have one result.

use explorer::parts::total::total;
use explorer::protocol::habits::Habits;
use explorer::runner::watch::Explored;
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

/// Two searches without a failure as one. The schedules that hit a limit replay only with the habits of their own search.
pub(crate) fn joined(mut earlier: Explored, mut later: Explored) -> Explored {
    let machine = |explored: &Explored| (explored.habits().pace(), explored.has(Habits::SAMPLED_STEPS));
    if machine(&earlier) == machine(&later) {
        return followed_by(&earlier, later);
    }
    let (kept, other) = if earlier.has_hung() && !later.has_hung() { (&earlier, &mut later) } else { (&later, &mut earlier) };
    other.found.failures.clear();
    other.habits = kept.habits;
    followed_by(&earlier, later)
}
