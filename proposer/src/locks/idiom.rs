//! How a project takes and releases its mutexes, read from its own statements.

use crate::evidence::code::Code;
use crate::evidence::observed::Acquisition;
use crate::syntax::declarations::Variable;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::{is_word, words};

/// Parts of the names that take a lock as a reader, and of those that take it as a writer.
const EXCLUSIVE: [[&str; 2]; 11] = [
    ["shared_lock", "unique_lock"],
    ["lock_shared", "lock"],
    ["rdlock", "wrlock"],
    ["RDLOCK", "WRLOCK"],
    ["Reader", "Writer"],
    ["reader", "writer"],
    ["Read", "Write"],
    ["read", "write"],
    ["READ", "WRITE"],
    ["rlock", "wlock"],
    ["RLOCK", "WLOCK"],
];

/// The statements that take and release one mutex.
#[derive(Clone, PartialEq)]
pub(super) struct Idiom {
    pub(super) lock: String,
    /// `None` for a guard, which releases at the end of its scope.
    pub(super) unlock: Option<String>,
    /// The expression in them that names the mutex; empty if a macro or function hides it.
    pub(super) mutex: String,
}

/// What a statement does to a mutex.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Operation {
    Guard,
    Lock,
    Unlock,
}

impl Idiom {
    /// The usual one for a mutex of a standard type.
    pub(super) fn standard(type_text: &str, mutex: &str) -> Option<Self> {
        let calls = |prefix: &str| (format!("{prefix}_lock(&{mutex});"), Some(format!("{prefix}_unlock(&{mutex});")));
        let (lock, unlock) = match type_text {
            "pthread_mutex_t" => calls("pthread_mutex"),
            "mtx_t" => calls("mtx"),
            _ if type_text.starts_with("std::") && type_text.ends_with("mutex") => {
                (format!("std::lock_guard<{type_text}> lock({mutex});"), None)
            }
            _ => return None,
        };
        Some(Self { lock, unlock, mutex: mutex.to_owned() })
    }

    /// That of an acquisition, as the frame at `depth` writes it; with the statement.
    pub(super) fn observed<'a>(code: &Code<'a>, acquisition: &Acquisition, depth: usize) -> Option<(Self, Item<'a>)> {
        let point = *acquisition.stack.get(depth)?;
        let statement = statement_at(code.token(point)?)?;
        let statement = guard_named(statement).map_or(statement, |guard| guard.declaration);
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
    pub(super) fn naming(&self, mutex: &str) -> Self {
        let renamed = |text: &str| {
            let is_whole = |&at: &usize| !text[..at].ends_with(is_word) && !text[at + self.mutex.len()..].starts_with(is_word);
            let at = text.rmatch_indices(&self.mutex).map(|(at, _)| at).find(is_whole).filter(|_| !self.mutex.is_empty());
            at.map_or_else(|| text.to_owned(), |at| format!("{}{mutex}{}", &text[..at], &text[at + self.mutex.len()..]))
        };
        Self { lock: renamed(&self.lock), unlock: self.unlock.as_deref().map(renamed), mutex: mutex.to_owned() }
    }

    /// The writer's form of a reader's idiom, if its names have a usual counterpart.
    pub(super) fn exclusive(&self) -> Option<Self> {
        let turned = |text: &str| {
            let end = text.rfind(&self.mutex).filter(|&at| at > 0).unwrap_or(text.len());
            EXCLUSIVE.iter().find_map(|[shared, exclusive]| {
                let (at, _) = text[..end].match_indices(shared).find(|(at, _)| !text[..*at].to_lowercase().ends_with("th"))?;
                Some(format!("{}{exclusive}{}", &text[..at], &text[at + shared.len()..]))
            })
        };
        let unlock = self.unlock.as_ref().map(|unlock| turned(unlock).unwrap_or_else(|| unlock.clone()));
        Some(Self { lock: turned(&self.lock)?, unlock, mutex: self.mutex.clone() })
    }

    /// What a statement does to this mutex.
    pub(super) fn operation(&self, statement: Item<'_>) -> Option<Operation> {
        match statement.text() {
            _ if !matches!(statement.kind(), "declaration" | "expression_statement") => None,
            text if text == self.lock => Some(if self.unlock.is_some() { Operation::Lock } else { Operation::Guard }),
            text if Some(text) == self.unlock.as_deref() => Some(Operation::Unlock),
            _ => {
                let named = operand(guard_named(statement).map_or(statement, |guard| guard.declaration));
                operation(statement).filter(|_| !named.is_empty() && unqualified(named) == unqualified(&self.mutex))
            }
        }
    }
}

pub(super) fn is_shared(lock: &str) -> bool {
    ["shared_lock", "lock_shared", "rdlock", "read"].iter().any(|word| lock.to_lowercase().replace("thread", "").contains(word))
}

/// What a statement does to its [`operand`], to judge by the names in it.
pub(super) fn operation(statement: Item<'_>) -> Option<Operation> {
    let (text, mutex) = (statement.text(), operand(statement));
    let at = if text.starts_with(mutex) { 0 } else { text.rfind(mutex)? };
    let rest = format!("{}{}", &text[..at], &text[at + mutex.len()..]).to_lowercase();
    let has = |parts: &[&str]| parts.iter().any(|part| rest.contains(part));
    match statement.kind() {
        _ if has(&["try", "defer", "adopt", "wait", "init", "destroy", "assert"]) => None,
        // `locked = 1;`
        _ if text.contains('=') && !text.contains(['(', '{']) => None,
        "declaration" => has(&["lock", "guard"]).then_some(Operation::Guard),
        "expression_statement" if has(&["unlock", "release", "leave"]) => Some(Operation::Unlock),
        "expression_statement" if has(&["guard", "scoped"]) => Some(Operation::Guard),
        "expression_statement" if has(&["lock", "acquire", "enter"]) => Some(Operation::Lock),
        _ => None,
    }
}

/// The innermost first argument in a statement without its `&`, or else the object whose method it calls.
pub(super) fn operand(statement: Item<'_>) -> &str {
    let whole = statement.text().trim_start_matches("(void)").trim_end_matches(';').trim();
    let mut text = whole;
    while let Some(open) = text.find(['(', '{']).filter(|_| text.ends_with([')', '}']))
        && let Some(first) = text[open + 1..text.len() - 1].split(',').next().map(str::trim).filter(|first| !first.is_empty())
        && first.matches('(').count() == first.matches(')').count()
        && !first.starts_with(')')
    {
        text = first.trim_start_matches('&');
    }
    if text.len() < whole.len() {
        return text;
    }
    let receiver = whole.strip_suffix("()").map(|call| call.trim_end_matches(is_word)).filter(|_| !statement.is("declaration"));
    receiver.and_then(|object| object.strip_suffix('.').or(object.strip_suffix("->"))).unwrap_or_default()
}

/// The mutex of a statement, for a message.
pub(super) fn name(statement: Item<'_>) -> &str {
    Some(operand(statement)).filter(|operand| !operand.is_empty()).unwrap_or(statement.text().trim_end_matches(';'))
}

/// The guard whose `lock` or `unlock` a statement calls.
pub(super) fn guard_named(statement: Item<'_>) -> Option<Variable<'_>> {
    let name = Some(operand(statement)).filter(|name| !name.is_empty() && statement.text().starts_with(&format!("{name}.")))?;
    let local = Variable::in_scope(statement).into_iter().find(|local| local.name.text() == name)?;
    (operation(local.declaration) == Some(Operation::Guard)).then_some(local)
}

/// The name that a guard's declaration gives it.
pub(super) fn guard_name(declaration: &str) -> Option<&str> {
    let head = &declaration[..declaration.find(['(', '{', '='])?];
    words(head).last().filter(|&(at, _)| at > 0).map(|(_, name)| name)
}

fn unqualified(mutex: &str) -> &str {
    mutex.rsplit("::").next().unwrap_or(mutex).trim_start_matches("this->")
}

/// The guard's declaration or the call that a token is part of.
pub(super) fn statement_at(token: Item<'_>) -> Option<Item<'_>> {
    let call = token.ancestors().find(|item| matches!(item.kind(), "call_expression" | "declaration" | "expression_statement"))?;
    let whole = call.ancestors().find(|item| item.is("declaration")).filter(|whole| whole.text().starts_with("auto"));
    let parent = call.ancestors().skip(1).find(|parent| !parent.is("cast_expression"));
    Some(whole.or(parent.filter(|parent| parent.is("expression_statement"))).unwrap_or(call))
}

fn as_statement(item: Item<'_>) -> String {
    format!("{};", item.text().trim_end_matches(';'))
}
