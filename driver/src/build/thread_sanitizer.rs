//! Builds a program and its libraries with ThreadSanitizer, from their bitcode.

use std::path::{Path, PathBuf};
use std::process::Command;

use capture::toolchain::{self, Tool};
use capture::{Relink, relink_cached};
use model::pass::SANITIZED;
use serde_bytes::ByteBuf;

use super::gated::Subject;
use super::recorded::outputs;
use super::support;
use super::units::{bitcode_of, cached, exchange, order};
use super::variant::redirected;
use crate::base::error::Failure;
use crate::base::input::scratch;

/// A build that reports its races as `support/races.c` describes.
pub(crate) struct Sanitized {
    /// Its libraries, and then itself.
    pub(crate) files: Vec<PathBuf>,
    /// Whether it has prebuilt code, fences or assembly. ThreadSanitizer does not see what those order.
    pub(crate) has_unseen_order: bool,
}

/// The archive of ThreadSanitizer's runtime, which `test` links where it cannot control a whole run.
pub fn thread_sanitizer_runtime() -> Result<PathBuf, Failure> {
    let clang = toolchain::find(Tool::Clang)?;
    let find = |name: &str| {
        let output = Command::new(&clang).arg(format!("-print-file-name=libclang_rt.{name}.a")).output().ok()?;
        Some(PathBuf::from(String::from_utf8(output.stdout).ok()?.trim_end())).filter(|path| path.is_absolute() && path.is_file())
    };
    let missing = || Failure::usage("ThreadSanitizer's runtime is not installed", "install libclang-rt-22-dev, or compiler-rt");
    ["tsan", "tsan-x86_64"].into_iter().find_map(find).ok_or_else(missing)
}

pub(crate) fn sanitized(subject: &Subject) -> Result<Sanitized, Failure> {
    let (runtime, cache) = (thread_sanitizer_runtime()?, subject.project.cache());
    let files = outputs(&subject.project, "tsan", "", &subject.linked)?;
    let libraries = subject.linked.iter().zip(&files).filter(|(linked, _)| linked.is_library());
    let replaced: Vec<[&Path; 2]> = libraries.map(|(linked, out)| [&*linked.path, out]).collect();
    let mut has_unseen_order = subject.uncovered().next().is_some() || subject.linked.iter().any(|linked| linked.opens_plugins());
    for (linked, out) in subject.linked.iter().zip(&files) {
        let units = Vec::from_iter(&linked.capture.units);
        let marked: Vec<(ByteBuf, bool)> = cached(&units, &cache, SANITIZED, |missing| exchange(order(SANITIZED, &bitcode_of(missing))))?;
        has_unseen_order |= marked.iter().any(|(_, orders)| *orders);
        if out.is_file() {
            continue;
        }
        let (mut capture, folder) = (redirected(linked, &replaced), scratch()?);
        capture.units.iter_mut().for_each(|unit| unit.add_argument("-fsanitize=thread"));
        let request = Relink {
            bitcode: marked.into_iter().map(|(bitcode, _)| Some(bitcode.into_vec())).collect(),
            extra_bitcode: Vec::new(),
            archives: Vec::new(),
            link_args: if linked.is_library() { Vec::new() } else { support::thread_sanitizer(&runtime, folder.path())? },
            hardened: None,
            out: out.clone(),
        };
        relink_cached(&capture, &request, Some(&cache))?;
    }
    Ok(Sanitized { files, has_unseen_order })
}
