//! Reads the races of a run under ThreadSanitizer, which `build/support/races.c` has written.

use std::path::{Path, PathBuf};

use super::races::{Access, Race};
use crate::check::explanation::frames::Frame;

/// What one run has shown.
#[derive(Default)]
pub(crate) struct Log {
    pub(crate) has_threads: bool,
    /// Whether ThreadSanitizer itself has failed, at its start or later.
    pub(crate) has_died: bool,
    pub(crate) races: Vec<Reported>,
}

pub(crate) struct Reported {
    pub(crate) race: Race,
    /// Whether the C or C++ library may order it: its prebuilt code makes one access, or its headers make one atomically. They
    /// count references in another way if they are compiled for ThreadSanitizer.
    pub(crate) is_of_system: bool,
}

impl Log {
    /// `instrumented` are the files of the build.
    pub(crate) fn read(text: &str, instrumented: &[PathBuf]) -> Self {
        let lines = Vec::from_iter(text.lines().map(|line| Vec::from_iter(line.split('\t'))));
        let race = |lines: &[Vec<&str>]| {
            let ["race", variable] = lines[0][..] else { return None };
            let mut accesses = lines[1..].chunk_by(|_, next| next[0] == "frame").map(|lines| access(lines, instrumented));
            let (later, earlier) = (accesses.next()??, accesses.next()??);
            let variable = (!["", "??", "<null>"].contains(&variable)).then(|| variable.to_owned());
            Some(Reported { is_of_system: earlier.1 || later.1, race: Race { variable, accesses: [earlier.0, later.0] } })
        };
        let races = lines.chunk_by(|_, next| next[0] != "race").filter_map(race).collect();
        let has = |word| lines.iter().any(|line| line[0] == word);
        Self { has_threads: has("thread"), has_died: has("died") || !has("start"), races }
    }
}

/// With the user's frames, and [`Reported::is_of_system`].
fn access(lines: &[Vec<&str>], instrumented: &[PathBuf]) -> Option<(Access, bool)> {
    let ["access", thread, writes, atomic] = lines[0][..] else { return None };
    let (mut stack, mut is_of_system) = (Vec::new(), false);
    for line in &lines[1..] {
        let [_, function, location, module] = line[..] else { continue };
        let is_prebuilt = instrumented.iter().all(|file| file.file_name() != Path::new(module).file_name());
        let is_header = model::site::is_system_header(location) || model::rust::is_library_file(location);
        is_of_system |= stack.is_empty() && (is_prebuilt || (is_header && atomic == "1"));
        // The runtime's own functions have no lines.
        if !is_prebuilt && !is_header && !location.ends_with(":0:0") {
            stack.push(Frame::at(function, location));
        }
    }
    stack.extend(stack.is_empty().then(|| Frame::at("", "?")));
    let operation = format!("{}{}", if atomic == "1" { "atomically " } else { "" }, if writes == "1" { "writes" } else { "reads" });
    Some((Access { thread: thread.parse().ok()?, operation, stack }, is_of_system))
}
