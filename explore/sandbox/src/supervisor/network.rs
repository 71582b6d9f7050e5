//! Tells the services that a program has started from those of the machine.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};

use super::addresses::{Address, Named, Transport, listeners, named};
use super::caller::{Caller, PROCEED, Replacement, Verdict, error};
use super::copies::Copies;
use super::family::Family;
use super::files::{redirected, resolve};
use super::names::{Name, Use};
use crate::digest::Lines;
use crate::findings::Withheld;
use crate::layout::is_socket;

/// What a program without namespaces may have of the machine's network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    All,
    /// Ports, for the services that it starts itself.
    Own,
    /// The same, but only ports that the kernel chooses.
    Crowded,
}

/// Watches a program that has a network of its own, and so fails by itself to reach the machine's services.
#[derive(Default)]
pub(super) struct Observer {
    /// Where it does reach Unix sockets.
    pub(super) kept: Vec<PathBuf>,
    bound: BTreeSet<Address>,
    /// Those of the machine. They are read once, which takes a millisecond.
    listening: BTreeMap<Transport, BTreeSet<Address>>,
}

impl Observer {
    pub(super) fn missed(&mut self, caller: &Caller) -> Option<Withheld> {
        let Named { mut address, shown, .. } = named(caller).ok()?.pop()?;
        if let Address::Path(path) = &mut address {
            *path = caller.opened(libc::AT_FDCWD).ok()?.join(&*path);
        }
        if caller.call.number == libc::SYS_bind {
            self.bound.insert(address);
            return None;
        }
        let is_kept = |path: &Path| path.canonicalize().is_ok_and(|path| self.kept.iter().any(|kept| path.starts_with(kept)));
        let is_missed = match &address {
            _ if self.bound.contains(&address) => false,
            Address::Remote(_) => true,
            Address::Path(path) => !path.starts_with("/proc") && is_socket(path) && !is_kept(path),
            _ => {
                let all = || listeners(address.transport()).into_iter().map(|(address, _)| address).collect();
                self.listening.entry(address.transport()).or_insert_with(all).contains(&address)
            }
        };
        is_missed.then_some(Withheld::Service(shown))
    }
}

/// For a program that shares the machine's network. `refuse` learns why a call fails.
pub(super) fn judge(
    (copies, family, access): (&mut Copies, &Family, Access),
    caller: Caller,
    refuse: impl FnOnce(Withheld),
) -> io::Result<Verdict> {
    let (binds, mut replacement) = (caller.call.number == libc::SYS_bind, None);
    for Named { address, shown, argument } in named(&caller)? {
        let (what, errno) = match address {
            Address::Path(path) => {
                let usage = if binds { Use::Make } else { Use::Look };
                let found = resolve(copies, &caller, &Name { start: libc::AT_FDCWD, path: None, follows: !binds, usage }, &path)?;
                let is_old = !copies.is_taken(&found.path) && !copies.is_real(&found.path) && is_socket(&found.path);
                // `/dev/log` is the one service among the kernel's files.
                let is_service =
                    is_old || (found.path.starts_with("/dev") && !found.path.starts_with("/dev/shm") && is_socket(&found.path));
                match (redirected(copies, &found, usage)?, argument) {
                    _ if is_service && !binds && access != Access::All => (Withheld::Service(shown), libc::ECONNREFUSED),
                    (None, _) => continue,
                    (Some(file), Some(argument)) => {
                        replacement = Some(Replacement { argument, bytes: short_address(copies, &file)?, length: Some(argument + 1) });
                        continue;
                    }
                    (Some(_), None) => (Withheld::Unconfined("`sendmsg` to a socket file"), libc::EPERM),
                }
            }
            Address::Local(_, port @ 1..) if binds && access == Access::Crowded => (Withheld::Port(port), libc::EADDRINUSE),
            _ if binds || access == Access::All => continue,
            Address::Remote(_) => (Withheld::Service(shown), libc::ENETUNREACH),
            _ if is_foreign(family, &address) => (Withheld::Service(shown), libc::ECONNREFUSED),
            _ => continue,
        };
        refuse(what);
        return Err(error(errno));
    }
    Ok(replacement.map_or(PROCEED, |replacement| Verdict::Redirect(caller, vec![replacement])))
}

/// Whether a process outside the sandbox listens at an address.
fn is_foreign(family: &Family, address: &Address) -> bool {
    let listening =
        || BTreeSet::from_iter(listeners(address.transport()).into_iter().filter(|(own, _)| own == address).map(|(_, inode)| inode));
    let mut others = listening();
    let descriptors = family.members().into_iter().flat_map(|member| fs::read_dir(format!("/proc/{member}/fd"))).flatten().flatten();
    for socket in descriptors.flat_map(|entry| fs::metadata(entry.path())).filter(|file| file.mode() & libc::S_IFMT == libc::S_IFSOCK) {
        others.remove(&socket.ino());
    }
    // The program may have closed one meanwhile.
    !others.is_empty() && !others.is_disjoint(&listening())
}

/// A `sockaddr_un` holds 108 bytes, so the way to the socket's folder leads through a link.
fn short_address(copies: &Copies, socket: &Path) -> io::Result<Vec<u8>> {
    let (folder, name) = socket.parent().zip(socket.file_name()).ok_or(error(libc::ENOENT))?;
    let link = copies.store().join(format!("{:x}", Lines::of(folder.as_os_str().as_encoded_bytes())));
    // It may be there from an earlier call.
    let _ = symlink(folder, &link);
    let family = u16::try_from(libc::AF_UNIX).unwrap_or(0).to_ne_bytes();
    Ok([&family, link.join(name).as_os_str().as_encoded_bytes(), &[0]].concat())
}
