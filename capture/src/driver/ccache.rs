//! Keeps ccache from giving the objects of one checkout to another.
//!
//! An object of `atomfix cc` names the folder that it was compiled in, and reports and patches follow that name. ccache cannot tell so from
//! the arguments. So the preprocessor's output, which it hashes, ends in a line marker with the folder's hash. No file has that name, so
//! ccache also stores no manifest for its direct mode, which would skip the preprocessor. Not handled: its depend mode, which never asks.

use std::env;
use std::fs::OpenOptions;
use std::io::{self, Write};
use std::path::Path;

use crate::CaptureError;

/// Whether ccache has started this process. It sets the variable for the compiler, so that it is not called again.
pub(super) fn is_asking() -> bool {
    env::var_os("CCACHE_DISABLE").is_some()
}

/// Appends the marker to what clang has preprocessed into a file, or else to standard output.
pub(super) fn name_folder(output: Option<&Path>) -> Result<(), CaptureError> {
    let folder = env::current_dir().map_err(|source| CaptureError::Read { path: ".".into(), source })?;
    let marker = format!("# 1 \"atomfix-folder-{}\"\n", blake3::hash(folder.as_os_str().as_encoded_bytes()));
    let written = match output {
        Some(path) => OpenOptions::new().append(true).open(path).and_then(|mut file| file.write_all(marker.as_bytes())),
        None => io::stdout().write_all(marker.as_bytes()),
    };
    written.map_err(|source| CaptureError::Write { path: output.unwrap_or("-".as_ref()).to_owned(), source })
}
