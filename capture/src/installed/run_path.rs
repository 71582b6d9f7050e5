//! Gives a link the run path of an installed file, which installing may have changed.

use std::path::Path;

use object::elf::{DT_RPATH, DT_RUNPATH};

use crate::find::dynamic_strings;
use crate::record::LinkRecord;

/// The run path of a file as it is written there, and whether it is a `DT_RUNPATH` rather than a `DT_RPATH`.
#[must_use]
pub fn written(path: &Path) -> Option<(String, bool)> {
    let of = |tag| dynamic_strings(path, &[tag])?.into_iter().find(|text| !text.is_empty());
    of(DT_RUNPATH).map(|text| (text, true)).or_else(|| Some((of(DT_RPATH)?, false)))
}

/// The folders of the link's own run path then serve only to find libraries while linking. No argument moves, since inputs are known by their places.
pub fn take_from(record: &mut LinkRecord, installed: &Path) {
    for argument in &mut record.arguments {
        let rest = ["-rpath", "--rpath"].into_iter().find_map(|option| argument.strip_prefix(option));
        if let Some(rest) = rest.filter(|rest| rest.is_empty() || rest.starts_with('=')) {
            *argument = format!("-rpath-link{rest}");
        }
    }
    if let Some((text, is_new)) = written(installed) {
        record.arguments.extend(["-rpath".to_owned(), text, if is_new { "--enable-new-dtags" } else { "--disable-new-dtags" }.to_owned()]);
    }
}
