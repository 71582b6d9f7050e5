//! Which folders get an overlay. All others are read-only in the sandbox.
//!
//! Root gets one for each writable file system, and for each folder of `/`. The kernel limits an ordinary user in two ways: an overlay
//! cannot cover a folder with a mount below it, and files with another owner or group cannot be changed through it, except for its top
//! folder. So that user gets overlays on the topmost writable folders, and on those of paths in the command line and the environment.
//!
//! A connection needs a socket's own inode, which an overlay hides. So sockets are shown one by one, or else all folders get an overlay.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use rustix::fs::{Access, access};
use rustix::process::{getegid, geteuid};
use rustix::thread::{CapabilitySet, capabilities};

/// What this process may do.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rights {
    /// Everything.
    Root,
    /// Mount within its user namespace, as in a rootless container.
    Container,
    /// The same, once it has made a user namespace.
    User,
}

impl Rights {
    pub(crate) fn own() -> Self {
        let is_initial =
            || fs::read_to_string("/proc/self/uid_map").map_or(true, |map| map.split_whitespace().eq(["0", "0", "4294967295"]));
        match capabilities(None).is_ok_and(|sets| sets.effective.contains(CapabilitySet::SYS_ADMIN)) {
            true if is_initial() => Self::Root,
            true => Self::Container,
            false => Self::User,
        }
    }
}

/// What is mounted at a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// The same, with all changes kept apart.
    Overlay,
    /// The real thing, read-only, where an overlay would hide it.
    Shown,
    /// The real thing, writable.
    Kept,
    /// A read-only overlay, which only hides sockets.
    Sealed,
    /// `/dev/null` in place of a socket, unless a writable folder around it decides.
    Hidden,
    /// One of the [`DEVICES`], where the others cannot be opened.
    Device,
}

/// Those that nothing else on the machine depends on.
pub(crate) const DEVICES: [&str; 6] = ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/tty"];

/// A file that a program finds in the place of another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Swap {
    /// Its path in the sandbox. The folder must exist.
    pub place: PathBuf,
    /// Its real path.
    pub file: PathBuf,
}

/// Whether a program can reach the machine's network, Unix sockets and devices.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Machine {
    Shown,
    Hidden,
}

/// By path, so that a folder comes before all that is in it.
pub(crate) type Layout = BTreeMap<PathBuf, Kind>;

/// The mounts for a program that starts with these `words` in `folder`.
pub(crate) fn layout<'a>(
    rights: Rights,
    machine: Machine,
    folder: &'a Path,
    words: impl Iterator<Item = &'a OsStr>,
    kept: &[PathBuf],
) -> Layout {
    let named = words.map(Path::new).chain(["/var/tmp", "/run/lock"].map(Path::new)).chain([folder]);
    let named = named.filter(|path| rights != Rights::Root && path.as_os_str().as_encoded_bytes().contains(&b'/'));
    // Before the mounts are read, since looking at a folder may mount it.
    let named: Vec<PathBuf> = named.filter_map(|path| writable_folder(&folder.join(path))).collect();
    let mounts = mounts(&fs::read("/proc/self/mountinfo").unwrap_or_default());
    let mut planner = Planner { rights, machine, mounts: &mounts, layout: Layout::new() };
    for (point, _) in mounts.iter().filter(|(_, own)| own.is_some_and(|is_writable| is_writable || machine == Machine::Hidden)) {
        planner.cover(point);
    }
    for folder in &named {
        planner.cover(planner.top(folder));
    }
    let mut layout = planner.layout;
    let bound = Vec::from_iter(bound());
    layout.extend(bound.iter().filter(|_| machine == Machine::Hidden).map(|path| (path.clone(), Kind::Hidden)));
    for path in mounts.into_keys().chain(bound) {
        if path.ancestors().skip(1).any(|folder| layout.contains_key(folder)) {
            layout.entry(path).or_insert(Kind::Shown);
        }
    }
    layout.extend(DEVICES.iter().filter(|_| machine == Machine::Hidden).map(|path| (path.into(), Kind::Device)));
    layout.extend(kept.iter().map(|path| (path.clone(), Kind::Kept)));
    layout
}

struct Planner<'a> {
    rights: Rights,
    machine: Machine,
    mounts: &'a BTreeMap<PathBuf, Option<bool>>,
    layout: Layout,
}

impl Planner<'_> {
    /// Gives a folder an overlay, or else the folders in it.
    fn cover(&mut self, folder: &Path) {
        let hides = self.machine == Machine::Hidden;
        self.layout.extend((hides && is_socket(folder)).then(|| (folder.to_owned(), Kind::Hidden)));
        if is_of_kernel(folder) {
            return;
        }
        if self.can_cover(folder) {
            let kind = if is_writable(folder) { Some(Kind::Overlay) } else { hides.then_some(Kind::Sealed) };
            self.layout.extend(kind.filter(|_| folder.is_dir()).map(|kind| (folder.to_owned(), kind)));
            return;
        }
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            if entry.file_type().is_ok_and(|kind| kind.is_dir() || kind.is_socket()) && !self.mounts.contains_key(&entry.path()) {
                self.cover(&entry.path());
            }
        }
    }

    fn can_cover(&self, folder: &Path) -> bool {
        let is_below = |point: &PathBuf| point.starts_with(folder) && point != folder;
        folder.parent().is_some() && (self.rights == Rights::Root || !self.mounts.keys().any(is_below))
    }

    /// The highest folder whose overlay can change this one.
    fn top<'p>(&self, folder: &'p Path) -> &'p Path {
        match folder.parent() {
            Some(parent) if is_own(folder) && is_writable(parent) && self.can_cover(parent) => self.top(parent),
            _ => folder,
        }
    }
}

/// The devices and the kernel's own files, which an overlay would break.
pub(crate) fn is_of_kernel(path: &Path) -> bool {
    ["/proc", "/sys", "/dev"].iter().any(|top| path.starts_with(top)) && !path.starts_with("/dev/shm")
}

pub(crate) fn is_socket(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|file| file.file_type().is_socket())
}

fn is_writable(path: &Path) -> bool {
    access(path, Access::WRITE_OK).is_ok()
}

/// Whether a user namespace of this process knows the owner and the group.
fn is_own(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok_and(|file| (file.uid(), file.gid()) == (geteuid().as_raw(), getegid().as_raw()))
}

/// The folder that a path names or lies in, if it can be written.
fn writable_folder(path: &Path) -> Option<PathBuf> {
    let folder = if path.is_dir() { path } else { path.parent()? };
    is_writable(folder).then(|| folder.canonicalize().ok())?
}

/// Something in a folder that this user can change, but not in a user namespace. The files of others in a sticky folder do not count.
pub(crate) fn foreign_entry(folder: &Path) -> Option<PathBuf> {
    fs::metadata(folder).ok().filter(|folder| folder.mode() & libc::S_ISVTX == 0)?;
    let entries = fs::read_dir(folder).ok()?.flatten().filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_file() || kind.is_dir()));
    entries.map(|entry| entry.path()).find(|path| !is_own(path) && is_writable(path) && !is_of_kernel(path) && folder.parent().is_some())
}

/// The mount points, and whether the last mount at each can be written. `None` for an automounter's.
fn mounts(mountinfo: &[u8]) -> BTreeMap<PathBuf, Option<bool>> {
    let mount = |line: &[u8]| {
        let mut fields = line.split(|&byte| byte == b' ').skip(4);
        let (point, options) = (unescaped(fields.next()?), fields.next()?);
        // To look into an automounter's folder would mount all that it offers.
        Some((point, (fields.skip_while(|field| field != b"-").nth(1)? != b"autofs").then(|| options.starts_with(b"rw"))))
    };
    mountinfo.split(|&byte| byte == b'\n').filter_map(mount).collect()
}

/// The kernel writes blanks and backslashes as three octal digits.
fn unescaped(field: &[u8]) -> PathBuf {
    let mut parts = field.split(|&byte| byte == b'\\');
    let mut path = parts.next().unwrap_or_default().to_vec();
    for (digits, rest) in parts.filter_map(|part| part.split_at_checked(3)) {
        path.extend(str::from_utf8(digits).ok().and_then(|digits| u8::from_str_radix(digits, 8).ok()));
        path.extend(rest);
    }
    OsString::from_vec(path).into()
}

/// The sockets that servers have bound to an absolute path.
fn bound() -> impl Iterator<Item = PathBuf> {
    let table = String::from_utf8_lossy(&fs::read("/proc/net/unix").unwrap_or_default()).into_owned();
    let paths: std::collections::BTreeSet<PathBuf> = table.lines().filter_map(|line| Some(line[line.find(" /")? + 1..].into())).collect();
    paths.into_iter().filter(|path| is_socket(path)).flat_map(|path| path.canonicalize())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_mount_at_a_point_decides_whether_it_is_writable() {
        let text = b"1 0 8:1 / / rw,relatime shared:1 - ext4 /dev/a rw\n\
                     2 1 8:2 / /my\\040disk\\134 rw - ext4 /dev/b rw\n\
                     3 1 0:3 / /media rw - tmpfs none rw\n\
                     4 3 0:4 / /media ro - tmpfs none ro\n\
                     5 1 0:5 / /net rw shared:2 - autofs none rw\n";
        let expected = [("/", Some(true)), ("/my disk\\", Some(true)), ("/media", Some(false)), ("/net", None)];
        assert_eq!(mounts(text), expected.map(|(point, is_writable)| (point.into(), is_writable)).into());
    }
}
