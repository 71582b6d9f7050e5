//! The connections of a server's clients, and the transcript of what passes over them.

use alloc::vec::Vec;

use model::ids::fnv1a_from;
use model::trace::mix;
use traffic::address::{Address, Endpoint, Transport};
use traffic::dialog::Transcript;
use traffic::recording::{Client, Event, What};
use traffic::search::Answers;

use super::network::Network;
use crate::sys::call::{self, Errno};
use crate::sys::{poll, socket};

/// Clients have the ports from this one on.
const FIRST_PORT: u16 = 20_000;

#[derive(Clone, Default)]
pub(super) struct Connection {
    /// Its own address and the server's, for datagrams.
    route: Option<(Address, Endpoint)>,
    far: Option<i32>,
    /// Whether the client is gone. As with TCP, the server's next write still succeeds.
    is_gone: bool,
    /// The bytes of the current answer, and how many the recording has.
    pub(super) got: usize,
    pub(super) wanted: usize,
}

#[derive(Clone, Default)]
pub(crate) struct Clients {
    all: Vec<Connection>,
    pub(crate) transcript: Transcript,
    /// The steps so far, the time, and that of the last event.
    pub(super) step: u64,
    pub(super) now: u64,
    last: Option<u64>,
}

impl Connection {
    pub(super) fn is_open(&self) -> bool {
        self.far.is_some() || self.route.is_some()
    }
}

impl Clients {
    pub(super) fn get(&mut self, Client(at): Client) -> &mut Connection {
        self.all.resize_with(self.all.len().max(at + 1), Connection::default);
        &mut self.all[at]
    }

    pub(super) fn far_ends(&self) -> impl Iterator<Item = i32> {
        self.all.iter().filter_map(|own| own.far)
    }

    pub(super) fn note(&mut self, what: What) {
        let gap = self.last.replace(self.now).map_or(0, |last| self.now - last);
        self.transcript.events.push((self.step, Event { gap, what }));
    }

    pub(super) fn connect(&mut self, network: &mut Network, client: Client, to: &Endpoint) {
        let port = FIRST_PORT.wrapping_add(u16::try_from(client.0).unwrap_or(0));
        match to.transport {
            Transport::Stream => self.get(client).far = network.connect(&to.address.at(port), to),
            Transport::Datagrams => self.get(client).route = Some((Address::local(to.address.family(), port), to.clone())),
        }
    }

    /// Returns how many of the bytes are done with.
    pub(super) fn send(&mut self, network: &mut Network, client: Client, bytes: &[u8]) -> usize {
        let own = self.get(client);
        if own.wanted > 0 {
            (own.got, own.wanted) = (0, 0);
        }
        own.route.iter().for_each(|(from, to)| _ = network.deliver(from, to, bytes, None));
        match own.far.map(|far| socket::send(far, bytes)) {
            Some(Ok(sent)) => sent,
            Some(Err(Errno(libc::EAGAIN))) => 0,
            _ => bytes.len(),
        }
    }

    /// `later` are the client's further events, which show whether it still reads.
    pub(super) fn close<'e>(&mut self, client: Client, mut later: impl Iterator<Item = &'e What>) {
        let own = self.get(client);
        own.far.into_iter().for_each(socket::end_writing);
        own.is_gone = !later.any(|what| matches!(what, What::Receives(..)));
    }

    /// Takes what the server has sent. Whether there was anything.
    pub(super) fn receive(&mut self, network: &mut Network) -> bool {
        let (ready, mut has_any) = (poll::readable(self.all.iter().map(|own| own.far)), network.collect());
        for &at in &ready {
            let (own, client) = (&mut self.all[at], Client(at));
            let bytes = own.far.and_then(socket::receive).unwrap_or_default();
            own.got += bytes.len();
            own.far.take_if(|_| bytes.is_empty() || own.is_gone).into_iter().for_each(call::close);
            if !own.is_gone {
                self.note(if bytes.is_empty() { What::IsClosed(client) } else { What::Receives(client, bytes) });
            }
        }
        for datagram in core::mem::take(&mut network.outbox) {
            match self.all.iter().position(|own| own.route.as_ref().is_some_and(|(own, _)| *own == datagram.to)) {
                Some(at) => {
                    (self.all[at].got, has_any) = (self.all[at].got + datagram.bytes.len(), true);
                    self.note(What::Receives(Client(at), datagram.bytes));
                }
                None => network.outbox.push(datagram),
            }
        }
        has_any || !ready.is_empty()
    }

    /// They do not depend on the pieces in which answers came, nor on the order among clients.
    pub(super) fn answers(&self, parties: [Option<Client>; 2], missing: u32) -> Answers {
        let (mut hashes, window) = (alloc::vec![[1; 3]; self.all.len()], &self.transcript.window);
        for (at, (_, event)) in self.transcript.events.iter().enumerate() {
            if let What::Receives(Client(own), bytes) = &event.what {
                let parts = hashes[*own].iter_mut().zip([true, window.contains(&at), at >= window.end]);
                parts.filter(|&(_, is_in)| is_in).for_each(|(hash, _)| *hash = fnv1a_from(*hash, bytes));
            }
        }
        let [all, later] = [0, 2].map(|part| hashes.iter().fold(0, |hash, own| mix(hash, own[part])));
        Answers {
            all: u32::try_from(all >> 33).unwrap_or(0),
            parties: parties.map(|own| own.and_then(|own| hashes.get(own.0)).map_or(0, |own| own[1])),
            later,
            missing,
        }
    }
}
