//! Plays the actions of a server's recorded clients (`traffic::script`) between the server's steps.
//!
//! A response is complete once it is as long as the recorded one, or once the server is idle and the recorded response time has passed.

use alloc::vec::Vec;

use traffic::plan::{Order, Plan};
use traffic::recording::{Client, Recording, What};
use traffic::script::{Action, Cue, script};
use traffic::search::Answers;

use super::backends::Backends;
use super::clients::Clients;
use super::files;
use super::network::{FAR, Network};
use crate::gate::ask::Nanoseconds;
use crate::gate::model::Model;
use crate::sys::call::OWN_DESCRIPTORS;

/// An answer is missing if none of it has come after so much more than its recorded time.
const PATIENCE: u64 = 1_000_000_000;

/// The same where that is a hang, and for the server's start. No later timer is waited for.
const LONG_PATIENCE: u64 = 30 * PATIENCE;

/// Whether a thread of the server can go on without any time passing.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Server {
    Busy,
    Idle,
}

/// What the clients have come to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    /// They have done something that may wake a thread.
    Acted,
    /// They wait for the busy server.
    Waits,
    /// They wait for the idle server until then.
    Until(Nanoseconds),
    /// The server has started.
    Begun,
    NeverBegun,
    Signal(i32),
    /// The server does not answer this client, or does not end.
    Hangs(Option<Client>),
    Ended,
}

#[derive(Clone, Default)]
pub(crate) struct Player {
    pub(crate) network: Network,
    pub(crate) clients: Clients,
    /// How many steps to the worker the server has taken, and how many children it has forked since.
    pub(crate) forks: (usize, u8),
    backends: Backends,
    plan: Plan,
    /// Backwards.
    actions: Vec<Action>,
    /// When the current action began, or for [`Action::Approach`] when it ends.
    since: Option<u64>,
    /// How many bytes of the current request are sent.
    sent: usize,
    /// The server's system calls when its output was last taken.
    calls: u64,
    /// The event of the last request.
    pub(crate) request: usize,
    /// When the window began, while it is open.
    pub(crate) opened: Option<Nanoseconds>,
    parties: [Option<Client>; 2],
    missing: u32,
    /// The answer that a serial order has missed first within its window. The other request may still cause it.
    owed: Option<Cue>,
}

impl Player {
    pub(crate) fn begin(&mut self, recording: &Recording, plan: Plan) {
        (self.plan, self.actions) = (plan, script(recording, &plan).into_iter().rev().collect());
    }

    /// Whether a descriptor is the engine's, and so not open as far as the server knows.
    pub(crate) fn holds(&self, descriptor: i32) -> bool {
        let mut far_ends = self.network.far_ends().chain(self.clients.far_ends()).chain(self.backends.far_ends());
        descriptor >= FAR
            && (far_ends.any(|far| far == descriptor) || (descriptor >= OWN_DESCRIPTORS && self.network.find(descriptor).is_none()))
    }

    /// Goes on for as long as the server need not.
    pub(crate) fn advance(&mut self, recording: &'static Recording, model: &mut Model, step: u64, server: Server) -> Progress {
        (self.clients.step, self.clients.now) = (step, model.now().0);
        let is_awaited = server == Server::Idle || self.opened.is_some() || matches!(self.actions.last(), Some(Action::Play(_)));
        if is_awaited && self.calls != model.calls() {
            if self.clients.receive(&mut self.network) {
                return Progress::Acted;
            }
            self.calls = model.calls();
        }
        if server == Server::Idle && self.backends.answer(recording, &mut self.network) {
            return Progress::Acted;
        }
        while let Some(&action) = self.actions.last() {
            match self.act(recording, model, action, server) {
                Ok(progress) => {
                    self.actions.pop();
                    (self.since, self.sent) = (None, 0);
                    if let Some(progress) = progress {
                        return progress;
                    }
                }
                Err(progress) => return progress,
            }
        }
        Progress::Ended
    }

    /// `Err` while the action is not over.
    fn act(&mut self, recording: &Recording, model: &mut Model, action: Action, server: Server) -> Result<Option<Progress>, Progress> {
        match action {
            Action::Play(cue) => return self.play(recording, cue, server),
            Action::Begin if server == Server::Idle && self.network.serves(&recording.clients[0]) => return Ok(Some(Progress::Begun)),
            Action::Begin => return self.wait(server, LONG_PATIENCE).and(Err(Progress::NeverBegun)),
            Action::Settle => self.wait(server, 0)?,
            Action::Pause(span) => self.wait(server, span)?,
            Action::Approach(rank) => {
                self.since.get_or_insert_with(|| {
                    let timers = Vec::from_iter(
                        model.alive().filter_map(|own| model.due(own)).filter(|&due| due < model.after(Nanoseconds(LONG_PATIENCE))),
                    );
                    timers.get(rank % timers.len().max(1)).map_or(0, |due| due.0.saturating_sub(1))
                });
                self.wait(server, 0)?;
            }
            Action::Open(parties) => {
                model.advance(Nanoseconds(1000));
                (self.opened, self.parties) = (Some(model.now()), parties);
                self.clients.transcript.window = self.clients.transcript.events.len()..usize::MAX;
                return Ok(Some(Progress::Acted));
            }
            Action::Close => {
                let owed = self.owed.filter(|answer| answer.event > self.request).and_then(|answer| answer.client);
                self.missing -= u32::from(owed.is_some_and(|client| self.clients.get(client).got > 0));
                (self.opened, self.clients.transcript.window.end) = (None, self.clients.transcript.events.len());
            }
            Action::Outlast => self.miss(recording, None, server, 0)?,
        }
        Ok(None)
    }

    fn play(&mut self, recording: &Recording, cue: Cue, server: Server) -> Result<Option<Progress>, Progress> {
        let (event, client) = (&recording.events[cue.event], cue.client.unwrap_or(Client(0)));
        let (what, progress) = match event.what {
            What::Connects(Client(like)) => {
                if !self.network.serves(&recording.clients[like]) {
                    self.wait(server, event.gap.saturating_add(PATIENCE))?;
                }
                self.clients.connect(&mut self.network, client, &recording.clients[like]);
                (What::Connects(client), Progress::Acted)
            }
            What::Sends(_, ref bytes) => {
                let sent = if self.sent > 0 && server == Server::Busy {
                    0
                } else {
                    self.clients.send(&mut self.network, client, &bytes[self.sent..])
                };
                self.sent += sent;
                match sent {
                    _ if self.sent == bytes.len() => {}
                    0 => self.miss(recording, cue.client, server, 0)?,
                    _ => return Err(Progress::Acted),
                }
                (What::Sends(client, bytes.clone()), Progress::Acted)
            }
            What::Closes(like) => {
                self.clients
                    .close(client, recording.events[cue.event..].iter().map(|own| &own.what).filter(|own| own.client() == Some(like)));
                (What::Closes(client), Progress::Acted)
            }
            What::Signal(number) => (What::Signal(number), Progress::Signal(number)),
            What::File(ref made) => {
                files::restore(made, |old| old == made.replaces);
                return Ok(None);
            }
            _ if !self.clients.get(client).is_open() => return Ok(None),
            What::IsClosed(_) => return self.wait(server, event.gap).map(|()| None),
            What::Receives(_, ref bytes) => {
                let own = self.clients.get(client);
                own.wanted += if self.since.is_none() { bytes.len() } else { 0 };
                match (own.got, own.wanted) {
                    (got, wanted) if got == wanted => {}
                    (0, _) => {
                        self.miss(recording, cue.client, server, event.gap)?;
                        self.owed = self.owed.or((self.opened.is_some() && self.plan.order != Order::Overlapped).then_some(cue));
                    }
                    (got, wanted) => self.wait(server, if got < wanted { event.gap } else { 0 })?,
                }
                return Ok(None);
            }
        };
        self.clients.note(what);
        self.request = cue.event;
        Ok(Some(progress))
    }

    /// Waits until the server is idle, and so many nanoseconds of this action have passed.
    fn wait(&mut self, server: Server, span: u64) -> Result<(), Progress> {
        match self.since.get_or_insert(self.clients.now).saturating_add(span) {
            _ if server == Server::Busy => Err(Progress::Waits),
            end if self.clients.now < end => Err(Progress::Until(Nanoseconds(end))),
            _ => Ok(()),
        }
    }

    /// Waits in vain for what took `gap` in the recording.
    fn miss(&mut self, recording: &Recording, client: Option<Client>, server: Server, gap: u64) -> Result<(), Progress> {
        let is_hang = self.plan.missing == Some(self.missing);
        self.wait(server, gap.saturating_add(if is_hang { LONG_PATIENCE } else { PATIENCE }))?;
        self.missing += 1;
        match self.backends.owe_answer(recording) {
            true => Err(Progress::Ended),
            false if is_hang => Err(Progress::Hangs(client)),
            false => Ok(()),
        }
    }

    /// At the end of an execution. `None` if a real peer might have answered the server.
    pub(crate) fn end(&mut self, recording: &Recording) -> Option<Answers> {
        while self.clients.receive(&mut self.network) {}
        (!self.backends.owe_answer(recording)).then(|| self.clients.answers(self.parties, self.missing))
    }
}
