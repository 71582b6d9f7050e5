//! The lock archive that the tool links in, as a file, and its short ways.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::child::Child;
use crate::session::LIMIT;

/// Writes the archive into `folder`, which is made, and says where it is.
pub fn lock(folder: &Path) -> Result<PathBuf> {
    fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let path = folder.join("libatomfix_rt_lock.a");
    fs::write(&path, archives::LOCK.content).with_context(|| format!("cannot write {}", path.display()))?;
    Ok(path)
}

/// Replaces a file of bitcode that calls the hooks by an object that has these short `ways` inline, as `harden` makes it.
pub(crate) fn compile_with_short_ways(file: &Path, ways: &str) -> Result<()> {
    let (name, bitcode) = (file.display(), file.with_extension("bc"));
    let changed = passes::inject::with_short_ways(&fs::read(file).with_context(|| format!("cannot read {name}"))?, ways)?;
    fs::write(&bitcode, changed).with_context(|| format!("cannot write {}", bitcode.display()))?;
    Child::new("clang-22", LIMIT).args(["-O2", "-c", "-o"]).arg(file).arg(&bitcode).succeed().map(drop)
}
