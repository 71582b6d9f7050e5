//! A folder of results that are named by a hash of all that went into them.
//!
//! It is only ever a short cut: an entry that is damaged is made again, and one that cannot be written is left out.

use std::env;
use std::fs::{self, File};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

/// An entry that nobody has used for this long is removed.
const UNUSED: Duration = Duration::from_secs(7 * 24 * 3600);

/// The folder.
#[derive(Clone, Debug)]
pub struct Cache(PathBuf);

/// The place of one result.
#[derive(Clone, Debug)]
pub struct Entry(PathBuf);

impl Cache {
    /// Opens it and removes old entries.
    #[must_use]
    pub fn open(folder: PathBuf) -> Self {
        let age = |entry: &fs::DirEntry| entry.metadata().ok()?.modified().ok()?.elapsed().ok();
        for entry in fs::read_dir(&folder).into_iter().flatten().flatten().filter(|entry| age(entry) > Some(UNUSED)) {
            let _ = fs::remove_file(entry.path());
        }
        Self(folder)
    }

    /// Opens it as it is.
    pub(crate) fn at(folder: PathBuf) -> Self {
        Self(folder)
    }

    /// The place of the result of these inputs.
    #[must_use]
    pub fn entry(&self, inputs: &[&[u8]]) -> Entry {
        let mut hasher = blake3::Hasher::new();
        for input in inputs {
            hasher.update(&input.len().to_le_bytes()).update(input);
        }
        Entry(self.0.join(hasher.finalize().to_hex().as_str()))
    }
}

impl Entry {
    /// The result, if it is there and whole.
    #[must_use]
    pub fn read(&self) -> Option<Vec<u8>> {
        let mut content = fs::read(&self.0).ok()?;
        let checksum = content.split_off(content.len().checked_sub(blake3::OUT_LEN)?);
        let _ = File::open(&self.0).and_then(|file| file.set_modified(SystemTime::now()));
        (blake3::hash(&content) == checksum[..]).then_some(content)
    }

    /// Whether there is a result, which may be damaged.
    pub(crate) fn exists(&self) -> bool {
        self.0.exists()
    }

    /// Keeps a result.
    pub fn write(&self, content: &[u8]) {
        if self.0.parent().is_some_and(|folder| fs::create_dir_all(folder).is_ok()) {
            let _ = fs::write(&self.0, [content, blake3::hash(content).as_bytes()].concat());
        }
    }
}

/// The user's cache of ours: `$XDG_CACHE_HOME/atomfix` or `~/.cache/atomfix`. It must fit into a search path, so it has no colon.
pub(crate) fn users_folder() -> Option<PathBuf> {
    let folder = |name| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute() && env::join_paths([path]).is_ok());
    let base = folder("XDG_CACHE_HOME").or_else(|| folder("HOME").map(|home| home.join(".cache")))?;
    Some(base.join("atomfix"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_result_of_the_same_inputs_is_read() {
        let folder = tempfile::tempdir().expect("a folder");
        let cache = Cache::open(folder.path().join("cache"));
        let entry = cache.entry(&[b"ab", b"c"]);
        entry.write(b"result");
        assert_eq!(entry.read().as_deref(), Some(&b"result"[..]));
        assert_eq!(cache.entry(&[b"a", b"bc"]).read(), None);
        fs::write(&entry.0, [0; 64]).expect("written");
        assert_eq!(entry.read(), None);
    }
}
