//! A process in a sandbox, seen from outside: how it has started, and the files that differ for it.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, Metadata};
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use model::ids::fnv1a;
use traffic::recording::{File, Start};

use crate::base::starts::new_variable;

pub(super) struct Process {
    /// Its folder in `/proc`.
    home: PathBuf,
    pub(super) program: PathBuf,
    /// The hashes of the files that were returned.
    known: BTreeMap<PathBuf, u64>,
}

fn bytes(path: PathBuf) -> Vec<u8> {
    OsString::from(path).into_vec()
}

impl Process {
    pub(super) fn of(id: rustix::process::Pid) -> Option<Self> {
        let home = PathBuf::from(format!("/proc/{}", id.as_raw_nonzero()));
        Some(Self { program: fs::read_link(home.join("exe")).ok()?, home, known: BTreeMap::new() })
    }

    pub(super) fn start(&self) -> Start {
        let [words, variables] = ["cmdline", "environ"].map(|name| {
            let text = fs::read(self.home.join(name)).unwrap_or_default();
            Vec::from_iter(text.strip_suffix(&[0]).unwrap_or(&text).split(|&byte| byte == 0).map(<[u8]>::to_vec))
        });
        let is_set =
            |name: &Vec<u8>| variables.iter().any(|entry| entry.strip_prefix(&name[..]).is_some_and(|rest| rest.starts_with(b"=")));
        let unset = std::env::vars_os().map(|(name, _)| name.into_vec()).filter(|name| !is_set(name));
        Start {
            folder: bytes(fs::read_link(self.home.join("cwd")).unwrap_or_default()),
            words: [bytes(self.program.clone())].into_iter().chain(words.into_iter().skip(1)).collect(),
            variables: variables.iter().filter(|entry| new_variable(entry).is_some()).cloned().chain(unset).collect(),
        }
    }

    pub(super) fn has_open_input(&self) -> bool {
        fs::metadata(self.home.join("fd/0")).is_ok_and(|input| input.file_type().is_fifo())
    }

    /// The files that were written in its sandbox since the last call, parents first. `None` if they have more bytes than there is `room`.
    pub(super) fn new_files(&mut self, room: &mut usize) -> Option<Vec<File>> {
        let mounts = fs::read_to_string(self.home.join("mounts")).unwrap_or_default();
        let overlay = |line: &str| Some(line.split_once(' ')?.1.split_once(" overlay rw")?.0.replace("\\040", " ").into());
        let (mut folders, mut files): (Vec<PathBuf>, _) = (mounts.lines().filter_map(overlay).collect(), Vec::new());
        while let Some(folder) = folders.pop() {
            for entry in
                fs::read_dir(self.home.join("root").join(folder.strip_prefix("/").unwrap_or(&folder))).into_iter().flatten().flatten()
            {
                let path = folder.join(entry.file_name());
                let Some(own) = changed(&entry.path(), &path) else { continue };
                let content = match own.file_type() {
                    kind if kind.is_symlink() => bytes(fs::read_link(entry.path()).unwrap_or_default()),
                    kind if kind.is_file() => (own.len() <= *room as u64).then(|| fs::read(entry.path()).unwrap_or_default())?,
                    kind if kind.is_dir() => Vec::new(),
                    _ => continue,
                };
                folders.extend(own.is_dir().then(|| path.clone()));
                let replaced = self
                    .known
                    .insert(path.clone(), fnv1a(&content))
                    .or_else(|| path.is_file().then(|| fs::read(&path).ok().map(|old| fnv1a(&old)))?);
                if replaced != Some(fnv1a(&content)) && !path.is_dir() {
                    *room = room.checked_sub(content.len())?;
                    files.push(File {
                        path: bytes(path),
                        mode: own.mode(),
                        owner: [own.uid(), own.gid()],
                        replaces: replaced.unwrap_or(0),
                        content,
                    });
                }
            }
        }
        Some(files)
    }
}

/// An overlay copies a file with its folders before any change, and a copy has a new birth date. Another process's writes leave that.
fn changed(inside: &Path, outside: &Path) -> Option<Metadata> {
    let own = inside.symlink_metadata().ok()?;
    let is_same = |real: Metadata| {
        real.created()
            .map_or((real.ctime(), real.ctime_nsec()) == (own.ctime(), own.ctime_nsec()), |born| own.created().is_ok_and(|own| own == born))
    };
    (!outside.symlink_metadata().is_ok_and(is_same)).then_some(own)
}
