//! Socket addresses, as the kernel lays them out.

use alloc::vec::Vec;

pub(crate) const UNIX: u16 = 1;
pub const IPV4: u16 = 2;
pub const IPV6: u16 = 10;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address(Vec<u8>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Transport {
    Stream,
    Datagrams,
}

/// Where a server or one of its peers is reached.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Endpoint {
    pub transport: Transport,
    pub address: Address,
}

impl Address {
    /// Clears the padding of a `sockaddr`, so that equal addresses have equal bytes.
    #[must_use]
    pub fn new(bytes: &[u8]) -> Self {
        let mut own = Self(bytes.to_vec());
        let (used, length) = match (own.family(), own.path()) {
            (IPV4, _) => (8, 16),
            (IPV6, _) => (28, 28),
            (_, Some(path)) => (path.len() + 2, path.len() + 3),
            _ => return own,
        };
        own.0.truncate(used);
        own.0.resize(length, 0);
        own
    }

    /// An address of this machine. For a Unix socket it is an abstract name.
    #[must_use]
    pub fn local(family: u16, port: u16) -> Self {
        let rest: &[&[u8]] = match family {
            IPV4 => &[&port.to_be_bytes(), &[127, 0, 0, 1]],
            IPV6 => &[&port.to_be_bytes(), &[0; 19], &[1]],
            _ => &[&[0], &port.to_be_bytes()],
        };
        Self::new(&[&family.to_ne_bytes()[..], &rest.concat()].concat())
    }

    /// That of a socket after it has connected. Towards IPv4, one of IPv6 has `::ffff:127.0.0.1`, on which `getaddrinfo` relies.
    #[must_use]
    pub fn towards(&self, peer: &Self) -> Self {
        match (self.family(), peer.family()) {
            (IPV6, IPV4) => Self::new(&[&self.0[..4], &[0; 14], &[0xff, 0xff, 127, 0, 0, 1]].concat()),
            _ => self.clone(),
        }
    }

    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.0
    }

    #[must_use]
    pub fn family(&self) -> u16 {
        self.0.first_chunk().map_or(0, |&bytes| u16::from_ne_bytes(bytes))
    }

    #[must_use]
    pub fn port(&self) -> Option<u16> {
        matches!(self.family(), IPV4 | IPV6).then(|| u16::from_be_bytes([self.0[2], self.0[3]]))
    }

    /// The same host with another port.
    #[must_use]
    pub fn at(&self, port: u16) -> Self {
        self.port().map_or_else(|| Self::local(UNIX, port), |_| Self([&self.0[..2], &port.to_be_bytes(), &self.0[4..]].concat()))
    }

    /// The file of a Unix socket.
    #[must_use]
    pub fn path(&self) -> Option<&[u8]> {
        self.0.get(2..)?.split(|&byte| byte == 0).next().filter(|path| self.family() == UNIX && !path.is_empty())
    }

    /// Whether a socket that is bound to this address gets what is sent to the other.
    #[must_use]
    pub fn receives(&self, other: &Self) -> bool {
        let is_any = |own: &Self| own.0[4..].iter().all(|&byte| byte == 0);
        self == other || (self.port().is_some() && self.port() == other.port() && (is_any(self) || is_any(other)))
    }
}
