//! Records the servers that a command starts.

use std::io;
use std::path::PathBuf;
use std::process::ExitStatus;
use std::time::{Duration, Instant, UNIX_EPOCH};

use explorer::runner::surroundings::Surroundings;
use traffic::address::Transport;
use traffic::recording::{Client, Event, Exchange, Judge, MOST_BYTES, MOST_EVENTS, Recording, Start, What};

use super::process::Process;
use super::tap::{Link, Mode, News, Relay, Tap};

/// One run of the command.
pub(crate) struct Take {
    /// Those of the servers that had a client.
    pub(crate) recordings: Vec<Recording>,
    /// How many processes of the programs it has started.
    pub(crate) started: usize,
    /// `None` if it was ended at a limit.
    pub(crate) status: Option<ExitStatus>,
    pub(crate) is_full: bool,
}

struct Server {
    process: Process,
    recording: Recording,
    last: Instant,
    /// The bytes that still fit.
    room: usize,
}

struct Recorder<'a> {
    programs: &'a [PathBuf],
    command: &'a Start,
    servers: Vec<Server>,
    /// By link: the number of its client, or of its last exchange.
    numbers: Vec<usize>,
    /// How long other clients wait while one waits for its answer, and since when one does.
    patience: Duration,
    asked: Option<Instant>,
    is_full: bool,
    is_over: &'a dyn Fn() -> bool,
}

fn nanoseconds(time: Duration) -> u64 {
    time.as_nanos().try_into().unwrap_or(u64::MAX)
}

/// Runs the command in the sandbox of these surroundings. With `patience` the server gets one request at a time, which hides most of its bugs.
pub(crate) fn record(
    tap: &Tap,
    programs: &[PathBuf],
    (command, surroundings): (&Start, &Surroundings),
    patience: Duration,
    is_over: &dyn Fn() -> bool,
) -> io::Result<Take> {
    let mut recorder =
        Recorder { programs, command, servers: Vec::new(), numbers: Vec::new(), patience, asked: None, is_full: false, is_over };
    let (begin, status) = (Instant::now(), tap.run(command, surroundings.clone(), &mut recorder)?);
    let started = recorder.servers.len();
    let mut recordings = Vec::from_iter(recorder.servers.into_iter().map(|server| server.recording).filter(|own| !own.events.is_empty()));
    for recording in &mut recordings {
        recording.judge = recording.judge.take().zip(status).map(|(judge, _)| Judge { nanoseconds: nanoseconds(begin.elapsed()), ..judge });
    }
    Ok(Take { recordings, started, status, is_full: recorder.is_full })
}

impl Server {
    /// Each of these returns `None` if the recording is full.
    fn add(&mut self, what: What) -> Option<()> {
        let (gap, Recording { events, clients, .. }) =
            (nanoseconds(std::mem::replace(&mut self.last, Instant::now()).elapsed()), &mut self.recording);
        match (events.last_mut(), what) {
            (Some(Event { gap: all, what: What::Receives(last, start) }), What::Receives(own, more))
                if *last == own && clients[own.0].transport == Transport::Stream =>
            {
                start.extend(more);
                *all += gap;
            }
            (_, what) => (events.len() < MOST_EVENTS).then(|| events.push(Event { gap, what }))?,
        }
        Some(())
    }

    fn add_files(&mut self) -> Option<()> {
        self.process.new_files(&mut self.room)?.into_iter().try_for_each(|file| self.add(What::File(file)))
    }

    fn exchange(&mut self, link: &Link) -> usize {
        self.recording.exchanges.push(Exchange { peer: link.endpoint.clone(), request: Vec::new(), answer: Vec::new(), closes: false });
        self.recording.exchanges.len() - 1
    }

    fn note_client(&mut self, link: &Link, number: &mut usize, news: News) -> Option<()> {
        let client = Client(*number);
        match news {
            News::FromOutside(_, bytes) => self.add(if bytes.is_empty() { What::Closes(client) } else { What::Sends(client, bytes) }),
            News::FromServer(_, bytes) => self.add(if bytes.is_empty() { What::IsClosed(client) } else { What::Receives(client, bytes) }),
            News::Reset(_) => {
                let mut is_gone = false;
                self.recording.events.retain(|event| {
                    event.what.client() != Some(client) || !(is_gone || std::mem::replace(&mut is_gone, event.what == What::Closes(client)))
                });
                Some(())
            }
            _ => {
                *number = self.recording.clients.len();
                self.recording.clients.push(link.endpoint.clone());
                self.add(What::Connects(Client(*number)))?;
                if *number == 0 { self.add_files() } else { Some(()) }
            }
        }
    }

    fn note_peer(&mut self, link: &Link, number: &mut usize, news: News) {
        match news {
            News::Opened(_) => *number = self.exchange(link),
            News::FromOutside(_, bytes) if let Some(last) = self.recording.exchanges.get_mut(*number) => {
                last.closes = bytes.is_empty();
                last.answer.extend(bytes);
            }
            // That the peer then closes too is no part of its answer.
            News::FromServer(_, bytes) if bytes.is_empty() => {
                _ = self.recording.exchanges.get(*number).filter(|last| !last.answer.is_empty()).inspect(|_| *number = usize::MAX)
            }
            News::FromServer(_, bytes) => {
                let last = &self.recording.exchanges[*number];
                if last.request.is_empty() || !last.answer.is_empty() || link.endpoint.transport == Transport::Datagrams {
                    *number = self.exchange(link);
                }
                self.recording.exchanges[*number].request.extend(bytes);
            }
            _ => {}
        }
    }
}

impl Recorder<'_> {
    fn note(&mut self, links: &mut [Link], news: News) -> Option<()> {
        let (at, bytes) = match &news {
            &News::Signal { server, number } => {
                let server = &mut self.servers[server];
                // A signal is for the process that was started, and a replay has only its worker.
                return if server.recording.events.is_empty() || !server.recording.worker.is_empty() {
                    Some(())
                } else {
                    server.add_files().and_then(|()| server.add(What::Signal(number)))
                };
            }
            &News::Bound { server, port } => {
                let ports = &mut self.servers[server].recording.ports;
                ports.extend((ports.len() < MOST_EVENTS).then_some(port));
                return Some(());
            }
            News::Forked { server, worker } => {
                let recording = &mut self.servers[*server].recording;
                if recording.clients.is_empty() {
                    recording.worker.clone_from(worker);
                }
                return Some(());
            }
            &(News::Opened(at) | News::Reset(at)) => (at, 0),
            News::FromOutside(at, bytes) => {
                links[*at].inner.write(bytes);
                self.asked = (links[*at].is_client && !bytes.is_empty()).then(Instant::now).or(self.asked);
                (*at, bytes.len())
            }
            News::FromServer(at, bytes) => {
                links[*at].outer.write(bytes);
                self.asked.take_if(|_| links[*at].is_client);
                (*at, bytes.len())
            }
        };
        self.numbers.resize(links.len(), 0);
        let (link, number, server) = (&links[at], &mut self.numbers[at], &mut self.servers[links[at].server]);
        server.room = server.room.checked_sub(bytes)?;
        if link.is_client {
            return server.note_client(link, number, news);
        }
        server.note_peer(link, number, news);
        Some(())
    }
}

impl Relay for Recorder<'_> {
    fn starts(&mut self, mut process: Process) -> Mode {
        if !self.programs.contains(&process.program) {
            return Mode::Off;
        }
        let earlier = self.servers.iter().filter(|other| other.process.program == process.program).count();
        let mut room = MOST_BYTES;
        let files = process.new_files(&mut room);
        self.is_full |= files.is_none();
        let recording = Recording {
            server: process.start(),
            date: nanoseconds(UNIX_EPOCH.elapsed().unwrap_or_default()),
            has_open_input: process.has_open_input(),
            files: files.unwrap_or_default(),
            judge: Some(Judge { command: self.command.clone(), earlier, nanoseconds: 0 }),
            ..Recording::default()
        };
        self.servers.push(Server { process, recording, last: Instant::now(), room });
        Mode::Recording
    }

    fn hears(&mut self, links: &mut [Link], news: News) {
        self.is_full = self.is_full || self.note(links, news).is_none();
    }

    fn holds_clients(&self) -> bool {
        self.asked.is_some_and(|since| since.elapsed() < self.patience)
    }

    fn goes_on(&mut self, _: &mut [Link]) -> bool {
        !self.is_full && !(self.is_over)()
    }
}
