//! Splits a trace into *segments*: what one thread does between two source positions at which a test schedule's event can be inserted.

use std::collections::{BTreeMap, HashMap};

use model::event::EventKind;
use model::ids::{SiteKey, ThreadId};
use model::locking::{LockKind, Locking, Waits};
use model::pair::Rw;
use model::trace::Kind;
use predictor::execution::{Event, Use};

use super::log::PointId;

/// Where an event can stand for a site.
#[derive(Clone, Copy, Debug)]
pub struct Site {
    /// The start of its function.
    pub function: PointId,
    /// The place that is passed once before each execution of it.
    pub place: Option<PointId>,
    /// Whether it is a call, which may make several entries.
    pub is_call: bool,
}

/// One passage of a place by a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Visit {
    /// The place.
    pub place: PointId,
    /// Which of the thread's passages, from 1.
    pub number: usize,
}

pub(super) struct Segment {
    /// `None` for a thread's first segment.
    pub(super) visit: Option<Visit>,
    /// The times of its operations that other threads can observe. Times are indices in the trace.
    pub(super) shared: Vec<usize>,
}

pub(super) struct Segments {
    pub(super) of_thread: BTreeMap<ThreadId, Vec<Segment>>,
    /// For each time: the index of its segment in its thread.
    pub(super) at: Vec<usize>,
}

/// An acquisition that can give up is a write: nothing but an ordering makes it come after the release.
pub(super) fn use_of(event: &Event) -> Use {
    match event.operation.kind {
        kind if kind.takes_mutex() == Some(Waits::Forever) => Use::Acquire,
        kind if kind.locking() == Some(Locking::Release(LockKind::Mutex)) => Use::Release,
        kind if kind.access() == Some(Rw::Read) => Use::Read,
        _ => Use::Write,
    }
}

/// For each time: whether the event is a join or a creation, or touches a word that several threads use and one changes.
fn shared(trace: &[Event]) -> Vec<bool> {
    let mut users = HashMap::new();
    for event in trace {
        for word in event.words() {
            let (first, several, changed) = users.entry(word).or_insert((event.operation.thread, false, false));
            *several |= *first != event.operation.thread;
            *changed |= use_of(event) != Use::Read;
        }
    }
    let orders_threads = |event: &Event| matches!(event.does(), Some(EventKind::Join { .. } | EventKind::Create { .. }));
    trace.iter().map(|event| orders_threads(event) || event.words().any(|word| matches!(users[&word], (_, true, true)))).collect()
}

impl Segments {
    /// A place has been passed as often as the most frequent of its sites has run.
    pub(super) fn of(trace: &[Event], sites: &BTreeMap<SiteKey, Site>) -> Self {
        let mut cut = Self { of_thread: BTreeMap::new(), at: Vec::new() };
        let (mut runs, mut visits, mut last_site) = (HashMap::new(), BTreeMap::new(), BTreeMap::new());
        for (time, (event, is_shared)) in trace.iter().zip(shared(trace)).enumerate() {
            let thread = event.operation.thread;
            let segments = cut.of_thread.entry(thread).or_insert_with(|| vec![Segment { visit: None, shared: Vec::new() }]);
            if let Some((key, site)) = event.operation.site.and_then(|key| sites.get_key_value(&key)) {
                let continues_call = last_site.insert(thread, key) == Some(key) && site.is_call && event.kind != Kind::Call;
                if let Some(place) = site.place.filter(|_| !continues_call && event.does() != Some(EventKind::Fail)) {
                    let number = *runs.entry((thread, key)).and_modify(|count| *count += 1).or_insert(1);
                    if visits.get(&(thread, place)) < Some(&number) {
                        visits.insert((thread, place), number);
                        segments.push(Segment { visit: Some(Visit { place, number }), shared: Vec::new() });
                    }
                }
            }
            let last = segments.len() - 1;
            segments[last].shared.extend(is_shared.then_some(time));
            cut.at.push(last);
        }
        cut
    }
}
