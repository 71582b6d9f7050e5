//! Makes clang see edited, new and deleted files, while the source tree stays as it is.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use proposer::change::encode;
use serde_json::json;
use tempfile::TempDir;

use crate::base::error::Failure;
use crate::base::input;

/// The text of each edited or new file, by its absolute path. A deleted file has the text [`DELETED`].
pub(in crate::fix::patch) type Overlay = BTreeMap<String, String>;

/// Whoever compares texts sees all code go. The compiler finds no such file.
pub(in crate::fix::patch) const DELETED: &str = "/* atomfix: the patch deletes this file. */\n";

/// Copies of an overlay's files, and the arguments that make clang read them. `links` are the symbolic links on its way to the sources.
pub(super) fn remapped(overlay: &Overlay, links: &BTreeSet<PathBuf>) -> Result<(TempDir, Vec<OsString>), Failure> {
    let (folder, mut arguments, mut entries) = (input::scratch()?, Vec::new(), Vec::new());
    for (n, (path, text)) in overlay.iter().enumerate() {
        let (path, copy) = (Path::new(path), folder.path().join(n.to_string()));
        if text != DELETED {
            input::write(&copy, &encode(text))?;
            if path.exists() {
                arguments.extend(["-remap-file".into(), [path.as_os_str(), copy.as_os_str()].join(";".as_ref())]);
                continue;
            }
        }
        // clang's virtual file system goes by a path's spelling. An entry without contents hides the real file.
        let linked = links.iter().filter_map(|link| Some(link.iter().chain(path.strip_prefix(real_path(link)).ok()?).collect()));
        let entry = |name: PathBuf| json!({"type": "file", "name": name.to_string_lossy(), "external-contents": copy.to_string_lossy()});
        entries.extend(linked.chain([path.to_owned()]).map(entry));
    }
    if !entries.is_empty() {
        let file = folder.path().join("files.json");
        input::write(&file, json!({"version": 0, "use-external-names": false, "roots": entries}).to_string().as_bytes())?;
        arguments.extend(["-ivfsoverlay".into(), file.into()]);
    }
    Ok((folder, arguments))
}

/// An absolute path without symbolic links and `..`. It need not exist.
pub(in crate::fix::patch) fn real_path(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| {
        let mut real = path.parent().map(real_path).unwrap_or_default();
        match path.file_name() {
            Some(name) => real.push(name),
            None => _ = real.pop(),
        }
        real.canonicalize().unwrap_or(real)
    })
}
