//! The peers that a server calls. Each answers a request as it did in the recording.

use alloc::vec::Vec;

use traffic::address::{Endpoint, Transport};
use traffic::recording::Recording;

use super::network::Network;
use crate::sys::{call, poll, socket};

#[derive(Clone)]
struct Connection {
    peer: Endpoint,
    far: Option<i32>,
    /// What has got no answer yet.
    request: Vec<u8>,
    unsent: &'static [u8],
    closes: bool,
}

#[derive(Clone, Default)]
pub(super) struct Backends {
    connections: Vec<Connection>,
    used: Vec<usize>,
    has_unknown_datagram: bool,
}

impl Backends {
    /// While the server waits: answers it. Whether anything has changed.
    pub(super) fn answer(&mut self, recording: &'static Recording, network: &mut Network) -> bool {
        let mut asking = poll::readable(self.connections.iter().map(|own| own.far));
        for (peer, far) in network.calls.drain(..) {
            let (unsent, closes) =
                recording.answer(&peer, &[], &mut self.used).map_or((&[][..], false), |own| (&own.answer[..], own.closes));
            asking.push(self.connections.len());
            self.connections.push(Connection { peer, far: Some(far), request: Vec::new(), unsent, closes });
        }
        let mut has_changed = !asking.is_empty() || !network.outbox.is_empty();
        for (at, own) in self.connections.iter_mut().enumerate() {
            let Some(far) = own.far else { continue };
            match (asking.contains(&at) && own.unsent.is_empty()).then(|| socket::receive(far)).flatten() {
                Some(bytes) if bytes.is_empty() => own.closes = true,
                Some(bytes) => {
                    own.request.extend(bytes);
                    if let Some(exchange) = recording.answer(&own.peer, &own.request, &mut self.used) {
                        (own.request, own.unsent, own.closes) = (Vec::new(), &exchange.answer, exchange.closes);
                    }
                }
                None => {}
            }
            if !own.unsent.is_empty() && poll::is_ready(far, libc::POLLOUT) {
                own.unsent = socket::send(far, own.unsent).map_or(&[], |sent| &own.unsent[sent..]);
                has_changed = true;
            }
            own.far.take_if(|_| own.closes && own.unsent.is_empty()).into_iter().for_each(call::close);
        }
        for datagram in core::mem::take(&mut network.outbox) {
            let peer = Endpoint { transport: Transport::Datagrams, address: datagram.to };
            match recording.answer(&peer, &datagram.bytes, &mut self.used) {
                Some(known) => _ = !known.answer.is_empty() && network.deliver_to(datagram.from, &peer.address, &known.answer, None),
                None => self.has_unknown_datagram |= answers(recording, &peer),
            }
        }
        has_changed
    }

    pub(super) fn far_ends(&self) -> impl Iterator<Item = i32> {
        self.connections.iter().filter_map(|own| own.far)
    }

    /// Whether a peer might have answered what the recording does not know.
    pub(super) fn owe_answer(&self, recording: &Recording) -> bool {
        self.has_unknown_datagram || self.connections.iter().any(|own| !own.request.is_empty() && answers(recording, &own.peer))
    }
}

/// A collector of logs does not.
fn answers(recording: &Recording, peer: &Endpoint) -> bool {
    recording.exchanges.iter().any(|own| own.peer == *peer && !own.answer.is_empty())
}
