//! Tells apart the clients of a test that begin with the same requests.
//!
//! Their connections arrive in any order, so one may be taken for another client until its requests differ. If the transcript gives both
//! the same answers up to there, they can still change names.

use std::collections::{BTreeMap, VecDeque};

use traffic::recording::{Client, What};

/// What has passed over a connection so far.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct History {
    sent: Vec<u8>,
    received: Vec<u8>,
    is_closed: bool,
}

impl History {
    pub(super) fn add(&mut self, what: &What) {
        match what {
            What::Sends(_, bytes) => self.sent.extend(bytes),
            What::Receives(_, bytes) => self.received.extend(bytes),
            What::Closes(_) | What::IsClosed(_) => self.is_closed = true,
            What::Connects(_) | What::Signal(_) | What::File(_) => {}
        }
    }

    fn leads_to(&self, later: &Self) -> bool {
        later.sent.starts_with(&self.sent) && later.received.starts_with(&self.received) && !self.is_closed && !later.is_closed
    }
}

/// A client that comes to the same history as a connection, and then asks what that does.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Alike {
    pub(super) client: Client,
    /// The indexes of the events that it still lacks for that history.
    pub(super) lacks: Vec<usize>,
}

/// The first such client in these events. `history_of` gives a client's history before them, and `None` for one that does not count.
pub(super) fn alike<'e>(
    events: impl Iterator<Item = &'e What>,
    wanted: &History,
    history_of: impl Fn(Client) -> Option<History>,
    is_asked: impl Fn(&What) -> bool,
) -> Option<Alike> {
    let mut all = BTreeMap::new();
    for (at, what) in events.enumerate().filter(|(_, what)| !matches!(what, What::Connects(_))) {
        let Some(client) = what.client() else { continue };
        let known = all.entry(client).or_insert_with(|| history_of(client).map(|history| (history, Vec::new())));
        match known {
            Some((history, lacks)) if history == wanted && is_asked(what) => return Some(Alike { client, lacks: std::mem::take(lacks) }),
            // The end of an answer may come after the next request.
            Some((history, _)) if history == wanted && what.is_answer() => {}
            Some((history, lacks)) if history.leads_to(wanted) => {
                history.add(what);
                lacks.push(at);
            }
            _ => *known = None,
        }
    }
    None
}

impl Alike {
    /// Gives the events that it lacks to the client whose name it takes, and moves them to the front.
    pub(super) fn catch_up<E>(&self, events: &mut VecDeque<E>, name: Client, what: impl Fn(&mut E) -> &mut What) {
        for (moved, &at) in self.lacks.iter().rev().enumerate() {
            let mut event = events.remove(at + moved).expect("the indexes are those of the events");
            if let What::Sends(client, _) | What::Receives(client, _) = what(&mut event) {
                *client = name;
            }
            events.push_front(event);
        }
    }
}

#[cfg(test)]
mod tests;
