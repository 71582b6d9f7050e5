//! Cuts the statements that make an object out of a test: its declaration, its first calls, and the backward slice of both.
//!
//! The slice goes by names and ignores control flow, so each result is only a guess. The compiler and the calibration choose among them.
//! Code of the test itself is never copied: its callbacks and mocks need not be thread-safe.

use std::collections::BTreeSet;
use std::path::Path;

use super::tokens::{Token, expanded};
use crate::declarations::{Client, Effect, Language, MODULE, Shape, Statement, Type};

/// So many set-ups of one type are tried, so many of one variable, and each has at most so many statements.
const MOST_SET_UPS: usize = 9;
const MOST_LENGTHS: usize = 3;
const MOST_STATEMENTS: usize = 16;
/// The names that generated code uses beside a set-up, without their final digits.
const TAKEN: [&str; 9] = ["object", "x", "y", "t", "h", "result", "sequential", "nested", "out"];

/// Statements that make an object. Their variables must live as long as it does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetUp {
    /// The namespaces that they use.
    pub namespaces: Vec<String>,
    /// Each is one line, with its semicolon.
    pub statements: Vec<String>,
    /// The expression that then points to the object.
    pub object: String,
    /// Where the test declares the object, as `FILE:LINE`.
    pub place: String,
    /// The headers that the statements need.
    pub headers: Vec<String>,
    /// The functions that it calls on the object, and that the tests name no more often than they declare an object.
    pub called_once: Vec<String>,
    /// Whether it ends with a call that tests also make later, such as the first `push`.
    pub begins_use: bool,
}

/// A statement with its tokens.
struct Read<'a> {
    statement: &'a Statement,
    tokens: Vec<Token<'a>>,
}

impl<'a> Read<'a> {
    fn names(&self) -> impl Iterator<Item = &'a str> {
        self.tokens.iter().filter_map(|token| if let Token::Name(name) = token { Some(*name) } else { None })
    }

    fn mentions(&self, name: &str) -> bool {
        self.tokens.contains(&Token::Name(name))
    }

    fn declared(&self) -> &'a [(String, Option<Type>)] {
        if let Effect::Declares(declared) = &self.statement.effect { declared } else { &[] }
    }

    fn assigns(&self, name: &str) -> bool {
        self.statement.effect == Effect::Assigns && self.names().next() == Some(name)
    }

    fn callee(&self) -> Option<&'a str> {
        self.statement.callee.as_ref().map(|(name, _)| name.as_str())
    }

    fn is_seen_by(&self, other: &Self) -> bool {
        self.statement.block.as_ref().is_none_or(|block| block.contains(&other.statement.at))
    }

    /// A call may change what it gets by address, and any variable that is no number.
    fn changes(&self, name: &str, of: &Type) -> bool {
        let is_number = matches!(of.shape, Shape::Bool | Shape::Byte | Shape::Integer | Shape::Real | Shape::Enum(_));
        let is_passed =
            !is_number && self.mentions(name) || self.tokens.windows(2).any(|pair| pair == [Token::Other("&"), Token::Name(name)]);
        self.assigns(name) || (is_passed && (self.statement.effect == Effect::Calls || self.callee().is_some()))
    }
}

/// The set-ups of a type with these headers, the shorter of one variable first.
#[must_use]
pub fn set_ups(clients: &[&Client], subject: &Type, headers: &[String], language: Language) -> Vec<SetUp> {
    let read: Vec<Vec<Read<'_>>> = clients.iter().map(|client| read(client)).collect();
    let all = || read.iter().flatten();
    let objects = all().flat_map(Read::declared).filter(|(name, of)| pointer_to(subject, name, of.as_ref()).is_some()).count();
    let is_once = |name: &&str| all().flat_map(|read| &read.tokens).filter(|token| token.text() == *name).count() <= objects;
    let mut found: Vec<SetUp> = Vec::new();
    for (client, read) in clients.iter().zip(&read) {
        for (at, (name, of)) in read.iter().enumerate().flat_map(|(at, own)| own.declared().iter().map(move |declared| (at, declared))) {
            let Some(object) = pointer_to(subject, &renamed(name), of.as_ref()) else { continue };
            // A declaration that C++ does not follow with a call may still run a constructor.
            let is_made = |chosen: &&[usize]| language == Language::Cxx || chosen.iter().any(|at| read[*at].callee().is_some());
            for run in first_uses(read, at, name) {
                for chosen in (1..=run.len()).map(|length| &run[..length]).filter(is_made).take(MOST_LENGTHS) {
                    let Some(slice) = slice(read, chosen, headers) else { continue };
                    let callees = || chosen[1..].iter().filter(|at| !read[**at].assigns(name)).filter_map(|at| read[*at].callee());
                    let needed = slice.iter().flat_map(|at| &read[*at].statement.headers).filter(|header| !headers.contains(header));
                    let set_up = SetUp {
                        namespaces: client.namespaces.iter().filter(|_| language == Language::Cxx).cloned().collect(),
                        statements: written(read, &slice, language),
                        object: object.clone(),
                        place: read[at].statement.place.clone(),
                        headers: needed.cloned().collect(),
                        called_once: callees().filter(is_once).map(str::to_owned).collect(),
                        begins_use: !callees().all(|name| is_once(&name)),
                    };
                    found.extend(found.iter().all(|known| known.statements != set_up.statements).then_some(set_up));
                }
            }
        }
    }
    found.sort_by_key(|set_up| set_up.begins_use);
    found.truncate(MOST_SET_UPS);
    found
}

/// The set-up of a module without an object: the calls of the library with which `main` begins, before it hands out code of its own.
#[must_use]
pub fn of_module(client: &Client, language: Language) -> Option<SetUp> {
    let read = read(client);
    let of_main = (0..read.len()).filter(|at| read[*at].statement.is_in_main);
    let is_parameter = |at: &usize| !read[*at].statement.text.contains(['(', '{']);
    let early = of_main.skip_while(is_parameter).take_while(|at| !read[*at].statement.needs_own_code);
    let chosen: Vec<usize> = early.filter(|at| read[*at].callee().is_some()).take(MOST_LENGTHS).collect();
    let slice = slice(&read, &chosen, &[])?;
    Some(SetUp {
        namespaces: client.namespaces.iter().filter(|_| language == Language::Cxx).cloned().collect(),
        statements: written(&read, &slice, language),
        object: format!("({MODULE} *)malloc(1)"),
        place: read[chosen[0]].statement.place.clone(),
        headers: slice.iter().flat_map(|at| read[*at].statement.headers.clone()).collect(),
        called_once: Vec::new(),
        begins_use: false,
    })
}

fn read(client: &Client) -> Vec<Read<'_>> {
    client.statements.iter().map(|statement| Read { statement, tokens: expanded(&statement.text, &client.macros) }).collect()
}

/// The expression that points to the object in a variable, if it holds one.
fn pointer_to(subject: &Type, name: &str, of: Option<&Type>) -> Option<String> {
    let is_subject = |of: &Type| of.spelling.trim_start_matches("struct ") == subject.spelling.trim_start_matches("struct ");
    match &of?.shape {
        Shape::Pointer { target, .. } if is_subject(target) => Some(name.to_owned()),
        Shape::Owner(target) if is_subject(target) => Some(format!("{name}.get()")),
        _ => is_subject(of?).then(|| format!("&{name}")),
    }
}

/// The declaration of a variable with the assignments and the library's calls that follow in its block. Any function may begin a global.
fn first_uses(read: &[Read<'_>], declaration: usize, name: &str) -> Vec<Vec<usize>> {
    let (own, block) = (&read[declaration], |at: &usize| &read[*at].statement.block);
    let uses: Vec<usize> = (declaration + 1..read.len()).filter(|at| own.is_seen_by(&read[*at]) && read[*at].mentions(name)).collect();
    let mut runs: Vec<&[usize]> = uses.chunk_by(|one, other| block(one) == block(other)).collect();
    if own.statement.block.is_some() {
        runs.truncate(usize::from(uses.first().map(block) == Some(&own.statement.block)));
    }
    runs.sort_by_key(|run| (!read[run[0]].assigns(name), !read[run[0]].statement.is_in_main));
    runs.extend(runs.is_empty().then_some(&[][..]));
    let copied = |run: &[usize]| {
        let before_own_code = run.iter().copied().take_while(|at| !read[*at].statement.needs_own_code);
        [declaration].into_iter().chain(before_own_code.filter(|at| read[*at].assigns(name) || read[*at].callee().is_some())).collect()
    };
    runs.into_iter().map(copied).collect()
}

/// The chosen statements, what they depend on, and the calls before them that set up the library itself. `None` if it cannot be copied.
fn slice(read: &[Read<'_>], chosen: &[usize], headers: &[String]) -> Option<Vec<usize>> {
    let last = *chosen.last()?;
    let seen: Vec<usize> = (0..=last).filter(|at| read[*at].is_seen_by(&read[last])).collect();
    let type_of = |name: &str| seen.iter().rev().flat_map(|at| read[*at].declared()).find(|(own, _)| own == name)?.1.as_ref();
    let (mut needed, mut slice) = (BTreeSet::<&str>::new(), Vec::new());
    for &at in seen.iter().rev() {
        let own = &read[at];
        let declares = own.declared().iter().any(|(name, _)| needed.contains(name.as_str()));
        // The first uses of the object itself are chosen already.
        let is_other = |name: &&&str| read[chosen[0]].declared().iter().all(|(object, _)| object != **name);
        let changes = needed.iter().filter(is_other).any(|name| type_of(name).is_some_and(|of| own.changes(name, of)));
        if chosen.contains(&at) || declares || changes {
            needed.extend(own.names());
            own.declared().iter().for_each(|(name, _)| _ = needed.remove(name.as_str()));
            slice.push(at);
        }
    }
    let is_global = |at: &usize| {
        let is_beside = |(_, header): &(String, String)| headers.iter().any(|own| Path::new(own).parent() == Path::new(header).parent());
        let is_constant = read[*at].names().all(|name| read.iter().flat_map(Read::declared).all(|(declared, _)| declared != name));
        read[*at].statement.effect == Effect::Calls && read[*at].statement.callee.as_ref().is_some_and(is_beside) && is_constant
    };
    slice.extend(seen.iter().filter(|at| is_global(at) && !slice.contains(at)).collect::<Vec<_>>());
    slice.sort_unstable();
    // `main` may do that before it calls the function of the set-up.
    let of_main = (0..read.len()).filter(|at| read[*at].statement.is_in_main && !read[last].statement.is_in_main);
    let early = of_main.take_while(|at| read[*at].statement.effect != Effect::Calls || !read[*at].statement.needs_own_code);
    slice.splice(..0, early.filter(is_global));
    // Generated calls stay inside their folder.
    let is_outside = |token: &Token<'_>| matches!(token, Token::Quoted(text) if text.starts_with("\"/") || text.contains(".."));
    let is_fit = |at: &usize| !read[*at].statement.needs_own_code && !read[*at].tokens.iter().any(is_outside);
    (slice.len() <= MOST_STATEMENTS && slice.iter().all(is_fit)).then_some(slice)
}

fn renamed(name: &str) -> String {
    if TAKEN.contains(&name.trim_end_matches(|letter: char| letter.is_ascii_digit())) { format!("{name}_") } else { name.to_owned() }
}

/// All variables become local, and start as zero.
fn written(read: &[Read<'_>], slice: &[usize], language: Language) -> Vec<String> {
    let declared: BTreeSet<&str> = slice.iter().flat_map(|at| read[*at].declared()).map(|(name, _)| name.as_str()).collect();
    let statement = |at: &usize| {
        let word = |token: &Token<'_>| match token {
            Token::Name(name) if declared.contains(name) => renamed(name),
            _ => token.text().to_owned(),
        };
        let text: String = read[*at].tokens.iter().filter(|token| **token != Token::Name("static")).map(word).collect();
        let is_bare = matches!(read[*at].declared(), [(_, Some(_))]) && !text.contains(['=', '(', '{']);
        let zero = if language == Language::C { " = {0}" } else { "{}" };
        format!("{}{};", text.trim().trim_end_matches(';'), if is_bare { zero } else { "" })
    };
    slice.iter().map(statement).collect()
}
