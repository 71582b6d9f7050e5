//! Gives a program's own identifiers misleading names, to show that no patch depends on what things are called.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::check::sandbox::Sandbox;

/// Its words suggest what a statement, a type or a function does.
const MISLEADING: &str = "try_unlock_wait_for_init_read_atomic_recursive_test_locked";
/// The keywords and names that no header needs to have.
const RESERVED: &str = "main override final alignas alignof _Alignas _Atomic _Thread_local thread_local auto bool break case catch char class const \
    constexpr continue decltype default define delete do double elif else endif enum explicit extern false float for friend goto if ifdef ifndef \
    inline int long mutable namespace new noexcept nullptr once operator pragma private protected public return short sizeof static static_cast \
    struct switch template this throw true try typedef typename union unsigned using virtual void volatile while __cplusplus __attribute__";

/// New names by the old ones, both without underscores at their end.
#[derive(Default)]
pub(super) struct Renaming(BTreeMap<String, String>);

impl Renaming {
    /// Renames, in these files of a sandbox, each identifier that the system headers which they include do not have.
    pub(super) fn apply(sandbox: &Sandbox, files: &[&str]) -> Self {
        let texts: Vec<String> = files.iter().map(|file| sandbox.read(file)).collect();
        let includes: Vec<&str> = texts.iter().flat_map(|text| text.lines()).filter(|line| line.starts_with("#include <")).collect();
        let headers = Path::new("headers").with_extension(Path::new(files[0]).extension().expect("a suffix")).display().to_string();
        sandbox.write(&headers, includes.join("\n") + "\n");
        sandbox.shell(&format!("atomfix cc -E -dD -P {headers} -o headers.txt")).has(0, &[]);
        let system = sandbox.read("headers.txt") + RESERVED;
        let known: BTreeSet<&str> = system.split(|letter| !is_word(letter)).collect();
        let mut stems = BTreeSet::new();
        for text in &texts {
            with_identifiers(text, |name| {
                stems.insert(name.trim_end_matches('_').to_owned());
                name.to_owned()
            });
        }
        stems.retain(|stem| !known.contains(&**stem) && !known.contains(&*format!("{stem}_")));
        // New names follow the style of their neighbors, so the style stays.
        let new = |(n, stem): (usize, String)| {
            let name = format!("{MISLEADING}{n:03}{}", if stem.contains(char::is_uppercase) { "X" } else { "x" });
            (stem, name)
        };
        let mut names: BTreeMap<String, String> = stems.iter().cloned().enumerate().map(new).collect();
        // `sent_lock` stays the name that a mutex for `sent` would get, so that a new one must avoid it under any names.
        for (stem, (first, rest)) in stems.iter().filter_map(|stem| Some((stem, stem.split_once('_')?))) {
            let composed = names.get(first).map(|first| format!("{first}_{rest}"));
            names.extend(composed.filter(|_| rest == "lock").map(|name| (stem.clone(), name)));
        }
        let renaming = Self(names);
        for (file, text) in files.iter().zip(&texts) {
            let renamed = |name: &str| {
                let stem = name.trim_end_matches('_');
                renaming.0.get(stem).map_or_else(|| name.to_owned(), |new| format!("{new}{}", &name[stem.len()..]))
            };
            sandbox.write(file, with_identifiers(text, renamed));
        }
        renaming
    }

    /// A text with the old names, also within the names that were made from them.
    pub(super) fn undo(&self, text: &str) -> String {
        self.0.iter().fold(text.to_owned(), |text, (old, new)| text.replace(new, old))
    }
}

fn is_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// A source with each identifier replaced, but for those in literals, comments and `#include`.
fn with_identifiers(source: &str, mut replace: impl FnMut(&str) -> String) -> String {
    let (mut done, mut rest) = (String::new(), source);
    while let Some(first) = rest.chars().next() {
        let until = |end: &str| rest.find(end).unwrap_or(rest.len());
        let length = match first {
            _ if rest.starts_with("//") || rest.starts_with("#include") => until("\n"),
            _ if rest.starts_with("/*") => until("*/"),
            '"' | '\'' => {
                let mut is_escaped = true;
                let closes = |letter: char| {
                    let was_escaped = is_escaped;
                    is_escaped = !was_escaped && letter == '\\';
                    !was_escaped && letter == first
                };
                rest.find(closes).map_or(rest.len(), |at| at + 1)
            }
            _ if is_word(first) => rest.find(|letter| !is_word(letter)).unwrap_or(rest.len()),
            _ => first.len_utf8(),
        };
        let (token, after) = rest.split_at(length);
        done += &if first.is_ascii_alphabetic() { replace(token) } else { token.to_owned() };
        rest = after;
    }
    done
}
