//! One non-blocking side of a relayed connection. An empty buffer means the end of the stream.

use std::collections::VecDeque;
use std::os::fd::OwnedFd;

use rustix::event::{PollFd, PollFlags};
use rustix::io::Errno;
use rustix::net::{self, RecvFlags, SendFlags, Shutdown};

#[derive(Default)]
pub(super) struct Stream {
    /// `None` once both directions have ended.
    socket: Option<OwnedFd>,
    unsent: VecDeque<Vec<u8>>,
    has_read_all: bool,
    has_sent_all: bool,
}

impl Stream {
    pub(super) fn new(socket: Option<OwnedFd>) -> Self {
        // A Unix socket has no such option.
        socket.iter().for_each(|socket| _ = net::sockopt::set_tcp_nodelay(socket, true));
        Self { socket, ..Self::default() }
    }

    pub(super) fn awaited(&self, wanted: PollFlags) -> Option<PollFd<'_>> {
        let mut events = if self.has_read_all { PollFlags::empty() } else { wanted };
        events.set(PollFlags::OUT, !self.unsent.is_empty());
        self.socket.as_ref().filter(|_| !events.is_empty()).map(|socket| PollFd::new(socket, events))
    }

    pub(super) fn read(&mut self, buffer: &mut [u8]) -> Option<Vec<u8>> {
        let socket = self.socket.as_ref().filter(|_| !self.has_read_all)?;
        let length = match net::recv(socket, &mut *buffer, RecvFlags::DONTWAIT) {
            Err(Errno::AGAIN) => return None,
            read => read.map_or(0, |(length, _)| length),
        };
        // The sender may hold back its next piece until this one is acknowledged.
        let _ = net::sockopt::set_tcp_quickack(socket, true);
        self.has_read_all = length == 0;
        Some(buffer[..length].to_vec())
    }

    pub(super) fn write(&mut self, bytes: &[u8]) {
        self.unsent.extend((self.socket.is_some() && !self.has_sent_all).then(|| bytes.to_vec()));
    }

    /// Returns false once, when the other end proves to be gone.
    pub(super) fn flush(&mut self) -> bool {
        while let Some((socket, bytes)) = self.socket.as_ref().zip(self.unsent.front_mut()) {
            match net::send(socket, bytes, SendFlags::DONTWAIT | SendFlags::NOSIGNAL) {
                _ if bytes.is_empty() => {
                    (_, self.has_sent_all, self.unsent) = (net::shutdown(socket, Shutdown::Write), true, VecDeque::new())
                }
                Ok(sent) if sent == bytes.len() => drop(self.unsent.pop_front()),
                Ok(sent) => drop(bytes.drain(..sent)),
                Err(Errno::AGAIN) => break,
                Err(_) => {
                    (self.has_sent_all, self.unsent) = (true, VecDeque::new());
                    return false;
                }
            }
        }
        self.socket.take_if(|_| self.has_read_all && self.has_sent_all);
        true
    }
}
