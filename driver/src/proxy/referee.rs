//! Lets a server's real test judge an explored execution: the test's clients receive that execution's responses, in the same order.
//!
//! A response is held until all requests that preceded it have arrived, so a test cannot reject an overlap that it would never produce. The
//! real server also gets the requests, for its logs and files, but its responses are dropped and its peers are the recorded ones.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use explorer::runner::surroundings::Surroundings;
use sandbox::Network;
use traffic::dialog::{Transcript, Verdict};
use traffic::recording::{Client, Event, Recording, What};

use super::alike::{History, alike};
use super::process::Process;
use super::tap::{Link, Mode, News, Relay, Tap};

/// How long an answer waits for the real server's.
const LAG: Duration = Duration::from_millis(20);

/// A request will not come after this time, and twice the longest that the recording has between two events.
const PATIENCE: Duration = Duration::from_millis(300);

/// The test has hung after this time, and four times that of the recording.
const SLACK: Duration = Duration::from_secs(10);

#[derive(Clone, Default)]
struct Side {
    /// What a client has sent and the transcript has not come to; for a peer, the server's request so far.
    unread: Vec<u8>,
    has_ended: bool,
    has_real_answer: bool,
    client: Option<Client>,
    history: History,
}

struct Referee<'a> {
    recording: &'a Recording,
    /// The events that are left, of which this many end with the window's last request.
    events: VecDeque<Event>,
    needed: usize,
    /// Whether a client has got answers before their turn, which the test may reject for that alone.
    is_reordered: bool,
    /// The processes of the server's program so far.
    started: usize,
    /// By link.
    sides: Vec<Side>,
    /// The clients that the test has given up.
    absent: BTreeSet<Option<Client>>,
    /// The server's recorded ports, each with its number in this run.
    ports: BTreeMap<u16, u16>,
    /// How many ports the kernel has chosen for it.
    bound: usize,
    /// The paths in its arguments with those of this run, each up to a name that differs, as that of a temporary folder does.
    paths: BTreeMap<Vec<u8>, Vec<u8>>,
    exchanges: Vec<usize>,
    signals: usize,
    last: Instant,
    patience: Duration,
    verdict: Option<Verdict>,
    is_over: &'a dyn Fn() -> bool,
}

/// One run of the test.
pub(crate) fn judge(tap: &Tap, recording: &Recording, transcript: &Transcript, is_over: &dyn Fn() -> bool) -> Verdict {
    let Some(judge) = recording.judge.as_ref().filter(|_| sandbox::is_on()) else { return Verdict::Unknown };
    let (last, events) = (Instant::now(), VecDeque::from_iter(transcript.events.iter().map(|(_, event)| event.clone())));
    let is_over = &|| is_over() || last.elapsed() > SLACK + 4 * Duration::from_nanos(judge.nanoseconds);
    let needed = events.iter().take(transcript.window.end).rposition(|event| event.what.is_request()).map_or(0, |last| last + 1);
    let patience = PATIENCE + 2 * Duration::from_nanos(recording.events[1..].iter().map(|event| event.gap).max().unwrap_or(0));
    let (started, sides, absent, ports, bound, paths, exchanges, signals, verdict) = Default::default();
    let mut referee = Referee {
        recording,
        events,
        needed,
        is_reordered: false,
        started,
        sides,
        absent,
        ports,
        bound,
        paths,
        exchanges,
        signals,
        last,
        patience,
        verdict,
        is_over,
    };
    match tap.run(&judge.command, Surroundings::default().on(Network::Own), &mut referee) {
        Ok(Some(status)) if status.success() => Verdict::Accepted,
        Ok(Some(_)) if referee.needed == 0 && !referee.is_reordered => Verdict::Rejected,
        _ => referee.verdict.unwrap_or(Verdict::Unknown),
    }
}

/// The paths in two arguments of one length, up to the first name that differs.
fn moved(old: &[u8], new: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    let differs = old.iter().zip(new).position(|(one, other)| one != other).filter(|_| old.len() == new.len())?;
    let start = old[..differs].iter().position(|&byte| byte == b'/')?;
    let end = (differs..old.len()).find(|&at| old[at] == b'/').unwrap_or(old.len());
    Some((old[start..end].to_vec(), new[start..end].to_vec()))
}

impl Referee<'_> {
    /// Recorded bytes as they would be in this run, where the server may have another port or folder.
    fn adapted(&self, bytes: &[u8]) -> Vec<u8> {
        let mut bytes = bytes.to_vec();
        for (at, (old, new)) in (0..bytes.len()).flat_map(|at| self.paths.iter().map(move |paths| (at, paths))) {
            if bytes[at..].starts_with(old) {
                bytes[at..at + old.len()].copy_from_slice(new);
            }
        }
        let word = |word: &'_ [u8]| {
            let port = str::from_utf8(word).ok().and_then(|word| self.ports.get(&word.parse().ok().filter(|_| !word.starts_with('0'))?));
            port.map_or_else(|| word.to_vec(), |port| port.to_string().into())
        };
        bytes.chunk_by(|one, other| one.is_ascii_digit() == other.is_ascii_digit()).flat_map(word).collect()
    }

    /// The link of a client. At first that is the oldest free one that `fits`.
    fn link(&mut self, links: &[Link], client: Client, fits: impl Fn(&Side) -> bool) -> Option<usize> {
        let free = || self.sides.iter().zip(links).position(|(side, link)| link.is_client && side.client.is_none() && fits(side));
        let at = self.sides.iter().position(|side| side.client == Some(client)).or_else(free)?;
        self.sides[at].client = Some(client);
        Some(at)
    }

    /// `None` while the event has to wait.
    fn play(&mut self, links: &mut [Link], event: &Event) -> Option<()> {
        match event.what {
            _ if self.absent.contains(&event.what.client()) => {}
            What::Connects(_) | What::File(_) => {}
            What::Signal(_) => self.signals = self.signals.checked_sub(1)?,
            What::Sends(client, ref bytes) => {
                let bytes = self.adapted(bytes);
                let at = self.link(links, client, |side| side.unread.starts_with(&bytes))?;
                self.sides[at].unread = self.sides[at].unread.strip_prefix(&bytes[..])?.to_vec();
                self.sides[at].has_real_answer = false;
                links[at].inner.write(&bytes);
            }
            What::Closes(client) => {
                self.sides.iter().all(|side| side.client != Some(client) || side.has_ended || self.needed == 0).then_some(())?
            }
            What::IsClosed(client) => self.link(links, client, |_| false).into_iter().for_each(|at| links[at].answer(&[])),
            What::Receives(client, ref bytes) => {
                let at = self.link(links, client, |_| true)?;
                (self.sides[at].has_real_answer || self.last.elapsed() > LAG + Duration::from_nanos(event.gap)).then_some(())?;
                links[at].answer(&self.adapted(bytes));
            }
        }
        let side = self.sides.iter_mut().find(|side| side.client.is_some() && side.client == event.what.client());
        side.into_iter().for_each(|side| side.history.add(&event.what));
        Some(())
    }

    /// Whether this is what a client has done next.
    fn is_asked(&self, side: &Side, what: &What) -> bool {
        match what {
            What::Sends(_, bytes) if !side.unread.is_empty() => self.adapted(bytes).iter().zip(&side.unread).all(|(a, b)| a == b),
            What::Closes(_) => side.unread.is_empty() && side.has_ended,
            _ => false,
        }
    }

    /// Whether a connection has done what its client does next. It may have been named for a client that has yet to connect.
    fn fits(&self, side: &Side) -> bool {
        let mut own = self.events.iter().map(|event| &event.what).filter(|what| what.client() == side.client);
        own.find(|what| what.is_request() && !matches!(what, What::Connects(_))).is_some_and(|what| self.is_asked(side, what))
    }

    /// Gives a connection the name of another client, if it has done what that one does next, and not what its own does.
    fn identify(&mut self, at: usize) -> Option<()> {
        let side = &self.sides[at];
        let name = side.client.filter(|_| (side.has_ended || !side.unread.is_empty()) && !self.fits(side))?;
        let side_of = |client| self.sides.iter().position(|other| other.client == Some(client));
        let history = |client| match side_of(client).map(|at| &self.sides[at]) {
            _ if client == name || self.absent.contains(&Some(client)) => None,
            Some(other) => (other.history != side.history || !self.fits(other)).then(|| other.history.clone()),
            None => Some(History::default()),
        };
        let found = alike(self.events.iter().map(|event| &event.what), &side.history, history, |what| self.is_asked(side, what))?;
        let other = side_of(found.client);
        found.catch_up(&mut self.events, name, |event| &mut event.what);
        self.needed += found.lacks.iter().filter(|&&at| 0 < self.needed && self.needed <= at).count();
        self.is_reordered |= !found.lacks.is_empty();
        self.sides[at].client = Some(found.client);
        self.sides[other?].client = Some(name);
        self.identify(other?)
    }

    /// Whether a client has sent what the transcript has no answer to.
    fn has_strayed(&self, side: &Side) -> bool {
        let mut seen = self.absent.clone();
        seen.extend(self.sides.iter().map(|other| other.client).filter(|other| *other != side.client));
        let is_next = |what: &&What| matches!(what, What::Sends(client, _) if side.client.is_none_or(|own| own == *client) && seen.insert(Some(*client)));
        !side.unread.is_empty() && !self.events.iter().map(|event| &event.what).filter(is_next).any(|what| self.is_asked(side, what))
    }

    fn answer_as_peer(&mut self, link: &mut Link, at: usize) {
        if let Some(exchange) = self.recording.answer(&link.endpoint, &self.sides[at].unread, &mut self.exchanges) {
            self.sides[at].unread.clear();
            (!exchange.answer.is_empty()).then(|| link.inner.write(&exchange.answer));
            exchange.closes.then(|| link.inner.write(&[]));
        }
    }
}

impl Relay for Referee<'_> {
    fn starts(&mut self, process: Process) -> Mode {
        let is_same = process.program.as_os_str().as_encoded_bytes() == self.recording.server.words[0];
        self.started += usize::from(is_same);
        if !is_same || self.recording.judge.iter().any(|judge| judge.earlier + 1 != self.started) {
            return Mode::Off;
        }
        self.paths = self.recording.server.words.iter().zip(process.start().words).filter_map(|(old, new)| moved(old, &new)).collect();
        Mode::Judging
    }

    fn hears(&mut self, links: &mut [Link], news: News) {
        self.sides.resize(links.len(), Side::default());
        match news {
            News::Signal { .. } => self.signals += 1,
            News::Forked { .. } => {}
            News::Bound { port, .. } => {
                self.ports.extend(self.recording.ports.get(self.bound).map(|&old| (old, port)));
                self.bound += 1;
            }
            News::Opened(at) if links[at].is_client => {
                let like = self.recording.clients.get(links[..at].iter().filter(|link| link.is_client).count());
                let ports = like.and_then(|like| like.address.port()).zip(links[at].endpoint.address.port());
                ports.into_iter().for_each(|(old, new)| _ = self.ports.entry(old).or_insert(new));
                self.last = Instant::now();
            }
            News::Opened(at) => {
                // A peer that the test starts may have another address in each run.
                if let Some(first) =
                    self.recording.exchanges.first().filter(|_| self.recording.exchanges.iter().all(|own| own.peer != links[at].endpoint))
                {
                    links[at].endpoint = first.peer.clone();
                }
                self.answer_as_peer(&mut links[at], at);
            }
            News::FromServer(at, bytes) if !links[at].is_client && !bytes.is_empty() => {
                self.sides[at].unread.extend(bytes);
                self.answer_as_peer(&mut links[at], at);
            }
            News::FromServer(at, bytes) => {
                self.sides[at].has_real_answer = true;
                let (client, is_stopping) = (self.sides[at].client, self.events.is_empty() && self.signals > 0);
                let is_done = || self.events.iter().all(|event| !event.what.is_answer() || event.what.client() != client);
                (is_stopping || (bytes.is_empty() && is_done())).then(|| links[at].answer(&bytes));
            }
            News::FromOutside(at, bytes) => {
                self.sides[at].has_ended = bytes.is_empty();
                self.sides[at].unread.extend(bytes);
                self.identify(at);
                self.verdict = self.verdict.or(self.has_strayed(&self.sides[at]).then_some(Verdict::Unknown));
            }
            News::Reset(_) => {}
        }
    }

    fn goes_on(&mut self, links: &mut [Link]) -> bool {
        while let Some(event) = self.events.pop_front() {
            if self.play(links, &event).is_none() {
                let is_late =
                    self.last.elapsed() > self.patience + Duration::from_nanos(event.gap) && links.iter().any(|link| link.is_client);
                self.verdict = self.verdict.or((is_late && self.needed > 0).then_some(Verdict::Impossible));
                if !is_late || self.needed > 0 {
                    self.events.push_front(event);
                    break;
                }
                self.absent.insert(event.what.client());
            }
            (self.needed, self.last) = (self.needed.saturating_sub(1), Instant::now());
            // It may have sent several requests at once.
            self.sides.iter().position(|side| side.client == event.what.client()).and_then(|at| self.identify(at));
        }
        links
            .iter_mut()
            .zip(&self.sides)
            .filter(|(_, side)| side.has_ended && side.unread.is_empty())
            .for_each(|(link, _)| link.inner.write(&[]));
        self.verdict.is_none() && !(self.is_over)()
    }
}

#[cfg(test)]
mod tests;
