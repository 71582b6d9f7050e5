//! Stored runs: one file each, named by the call's key and the hash of the file, in one of 256 folders.
//!
//! Each folder has its share of the size limit, and loses the runs that were used least recently.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use crate::call::Call;
use crate::names::Names;
use crate::trace::{Input, Used, state};

const MOST_BYTES: u64 = 4 << 30;
/// Begins clang's precompiled headers and modules, which are valid only with the times of their sources.
const PRECOMPILED: &[u8] = b"CPCH";

#[derive(Serialize, Deserialize)]
pub(crate) struct Run {
    inputs: Vec<Input>,
    /// Each with its path and mode.
    files: Vec<(String, u32, ByteBuf)>,
    pub(crate) stdout: ByteBuf,
    pub(crate) stderr: ByteBuf,
}

impl Run {
    /// `None` if its results hold for this run alone.
    pub(crate) fn of(used: Used, output: &Output, names: &Names) -> Option<Self> {
        let lasting = |content: Vec<u8>| (!names.occur_in(&content) && !content.starts_with(PRECOMPILED)).then(|| content.into());
        let file = |path: &String| {
            let mode = fs::symlink_metadata(path).ok().filter(fs::Metadata::is_file)?.mode();
            Some((names.hide(path), mode, lasting(fs::read(path).ok()?)?))
        };
        let files = used.outputs.iter().map(file).collect::<Option<_>>()?;
        Some(Self { inputs: used.inputs, files, stdout: lasting(output.stdout.clone())?, stderr: lasting(output.stderr.clone())? })
    }

    /// An undamaged run of this call whose inputs are as they were.
    pub(crate) fn find(call: &Call) -> Option<Self> {
        let holds = |(how, name, then): &Input| state(*how, &call.names.show(name), &call.names).as_ref() == Some(then);
        let entries = fs::read_dir(folder(call)).ok()?.flatten();
        entries.filter(|entry| entry.file_name().as_encoded_bytes().starts_with(call.key.as_bytes())).find_map(|entry| {
            let bytes = fs::read(entry.path()).ok().filter(|bytes| path(call, bytes) == entry.path())?;
            let run = postcard::from_bytes::<Self>(&bytes).ok().filter(|run| run.inputs.iter().all(holds))?;
            let _ = File::open(entry.path()).and_then(|file| file.set_modified(SystemTime::now()));
            Some(run)
        })
    }

    /// Writes its files. Only regular files are replaced.
    pub(crate) fn restore(&self, names: &Names) -> io::Result<()> {
        for (path, mode, content) in &self.files {
            let path = names.show(path);
            if fs::symlink_metadata(&path).is_ok_and(|old| old.is_file()) {
                fs::remove_file(&path)?;
            }
            File::options().write(true).create_new(true).mode(*mode).open(path)?.write_all(content)?;
        }
        Ok(())
    }

    pub(crate) fn store(&self, call: &Call) -> Option<()> {
        let bytes = postcard::to_stdvec(self).ok()?;
        fs::create_dir_all(folder(call)).and_then(|()| fs::write(path(call, &bytes), &bytes)).and_then(|()| trim(&folder(call))).ok()
    }
}

fn folder(call: &Call) -> PathBuf {
    call.cache.join(format!("runs-{}", &call.key[..2]))
}

fn path(call: &Call, content: &[u8]) -> PathBuf {
    folder(call).join(format!("{}-{}", call.key, blake3::hash(content)))
}

fn trim(folder: &Path) -> io::Result<()> {
    let mut runs: Vec<_> = fs::read_dir(folder)?.flatten().filter_map(|entry| Some((entry.metadata().ok()?, entry.path()))).collect();
    runs.sort_by_key(|(file, _)| file.modified().ok());
    let mut bytes = 0;
    for (file, path) in runs.iter().rev() {
        bytes += file.len();
        if bytes > MOST_BYTES / 256 {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}
