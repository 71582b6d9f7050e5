//! Keeps the private sections of a file that is linked with `-s` or `-S` out of it, since nobody strips such a file again.
//!
//! They lie in the user's cache, as the only sections of an ELF file. The linked file has just the hash of that one.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use object::{LittleEndian as LE, Object, pod};

use super::{all, append, appended, header, invalid, is_private};
use crate::cache::{Cache, users_folder};

const SECTION: &str = ".atomfix.aside";

/// Whether a linker's argument makes it drop the debug information.
pub(crate) fn strips(argument: &str) -> bool {
    ["-s", "-S", "-strip-all", "--strip-all", "-strip-debug", "--strip-debug"].contains(&argument)
}

/// Gives these sections to the output of a link that had these `arguments`.
pub(crate) fn attach(output: &Path, arguments: &[String], sections: &[(&str, &[u8])]) -> io::Result<()> {
    if !arguments.iter().any(|argument| strips(argument)) {
        return append(output, sections);
    }
    let (private, mut public): (Vec<_>, Vec<_>) = sections.iter().copied().partition(|(name, _)| is_private(name));
    let mut empty = header(&fs::read(output)?).ok_or_else(invalid)?;
    empty.e_phoff.set(LE, 0);
    empty.e_shoff.set(LE, 0);
    let (tail, head) = appended(pod::bytes_of(&empty), &private).ok_or_else(invalid)?;
    let content = [pod::bytes_of(&head), &tail].concat();
    let key = blake3::hash(&content).to_hex();
    let folder = folder().filter(|folder| DirBuilder::new().recursive(true).mode(0o700).create(folder).is_ok());
    let entry = folder.map(|folder| Cache::open(folder).entry(&[key.as_bytes()]));
    entry
        .inspect(|entry| entry.write(&content))
        .and_then(|entry| entry.read())
        .ok_or_else(|| io::Error::other("a link with -s or -S needs a writable cache; set XDG_CACHE_HOME, or link without that option"))?;
    public.push((SECTION, key.as_bytes()));
    append(output, &public)
}

/// The content of a section that [`attach`] gave a file.
pub(crate) fn read<'d>(file: &impl Object<'d>, name: &str) -> Option<Vec<u8>> {
    let Some(&key) = all(file, SECTION).first() else { return all(file, name).first().map(|content| content.to_vec()) };
    let content = Cache::at(folder()?).entry(&[key]).read()?;
    all(&object::File::parse(&*content).ok()?, name).first().map(|content| content.to_vec())
}

fn folder() -> Option<PathBuf> {
    users_folder().map(|folder| folder.join("stripped"))
}
