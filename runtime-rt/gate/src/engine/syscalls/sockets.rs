//! Emulates the calls that set up a server's sockets, such as `bind`, `listen` and `accept`, on the simulated network (`peers::network`).
//!
//! A thread may be waiting here when the process's memory is saved for later executions, so it must hold no allocation of the engine while
//! it waits.

use alloc::ffi::CString;
use alloc::vec::Vec;
use core::mem::offset_of;

use traffic::address::{Address, Endpoint, Transport};

use super::caller::Caller;
use super::{handovers, waits};
use crate::engine::host::control;
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::peers::network::{Datagram, Network, inode};
use crate::engine::runtime::instance::Engine;
use crate::sys::call::{self, Errno, OWN_DESCRIPTORS, word};
use crate::sys::file::{self, File};
use crate::sys::poll::{self, Waiting};
use crate::sys::{given, socket};

fn with<T>(engine: &Engine, work: impl FnOnce(&mut Network) -> T) -> T {
    engine.aside(|| work(&mut engine.served.player.borrow_mut().network))
}

/// In a fiber: the outcome, if it is such a call.
pub(super) fn make(caller: &Caller<'_>, call: &Call) -> Option<Outcome> {
    let (engine, [_, second, third, fourth, fifth, _]) = (caller.engine, call.arguments);
    let find = || with(engine, |network| network.find(call.int(0)));
    let datagrams = || find().filter(|&at| with(engine, |network| network.sockets[at].local.transport == Transport::Datagrams));
    let at_step = |work: &dyn Fn(&mut Network) -> Outcome| {
        caller.step();
        let outcome = with(engine, work);
        handovers::note(engine, call, outcome, None);
        outcome
    };
    let named = || Address::new(given::bytes(second, word(call.int(2))));
    let is_ours = |descriptor: i32| engine.aside(|| engine.served.player.borrow().holds(descriptor));
    Some(match call.number {
        libc::SYS_close if is_ours(call.int(0)) => Ok(0),
        libc::SYS_close_range if call.int(2).cast_unsigned() & libc::CLOSE_RANGE_CLOEXEC == 0 => {
            caller.step();
            let range = call.int(0).cast_unsigned()..=call.int(1).cast_unsigned();
            for descriptor in (0..OWN_DESCRIPTORS).filter(|&own| range.contains(&own.cast_unsigned()) && !is_ours(own)) {
                engine.timers.borrow_mut().close(descriptor);
                engine.libraries.streams.replaced(descriptor);
                engine.aside(|| call::close(descriptor));
            }
            Ok(0)
        }
        libc::SYS_dup2 | libc::SYS_dup3 if is_ours(call.int(1)) && engine.aside(|| file::flags(call.int(1)).is_ok()) => {
            control::unable("it replaces a descriptor that atomfix needs", "let it choose numbers below 512")
        }
        libc::SYS_socket => {
            let family =
                u16::try_from(call.int(0)).ok().filter(|&own| matches!(own.into(), libc::AF_UNIX | libc::AF_INET | libc::AF_INET6))?;
            match call.int(1) & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC) {
                libc::SOCK_STREAM => at_step(&|network| network.open(family, Transport::Stream, call.int(1)).map(word)),
                libc::SOCK_DGRAM => at_step(&|network| network.open(family, Transport::Datagrams, call.int(1)).map(word)),
                _ => Err(Errno(libc::EPROTONOSUPPORT)),
            }
        }
        libc::SYS_socketpair => waits::make(caller, call).inspect(|_| with(engine, |network| network.pairs.push(call.pair(3).map(inode)))),
        libc::SYS_bind => find().map(|at| at_step(&|network| bind(engine, network, at, named())))?,
        libc::SYS_listen => find().map(|at| at_step(&|network| Ok(0).inspect(|_| network.sockets[at].is_reachable = true)))?,
        libc::SYS_connect => find().map(|at| at_step(&|network| connect(engine, network, at, named())))?,
        libc::SYS_accept | libc::SYS_accept4 => accept(caller, call, find()?),
        libc::SYS_getsockname | libc::SYS_getpeername => find().map(|at| {
            with(engine, |network| {
                let own = &network.sockets[at];
                let address = if call.number == libc::SYS_getsockname { Some(&own.local.address) } else { own.peer.as_ref() };
                give(address.ok_or(Errno(libc::ENOTCONN))?.bytes(), [second, third], given::load(third))
            })
        })?,
        libc::SYS_setsockopt if call.int(1) != libc::SOL_SOCKET || call.int(2) == libc::SO_REUSEPORT => find().map(|_| Ok(0))?,
        libc::SYS_getsockopt if call.int(1) != libc::SOL_SOCKET => find().map(|_| give(&[0; 4], [fourth, fifth], given::load(fifth)))?,
        libc::SYS_getsockopt if matches!(call.int(2), libc::SO_DOMAIN | libc::SO_ACCEPTCONN) => find().map(|at| {
            let (family, listens) = with(engine, |network| (network.sockets[at].local.address.family(), network.sockets[at].is_reachable));
            let value: i32 = if call.int(2) == libc::SO_DOMAIN { family.into() } else { listens.into() };
            give(&value.to_ne_bytes(), [fourth, fifth], given::load(fifth))
        })?,
        libc::SYS_sendto | libc::SYS_sendmsg | libc::SYS_sendmmsg => match datagrams() {
            Some(at) => at_step(&|network| send(network, at, call)),
            // TCP ignores an address.
            None if call.number == libc::SYS_sendto && fifth != 0 => waits::make(caller, &find().map(|_| call.with(4, 0).with(5, 0))?),
            None => return None,
        },
        libc::SYS_recvfrom | libc::SYS_recvmsg | libc::SYS_recvmmsg => receive(caller, call, datagrams()?),
        _ => return None,
    })
}

/// Stores as much of a value as there is `room` for, and its whole length.
fn give(value: &[u8], [place, length]: [usize; 2], room: Option<u32>) -> Outcome {
    if let Some(room) = room.filter(|_| place != 0) {
        (place..).zip(value).take(room as usize).for_each(|(at, &byte)| given::store(at, byte));
        given::store(length, u32::try_from(value.len()).unwrap_or(0));
    }
    Ok(0)
}

fn bind(engine: &Engine, network: &mut Network, at: usize, address: Address) -> Outcome {
    // A server may change the mode of its socket's file.
    if let Some(path) = address.path().and_then(|path| CString::new(path).ok()) {
        file::make_socket(&path).or_else(|error| if error.0 == libc::EEXIST { Ok(()) } else { Err(error) })?;
    }
    let recorded = engine.served.recording.get().and_then(|recording| recording.ports.get(network.bound).copied());
    network.bound += usize::from(address.port() == Some(0));
    let (port, own) = (recorded.unwrap_or_else(|| network.next_port(at)), &mut network.sockets[at]);
    (own.takes_any_port, own.is_reachable) = (address.port() == Some(0), own.local.transport == Transport::Datagrams);
    own.local.address = if own.takes_any_port { address.at(port) } else { address };
    Ok(0)
}

fn connect(engine: &Engine, network: &mut Network, at: usize, address: Address) -> Outcome {
    let (local, far) = (network.sockets[at].local.clone(), network.sockets[at].far.ok_or(Errno(libc::EISCONN))?);
    let to = Endpoint { address, ..local };
    if to.transport == Transport::Stream {
        if engine.served.recording.get().is_some_and(|recording| recording.exchanges.iter().any(|own| own.peer == to)) {
            network.calls.push((to.clone(), far));
        } else if !network.deliver(&local.address, &to, &[0], Some(far)) {
            return Err(Errno(libc::ECONNREFUSED));
        }
        network.sockets[at].far = None;
    }
    (network.sockets[at].local.address, network.sockets[at].peer) = (local.address.towards(&to.address), Some(to.address));
    Ok(0)
}

fn accept(caller: &Caller<'_>, call: &Call, at: usize) -> Outcome {
    let ([listener, place, length, ..], mut byte) = (call.arguments, 0_u8);
    let read =
        waits::make(caller, &Call { number: libc::SYS_recvfrom, arguments: [listener, (&raw mut byte).expose_provenance(), 1, 0, 0, 0] })?;
    with(caller.engine, |network| {
        let Some((from, Some(waiting))) = network.sockets[at].queue.pop_front().filter(|_| read > 0) else {
            return Err(Errno(libc::EINVAL));
        };
        let flags = if call.number == libc::SYS_accept4 { call.int(3) } else { 0 };
        let accepted = socket::renumber(File(waiting), 0, flags)?;
        poll::set_waiting(accepted, if flags & libc::SOCK_NONBLOCK == 0 { Waiting::Allowed } else { Waiting::Never });
        give(from.bytes(), [place, length], given::load(length)).map(|_| word(accepted))
    })
}

/// The addresses of a call's first so many `msghdr`.
fn headers(call: &Call, count: usize) -> impl Iterator<Item = usize> {
    let is_list = matches!(call.number, libc::SYS_sendmmsg | libc::SYS_recvmmsg);
    (call.arguments[1]..).step_by(size_of::<libc::mmsghdr>()).take(if is_list { count } else { 1 })
}

fn send(network: &mut Network, from: usize, call: &Call) -> Outcome {
    let mut post = |name: &[u8], bytes: Vec<u8>| {
        let to = if name.is_empty() { network.sockets[from].peer.clone().ok_or(Errno(libc::EDESTADDRREQ))? } else { Address::new(name) };
        Ok(bytes.len()).inspect(|_| network.post(Datagram { from, to, bytes }))
    };
    let [_, second, third, _, fifth, _] = call.arguments;
    if call.number == libc::SYS_sendto {
        return post(given::bytes(fifth, word(call.int(5))), given::bytes(second, third).into());
    }
    for at in headers(call, word(call.int(2))) {
        let header = given::load::<libc::msghdr>(at).ok_or(Errno(libc::EFAULT))?;
        let pieces = (0..header.msg_iovlen).filter_map(|piece| given::load::<[usize; 2]>(header.msg_iov.wrapping_add(piece).addr()));
        let bytes = pieces.flat_map(|[start, length]| given::bytes(start, length)).copied().collect();
        let sent = post(given::bytes(header.msg_name.addr(), header.msg_namelen as usize), bytes)?;
        if call.number == libc::SYS_sendmsg {
            return Ok(sent);
        }
        given::store(at + offset_of!(libc::mmsghdr, msg_len), u32::try_from(sent).unwrap_or(0));
    }
    Ok(word(call.int(2)))
}

fn receive(caller: &Caller<'_>, call: &Call, at: usize) -> Outcome {
    let places = |header: usize| match call.number {
        libc::SYS_recvfrom => [call.arguments[4], call.arguments[5]],
        _ => [given::load(header).unwrap_or(0), header + offset_of!(libc::msghdr, msg_namelen)],
    };
    // The kernel overwrites it.
    let (room, flags) = (given::load(places(call.arguments[1])[1]), call.int(if call.number == libc::SYS_recvmsg { 2 } else { 3 }));
    if flags & libc::MSG_ERRQUEUE != 0 {
        return Err(Errno(libc::EAGAIN));
    }
    let result = waits::make(caller, call)?;
    with(caller.engine, |network| {
        for header in headers(call, result) {
            let queue = &mut network.sockets[at].queue;
            let sender = if flags & libc::MSG_PEEK == 0 { queue.pop_front() } else { queue.front().cloned() };
            sender.map(|(from, _)| give(from.bytes(), places(header), room)).transpose()?;
        }
        Ok(result)
    })
}
