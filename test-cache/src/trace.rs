//! What a run used and wrote, and the state of each thing that it used.
//!
//! `trace.c` writes the log. A record is a letter, a name and a zero byte. `w` creates a file, `!` is an effect that cannot be repeated, and
//! the other letters are those of [`Use`].

use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::process::Command;
use std::time::SystemTime;
use std::{env, fs};

use object::{Object, ReadCache};
use serde::{Deserialize, Serialize};
use tempfile::NamedTempFile;

use crate::names::Names;

const LIBRARY: &str = env!("TRACE_LIBRARY");
/// Installed files, which are known by their size and time.
const INSTALLED: [&str; 4] = ["/usr/", "/lib/", "/lib64/", "/bin/"];

/// What a run learned of a name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Use {
    Code,
    Content,
    Existence,
    Listing,
    RealPath,
    Variable,
}

/// With its name and its state.
pub(crate) type Input = (Use, String, String);

pub(crate) struct Used {
    pub(crate) inputs: Vec<Input>,
    /// The files that it created and left.
    pub(crate) outputs: Vec<String>,
}

pub(crate) struct Trace {
    log: NamedTempFile,
    /// By the clock of the file system.
    start: SystemTime,
}

impl Trace {
    /// `None` if the command cannot be traced. It is then unchanged.
    pub(crate) fn attach(command: &mut Command) -> Option<Self> {
        let log = NamedTempFile::new().ok().filter(|_| env::var_os("LD_PRELOAD").is_none() && !LIBRARY.contains([' ', ':']))?;
        let start = fs::metadata(LIBRARY).and(log.as_file().metadata()).ok()?.modified().ok()?;
        command.env("LD_PRELOAD", LIBRARY).env("ATOMFIX_TEST_TRACE", log.path());
        Some(Self { log, start })
    }

    /// `None` if the run cannot be repeated from what it left.
    pub(crate) fn finish(self, names: &Names) -> Option<Used> {
        let log = fs::read_to_string(self.log.path()).ok().filter(|log| !log.is_empty())?;
        let (mut used, mut written) = (BTreeSet::new(), BTreeSet::new());
        // One process may write `app`, and another read it by its whole path.
        let folder = env::current_dir().ok()?;
        let whole = |record| match str::split_at_checked(record, 1)? {
            (letter, name) if letter == "e" || (name.starts_with('/') && !name.contains("/./")) => Some((letter, name.to_owned())),
            (letter, name) => Some((letter, std::path::absolute(folder.join(name)).ok()?.to_str()?.to_owned())),
        };
        let records: Vec<_> = log.split_terminator('\0').map(whole).collect::<Option<_>>()?;
        for (letter, name) in &records {
            match (*letter, name.as_str()) {
                (_, LIBRARY | "/dev/null" | "/dev/urandom" | "/proc/self/exe") => false,
                ("w", name) if !used.contains(&(Use::Content, name)) => written.insert(name),
                (_, name) if written.contains(name) => false,
                ("x", name) => used.insert((Use::Code, name)),
                ("r", name) => used.insert((Use::Content, name)),
                ("s", name) => used.insert((Use::Existence, name)),
                ("d", name) => used.insert((Use::Listing, name)),
                ("p", name) => used.insert((Use::RealPath, name)),
                ("e", name) => used.insert((Use::Variable, name)),
                _ => return None,
            };
        }
        // Tools ask the kernel about processors and memory.
        let is_kernels = |name: &str| name.starts_with("/sys/") || (name.starts_with("/proc/") && !name.starts_with("/proc/self/fd/"));
        let is_newer = |name: &str| fs::metadata(name).is_ok_and(|file| file.is_file() && file.modified().ok() > Some(self.start));
        let input = |(how, name): (Use, &str)| {
            Some((how, names.hide(name), state(how, name, names)?)).filter(|_| how != Use::Content || !is_newer(name))
        };
        let inputs = used.into_iter().filter(|(_, name)| !written.contains(name) && !is_kernels(name)).map(input).collect::<Option<_>>()?;
        Some(Used { inputs, outputs: written.into_iter().filter(|name| fs::symlink_metadata(name).is_ok()).map(str::to_owned).collect() })
    }
}

/// What such a use would find now. `None` if that cannot be told, as for a pipe.
pub(crate) fn state(how: Use, name: &str, names: &Names) -> Option<String> {
    if how == Use::Variable {
        // clang uses `PWD` only as a spelling of the working folder.
        let counts = |value: &_| name != "PATH" && (name != "PWD" || fs::canonicalize(value).ok() == env::current_dir().ok());
        return Some(names.hide(&format!("{:?}", env::var_os(name).filter(counts))));
    }
    let Ok(file) = fs::metadata(name) else { return Some(String::new()) };
    let hash = |bytes: &[u8]| blake3::hash(bytes).to_hex().to_string();
    Some(match how {
        Use::RealPath => names.hide(fs::canonicalize(name).ok()?.to_str()?),
        Use::Listing => {
            let entries: BTreeSet<_> = fs::read_dir(name).ok()?.flatten().map(|entry| entry.file_name()).collect();
            hash(format!("{entries:?}").as_bytes())
        }
        _ if file.is_dir() => "folder".to_owned(),
        Use::Existence => "file".to_owned(),
        _ if !file.is_file() => return None,
        _ if INSTALLED.iter().any(|folder| name.starts_with(folder)) => format!("{} {} {}", file.len(), file.mtime(), file.mtime_nsec()),
        // As clang's linker, atomfix runs only what `build.rs` hashes. Its build ID would have every test compiled again after any edit.
        Use::Code if names.own(name) == Some("atomfix") => env!("LINKER_SOURCES").to_owned(),
        // A script has none, and may do anything.
        Use::Code => hash(object::File::parse(&ReadCache::new(fs::File::open(name).ok()?)).ok()?.build_id().ok()??),
        _ => hash(&fs::read(name).ok()?),
    })
}
