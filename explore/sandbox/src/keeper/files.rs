//! The sandbox's mounts. An overlay that was written to is replaced by a new one.
//!
//! All upper layers lie in one file system in memory, the store, which `/proc` then hides. The first overlay at each path stays beneath
//! the later ones, so that the files which the program has mapped keep their paths.

use std::ffi::{CStr, CString};
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use rustix::fs::{AtFlags, CWD, Gid, Mode, OFlags, Stat, Uid, chownat, fstat, mkdirat, open, renameat, sendfile, stat, statat, unlink};
use rustix::mount::{MountFlags, UnmountFlags, mount, mount_bind, unmount};
use rustix::process::fchdir;

use crate::digest::Lines;
use crate::folders;
use crate::layout::{Kind, Layout, Machine, Rights, Swap};
use crate::sys::{self, Text};

pub(crate) struct Files {
    /// A folder comes before all that is in it.
    mounts: Vec<Mount>,
    /// The options of the store, and those of each overlay.
    options: (CString, &'static str),
    /// The number of the last layer.
    layers: u64,
    machine: Machine,
    /// Each with its place, and the file that is to be there.
    swaps: Vec<[CString; 2]>,
    /// `ns_last_pid`, which is opened before its folder becomes read-only.
    pub(super) last_id: Option<OwnedFd>,
}

struct Mount {
    path: CString,
    kind: Kind,
    /// What is really there; `None` if that cannot be opened.
    real: Option<OwnedFd>,
    /// The layer with what the program's constructors have written.
    base: Option<u64>,
    upper: Option<Upper>,
    /// Whether it is still the first at its path.
    is_first: bool,
}

struct Upper {
    number: u64,
    folder: OwnedFd,
    /// How the folder looked when it was new. Every change below it begins with a new entry in it.
    new: Look,
}

#[derive(PartialEq, Eq)]
struct Look([i64; 3], [u64; 2], [u32; 3]);

impl Look {
    fn of(folder: &Stat) -> Self {
        let times = [folder.st_mtime_nsec, folder.st_ctime_nsec];
        Self([folder.st_mtime, folder.st_ctime, folder.st_size], times, [folder.st_mode, folder.st_uid, folder.st_gid])
    }
}

impl Mount {
    fn changed(&self) -> Option<&Upper> {
        self.upper.as_ref().filter(|upper| !fstat(&upper.folder).is_ok_and(|now| Look::of(&now) == upper.new))
    }

    fn lies_in(&self, folder: &CStr) -> bool {
        self.path.to_bytes().strip_prefix(folder.to_bytes()).is_some_and(|rest| rest.starts_with(b"/"))
    }
}

fn name(layer: u64, part: &str) -> Text {
    Text::new(format_args!("{layer}{part}"))
}

impl Files {
    /// Allocates. `size` is in the form that tmpfs takes.
    pub(crate) fn new(layout: Layout, (rights, machine): (Rights, Machine), swaps: &[Swap], size: &str) -> io::Result<Self> {
        let text = |path: &Path| CString::new(path.as_os_str().as_bytes());
        let mount =
            |(path, kind): (PathBuf, Kind)| Ok(Mount { path: text(&path)?, kind, real: None, base: None, upper: None, is_first: true });
        let swaps = swaps.iter().map(|swap| Ok([text(&swap.place)?, text(&swap.file)?])).collect::<io::Result<_>>()?;
        // Only root may have the kernel rename a folder of the lower layer.
        let overlay = if rights == Rights::Root { "redirect_dir=on,metacopy=off" } else { "userxattr" };
        let options = (CString::new(format!("size={size}"))?, overlay);
        Ok(Self { mounts: layout.into_iter().map(mount).collect::<io::Result<_>>()?, options, layers: 0, machine, swaps, last_id: None })
    }

    /// Makes all mounts in a new namespace. Returns the store, which is the working directory from now on.
    pub(super) fn mount_all(&mut self) -> io::Result<OwnedFd> {
        let devices = if self.machine == Machine::Hidden { libc::MOUNT_ATTR_NODEV } else { 0 };
        sys::restrict_mounts(c"/", libc::MOUNT_ATTR_RDONLY | devices)?;
        for mount in &mut self.mounts {
            mount.real = open(&*mount.path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty()).ok();
        }
        mount(c"atomfix", c"/proc", c"tmpfs", MountFlags::empty(), &*self.options.0)?;
        let store = folders::open(CWD, c"/proc")?;
        fchdir(&store)?;
        mount(c"proc", c"/proc", c"proc", MountFlags::NOSUID | MountFlags::NODEV | MountFlags::NOEXEC, None)?;
        self.last_id = open(c"/proc/sys/kernel/ns_last_pid", OFlags::RDWR, Mode::empty()).ok();
        mount_bind(c"/proc/sys", c"/proc/sys")?;
        sys::restrict_mounts(c"/proc/sys", libc::MOUNT_ATTR_RDONLY)?;
        (0..self.mounts.len()).try_for_each(|at| self.mount_first(&store, at))?;
        if self.machine == Machine::Hidden && mount(c"devpts", c"/dev/pts", c"devpts", MountFlags::NOSUID, c"ptmxmode=666").is_ok() {
            mount_bind(c"/dev/pts/ptmx", c"/dev/ptmx")?;
        }
        if !self.swaps.is_empty() {
            self.swaps.iter().try_for_each(|[place, file]| replace(place, file))?;
            // They do not count as the program's changes.
            self.keep_changes(&store)?;
            self.renew(&store)?;
        }
        Ok(store)
    }

    /// A folder that takes no overlay stays read-only, and so does what has vanished since it was listed.
    fn mount_first(&mut self, store: &OwnedFd, at: usize) -> io::Result<()> {
        if self.mount(store, at).is_err() && matches!(self.mounts[at].kind, Kind::Overlay | Kind::Sealed) {
            self.mounts[at].kind = Kind::Shown;
            return self.mount(store, at);
        }
        Ok(())
    }

    fn mount(&mut self, store: &OwnedFd, at: usize) -> io::Result<()> {
        if self.mounts[at].kind == Kind::Hidden && self.covers(&self.mounts[at].path) {
            return Ok(());
        }
        let own = &mut self.mounts[at];
        let Some(real) = &own.real else { return Ok(()) };
        let source = Text::new(format_args!("/proc/self/fd/{}", real.as_raw_fd()));
        match own.kind {
            Kind::Shown => _ = mount_bind(&*source, &*own.path),
            Kind::Kept | Kind::Device => {
                mount_bind(&*source, &*own.path)?;
                sys::release_mount(&own.path, if own.kind == Kind::Kept { libc::MOUNT_ATTR_RDONLY } else { libc::MOUNT_ATTR_NODEV })?;
            }
            Kind::Hidden => _ = mount_bind(c"/dev/null", &*own.path),
            Kind::Sealed => {
                // Without an upper layer, an overlay needs two lower ones.
                let _ = mkdirat(store, c"empty", Mode::RWXU);
                let options = Text::new(format_args!("lowerdir={}:empty,xino=off", source.to_str().unwrap_or_default()));
                mount(c"atomfix", &*own.path, c"overlay", MountFlags::RDONLY, &*options)?;
            }
            Kind::Overlay => {
                self.layers += 1;
                let like = own.base.map_or_else(|| fstat(real), |base| statat(store, &*name(base, ""), AtFlags::empty()))?;
                let (number, folder) = (self.layers, make_like(store, self.layers, &like)?);
                mkdirat(store, &*name(number, ".work"), Mode::RWXU)?;
                let base = std::fmt::from_fn(|text| own.base.map_or(Ok(()), |base| write!(text, "{base}:")));
                let (lower, more) = (source.to_str().unwrap_or_default(), self.options.1);
                let options = format_args!("lowerdir={base}{lower},upperdir={number},workdir={number}.work,index=off,xino=off,{more}");
                mount(c"atomfix", &*own.path, c"overlay", MountFlags::empty(), &*Text::new(options))?;
                own.upper = Some(Upper { number, new: Look::of(&fstat(&folder)?), folder });
            }
        }
        Ok(())
    }

    /// Whether a program can write in this folder.
    pub(super) fn covers(&self, folder: &CStr) -> bool {
        let holds = |mount: &&Mount| {
            folder.to_bytes().strip_prefix(mount.path.to_bytes()).is_some_and(|rest| rest.is_empty() || rest.starts_with(b"/"))
        };
        let mut folders = self.mounts.iter().filter(|mount| mount.kind != Kind::Hidden);
        folders.rfind(holds).is_some_and(|mount| matches!(mount.kind, Kind::Overlay | Kind::Kept))
    }

    /// Whether the program's changes so far would be there after a plain run.
    pub(super) fn has_left_any(&self) -> bool {
        let has =
            |mount: &Mount| mount.changed().zip(mount.real.as_ref()).is_some_and(|(upper, real)| folders::adds_to(&upper.folder, real));
        self.mounts.iter().any(has)
    }

    /// The digest of those changes.
    pub(super) fn digest(&self) -> u64 {
        let of = |mount: &Mount| Some(folders::digest(&mount.changed()?.folder, c".", Lines::of(mount.path.to_bytes())));
        self.mounts.iter().filter_map(of).fold(0, u64::wrapping_add)
    }

    /// Whether the constructors or the execution have changed or removed a file that has other names. These still show the old file.
    pub(super) fn has_split_link(&self, store: &OwnedFd) -> bool {
        self.mounts.iter().any(|mount| {
            let base = mount.base.and_then(|base| folders::open(store, &name(base, "")).ok());
            let mut layers = mount.changed().map(|upper| &upper.folder).into_iter().chain(&base);
            mount.real.as_ref().is_some_and(|real| layers.any(|layer| folders::splits_link(layer, real)))
        })
    }

    /// Makes the changes so far a layer of all later overlays.
    pub(super) fn keep_changes(&mut self, store: &OwnedFd) -> io::Result<()> {
        for mount in &mut self.mounts {
            let Some(upper) = mount.changed() else { continue };
            self.layers += 1;
            // The kernel warns of a layer that a mounted overlay has as its upper one.
            let (base, mut moved) = (make_like(store, self.layers, &fstat(&upper.folder)?)?, Ok(()));
            folders::each(&upper.folder, |name| moved = moved.and(renameat(&upper.folder, name, &base, name)));
            moved?;
            mount.base = Some(self.layers);
        }
        Ok(())
    }

    /// Drops all other changes.
    pub(super) fn renew(&mut self, store: &OwnedFd) -> io::Result<()> {
        for at in 0..self.mounts.len() {
            let own = &self.mounts[at];
            if own.changed().is_none() && !(own.is_first && own.base.is_some()) {
                continue;
            }
            if !own.is_first {
                unmount(&*own.path, UnmountFlags::DETACH)?;
            }
            let inner = self.mounts[at + 1..].iter().take_while(|other| other.lies_in(&own.path)).count();
            for at in at..=at + inner {
                let own = &mut self.mounts[at];
                if let Some(upper) = own.upper.take().filter(|_| !own.is_first) {
                    folders::remove(store, &name(upper.number, ""));
                    folders::remove(store, &name(upper.number, ".work"));
                }
                own.is_first = false;
                self.mount(store, at)?;
            }
        }
        Ok(())
    }
}

/// Puts a copy of a file in another's place, with that one's mode and time, so that `make` does not build it anew.
fn replace(place: &CStr, file: &CStr) -> io::Result<()> {
    let source = open(file, OFlags::RDONLY, Mode::empty())?;
    let like = stat(place).or_else(|_| fstat(&source))?;
    let _ = unlink(place);
    let copy = open(place, OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL, Mode::RWXU)?;
    while sendfile(&copy, &source, None, 1 << 30)? > 0 {}
    set_owner_and_status(CWD, place, &like)
}

/// Makes the top folder of a layer, which an overlay shows in place of the real one.
fn make_like(store: &OwnedFd, layer: u64, like: &Stat) -> io::Result<OwnedFd> {
    let name = name(layer, "");
    mkdirat(store, &*name, Mode::RWXU)?;
    set_owner_and_status(store, &name, like)?;
    folders::open(store, &name)
}

fn set_owner_and_status(folder: impl AsFd, name: &CStr, like: &Stat) -> io::Result<()> {
    // A user namespace knows no other owner.
    let _ = chownat(&folder, name, Some(Uid::from_raw(like.st_uid)), Some(Gid::from_raw(like.st_gid)), AtFlags::empty());
    folders::set_status(folder, name, like)
}
