//! The folders whose names differ between two runs of the same call: temporary ones, and those of this checkout's programs.
//!
//! Stored paths have placeholders for them. A result that contains such a name is not stored.

use std::env;

/// How `tempfile` names a folder.
const TEMPORARY: &str = "/.tmpXXXXXX";

/// The first is the folder of this program, where atomfix lies too.
pub(crate) struct Names(Vec<String>);

impl Names {
    /// Those in a call's words. Its working `folder` counts as it is, since compilers write it into what they make.
    pub(crate) fn of(words: &[String], folder: &str) -> Option<Self> {
        let mut names = vec![env::current_exe().ok()?.parent()?.to_str()?.to_owned()];
        // The symbolic links by which `atomfix cc` has clang call it as the linker.
        let search = env::var("ATOMFIX_CALL").and(env::var("COMPILER_PATH"));
        names.extend(search.iter().filter_map(|search| search.split(':').next()).map(str::to_owned));
        for word in words {
            for name in word.match_indices(TEMPORARY.trim_end_matches('X')).filter_map(|(at, _)| word.get(at..at + TEMPORARY.len())) {
                if !folder.contains(name) && names.iter().all(|known| known != name) {
                    names.push(name.to_owned());
                }
            }
        }
        Some(Self(names))
    }

    /// The name of a file beside this program.
    pub(crate) fn own<'p>(&self, path: &'p str) -> Option<&'p str> {
        path.strip_prefix(&self.0[0])?.strip_prefix('/')
    }

    pub(crate) fn hide(&self, text: &str) -> String {
        let hide = |text: String, (number, name): (usize, &String)| {
            if text.contains(name) { text.replace(name, &format!("\u{1}{number}\u{1}")) } else { text }
        };
        self.0.iter().enumerate().fold(text.to_owned(), hide)
    }

    /// The reverse of [`Self::hide`].
    pub(crate) fn show(&self, text: &str) -> String {
        if !text.contains('\u{1}') {
            return text.to_owned();
        }
        let name = |number: &str| self.0.get(number.parse::<usize>().ok()?);
        text.split('\u{1}').enumerate().map(|(at, part)| name(part).filter(|_| at % 2 == 1).map_or(part, String::as_str)).collect()
    }

    pub(crate) fn occur_in(&self, content: &[u8]) -> bool {
        self.0.iter().any(|name| memchr::memmem::find(content, name.trim_start_matches('/').as_bytes()).is_some())
    }
}
