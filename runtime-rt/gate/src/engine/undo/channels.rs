//! A copy of a process's pipes, socket pairs, event counters and `epoll` sets. Forks would share those, so each makes its own from this.
//!
//! Not copied: other kinds of descriptors, sizes of buffers, and that a socket was shut down. A duplicate of an `epoll` set becomes a second set.

use alloc::collections::BTreeMap;
use alloc::ffi::CString;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use crate::sys::call::{self, Errno};
use crate::sys::time::{Fraction, Nanoseconds};
use crate::sys::{file, poll, socket};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Pipe,
    /// With their type.
    Sockets(i32),
    /// With its flags.
    Counter(i32),
    Epoll,
}

type Member = (i32, libc::epoll_event);

#[derive(Default)]
struct End {
    inode: u64,
    /// Each with its flags.
    descriptors: Vec<(i32, i32)>,
    unread: Vec<Vec<u8>>,
    /// The options of a socket that limit its waits.
    limits: Vec<(i32, Nanoseconds)>,
}

#[derive(Default)]
pub(crate) struct Channels {
    /// By a number that tells those of one kind apart.
    ends: BTreeMap<(Kind, u64), [End; 2]>,
    /// Each `epoll` set, whether it has events, and its members.
    sets: Vec<(i32, bool, Vec<Member>)>,
}

/// The number after a word of `/proc/self/fdinfo`.
fn field(text: &str, name: &str, radix: u32) -> Option<u64> {
    u64::from_str_radix(text.split_whitespace().skip_while(|word| *word != name).nth(1)?, radix).ok()
}

fn member(line: &str) -> Option<Member> {
    let event = libc::epoll_event { events: field(line, "events:", 16)?.try_into().ok()?, u64: field(line, "data:", 16)? };
    Some((field(line, "tfd:", 10)?.try_into().ok()?, event))
}

fn drain(descriptor: i32) -> Vec<Vec<u8>> {
    let mut buffer = alloc::vec![0; 1 << 16];
    let mut read = || call::read(descriptor, &mut buffer).ok().filter(|&length| length > 0).map(|length| buffer[..length].to_vec());
    core::iter::from_fn(|| poll::is_ready(descriptor, libc::POLLIN).then(&mut read)?).collect()
}

impl Channels {
    /// Takes their content out of these descriptors. `pairs` has the inodes of the socket pairs.
    pub(crate) fn take(descriptors: impl Iterator<Item = i32>, pairs: &[[u64; 2]]) -> Self {
        let mut own = Self::default();
        descriptors.for_each(|descriptor| _ = own.add(descriptor, pairs));
        for (&(kind, _), ends) in &mut own.ends {
            let readers = if let Kind::Sockets(_) = kind { 2 } else { usize::from(kind == Kind::Pipe) };
            ends[..readers].iter_mut().for_each(|end| end.unread.extend(end.descriptors.iter().flat_map(|&(own, _)| drain(own))));
        }
        own
    }

    fn add(&mut self, descriptor: i32, pairs: &[[u64; 2]]) -> Option<()> {
        let (flags, (_, inode), link) = (file::flags(descriptor).ok()?, poll::identity(descriptor)?, poll::link(descriptor));
        let text = String::from_utf8(call::read_file(&CString::new(format!("/proc/self/fdinfo/{descriptor}")).ok()?).ok()?).ok()?;
        let (key, side) = match &link[..] {
            b"anon_inode:[eventpoll]" => {
                // The kernel lists them in the order of its own addresses.
                let members = BTreeMap::from_iter(text.lines().filter_map(member));
                self.sets.push((descriptor, poll::is_ready(descriptor, libc::POLLIN), members.into_iter().collect()));
                ((Kind::Epoll, descriptor.unsigned_abs().into()), 0)
            }
            b"anon_inode:[eventfd]" => {
                let flags = if field(&text, "eventfd-semaphore:", 10) == Some(1) { libc::EFD_SEMAPHORE } else { 0 };
                ((Kind::Counter(flags), field(&text, "eventfd-id:", 10)?), 0)
            }
            _ if link.starts_with(b"pipe:") => ((Kind::Pipe, inode), usize::from(flags & libc::O_ACCMODE == libc::O_WRONLY)),
            _ => {
                let pair = pairs.iter().find(|pair| pair.contains(&inode))?;
                ((Kind::Sockets(poll::socket_option(descriptor, libc::SO_TYPE)?), pair[0]), usize::from(pair[1] == inode))
            }
        };
        let end = &mut self.ends.entry(key).or_default()[side];
        let limits = [(libc::SO_RCVTIMEO, libc::POLLIN), (libc::SO_SNDTIMEO, libc::POLLOUT)];
        end.limits = limits.into_iter().filter_map(|(option, events)| Some((option, poll::time_limit(descriptor, events)?))).collect();
        end.unread =
            field(&text, "eventfd-count:", 16).filter(|&count| count > 0).map(|count| count.to_ne_bytes().into()).into_iter().collect();
        end.descriptors.push((descriptor, flags));
        end.inode = inode;
        Some(())
    }

    /// Puts new ones in their places. `renamed` gets each socket's old inode, and a descriptor of the new one.
    pub(crate) fn renew(&self, mut renamed: impl FnMut(u64, i32)) -> Result<(), Errno> {
        for (&(kind, _), ends) in &self.ends {
            let new = match kind {
                Kind::Pipe => socket::pipe()?,
                Kind::Sockets(kind) => socket::pair(kind)?,
                Kind::Counter(flags) => [socket::counter(flags)?; 2],
                Kind::Epoll => [socket::epoll()?; 2],
            };
            for (side, end) in ends.iter().enumerate() {
                end.unread.iter().for_each(|bytes| call::write(new[1 - side], bytes));
                end.limits.iter().for_each(|&(option, time)| socket::limit_time(new[side], option, time.parts(Fraction::Micro)));
                end.descriptors.iter().try_for_each(|&(number, flags)| socket::install(new[side], number, flags))?;
                matches!(kind, Kind::Sockets(_)).then(|| renamed(end.inode, new[side]));
            }
            new[usize::from(new[0] == new[1])..].iter().copied().for_each(call::close);
        }
        for (set, has_events, members) in &self.sets {
            members.iter().for_each(|&(member, event)| socket::watch(*set, member, event));
            // A new member that is edge-triggered reports what it is ready for.
            (!has_events).then(|| socket::drop_events(*set, members.len()));
        }
        Ok(())
    }
}
