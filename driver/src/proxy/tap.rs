//! Runs a command under the library of `build/support/tap/`, and turns what that sends into connections that can be read and written.

use std::ffi::OsStr;
use std::io::{self, IoSliceMut};
use std::mem::MaybeUninit;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};

use explorer::runner::surroundings::Surroundings;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::net::{
    self, AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendFlags, SocketAddrAny, SocketAddrUnix, SocketFlags,
    SocketType,
};
use traffic::address::{Address, Endpoint, IPV4, IPV6, Transport};
use traffic::dialog::SOCKET;
use traffic::recording::Start;

use super::process::Process;
use super::stream::Stream;
use crate::base::error::Failure;
use crate::base::starts::{new_variable, preloading};
use crate::base::{child, input};
use crate::build::support;

const LIBRARY: &str = "libatomfix-tap.so";

/// The bytes of an address in a message: its length, and then itself.
const ADDRESS: usize = 128;

/// The library, with the folder of its socket. It serves one run at a time.
pub(crate) struct Tap(tempfile::TempDir);

/// What the library does in a process.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Off,
    Recording,
    /// The server reaches no peer, and its datagrams go only to us.
    Judging,
}

/// A connection of a server's, or its datagrams with one address.
pub(super) struct Link {
    /// Among the tapped processes, in the order of their start.
    pub(super) server: usize,
    /// Whether the other side has begun it. The endpoint is then the server's, and otherwise the peer's.
    pub(super) is_client: bool,
    pub(super) endpoint: Endpoint,
    pub(super) inner: Stream,
    pub(super) outer: Stream,
    /// For datagrams: the other side, and the server's socket if we answer in its place.
    peer: Address,
    socket: Option<OwnedFd>,
}

/// What has happened on the link with this index. No bytes stand for the end of a stream.
pub(super) enum News {
    Opened(usize),
    FromOutside(usize, Vec<u8>),
    FromServer(usize, Vec<u8>),
    /// The other side reads no more.
    Reset(usize),
    Signal {
        server: usize,
        number: i32,
    },
    /// The kernel has chosen a port for a socket of the server.
    Bound {
        server: usize,
        port: u16,
    },
    /// A forked process of the server accepts a client. `worker` is as in a recording.
    Forked {
        server: usize,
        worker: Vec<u8>,
    },
}

/// Who stands between the servers and the world.
pub(super) trait Relay {
    fn starts(&mut self, process: Process) -> Mode;

    fn hears(&mut self, links: &mut [Link], news: News);

    /// Whether the clients have to wait for now.
    fn holds_clients(&self) -> bool {
        false
    }

    /// Called at least once a millisecond. False ends the run.
    fn goes_on(&mut self, links: &mut [Link]) -> bool;
}

struct Run<'r, R> {
    relay: &'r mut R,
    listener: OwnedFd,
    /// Each process's line, with its number if it is tapped.
    lines: Vec<(OwnedFd, Option<usize>)>,
    /// The IDs of each server and of its group within the sandbox.
    servers: Vec<([i32; 2], Mode)>,
    links: Vec<Link>,
    /// The sockets that take the place of peers, and have to stay open.
    sinks: Vec<OwnedFd>,
    buffer: Vec<u8>,
}

/// Listens in a folder, however long its path is.
pub(super) fn listen(folder: &Path, kind: SocketType) -> io::Result<OwnedFd> {
    let (opened, socket) = (std::fs::File::open(folder)?, net::socket_with(AddressFamily::UNIX, kind, SocketFlags::CLOEXEC, None)?);
    let _ = std::fs::remove_file(folder.join(SOCKET));
    net::bind(&socket, &SocketAddrUnix::new(format!("/proc/self/fd/{}/{SOCKET}", opened.as_raw_fd()))?)?;
    std::fs::set_permissions(folder.join(SOCKET), PermissionsExt::from_mode(0o600))?;
    Ok(net::listen(&socket, 128).map(|()| socket)?)
}

impl Tap {
    pub(crate) fn new() -> Result<Self, Failure> {
        let folder = input::scratch()?;
        support::tapping([folder.path().as_os_str(), SOCKET.as_ref()], &folder.path().join(LIBRARY)).map(|()| Self(folder))
    }

    /// Runs a command in the sandbox of these surroundings, with its output in a file. `None` if the relay has ended it.
    pub(super) fn run(&self, start: &Start, mut surroundings: Surroundings, relay: &mut impl Relay) -> io::Result<Option<ExitStatus>> {
        let mut words = start.words.iter().map(|word| OsStr::from_bytes(word));
        let mut command = Command::new(words.next().unwrap_or_default());
        // Other users can enter the folder, for the library's sake.
        let output = std::fs::File::options().write(true).create(true).truncate(true).mode(0o600).open(self.0.path().join("output"))?;
        command.args(words).stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        surroundings.folder = Some(OsStr::from_bytes(&start.folder).into());
        surroundings.variables = start.variables.iter().filter_map(|entry| new_variable(entry)).collect();
        let listener = listen(self.0.path(), SocketType::SEQPACKET)?;
        rustix::io::ioctl_fionbio(&listener, true)?;
        let _prepared = preloading(&surroundings, &self.0.path().join(LIBRARY)).keeping(self.0.path()).prepare(&mut command)?;
        let (lines, servers, links, sinks) = Default::default();
        let mut run = Run { relay, listener, lines, servers, links, sinks, buffer: vec![0; 1 << 17] };
        child::attend(&mut command, || run.turn())
    }

    /// The last line that the last run has printed.
    pub(crate) fn last_words(&self) -> Option<String> {
        let output = input::read_at_most(&self.0.path().join("output"), 64).ok()?;
        Some(
            String::from_utf8_lossy(&output)
                .lines()
                .rfind(|line| !line.trim().is_empty())?
                .chars()
                .filter(|own| !own.is_control())
                .take(200)
                .collect(),
        )
    }
}

impl Link {
    /// Sends in the server's place.
    pub(super) fn answer(&mut self, bytes: &[u8]) {
        self.outer.write(bytes);
        if let Some((socket, to)) = self.socket.as_ref().zip(typed(&self.peer)) {
            // A client that is gone misses it, as it would the server's.
            let _ = net::sendto(socket, bytes, SendFlags::DONTWAIT, &to);
        }
    }
}

fn typed(address: &Address) -> Option<SocketAddrAny> {
    let bytes = address.bytes();
    Some(match (address.family(), address.path()) {
        (IPV4, _) => SocketAddr::from((Ipv4Addr::from(*bytes[4..].first_chunk::<4>()?), address.port()?)).into(),
        (IPV6, _) => SocketAddr::from((Ipv6Addr::from(*bytes[8..].first_chunk::<16>()?), address.port()?)).into(),
        (_, Some(path)) => SocketAddrUnix::new(path).ok()?.into(),
        _ => SocketAddrUnix::new_abstract_name(bytes.get(3..)?).ok()?.into(),
    })
}

impl<R: Relay> Run<'_, R> {
    fn turn(&mut self) -> bool {
        let lines = self.lines.iter().map(|(line, _)| line).chain([&self.listener]).map(|own| PollFd::new(own, PollFlags::IN));
        let outer = |link: &Link| if link.is_client && self.relay.holds_clients() { PollFlags::empty() } else { PollFlags::IN };
        let streams = self.links.iter().flat_map(|link| [link.inner.awaited(PollFlags::IN), link.outer.awaited(outer(link))]).flatten();
        // A signal only ends the wait early.
        let _ = poll(&mut Vec::from_iter(lines.chain(streams)), Some(&Timespec { tv_sec: 0, tv_nsec: 1_000_000 }));
        for at in 0..self.links.len() {
            let sent = self.links[at].inner.read(&mut self.buffer);
            sent.into_iter().for_each(|bytes| self.relay.hears(&mut self.links, News::FromServer(at, bytes)));
            let may_read = !(self.links[at].is_client && self.relay.holds_clients());
            let sent = may_read.then(|| self.links[at].outer.read(&mut self.buffer)).flatten();
            sent.into_iter().for_each(|bytes| self.relay.hears(&mut self.links, News::FromOutside(at, bytes)));
            self.links[at].inner.flush();
            if !self.links[at].outer.flush() {
                self.links[at].inner = Stream::default();
                self.relay.hears(&mut self.links, News::Reset(at));
            }
        }
        self.lines.extend(net::accept_with(&self.listener, SocketFlags::CLOEXEC).ok().map(|line| (line, None)));
        let mut lines = std::mem::take(&mut self.lines);
        lines
            .retain_mut(|(line, server)| std::iter::repeat_with(|| self.read(line, server)).find(|&more| more != Some(true)) != Some(None));
        self.lines = lines;
        self.relay.goes_on(&mut self.links)
    }

    /// Whether a line had a message; `None` if it is done with.
    fn read(&mut self, line: &OwnedFd, server: &mut Option<usize>) -> Option<bool> {
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(2))];
        let mut rights = RecvAncillaryBuffer::new(&mut space);
        let message = match net::recvmsg(
            line,
            &mut [IoSliceMut::new(&mut self.buffer)],
            &mut rights,
            RecvFlags::DONTWAIT | RecvFlags::CMSG_CLOEXEC,
        ) {
            Err(Errno::AGAIN) => return Some(false),
            read => self.buffer[..read.ok()?.bytes].to_vec(),
        };
        let sockets = rights.drain().filter_map(|own| if let RecvAncillaryMessage::ScmRights(all) = own { Some(all) } else { None });
        let word = |at: usize| message.get(at..)?.first_chunk().map(|&bytes| i32::from_ne_bytes(bytes));
        let address = |at: usize| Some(Address::new(message.get(at + 4..)?.get(..usize::try_from(word(at)?).ok()?)?));
        match (*message.first()?, *server) {
            (b'S', _) => {
                let mode =
                    Some(self.relay.starts(Process::of(net::sockopt::socket_peercred(line).ok()?.pid)?)).filter(|&own| own != Mode::Off)?;
                let answer = [mode as i32, self.servers.len().try_into().ok()?].map(i32::to_ne_bytes);
                *server = Some(self.servers.len());
                self.servers.push(([word(4)?, -word(8)?], mode));
                net::send(line, answer.as_flattened(), SendFlags::NOSIGNAL).ok()?;
            }
            // A server has lost its line.
            (b'L', _) => {
                *server = Some(usize::try_from(word(4)?).ok().filter(|&number| number < self.servers.len())?);
                net::send(line, &[0], SendFlags::NOSIGNAL).ok()?;
            }
            (b'H', _) => self.sinks.extend(sockets.flatten()),
            (b'B', server) => self.relay.hears(&mut self.links, News::Bound { server: server?, port: address(1)?.port()? }),
            (b'W', server) => {
                self.relay.hears(&mut self.links, News::Forked { server: server?, worker: message.get(1 + 2 * ADDRESS..)?.to_vec() })
            }
            (b'K', _) => {
                let server = self.servers.iter().rposition(|(ids, _)| word(4).is_some_and(|id| ids.contains(&id)))?;
                self.relay.hears(&mut self.links, News::Signal { server, number: word(8).filter(|number| (1..=64).contains(number))? });
                return None;
            }
            (kind, server) => {
                self.link(kind, server?, [address(1)?, address(1 + ADDRESS)?], sockets.flatten(), message.get(1 + 2 * ADDRESS..)?.to_vec());
            }
        }
        Some(true)
    }

    /// The server has accepted, connected, received or transmitted, as the letter says.
    fn link(&mut self, kind: u8, server: usize, [local, peer]: [Address; 2], mut sockets: impl Iterator<Item = OwnedFd>, bytes: Vec<u8>) {
        let (is_client, transport) =
            (matches!(kind, b'A' | b'R'), if matches!(kind, b'A' | b'C') { Transport::Stream } else { Transport::Datagrams });
        let is_same = |own: &Link| (own.server, own.endpoint.transport, &own.peer) == (server, Transport::Datagrams, &peer);
        let at = self.links.iter().rposition(is_same).filter(|_| transport == Transport::Datagrams).unwrap_or(self.links.len());
        if at == self.links.len() {
            let [inner, outer] = [(); 2].map(|()| Stream::new((transport == Transport::Stream).then(|| sockets.next()).flatten()));
            let endpoint = Endpoint { transport, address: if is_client { local } else { peer.clone() } };
            let socket = sockets.next().filter(|_| is_client && self.servers[server].1 == Mode::Judging);
            self.links.push(Link { server, is_client, endpoint, inner, outer, peer, socket });
            self.relay.hears(&mut self.links, News::Opened(at));
        }
        if !bytes.is_empty() {
            self.relay.hears(&mut self.links, if is_client { News::FromOutside(at, bytes) } else { News::FromServer(at, bytes) });
        }
    }
}
