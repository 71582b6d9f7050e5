//! Formats text for messages: plurals, demangled C++ and Rust names, normalized paths, and shell quoting.
//!
//! Not here: names of other languages; what does not demangle is left as it is. Symbolic links in paths are not looked up.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::Path;

use cpp_demangle::{DemangleOptions, Symbol};
use model::program::{Gap, Uncovered};
use model::rust::LIBRARY_MARK;

/// A source position in a dependency, without the folders of cargo's cache. Any other word stays.
#[must_use]
pub fn from_crate(word: &str) -> &str {
    let in_registry = || Some(word.split_once("/registry/src/")?.1.split_once('/')?.1);
    let short = in_registry().or_else(|| Some(word.split_once("/git/checkouts/")?.1));
    short.filter(|short| word.starts_with('/') && short.contains(".rs:")).unwrap_or(word)
}

/// A count and its noun: `1 process`, `2 processes`.
pub fn counted<N: Display + PartialEq + From<u8>>(count: N, noun: &str) -> String {
    let ending = match noun {
        _ if count == N::from(1) => "",
        _ if noun.ends_with('s') => "es",
        _ => "s",
    };
    format!("{count} {noun}{ending}")
}

/// An estimated number in words; one that is longer than anybody would read it has two digits and a power of ten.
pub fn about(number: u64) -> String {
    const LONG: u64 = 1_000_000_000;
    #[expect(clippy::cast_precision_loss, reason = "two digits of it are shown")]
    let short = number as f64;
    match number {
        u64::MAX => format!("more than {short:.1e}"),
        LONG.. => format!("about {short:.1e}"),
        _ => format!("about {number}"),
    }
}

/// A path as one word of a shell's command line.
pub fn pasted(path: &Path) -> String {
    let text = path.display().to_string();
    let is_plain = |letter: char| letter.is_alphanumeric() || "/._-+=:,@%".contains(letter);
    if !text.is_empty() && text.chars().all(is_plain) { text } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

/// Why the tasks of a program that runs async code are not explored.
pub(crate) fn unknown_runtime() -> String {
    let [oldest, newest] = model::tasks::TOKIO_VERSIONS;
    format!(
        "its async tasks are not explored: they do not run on tokio 1.{oldest} to 1.{newest} from a registry, or atomfix did not find all its hooks"
    )
}

/// A text with every linkage name of C++ or Rust in it replaced by the name in the source, without parameters and long template arguments, and
/// with paths through parents (`lib/gcc/../../include`) made direct.
pub fn readable(text: &str) -> String {
    let named = named(text);
    if !named.contains("/../") {
        return named;
    }
    named.split_inclusive(' ').map(direct).collect()
}

/// The name of a lock's data, for people. A field that debug information does not name is called after its type.
#[must_use]
pub fn data_name(variable: &str) -> String {
    let part = |part: &str| match part.split_once("::+") {
        Some((record, rest)) => format!("a field of {record}{}", rest.trim_start_matches(|digit: char| digit.is_ascii_digit())),
        None => part.to_owned(),
    };
    let mut parts = Vec::from_iter(variable.split(", ").map(part));
    parts.dedup();
    readable(&parts.join(", "))
}

/// A path without its steps into a folder and back. Other text may stand before it, as in `flag@../a.c`.
fn direct(path: &str) -> String {
    let mut kept: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match kept.last() {
            Some(&last) if part == ".." && !last.is_empty() && !last.ends_with('.') => {
                kept.pop();
            }
            _ => kept.push(part),
        }
    }
    kept.join("/")
}

fn named(text: &str) -> String {
    let mut said = String::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let end = rest.find(|letter| !of_name(letter)).unwrap_or(rest.len()).max(first.len_utf8());
        let (word, behind) = rest.split_at(end);
        let name = source_name(word);
        rest = if name.is_some() && word.starts_with("_R") { without_rust_suffixes(behind) } else { behind };
        said.push_str(name.as_deref().unwrap_or(word));
    }
    said
}

/// What follows a Rust name, without what linking has appended to it and without its module, which is the same for all.
fn without_rust_suffixes(text: &str) -> &str {
    const MODULE_END: &str = "-cgu.0";
    let is_digit = |letter: char| letter.is_ascii_digit();
    let text =
        text.strip_prefix('.').filter(|number| number.starts_with(is_digit)).map_or(text, |number| number.trim_start_matches(is_digit));
    let text = text.strip_prefix(LIBRARY_MARK).unwrap_or(text);
    let module = text.strip_prefix('@').and_then(|module| module.split_once(MODULE_END));
    module.filter(|(name, _)| !name.contains(' ')).map_or(text, |(_, rest)| rest)
}

fn of_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_' || letter == '$'
}

fn source_name(word: &str) -> Option<String> {
    if word.starts_with("_R") {
        return rustc_demangle::try_demangle(word).ok().map(|name| rust_name(&format!("{name:#}")));
    }
    let name = word.starts_with("_Z").then(|| demangled(word).or_else(|| outer_name(word)).or_else(|| outside_module(word)))??;
    // A type's linkage name is that of its name in the run-time type information.
    Some(without_long_arguments(name.strip_prefix("typeinfo name for ").unwrap_or(&name)))
}

/// Rust writes a method as `<Type>::name` or `<Type as Trait>::name`, and arguments as `::<T>`.
pub(crate) fn rust_name(name: &str) -> String {
    let (owner, rest) = if name.starts_with('<') { name.split_at(closing(name)) } else { ("", name) };
    let owner = without_long_arguments(owner.get(1..owner.len().saturating_sub(1)).unwrap_or_default());
    let owner = if owner.contains(" as ") { format!("<{owner}>") } else { owner };
    owner + &without_long_arguments(rest)
}

fn demangled(word: &str) -> Option<String> {
    Symbol::new(word).ok()?.demangle_with_options(&DemangleOptions::new().no_params().no_return_type()).ok()
}

/// The demangler knows no constraints of C++20. This is the name before the template arguments that have them; for a lambda, its function's.
fn outer_name(word: &str) -> Option<String> {
    let name = word.strip_prefix("_Z")?.trim_start_matches('Z');
    let end = if name.starts_with('N') { "Ev" } else { "v" };
    name.rmatch_indices(['I', 'Q']).find_map(|(at, _)| demangled(&format!("_Z{}{end}", &name[..at])))
}

/// Nor does it know named modules. This is the name of a module's entity, up to its template arguments.
fn outside_module(word: &str) -> Option<String> {
    let (mut rest, mut names, mut has_module) = (word.strip_prefix("_Z")?.trim_start_matches(['Z', 'N', 'K', 'T', 'S']), Vec::new(), false);
    loop {
        let module = rest.strip_prefix('W').map(|module| module.trim_start_matches('P'));
        let own = module.unwrap_or(rest);
        let name = own.trim_start_matches(|letter: char| letter.is_ascii_digit());
        let Ok(length) = own[..own.len() - name.len()].parse() else { break };
        names.extend(module.is_none().then_some(name.get(..length)?));
        (rest, has_module) = (&name[length..], has_module || module.is_some());
    }
    (has_module && !names.is_empty()).then(|| names.join("::"))
}

/// Characters of template arguments that are still shown.
const SHORT: usize = 24;

/// A name in which template arguments that would hide it are left out.
fn without_long_arguments(name: &str) -> String {
    let mut said = String::new();
    let mut rest = name;
    while let Some(at) = rest.find('<') {
        let (before, arguments) = rest.split_at(at);
        said.push_str(before);
        // `operator<` and `operator<<` open nothing.
        let opens = !said.ends_with("operator") && !said.ends_with("operator<");
        let end = if opens { closing(arguments) } else { 1 };
        said.push_str(if end > SHORT + 2 { "<…>" } else { &arguments[..end] });
        rest = &arguments[end..];
    }
    said + rest
}

/// Where the arguments that a text begins with end: behind the bracket that closes the first one, or the text's end.
pub(crate) fn closing(text: &str) -> usize {
    let mut depth = 0_usize;
    let mut before = ' ';
    for (at, letter) in text.char_indices() {
        match letter {
            '<' => depth += 1,
            '>' if before != '-' => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            return at + 1;
        }
        before = letter;
    }
    text.len()
}

/// How many functions are named that are left alone for the same reason.
const NAMED: usize = 4;

/// What is not covered: each reason, and what it holds for. Those of one reason, of which there may be many, stand together.
pub fn not_covered<'a>(uncovered: impl IntoIterator<Item = &'a Uncovered>) -> Vec<(&'a str, String)> {
    let mut reasons: BTreeMap<(Gap, &str), Vec<&str>> = BTreeMap::new();
    for one in uncovered {
        reasons.entry((one.gap, &one.why)).or_default().push(&one.what);
    }
    let named = |((gap, why), names): (_, Vec<&str>)| {
        let (more, noun) = (names.len().saturating_sub(NAMED), if gap == Gap::Function { "more function" } else { "more file" });
        let more = if more > 0 { format!(" and {}", counted(more, noun)) } else { String::new() };
        (why, names[..names.len().min(NAMED)].join(", ") + &more)
    };
    reasons.into_iter().map(named).collect()
}

/// Two places of the form `file:line (function)`, with their function once.
#[must_use]
pub fn span(from: &str, to: &str) -> String {
    if from == to { to.to_owned() } else { format!("{} .. {to}", from.split_once(" (").map_or(from, |(place, _)| place)) }
}

/// How a lock protects its data. It is empty for one lock that serves the whole process.
#[must_use]
pub fn means(lock: &model::plan::Lock) -> &'static str {
    use model::plan::Key;
    use model::plan::Mechanism;
    match lock.by {
        _ if lock.mechanism == Mechanism::Atomic => "by an atomic instruction",
        _ if lock.mechanism == Mechanism::Copies => "by a copy for each call",
        Key::Type => "",
        Key::Object => "per object",
        Key::Mutex if lock.address.is_some() => "by taking the program's mutex",
        Key::Mutex => "by keeping the program's mutex",
    }
}

#[cfg(test)]
mod tests;
