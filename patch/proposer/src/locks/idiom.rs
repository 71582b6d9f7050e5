//! Finds the statements with which a project locks and unlocks a mutex, so that a patch can copy them. They are recognized from the
//! compiler's information, not from their text.

use std::ops::Range;

use crate::evidence::code::Code;
use crate::evidence::effects::Effects;
use crate::evidence::observed::Acquisition;
use crate::evidence::statements::span;
use crate::facts::{MUTEXES, Shape, Type};
use crate::syntax::declarations::Variable;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::{has_word, is_word};

/// The statements that take and release one mutex.
#[derive(Clone, PartialEq)]
pub(crate) struct Idiom {
    pub(crate) lock: String,
    /// `None` for a guard, which releases at the end of its scope.
    pub(crate) unlock: Option<String>,
    /// The expression in them that names the mutex; empty if a macro or function hides it.
    pub(crate) mutex: String,
}

/// What a statement does to a mutex.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operation {
    Guard,
    Lock,
    Unlock,
}

impl Idiom {
    /// The usual one for a mutex of a standard type, by that type's name without its scope.
    pub(crate) fn standard(type_name: &str, mutex: &str) -> Option<Self> {
        let calls = |prefix: &str| (format!("{prefix}_lock(&{mutex});"), Some(format!("{prefix}_unlock(&{mutex});")));
        let (lock, unlock) = match type_name {
            "pthread_mutex_t" => calls("pthread_mutex"),
            "mtx_t" => calls("mtx"),
            "pthread_spinlock_t" => calls("pthread_spin"),
            "pthread_rwlock_t" => (format!("pthread_rwlock_wrlock(&{mutex});"), calls("pthread_rwlock").1),
            _ if MUTEXES.contains(&type_name) => (format!("std::lock_guard<std::{type_name}> lock({mutex});"), None),
            _ => return None,
        };
        Some(Self { lock, unlock, mutex: mutex.to_owned() })
    }

    /// That of an acquisition, as the frame at `depth` writes it; with the statement.
    pub(crate) fn observed<'a>(code: &Code<'a>, acquisition: &Acquisition, depth: usize) -> Option<(Self, Item<'a>)> {
        let point = *acquisition.stack.get(depth)?;
        let statement = statement_at(code.token(point)?)?;
        let statement = guard_named(code, statement).map_or(statement, |guard| guard.declaration);
        let mutex = operand(statement).to_owned();
        let releases = acquisition.releases.iter().filter_map(|stack| stack.get(depth).filter(|release| release.0 == point.0));
        let releases: Vec<Item<'a>> = releases.filter_map(|&release| code.token(release)).collect();
        let unlock = match statement.is("declaration") || releases.iter().any(|token| token.is("}")) {
            true => None,
            false => Some(as_statement(releases.into_iter().filter_map(statement_at).find(|other| operand(*other) == mutex)?)),
        };
        Some((Self { lock: as_statement(statement), unlock, mutex }, statement))
    }

    /// The same for another expression.
    pub(crate) fn naming(&self, mutex: &str) -> Self {
        let renamed = |text: &str| {
            let is_whole = |&at: &usize| !text[..at].ends_with(is_word) && !text[at + self.mutex.len()..].starts_with(is_word);
            let at = text.rmatch_indices(&self.mutex).map(|(at, _)| at).find(is_whole).filter(|_| !self.mutex.is_empty());
            at.map_or_else(|| text.to_owned(), |at| format!("{}{mutex}{}", &text[..at], &text[at + self.mutex.len()..]))
        };
        Self { lock: renamed(&self.lock), unlock: self.unlock.as_deref().map(renamed), mutex: mutex.to_owned() }
    }

    /// For calls of the object's own methods: the same on the object that a prefix such as `queue->` names.
    pub(crate) fn called_on(&self, prefix: &str) -> Self {
        let object = prefix.trim_end_matches("->").trim_end_matches('.');
        if matches!(object, "" | "this") {
            return self.clone();
        }
        let called = |text: &str| format!("{prefix}{}", text.trim_start_matches("this->"));
        Self { lock: called(&self.lock), unlock: self.unlock.as_deref().map(called), mutex: object.to_owned() }
    }

    /// The idiom of a statement that takes a mutex, with the unlock that follows it.
    pub(crate) fn of<'a>(code: &Code<'a>, lock: Item<'a>) -> Option<Self> {
        let mutex = operand(lock);
        let is_unlock =
            |item: &Item<'a>| item.start() > lock.start() && operand(*item) == mutex && operation(code, *item) == Some(Operation::Unlock);
        let unlock = match operation(code, lock)? {
            Operation::Guard => None,
            Operation::Lock => Some(lock.function()?.descendants().into_iter().find(is_unlock)?.text().to_owned()),
            Operation::Unlock => return None,
        };
        Some(Self { lock: lock.text().to_owned(), unlock, mutex: mutex.to_owned() })
    }

    /// What a statement does to this mutex.
    pub(crate) fn operation<'a>(&self, code: &Code<'a>, statement: Item<'a>) -> Option<Operation> {
        match statement.text() {
            _ if !matches!(statement.kind(), "declaration" | "expression_statement") => None,
            text if text == self.lock => Some(if self.unlock.is_some() { Operation::Lock } else { Operation::Guard }),
            text if Some(text) == self.unlock.as_deref() => Some(Operation::Unlock),
            _ => {
                let named = mutex_of(code, statement);
                (!named.is_empty() && unqualified(named) == unqualified(&self.mutex)).then(|| operation(code, statement))?
            }
        }
    }

    /// Whether the last operation on the way to a statement of its function took the mutex.
    pub(crate) fn is_held_before<'a>(&self, code: &Code<'a>, statement: Item<'a>) -> bool {
        self.last_takes(code, statement, |item| item)
    }

    /// The same, where an operation may be all that an `if` does. That is how a mutex is taken that only some objects use.
    pub(crate) fn may_be_held_before<'a>(&self, code: &Code<'a>, statement: Item<'a>) -> bool {
        self.last_takes(code, statement, |item| {
            let branch = item.field("consequence").filter(|_| item.is("if_statement") && item.field("alternative").is_none());
            let only = |block: Item<'a>| block.children().pop().filter(|_| block.is("compound_statement") && block.children().len() == 1);
            branch.map_or(item, |branch| only(branch).unwrap_or(branch))
        })
    }

    fn last_takes<'a>(&self, code: &Code<'a>, statement: Item<'a>, inner: impl Fn(Item<'a>) -> Item<'a>) -> bool {
        let scopes = statement.ancestors().take_while(|item| Some(*item) != statement.function());
        let mut earlier = scopes.flat_map(Item::preceding).filter(|item| !item.is_body());
        let unlabeled = |item: Item<'a>| item.children().pop().filter(|_| item.is("labeled_statement")).unwrap_or(item);
        earlier.find_map(|item| self.operation(code, inner(unlabeled(item)))).is_some_and(|operation| operation != Operation::Unlock)
    }

    pub(crate) fn is_held_after<'a>(&self, code: &Code<'a>, statement: Item<'a>) -> bool {
        self.operation(code, statement).map_or_else(|| self.is_held_before(code, statement), |operation| operation != Operation::Unlock)
    }

    /// Whether a statement is a block that only limits the scope of a guard.
    pub(crate) fn is_guarded_block<'a>(&self, code: &Code<'a>, statement: Item<'a>) -> bool {
        let has_guard = || statement.children().into_iter().any(|item| self.operation(code, item) == Some(Operation::Guard));
        statement.is("compound_statement") && statement.is_statement() && has_guard()
    }
}

/// Whether a statement takes its mutex as a reader.
pub(crate) fn is_shared<'a>(code: &Code<'a>, lock: Item<'a>) -> bool {
    code.effects(lock).has(Effects::SHARES) || declared(lock).any(|own| own.is(&["shared_lock"]))
}

/// Whether a guard's declaration has a type that can unlock early.
pub(crate) fn is_movable(guard: Item<'_>) -> bool {
    declared(guard).any(|own| own.is(&["unique_lock", "shared_lock"]))
}

/// The declaration of a standard guard, with a type that can unlock early.
pub(crate) fn as_movable(guard: &str) -> Option<String> {
    let rest = ["std::lock_guard", "std::scoped_lock", "std::unique_lock"].iter().find_map(|name| guard.strip_prefix(name))?;
    Some(format!("std::unique_lock{rest}"))
}

/// The types of the variables that a statement declares, also through a macro.
fn declared(statement: Item<'_>) -> impl Iterator<Item = &Type> {
    let lambda = statement.descendants().into_iter().find(|item| item.is("lambda_expression")).map_or(usize::MAX, |item| span(item).start);
    statement.file.facts().variables.range(span(statement)).filter(move |(at, _)| **at < lambda).map(|(_, own)| own)
}

/// What a statement does to its [`operand`].
pub(crate) fn operation<'a>(code: &Code<'a>, statement: Item<'a>) -> Option<Operation> {
    if !matches!(statement.kind(), "declaration" | "expression_statement") {
        return None;
    }
    let (effects, text) = (code.effects(statement), statement.text());
    let has_tag = ["defer_lock", "try_to_lock", "adopt_lock"].iter().any(|tag| has_word(text, tag));
    // `Guard (m);` declares a guard of nothing.
    let has_argument = !statement.is("declaration") || guard_name(text).is_some();
    match () {
        () if has_tag || (effects.has(Effects::TRIES) && !effects.has(Effects::ACQUIRES)) => None,
        () if declared(statement).any(|own| code.is_guard(own)) => has_argument.then_some(Operation::Guard),
        () if effects.has(Effects::ACQUIRES) && declared(statement).any(|own| own.shape == Shape::Class) => Some(Operation::Guard),
        () if statement.is("declaration") => None,
        () if effects.has(Effects::ACQUIRES) => Some(Operation::Lock),
        () => effects.has(Effects::RELEASES).then_some(Operation::Unlock),
    }
}

/// Some statements up to the first unlock.
pub(crate) fn until_unlock<'a>(code: &Code<'a>, statements: Vec<Item<'a>>) -> impl Iterator<Item = Item<'a>> {
    statements.into_iter().take_while(move |item| operation(code, *item) != Some(Operation::Unlock))
}

/// The innermost first argument in a statement without its `&`, or else the object whose method it calls.
pub(crate) fn operand(statement: Item<'_>) -> &str {
    &statement.file.text[operand_bytes(statement)]
}

pub(crate) fn operand_bytes(statement: Item<'_>) -> Range<usize> {
    let whole = statement.text().trim_start_matches("(void)").trim_end_matches(';').trim();
    let mut text = whole;
    while let Some(first) = last_brackets(text).map(|open| first_argument(&text[open + 1..text.len() - 1])).filter(|own| !own.is_empty()) {
        text = first.trim_start_matches('&');
    }
    if text.len() == whole.len() {
        let receiver = whole.strip_suffix("()").map(|call| call.trim_end_matches(is_word)).filter(|_| !statement.is("declaration"));
        text = receiver.and_then(|object| object.strip_suffix('.').or(object.strip_suffix("->"))).unwrap_or(&whole[..0]);
    }
    let start = text.as_ptr().addr() - statement.file.text.as_ptr().addr();
    start..start + text.len()
}

/// Where the brackets open that a text ends with.
pub(crate) fn last_brackets(text: &str) -> Option<usize> {
    let mut depth = 0;
    let opens = |byte: u8| {
        depth += i32::from(b")}".contains(&byte)) - i32::from(b"({".contains(&byte));
        depth == 0
    };
    text.ends_with([')', '}']).then(|| text.bytes().rposition(opens))?
}

fn first_argument(list: &str) -> &str {
    let mut depth = 0;
    let ends = |byte: u8| {
        depth += i32::from(b"([{".contains(&byte)) - i32::from(b")]}".contains(&byte));
        byte == b',' && depth == 0
    };
    list[..list.bytes().position(ends).unwrap_or(list.len())].trim()
}

/// The operand of a statement; for a method of a guard, that of the guard.
pub(crate) fn mutex_of<'a>(code: &Code<'a>, statement: Item<'a>) -> &'a str {
    operand(guard_named(code, statement).map_or(statement, |guard| guard.declaration))
}

/// The mutex of a statement, for a message.
pub(crate) fn name(statement: Item<'_>) -> &str {
    Some(operand(statement)).filter(|operand| !operand.is_empty()).unwrap_or(statement.text().trim_end_matches(';'))
}

/// The guard whose `lock` or `unlock` a statement calls.
pub(crate) fn guard_named<'a>(code: &Code<'a>, statement: Item<'a>) -> Option<Variable<'a>> {
    let name = Some(operand(statement)).filter(|name| !name.is_empty() && statement.text().starts_with(&format!("{name}.")))?;
    let local = Variable::in_scope(statement).into_iter().find(|local| local.name.text() == name)?;
    (code.is_guard(local.of_type()) || operation(code, local.declaration) == Some(Operation::Guard)).then_some(local)
}

/// The name that a guard's declaration gives it.
pub(crate) fn guard_name(declaration: &str) -> Option<&str> {
    let whole = declaration.trim_end_matches(';').trim_end();
    let head = whole[..whole.find('=').or_else(|| last_brackets(whole))?].trim_end();
    let name = &head[head.trim_end_matches(is_word).len()..];
    head.strip_suffix(name).filter(|rest| !name.is_empty() && rest.ends_with([' ', '\t', '\n', '>', '&'])).map(|_| name)
}

fn unqualified(mutex: &str) -> &str {
    mutex.rsplit("::").next().unwrap_or(mutex).trim_start_matches("this->")
}

/// The guard's declaration or the call that a token is part of.
pub(crate) fn statement_at(token: Item<'_>) -> Option<Item<'_>> {
    let call = token.ancestors().find(|item| matches!(item.kind(), "call_expression" | "declaration" | "expression_statement"))?;
    let whole = call.enclosing("declaration").filter(|whole| whole.text().starts_with("auto"));
    let parent = call.ancestors().skip(1).find(|parent| !parent.is("cast_expression"));
    Some(whole.or(parent.filter(|parent| parent.is("expression_statement"))).unwrap_or(call))
}

fn as_statement(item: Item<'_>) -> String {
    format!("{};", item.text().trim_end_matches(';'))
}
