//! Reads the bitcode and link record that `atomfix cc` left in a program, for commands that rebuild it, and checks their output paths.
//!
//! Not here: `doctor`, which looks at programs of every kind.

use std::fs;
use std::io::Read;
use std::path::Path;

use capture::Capture;

use crate::base::error::Failure;
use crate::base::input::NAME_ANOTHER;

const SOURCE_EXTENSIONS: [&str; 15] = ["c", "h", "cc", "hh", "cpp", "hpp", "cxx", "hxx", "c++", "cppm", "inc", "inl", "ipp", "tcc", "s"];

/// A program that runs with our runtimes in it.
pub(crate) fn captured(program: &Path) -> Result<Capture, Failure> {
    let capture = capture::open_any(program)?;
    // The runtimes stand in front of the C library's functions, which takes a dynamic one.
    if capture.record.is_static() {
        let what = format!("{}: a static executable, which atomfix does not cover", program.display());
        return Err(Failure::usage(what, "link it without -static"));
    }
    Ok(capture)
}

/// Refuses a result file before any work is done for it: one that could not be written in the end, or that would replace a program,
/// a source file or a file that atomfix reads.
pub fn refuse_unwritable(path: &Path) -> Result<(), Failure> {
    refuse_without_place(path)?;
    let Some(what) = precious(path) else { return Ok(()) };
    Err(Failure::usage(format!("{}: the result would overwrite {what}", path.display()), "choose another name, or remove it first"))
}

/// What an existing file is, if no result may replace it.
fn precious(path: &Path) -> Option<&'static str> {
    let real = path.canonicalize().ok().filter(|real| real.is_file())?;
    let mut head = Vec::new();
    fs::File::open(&real).and_then(|file| file.take(12).read_to_end(&mut head)).ok().filter(|&length| length > 0)?;
    let extension = real.extension().unwrap_or_default().to_string_lossy().to_lowercase();
    match &*extension {
        _ if [&b"\x7fELF"[..], b"!<arch>", b"!<thin>", b"#!"].iter().any(|magic| head.starts_with(magic)) => Some("a program or library"),
        _ if head == b"atomfix\0prof" => Some("a profile"),
        "prop" => Some("a property file"),
        "toml" => Some("a plan or settings"),
        "schedule" => Some("a schedule"),
        other => SOURCE_EXTENSIONS.contains(&other).then_some("a source file"),
    }
}

pub(crate) fn refuse_without_place(path: &Path) -> Result<(), Failure> {
    if path.is_dir() {
        return Err(Failure::usage(format!("{}: cannot write: it is a folder", path.display()), "name a file in it"));
    }
    match path.parent().filter(|folder| !folder.as_os_str().is_empty() && !folder.is_dir()) {
        Some(folder) => {
            let what = format!("{}: cannot write: there is no folder {}", path.display(), folder.display());
            Err(Failure::usage(what, NAME_ANOTHER))
        }
        None => Ok(()),
    }
}

/// Refuses to write a hardened program over what is none, which may be a source.
pub(crate) fn refuse_to_overwrite(output: &Path) -> Result<(), Failure> {
    refuse_without_place(output)?;
    let is_nothing = fs::metadata(output).map_or(true, |file| file.is_file() && file.len() == 0);
    if is_nothing || capture::is_hardened(output) {
        return Ok(());
    }
    let what = format!("{}: already exists, and is not a hardened program", output.display());
    Err(Failure::usage(what, "choose another name with -o, or remove it first"))
}
