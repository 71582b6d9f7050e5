//! As much of the lexical syntax of C and C++ as copying a statement needs. Raw strings are not known.

use std::collections::BTreeMap;

/// Macros are expanded through so many levels.
const DEEPEST: u32 = 4;

/// A piece of source text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Token<'a> {
    /// An identifier or a keyword that no `.`, `->` or `::` precedes.
    Name(&'a str),
    /// One that they precede.
    Member(&'a str),
    /// A string or a character, with its quotes.
    Quoted(&'a str),
    /// A number or a punctuator. White space and comments are one space.
    Other(&'a str),
}

impl<'a> Token<'a> {
    pub(super) fn text(self) -> &'a str {
        let (Self::Name(text) | Self::Member(text) | Self::Quoted(text) | Self::Other(text)) = self;
        text
    }
}

pub(super) fn tokens(text: &str) -> Vec<Token<'_>> {
    let is_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let (mut all, mut rest) = (Vec::<Token<'_>>::new(), text);
    while let Some(first) = rest.chars().next() {
        let is_space = first.is_whitespace() || ["//", "/*", "\\\n"].iter().any(|start| rest.starts_with(start));
        let length = match first {
            _ if rest.starts_with("//") => rest.find('\n'),
            _ if rest.starts_with("/*") => rest.find("*/").map(|end| end + 2),
            _ if rest.starts_with("->") || rest.starts_with("::") => Some(2),
            '"' | '\'' => quoted(rest, first),
            _ if first.is_ascii_digit() => rest.find(|letter| !is_word(letter) && letter != '\''),
            _ if is_word(first) => rest.find(|letter| !is_word(letter)),
            _ => Some(first.len_utf8()),
        };
        let own;
        (own, rest) = rest.split_at(length.unwrap_or(rest.len()));
        let before = all.iter().map(|token| token.text()).rfind(|text| *text != " ");
        all.push(match first {
            _ if is_space && all.last() == Some(&Token::Other(" ")) => continue,
            _ if is_space => Token::Other(" "),
            '"' | '\'' => Token::Quoted(own),
            _ if !is_word(first) || first.is_ascii_digit() => Token::Other(own),
            _ if matches!(before, Some("." | "->" | "::")) => Token::Member(own),
            _ => Token::Name(own),
        });
    }
    all
}

fn quoted(text: &str, quote: char) -> Option<usize> {
    let mut is_escaped = false;
    let mut closes = |letter: char| {
        let is_end = letter == quote && !is_escaped;
        is_escaped = letter == '\\' && !is_escaped;
        is_end
    };
    text[1..].find(&mut closes).map(|end| end + 2)
}

/// The tokens of a text after these macros are replaced.
pub(super) fn expanded<'a>(text: &'a str, macros: &'a BTreeMap<String, String>) -> Vec<Token<'a>> {
    let expand = |token| match token {
        Token::Name(name) if let Some(replacement) = macros.get(name) => tokens(replacement.trim()),
        _ => vec![token],
    };
    (0..DEEPEST).fold(tokens(text), |all, _| all.into_iter().flat_map(expand).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_told_from_members_strings_and_comments() {
        let macros = [("N", "M + 1"), ("M", "size")].map(|(name, text)| (name.to_owned(), text.to_owned())).into();
        let all = expanded("f(q -> a, \"b\\\" N\", /* c */ 1'0u, // d\n  N, e::g)", &macros);
        assert_eq!(all.iter().map(|token| token.text()).collect::<String>(), "f(q -> a, \"b\\\" N\", 1'0u, size + 1, e::g)");
        assert_eq!(
            Vec::from_iter(all.into_iter().filter(|token| matches!(token, Token::Name(_)))),
            ["f", "q", "size", "e"].map(Token::Name)
        );
    }
}
