//! Keeps a runtime's own calls of libc away from the wrappers that a test has linked with `--wrap`, which may count them or fail them.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::elf::Object;
use crate::CaptureError;
use crate::files::{read, store};

/// Changes these objects for a link with these arguments.
pub(crate) fn call_past_wrappers(objects: &[PathBuf], arguments: &[String]) -> Result<(), CaptureError> {
    let wrapped = wrapped(arguments);
    for path in objects.iter().filter(|_| !wrapped.is_empty()) {
        if let Some(mut object) = Object::parse(&read(path)?) {
            wrapped.iter().for_each(|name| object.rename_import(name, &format!("__real_{name}")));
            store(path, &object.into_bytes())?;
        }
    }
    Ok(())
}

fn wrapped(arguments: &[String]) -> BTreeSet<&str> {
    let value = |at: usize| match arguments[at].strip_prefix("--wrap").or_else(|| arguments[at].strip_prefix("-wrap"))? {
        "" => arguments.get(at + 1).map(String::as_str),
        joined => joined.strip_prefix('='),
    };
    (0..arguments.len()).filter_map(value).collect()
}
