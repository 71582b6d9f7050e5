//! The addresses of sockets: those that a system call names, and those at which something on this machine listens.

use std::ffi::OsStr;
use std::fmt;
use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::net::{IpAddr, SocketAddr};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use super::caller::Caller;

/// The calls that name an address.
pub(super) const CALLS: [i64; 5] = [libc::SYS_bind, libc::SYS_connect, libc::SYS_sendto, libc::SYS_sendmsg, libc::SYS_sendmmsg];

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Address {
    /// A port on the loopback interface, or on all.
    Local(Transport, u16),
    Path(PathBuf),
    /// A Unix socket without a file, as `/proc/net/unix` writes its name.
    Abstract(String),
    /// One that leads off this machine, in words.
    Remote(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Transport {
    Tcp,
    Udp,
    Unix,
}

/// An address in a call.
pub(super) struct Named {
    pub(super) address: Address,
    /// As the user would write it.
    pub(super) shown: String,
    /// The argument that points to it, and is followed by its length. `None` within a message.
    pub(super) argument: Option<usize>,
}

impl Address {
    pub(super) fn transport(&self) -> Transport {
        if let Self::Local(transport, _) = self { *transport } else { Transport::Unix }
    }
}

impl fmt::Display for Transport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(["tcp", "udp", "unix"][*self as usize])
    }
}

/// Those of one of the [`CALLS`]. The kernel's own, such as netlink's, are left out.
pub(super) fn named(caller: &Caller) -> io::Result<Vec<Named>> {
    let (call, mut all) = (&caller.call, Vec::new());
    let in_messages = |count: i32| {
        let header = |at: u64| {
            let mut words = [[0; 8]; 2];
            caller.read(call.arguments[1] + at * size_of::<libc::mmsghdr>() as u64, words.as_flattened_mut())?;
            Ok((None, words.map(u64::from_ne_bytes)))
        };
        (0..count.clamp(0, libc::UIO_MAXIOV).unsigned_abs().into()).map(header).collect::<io::Result<Vec<_>>>()
    };
    let in_argument = |at: usize| vec![(Some(at), [call.arguments[at], call.arguments[at + 1]])];
    let places = match call.number {
        libc::SYS_sendmsg => in_messages(1)?,
        libc::SYS_sendmmsg => in_messages(call.int(2))?,
        libc::SYS_sendto => in_argument(4),
        _ => in_argument(1),
    };
    for (argument, [pointer, length]) in places.into_iter().filter(|(_, [pointer, _])| *pointer != 0) {
        let mut bytes = vec![0; usize::try_from(length & u64::from(u32::MAX)).unwrap_or(0).min(size_of::<libc::sockaddr_storage>())];
        caller.read(pointer, &mut bytes)?;
        all.extend(parse(&bytes, || transport(caller)).map(|(address, shown)| Named { address, shown, argument }));
    }
    Ok(all)
}

fn transport(caller: &Caller) -> Transport {
    let mut name = [0_u8; 32];
    let _ = rustix::fs::getxattr(caller.link(caller.call.int(0)), "system.sockprotoname", &mut name[..]);
    if name.starts_with(b"UDP") { Transport::Udp } else { Transport::Tcp }
}

fn parse(bytes: &[u8], transport: impl FnOnce() -> Transport) -> Option<(Address, String)> {
    let (family, rest) = bytes.split_first_chunk()?;
    let host = match i32::from(u16::from_ne_bytes(*family)) {
        libc::AF_INET => IpAddr::from(*rest.get(2..)?.first_chunk::<4>()?),
        libc::AF_INET6 => IpAddr::from(*rest.get(6..)?.first_chunk::<16>()?).to_canonical(),
        libc::AF_UNIX if *rest.first()? == 0 => {
            let name = String::from_utf8_lossy(rest).replace('\0', "@");
            return Some((Address::Abstract(name.clone()), name.trim_end_matches('@').to_owned()));
        }
        libc::AF_UNIX => {
            let path = OsStr::from_bytes(rest.split(|&byte| byte == 0).next()?);
            return Some((Address::Path(path.into()), path.display().to_string()));
        }
        libc::AF_UNSPEC | libc::AF_NETLINK | libc::AF_ALG => return None,
        other => return Some(format!("an address of family {other}")).map(|shown| (Address::Remote(shown.clone()), shown)),
    };
    let whole = SocketAddr::new(host, u16::from_be_bytes(*rest.first_chunk()?));
    let is_local = host.is_loopback() || host.is_unspecified();
    Some((if is_local { Address::Local(transport(), whole.port()) } else { Address::Remote(whole.to_string()) }, whole.to_string()))
}

/// The ports or abstract names at which sockets of this machine take connections or datagrams, each with the socket's inode.
pub(super) fn listeners(transport: Transport) -> Vec<(Address, u64)> {
    let of_table = |table: File| {
        let lines = BufReader::new(table).split(b'\n').skip(1).map_while(Result::ok);
        // TCP's listeners come first, and its connections can be thousands.
        let entries = lines.map(move |line| listener(transport, &String::from_utf8_lossy(&line)));
        entries.take_while(move |entry| entry.is_some() || transport != Transport::Tcp).flatten()
    };
    ["", "6"].into_iter().flat_map(|version| File::open(format!("/proc/net/{transport}{version}"))).flat_map(of_table).collect()
}

fn listener(transport: Transport, line: &str) -> Option<(Address, u64)> {
    const LISTENS: &str = "0A";
    const IS_CONNECTED: &str = "03";
    let fields = Vec::from_iter(line.split_whitespace());
    let (address, inode) = match (transport, &fields[..]) {
        (Transport::Unix, [_, _, _, _, kind, state, inode, ..]) if *state != IS_CONNECTED || kind.parse() == Ok(libc::SOCK_DGRAM) => {
            (Address::Abstract(line[line.find(" @")? + 1..].to_owned()), inode)
        }
        (Transport::Unix, _) => return None,
        (_, [_, local, _, state, _, _, _, _, _, inode, ..]) if transport == Transport::Udp || *state == LISTENS => {
            (Address::Local(transport, u16::from_str_radix(local.rsplit(':').next()?, 16).ok()?), inode)
        }
        _ => return None,
    };
    Some((address, inode.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_loopback_is_local() {
        let inet = |host: [u8; 4]| parse(&[&[2, 0, 0x15, 0x38][..], &host].concat(), || Transport::Tcp).expect("an address");
        assert_eq!(inet([127, 0, 0, 9]), (Address::Local(Transport::Tcp, 5432), "127.0.0.9:5432".to_owned()));
        assert_eq!(inet([192, 0, 2, 1]).0, Address::Remote("192.0.2.1:5432".to_owned()));
        let mapped = [&[10, 0, 0, 53][..], &[0; 14], &[255, 255, 127, 0, 0, 1]].concat();
        assert_eq!(parse(&mapped, || Transport::Udp).expect("an address").0, Address::Local(Transport::Udp, 53));
    }

    #[test]
    fn a_connection_is_no_listener() {
        let tcp = |state| listener(Transport::Tcp, &format!("0: 0100007F:1538 00000000:0000 {state} 0:0 00:0 0 0 0 77 1"));
        assert_eq!([tcp("0A"), tcp("01")], [Some((Address::Local(Transport::Tcp, 5432), 77)), None]);
        let unix = |state| listener(Transport::Unix, &format!("0: 00000002 00000000 00010000 0001 {state} 78 @my bus"));
        assert_eq!([unix("01"), unix("03")], [Some((Address::Abstract("@my bus".to_owned()), 78)), None]);
    }
}
