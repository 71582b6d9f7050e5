//! What clang's preprocessor says of a project's files, and a file's text with all that would confuse a parser blanked out.
//!
//! The plain text has the length and the lines of the original, so a position means the same in both.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Whether a path is that of a header of the system or of the compiler.
use model::site::is_system_header;

/// A macro that begins with one of these decorates a declaration.
const DECORATIONS: [&str; 11] =
    ["__attribute__", "__declspec", "[[", "inline", "__inline", "__inline__", "noexcept", "_Pragma", "namespace", "extern", "}"];
/// A macro that is one of these is replaced by it.
const KEYWORDS: [&str; 6] = ["try", "constexpr", "static", "override", "const", "final"];
/// Macros are followed through so many others.
const DEEPEST: u32 = 4;

/// The output of `clang -E -dD` for one unit, without the system's headers.
#[derive(Clone, Debug, Default)]
pub struct Preprocessed {
    /// For each file, by the compiler's name for it, the lines that gave any output.
    pub(crate) lines: BTreeMap<String, BTreeSet<usize>>,
    pub(crate) macros: Macros,
    /// `None` for C.
    pub(crate) standard: Option<Standard>,
}

/// The versions of C++ that patches are written for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standard {
    /// Without threads and atomics.
    Cpp98,
    /// Without inline variables.
    Cpp11,
    Cpp17,
}

/// The project's macros, by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Macros(pub(crate) BTreeMap<String, Macro>);

#[derive(Clone, Debug)]
pub(crate) struct Macro {
    has_parameters: bool,
    body: String,
}

impl Preprocessed {
    /// Reads the output.
    #[must_use]
    pub fn parse(output: &str) -> Self {
        let (mut unit, mut file, mut number) = (Self::default(), None, 0);
        for line in output.lines() {
            if let Some((at, name)) = marker(line) {
                let is_own = !name.starts_with('<') && !is_system_header(&name);
                (file, number) = (is_own.then_some(name), at);
                file.iter().for_each(|name| _ = unit.lines.entry(name.clone()).or_default());
                continue;
            }
            if let Some(date) = line.strip_prefix("#define __cplusplus ") {
                let since = [("2017", Standard::Cpp17), ("2011", Standard::Cpp11)].into_iter().find(|(year, _)| date >= *year);
                unit.standard = Some(since.map_or(Standard::Cpp98, |(_, standard)| standard));
            }
            if let Some(lines) = file.as_ref().and_then(|name| unit.lines.get_mut(name)).filter(|_| !line.trim().is_empty()) {
                lines.insert(number);
                unit.macros.0.extend(line.strip_prefix("#define ").map(definition));
            }
            number += 1;
        }
        unit
    }

    /// Whether any of these lines of a file is compiled.
    #[must_use]
    pub fn has_output(&self, file: &str, lines: Range<usize>) -> bool {
        self.lines.get(file).is_some_and(|own| own.range(lines).next().is_some())
    }

    /// The project's files that the unit is made of, as the compiler names them.
    pub fn files(&self) -> impl Iterator<Item = &str> {
        self.lines.keys().map(String::as_str)
    }
}

/// `# 12 "name" 1`.
fn marker(line: &str) -> Option<(usize, String)> {
    let (number, rest) = line.strip_prefix("# ")?.split_once(" \"")?;
    let (mut name, mut rest) = (Vec::new(), rest.rsplit_once('"')?.0.as_bytes());
    while let Some((&byte, after)) = rest.split_first() {
        let octal = after.get(..3).and_then(|digits| u8::from_str_radix(str::from_utf8(digits).ok()?, 8).ok());
        let (byte, length) = match (byte, octal) {
            (b'\\', Some(byte)) => (byte, 3),
            (b'\\', None) => (*after.first()?, 1),
            _ => (byte, 0),
        };
        name.push(byte);
        rest = &after[length..];
    }
    Some((number.parse().ok()?, String::from_utf8(name).ok()?))
}

fn definition(text: &str) -> (String, Macro) {
    let (name, rest) = text.split_at(text.find(|c| !is_word(c)).unwrap_or(text.len()));
    let has_parameters = rest.starts_with('(');
    let body = if has_parameters { rest.split_once(')').map_or("", |(_, body)| body) } else { rest };
    (name.to_owned(), Macro { has_parameters, body: body.trim().to_owned() })
}

/// Whether a character can be part of an identifier.
#[must_use]
pub fn is_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// The identifiers, keywords and numbers of a text, with their offsets.
pub(crate) fn words(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let start = at + text[at..].find(is_word)?;
        at = text[start..].find(|c| !is_word(c)).map_or(text.len(), |length| start + length);
        Some((start, &text[start..at]))
    })
}

/// Whether a text has an identifier or keyword.
#[must_use]
pub fn has_word(text: &str, word: &str) -> bool {
    text.contains(word) && words(text).any(|(_, other)| other == word)
}

impl Macros {
    /// Whether a name is a macro that may leave the statements around it.
    pub(crate) fn jumps(&self, name: &str) -> bool {
        self.leads_to(name, &["return", "goto"])
    }

    /// Whether a name is a macro whose expansion has one of these keywords or standard names.
    pub(crate) fn leads_to(&self, name: &str, wanted: &[&str]) -> bool {
        self.leads_within(name, wanted, DEEPEST)
    }

    fn leads_within(&self, name: &str, wanted: &[&str], depth: u32) -> bool {
        let is_wanted = |word: &str| wanted.contains(&word) || (depth > 0 && self.leads_within(word, wanted, depth - 1));
        self.body(name).is_some_and(|body| words(body).any(|(_, word)| is_wanted(word)))
    }

    pub(crate) fn body(&self, name: &str) -> Option<&str> {
        Some(&self.0.get(name)?.body)
    }

    /// The macro that is defined as this text.
    pub(crate) fn with_body(&self, body: &str) -> Option<&str> {
        self.0.iter().find(|(_, known)| known.body == body).map(|(name, _)| &**name)
    }

    /// What a parser should see in place of a macro that is no expression or statement.
    fn stand_in(&self, name: &str, depth: u32) -> Option<&'static str> {
        let body = &*self.0.get(name)?.body;
        let first = body.split(|c| !is_word(c)).next().unwrap_or_default();
        match first {
            _ if body.is_empty() || DECORATIONS.iter().any(|word| first == *word || (first.is_empty() && body.starts_with(word))) => {
                Some("")
            }
            "catch" if body.ends_with(')') => Some("catch(...)"),
            "for" | "while" if body.ends_with(')') => Some("for(;;)"),
            _ if let Some(keyword) = KEYWORDS.iter().find(|keyword| **keyword == body) => Some(keyword),
            _ => self.stand_in(first, depth.checked_sub(1)?).filter(|_| first == body || body.ends_with(')')),
        }
    }
}

/// A text without directives but `#include`, without the branches that are not compiled, and without decorating macros; and the extent of
/// each `#if`. Without `compiled`, the first branch of each counts as compiled.
pub(crate) fn plain(text: &str, compiled: Option<&BTreeSet<usize>>, macros: &Macros) -> (String, Vec<Range<usize>>) {
    let (mut bytes, mut conditionals) = (text.as_bytes().to_vec(), Vec::new());
    // For each open `#if`: its start, and the start and line of its current branch.
    let mut open: Vec<[usize; 3]> = Vec::new();
    let (mut at, mut continues) = (0, false);
    for (number, line) in (1..).zip(text.split_inclusive('\n')) {
        let (end, directive) = (at + line.len(), line.trim_start().strip_prefix('#').filter(|_| !continues));
        let word = directive.and_then(|rest| words(rest).next()).map_or("", |(_, word)| word);
        if (word.starts_with("el") || word == "endif")
            && let Some([start, branch, from]) = open.pop()
        {
            if compiled.map_or(start != branch, |lines| lines.range(from..number).next().is_none()) {
                blank(&mut bytes[branch..at]);
            }
            if word == "endif" { conditionals.push(start..end) } else { open.push([start, at, number]) }
        }
        open.extend(word.starts_with("if").then_some([at, at, number]));
        if continues || (directive.is_some() && word != "include") {
            // A comment that begins here may end on a later line.
            let comment = line.rfind("/*").filter(|&start| !line[start..].contains("*/"));
            blank(&mut bytes[at..comment.map_or(end, |start| at + start)]);
            continues = line.trim_end().ends_with('\\');
        }
        at = end;
    }
    let text = String::from_utf8(bytes).expect("whole characters were blanked");
    (without_decorations(&text, macros), conditionals)
}

fn without_decorations(text: &str, macros: &Macros) -> String {
    let mut bytes = text.as_bytes().to_vec();
    for (start, name) in words(text) {
        let Some(stand_in) = macros.stand_in(name, DEEPEST) else { continue };
        let mut end = start + name.len();
        if macros.0[name].has_parameters {
            let Some(length) = parenthesized(&text[end..]) else { continue };
            end += length;
        }
        let is_statement = text[end..].starts_with(';') && text[..start].trim_end().ends_with([';', '{', '}']);
        if !is_statement && stand_in.len() <= end - start {
            blank(&mut bytes[start..end]);
            bytes[start..][..stand_in.len()].copy_from_slice(stand_in.as_bytes());
        }
    }
    String::from_utf8(bytes).expect("whole characters were blanked")
}

/// The length of the parentheses that a text begins with.
fn parenthesized(text: &str) -> Option<usize> {
    let mut depth = 0;
    let closes = |byte: u8| {
        depth += i32::from(byte == b'(') - i32::from(byte == b')');
        byte == b')' && depth == 0
    };
    text.trim_start().starts_with('(').then(|| text.bytes().position(closes)).flatten().map(|at| at + 1)
}

fn blank(bytes: &mut [u8]) {
    bytes.iter_mut().filter(|byte| !matches!(byte, b'\n' | b'\r')).for_each(|byte| *byte = b' ');
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_compiled_and_no_decoration_is_left() {
        let output = "# 1 \"/usr/include/a.h\" 3\n#define int\n# 1 \"\\303\\244.c\"\n#define API __attribute__((x))\n\
                      #define BY(m) API\n#define TRY try\n# 7 \"\\303\\244.c\"\nint f() {\n";
        let unit = Preprocessed::parse(output);
        let text = "\n\n\n#if A\nlong f() {\n#else\nAPI int f() BY(a(b)) { TRY {\n#endif\n";
        let (plain, conditionals) = plain(text, Some(&unit.lines["ä.c"]), &unit.macros);
        assert_eq!(plain.split_whitespace().collect::<Vec<_>>().join(" "), "int f() { try {");
        assert_eq!((plain.len(), conditionals.first(), unit.files().count()), (text.len(), Some(&(3..text.len())), 1));
    }
}
