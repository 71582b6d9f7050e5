//! Expands a plan into a sequence of client actions. Stored schedules depend on the result.

use alloc::vec;
use alloc::vec::Vec;

use crate::plan::{History, Order, Partner, Plan, Window};
use crate::recording::{Client, Recording, What};

/// The requests of [`History::Opening`].
const OPENING: usize = 4;

/// If the test cannot judge an execution, it ends after so many further messages.
const OBSERVERS: usize = 3;

/// A recorded event, and the client that acts it out. Further clients have the numbers after the recorded ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cue {
    pub event: usize,
    pub client: Option<Client>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Waits until the server has started.
    Begin,
    /// Makes a request, or waits for an answer.
    Play(Cue),
    /// Waits until no thread of the server can go on.
    Settle,
    /// Lets so many nanoseconds pass.
    Pause(u64),
    /// Lets time pass until the timer with this rank is about to end.
    Approach(usize),
    /// The window begins, with these clients.
    Open([Option<Client>; 2]),
    Close,
    /// Waits until the server has ended.
    Outlast,
}

struct Writer<'r> {
    recording: &'r Recording,
    /// By event.
    is_played: Vec<bool>,
    actions: Vec<Action>,
}

#[must_use]
pub fn script(recording: &Recording, plan: &Plan) -> Vec<Action> {
    let (Window { at, partner }, stop) = (plan.window, recording.before_stop());
    let mut writer = Writer { recording, is_played: vec![false; recording.events.len()], actions: vec![Action::Begin] };
    writer.in_turn(0..at);
    if partner != Partner::None {
        let requests = writer.prepare(plan.window, stop);
        writer.actions.push(Action::Open([0, 1].map(|party| requests.get(party)?.client)));
        writer.overlap(&requests, plan);
        writer.actions.extend(requests.iter().any(|cue| cue.event == stop).then_some(Action::Outlast));
        writer.actions.extend([Action::Settle, Action::Close]);
    }
    if let Partner::Copy(event, history) = partner
        && plan.probes
        && writer.cue(event).client.is_some()
    {
        let probe = writer.copy(event, history, 1);
        writer.alone(probe);
    }
    let is_whole = partner == Partner::None || (partner.is_recorded() && recording.judge.is_some());
    let mut messages = (at..stop).filter(|&event| !writer.is_played[event] && matches!(writer.what(event), What::Sends(..)));
    let end = messages.nth(OBSERVERS).filter(|_| !is_whole).unwrap_or(stop);
    writer.in_turn(at..end);
    writer.actions.push(Action::Settle);
    writer.actions
}

impl<'r> Writer<'r> {
    fn what(&self, event: usize) -> &'r What {
        &self.recording.events[event].what
    }

    fn cue(&self, event: usize) -> Cue {
        Cue { event, client: self.what(event).client() }
    }

    /// Those of these events that have the same client as `like`.
    fn of_client<I: Iterator<Item = usize>>(&self, like: usize, events: I) -> impl Iterator<Item = usize> + use<'r, I> {
        let all = &self.recording.events;
        events.filter(move |&event| all[event].what.client() == all[like].what.client())
    }

    fn play(&mut self, cue: Cue) {
        if cue != self.cue(cue.event) || !core::mem::replace(&mut self.is_played[cue.event], true) {
            self.actions.push(Action::Play(cue));
        }
    }

    fn in_turn(&mut self, events: impl Iterator<Item = usize>) {
        for event in events {
            if self.what(event).is_request() && !self.is_played[event] {
                self.pause_before(event);
                self.actions.push(Action::Settle);
            }
            self.play(self.cue(event));
        }
    }

    fn pause_before(&mut self, event: usize) {
        self.actions.extend((self.recording.keeps_time && event > 0).then_some(Action::Pause(self.recording.events[event].gap)));
    }

    /// A later answer may be one to another client's request.
    fn await_answer(&mut self, request: Cue) {
        let next = self.of_client(request.event, request.event + 1..self.is_played.len()).next();
        next.filter(|&event| self.what(event).is_answer()).into_iter().for_each(|event| self.play(Cue { event, ..request }));
    }

    fn alone(&mut self, request: Cue) {
        self.actions.push(Action::Settle);
        self.play(request);
        self.await_answer(request);
    }

    /// Brings the clients up to their requests in the window, and returns those.
    fn prepare(&mut self, Window { at, partner }: Window, stop: usize) -> Vec<Cue> {
        let later = |end: usize| {
            (at + 1..end.min(self.is_played.len())).filter(|&event| self.what(event).is_request()).map(|event| self.cue(event))
        };
        let mut requests = vec![self.cue(at)];
        match partner {
            Partner::Successor => requests.extend(later(stop + 1).next()),
            Partner::Burst(count) => requests.extend(later(stop).take(count)),
            Partner::Request(other) => {
                self.in_turn(self.of_client(other, at + 1..other).filter({
                    // What it gets before its next request may come of the window.
                    let first = self.of_client(other, at + 1..other).find(|&event| !self.what(event).is_answer()).unwrap_or(other);
                    move |&event| event >= first
                }));
                requests.push(self.cue(other));
            }
            Partner::Copy(event, history) => requests.push(self.copy(event, history, 0)),
            Partner::Timer(rank) => self.actions.extend([Action::Settle, Action::Approach(rank)]),
            Partner::None => {}
        }
        if !matches!(partner, Partner::Timer(_)) {
            self.pause_before(at);
        }
        self.actions.push(Action::Settle);
        requests
    }

    /// Brings a further client up to this request, after so many `others`.
    fn copy(&mut self, event: usize, history: History, others: usize) -> Cue {
        let [client, idle] = [0, 1].map(|more| self.cue(event).client.map(|_| Client(self.recording.clients.len() + 2 * others + more)));
        let earlier = Vec::from_iter(self.of_client(event, 0..event).filter(|_| client.is_some()));
        if let (Some(&event), History::Opening) = (earlier.first(), history) {
            self.alone(Cue { event, client: idle });
        }
        // A request may come in several pieces.
        let answered = earlier.iter().rfind(|&&own| self.what(own).is_answer()).map_or(0, |&last| last);
        let requests = Vec::from_iter(earlier.into_iter().filter(|&own| self.what(own).is_request()));
        for (rank, event) in requests.into_iter().enumerate() {
            if rank == 0 || event > answered || (history == History::Opening && rank <= OPENING) {
                self.alone(Cue { event, client });
            }
        }
        Cue { event, client }
    }

    fn overlap(&mut self, requests: &[Cue], plan: &Plan) {
        for (rank, &request) in requests.iter().enumerate() {
            if plan.window.partner == Partner::Successor {
                self.in_turn(plan.window.at..request.event);
            }
            match plan.order {
                Order::Serial => self.alone(request),
                Order::Reversed => self.alone(requests[requests.len() - 1 - rank]),
                Order::Overlapped => {
                    if let Some(&earlier) = requests[..rank].iter().rfind(|earlier| earlier.client == request.client) {
                        self.await_answer(earlier);
                        // Two messages that arrive in one piece may mean something else.
                        let is_unanswered =
                            !self.of_client(earlier.event, earlier.event..request.event).any(|own| self.what(own).is_answer());
                        let are_messages = [earlier, request].iter().all(|cue| matches!(self.what(cue.event), What::Sends(..)));
                        self.actions.extend((is_unanswered && are_messages).then_some(Action::Settle));
                    }
                    self.play(request);
                }
            }
        }
        requests.iter().filter(|_| plan.order == Order::Overlapped).for_each(|&request| self.await_answer(request));
    }
}
