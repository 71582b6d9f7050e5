//! A network that reaches nothing. Each socket of the server is one end of a Unix socket pair, and the engine has the *far* end.
//!
//! So the kernel still buffers and polls, but there are no ports, no packets and no timers. A listening socket has one byte to read for
//! each connection that waits. Not modeled: options and ancillary data of IP, urgent data, a full backlog, and an address in use.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

use traffic::address::{Address, Endpoint, Transport};

use crate::engine::host::control;
use crate::sys::call::{self, Errno};
use crate::sys::file::File;
use crate::sys::{poll, socket};

/// Far ends have this number or a higher one.
pub(crate) const FAR: i32 = 512;

/// The ports that are handed out begin here.
const FIRST_PORT: u16 = 50_000;

#[derive(Clone)]
pub(crate) struct Socket {
    pub(crate) local: Endpoint,
    pub(crate) peer: Option<Address>,
    /// `None` once it belongs to a client, a peer or another socket.
    pub(crate) far: Option<i32>,
    /// Whether it listens, or is bound to get datagrams.
    pub(crate) is_reachable: bool,
    /// Whether any port would have done. It gets the recorded one if that is known, and otherwise a client finds it under an alias.
    pub(crate) takes_any_port: bool,
    alias: Option<Address>,
    /// The senders of what it has to read, and for a connection its descriptor.
    pub(crate) queue: VecDeque<(Address, Option<i32>)>,
}

/// A datagram that the socket with this index has sent.
#[derive(Clone)]
pub(crate) struct Datagram {
    pub(crate) from: usize,
    pub(crate) to: Address,
    pub(crate) bytes: Vec<u8>,
}

#[derive(Clone, Default)]
pub(crate) struct Network {
    pub(crate) sockets: Vec<Socket>,
    /// Their indices, by inode.
    pub(crate) inodes: BTreeMap<u64, usize>,
    /// The inodes of all socket pairs, the server's own too.
    pub(crate) pairs: Vec<[u64; 2]>,
    pub(super) outbox: Vec<Datagram>,
    /// The far ends of new connections to recorded peers.
    pub(crate) calls: Vec<(Endpoint, i32)>,
    /// How many sockets were bound to any port.
    pub(crate) bound: usize,
}

pub(crate) fn inode(descriptor: i32) -> u64 {
    poll::identity(descriptor).map_or(0, |(_, inode)| inode)
}

fn put_away(descriptor: i32) -> i32 {
    socket::renumber(File(descriptor), FAR, libc::O_CLOEXEC).unwrap_or_else(|_| too_many())
}

fn too_many() -> ! {
    control::unable("there are too few descriptors for its clients", "raise `ulimit -n`, or use fewer connections")
}

impl Network {
    /// The index of a descriptor's socket.
    pub(crate) fn find(&self, descriptor: i32) -> Option<usize> {
        self.inodes.get(&inode(descriptor)).copied()
    }

    /// The descriptors that the server has not got, and that no client or peer has yet.
    pub(super) fn far_ends(&self) -> impl Iterator<Item = i32> {
        let of_sockets = self.sockets.iter().flat_map(|own| own.queue.iter().filter_map(|&(_, waiting)| waiting).chain(own.far));
        of_sockets.chain(self.calls.iter().map(|&(_, far)| far))
    }

    /// Makes a socket for the server.
    pub(crate) fn open(&mut self, family: u16, transport: Transport, kind: i32) -> Result<i32, Errno> {
        let [near, far] = socket::pair(kind)?;
        self.pairs.push([near, far].map(inode));
        self.add(near, Endpoint { transport, address: Address::local(family, self.next_port(self.sockets.len())) }).far =
            Some(put_away(far));
        Ok(near)
    }

    pub(crate) fn next_port(&self, socket: usize) -> u16 {
        FIRST_PORT + u16::try_from(socket % usize::from(u16::MAX - FIRST_PORT)).unwrap_or(0)
    }

    fn add(&mut self, descriptor: i32, local: Endpoint) -> &mut Socket {
        let at = self.sockets.len();
        self.inodes.insert(inode(descriptor), at);
        self.sockets.push(Socket {
            local,
            peer: None,
            far: None,
            is_reachable: false,
            takes_any_port: true,
            alias: None,
            queue: VecDeque::new(),
        });
        &mut self.sockets[at]
    }

    /// The sockets that get what is sent there. Several may share a port.
    pub(crate) fn receivers(&self, to: &Endpoint) -> Vec<usize> {
        let fits = |own: &Socket| own.local.address.receives(&to.address) || own.alias.as_ref() == Some(&to.address);
        let mut all = Vec::from_iter(self.reachable(to.transport).filter(|&at| fits(&self.sockets[at])));
        let is_of_family = |at: &usize| self.sockets[*at].local.address.family() == to.address.family();
        if all.iter().any(is_of_family) {
            all.retain(is_of_family);
        }
        all
    }

    fn reachable(&self, transport: Transport) -> impl Iterator<Item = usize> {
        let is_open =
            move |own: &Socket| own.is_reachable && own.local.transport == transport && own.far.is_some_and(|far| !poll::is_ready(far, 0));
        (0..self.sockets.len()).filter(move |&at| is_open(&self.sockets[at]))
    }

    /// Whether a recorded client finds the server there.
    pub(super) fn serves(&mut self, to: &Endpoint) -> bool {
        let is_free = |own: &Socket| {
            own.takes_any_port && own.alias.is_none() && own.peer.is_none() && own.local.address.family() == to.address.family()
        };
        !self.receivers(to).is_empty() || {
            let free = self.reachable(to.transport).find(|&at| is_free(&self.sockets[at]));
            free.map(|at| self.sockets[at].alias = Some(to.address.clone())).is_some()
        }
    }

    /// Hands a datagram to one of the receivers, or a connection with its one byte. Whether there was one.
    pub(crate) fn deliver(&mut self, from: &Address, to: &Endpoint, bytes: &[u8], connection: Option<i32>) -> bool {
        let all = self.receivers(to);
        let mut by_turns = all.iter().cycle().skip(usize::from(from.port().unwrap_or(0)) % all.len().max(1)).take(all.len());
        let is_delivered = by_turns.any(|&at| self.deliver_to(at, from, bytes, connection));
        if let Some(descriptor) = connection.filter(|_| is_delivered) {
            self.add(descriptor, to.clone()).peer = Some(from.clone());
        }
        is_delivered
    }

    pub(super) fn deliver_to(&mut self, socket: usize, from: &Address, bytes: &[u8], connection: Option<i32>) -> bool {
        let own = &mut self.sockets[socket];
        own.far.is_some_and(|far| socket::send(far, bytes).is_ok()).then(|| own.queue.push_back((from.clone(), connection))).is_some()
    }

    /// A client's end of a new connection.
    pub(super) fn connect(&mut self, from: &Address, to: &Endpoint) -> Option<i32> {
        let ends @ [near, far] = socket::pair(libc::SOCK_STREAM).unwrap_or_else(|_| too_many()).map(put_away);
        self.deliver(from, to, &[0], Some(near)).then_some(far).or_else(|| {
            ends.into_iter().for_each(call::close);
            None
        })
    }

    /// The server sends a datagram.
    pub(crate) fn post(&mut self, datagram: Datagram) {
        self.sockets[datagram.from].is_reachable = true;
        let (from, to) =
            (self.sockets[datagram.from].local.address.clone(), Endpoint { transport: Transport::Datagrams, address: datagram.to.clone() });
        if !self.deliver(&from, &to, &datagram.bytes, None) {
            self.outbox.push(datagram);
        }
    }

    /// Posts what the server has sent by `write`. Whether there was any.
    pub(super) fn collect(&mut self) -> bool {
        let written = poll::readable(self.sockets.iter().map(|own| own.far.filter(|_| own.peer.is_some())));
        for &from in &written {
            match self.sockets[from].far.and_then(socket::receive).zip(self.sockets[from].peer.clone()) {
                Some((bytes, to)) if !bytes.is_empty() => self.post(Datagram { from, to, bytes }),
                _ => self.sockets[from].far.take().into_iter().for_each(call::close),
            }
        }
        !written.is_empty()
    }
}
