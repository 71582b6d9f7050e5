//! Stronger memory orders as a patch of single words.
//!
//! An operation's position leads to its call, whose last arguments are the orders. A macro around the call is followed to its definition.

use std::collections::BTreeMap;
use std::ops::Range;

use model::memory::{Operation, Order, OrderSite, Orders};

use crate::bugs::Change;
use crate::input::SourceFile;

/// So many macros are followed.
const DEEPEST: usize = 4;

/// The edits that give each site its orders, or why there are none. `files` are by the compiler's names.
pub fn reworded(files: &BTreeMap<String, SourceFile>, changes: &[(OrderSite, Orders)]) -> Result<Vec<Change>, String> {
    // By path and offset. Several sites share a word in a template or a macro.
    let mut words: BTreeMap<(&str, usize), (&SourceFile, usize, &str, Order)> = BTreeMap::new();
    for (site, to) in changes {
        let missing = || format!("the source does not name the order of the {} at {}", site.operation, site.position);
        let file = files.get(&site.position.file).ok_or_else(missing)?;
        let line: usize = file.text.split_inclusive('\n').take(site.position.line.saturating_sub(1) as usize).map(str::len).sum();
        let call = atomic_call(files, file, line + site.position.column.saturating_sub(1) as usize, site, DEEPEST).ok_or_else(missing)?;
        let orders = [(site.orders.failure, to.failure), (site.orders.order, to.order)];
        for (argument, &(old, new)) in call.arguments.iter().rev().zip(&orders[usize::from(site.operation != Operation::Compare)..]) {
            if old != new {
                let (word, prefix) = order_word(&call, argument.clone(), site).ok_or_else(missing)?;
                let known = &mut words.entry((&call.file.path, word.start)).or_insert((call.file, word.end, prefix, new)).3;
                *known = known.join(new);
            }
        }
    }
    let mut edited: BTreeMap<&str, Change> = BTreeMap::new();
    for (&(path, start), &(file, end, prefix, order)) in words.iter().rev() {
        let change = edited.entry(path).or_insert_with(|| Change { path: path.to_owned(), old: file.text.clone(), new: file.text.clone() });
        let word = if prefix == "__ATOMIC_" { order.word().to_uppercase() } else { order.word().to_owned() };
        change.new.replace_range(start..end, &format!("{prefix}{word}"));
    }
    Ok(edited.into_values().collect())
}

struct Call<'a> {
    file: &'a SourceFile,
    name: &'a str,
    /// Without the blanks around them.
    arguments: Vec<Range<usize>>,
}

fn is_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// The call of an atomic operation that begins at an offset, or that the macro there makes.
fn atomic_call<'a>(
    files: &'a BTreeMap<String, SourceFile>,
    file: &'a SourceFile,
    at: usize,
    site: &OrderSite,
    depth: usize,
) -> Option<Call<'a>> {
    let call = call_at(file, at)?;
    let definition = files.values().find_map(|file| Some((file, macro_body(&file.text, call.name)?)));
    let Some((file, body)) = definition else { return is_atomic(call.name, site).then_some(call) };
    let text = &file.text[body.clone()];
    let starts = text.char_indices().filter(|&(at, letter)| is_letter(letter) && !text[..at].ends_with(is_letter));
    let mut inner = starts.filter_map(|(at, _)| atomic_call(files, file, body.start + at, site, depth.checked_sub(1)?));
    let first = inner.next()?;
    let is_only = inner.all(|other| other.arguments == first.arguments);
    // An order that is no word of the macro is one of its parameters.
    let is_named = first.arguments.last().is_some_and(|last| prefix_of(&first.file.text[last.clone()]).is_some());
    match (is_only, is_named) {
        (true, true) => Some(first),
        (true, false) if !call.arguments.is_empty() => Some(Call { name: first.name, ..call }),
        _ => None,
    }
}

/// Whether a function of this name can be the operation of a site.
fn is_atomic(name: &str, site: &OrderSite) -> bool {
    let verbs: &[&str] = match site.operation {
        Operation::Load => &["load", "test"],
        Operation::Store => &["store", "clear"],
        Operation::Update => &["fetch", "exchange", "test_and_set"],
        Operation::Compare => &["compare_exchange"],
        Operation::Fence => &["thread_fence"],
    };
    verbs.iter().any(|verb| name.contains(verb)) && (site.is_call || name.contains("atomic_"))
}

/// The call whose name, with its namespaces, begins at an offset.
fn call_at(file: &SourceFile, at: usize) -> Option<Call<'_>> {
    let rest = file.text.get(at..)?;
    let path = &rest[..rest.find(|letter| !is_letter(letter) && letter != ':')?];
    let (name, open) = (path.rsplit(':').next()?, file.text.len() - rest[path.len()..].trim_start().len());
    let (mut arguments, mut start, mut depth) = (Vec::new(), open + 1, 0);
    for (at, letter) in file.text[open..].char_indices().map(|(at, letter)| (open + at, letter)) {
        depth += i32::from("([{".contains(letter)) - i32::from(")]}".contains(letter));
        if (letter == ',' && depth == 1) || (depth == 0 && at > open) {
            let text = file.text[start..at].trim_start_matches(|letter: char| letter.is_whitespace() || letter == '\\');
            arguments.extend((!text.is_empty()).then(|| at - text.len()..at - text.len() + text.trim_end().len()));
            start = at + 1;
        }
        if depth <= 0 {
            break;
        }
    }
    Some(Call { file, name, arguments })
}

/// What follows the name in the definition of a macro.
fn macro_body(text: &str, name: &str) -> Option<Range<usize>> {
    let is_defined = |&at: &usize| {
        let before = text[..at].rsplit('\n').next().unwrap_or_default();
        before.ends_with([' ', '\t']) && before.replace([' ', '\t'], "") == "#define" && !text[at + name.len()..].starts_with(is_letter)
    };
    let start = text.match_indices(name).map(|(at, _)| at).find(is_defined)? + name.len();
    let mut ends = text[start..].match_indices('\n').map(|(at, _)| start + at);
    Some(start..ends.find(|&end| !text[..end].trim_end_matches('\r').ends_with('\\')).unwrap_or(text.len()))
}

/// Where the standard's name of an order begins in an argument, and how it is spelled.
fn prefix_of(argument: &str) -> Option<(usize, &'static str)> {
    ["memory_order_", "memory_order::", "__ATOMIC_"].into_iter().find_map(|prefix| Some((argument.find(prefix)?, prefix)))
}

/// The text to replace in an argument, and what the new word begins with. A name of the project's own gives way to the standard's.
fn order_word(call: &Call<'_>, argument: Range<usize>, site: &OrderSite) -> Option<(Range<usize>, &'static str)> {
    let text = &call.file.text[argument.clone()];
    if let Some((at, prefix)) = prefix_of(text) {
        let start = argument.start + at;
        return Some((
            start..start + prefix.len() + text[at + prefix.len()..].chars().take_while(|&letter| is_letter(letter)).count(),
            prefix,
        ));
    }
    let prefix = match () {
        () if site.is_call => "std::memory_order_",
        () if call.name.starts_with("__") => "__ATOMIC_",
        () => "memory_order_",
    };
    text.chars().all(|letter| is_letter(letter) || letter == ':').then_some((argument, prefix))
}

#[cfg(test)]
mod tests {
    use model::ids::{FunctionKey, SiteKey};
    use model::site::Position;

    use super::*;

    /// `@` marks the position of a relaxed operation in the last line, which is to become `seq_cst`. An upper-case file name stands for C++.
    fn check(name: &str, operation: Operation, marked: &str, expected: Option<&str>) {
        let (before, _) = marked.split_once('@').expect("a mark");
        let [line, column] =
            [before.split('\n').count(), before.rsplit('\n').next().map_or(0, str::len) + 1].map(|n| u32::try_from(n).expect("small"));
        let position = Position { file: name.into(), line, column, function: "f".into() };
        let site = OrderSite {
            function: FunctionKey(0),
            site: SiteKey(0),
            operation,
            orders: Orders::single(Order::Relaxed),
            is_call: name == "C",
            position,
        };
        let files = [(name.to_owned(), SourceFile { path: "/a".into(), text: marked.replace('@', "") })].into();
        let edited = reworded(&files, &[(site, Orders::single(Order::SeqCst))]).ok().map(|mut changes| changes.remove(0).new);
        assert_eq!(edited.as_deref(), expected);
    }

    #[test]
    fn the_word_of_the_call_is_replaced_in_its_own_spelling() {
        use Operation::{Compare, Fence, Load, Store};
        check("c", Store, "@__atomic_store_n(p, f(a, b),\n __ATOMIC_RELAXED);", Some("__atomic_store_n(p, f(a, b),\n __ATOMIC_SEQ_CST);"));
        check("C", Store, "x.@store(y.load(R), std::memory_order::relaxed);", Some("x.store(y.load(R), std::memory_order::seq_cst);"));
        check("C", Fence, "@std::atomic_thread_fence(weak);", Some("std::atomic_thread_fence(std::memory_order_seq_cst);"));
        check("c", Load, "n = @atomic_load_explicit(&x, LOAD);", Some("n = atomic_load_explicit(&x, memory_order_seq_cst);"));
        let swap = "x.compare_exchange_weak(a, b, memory_order_seq_cst, memory_order_seq_cst);";
        check("C", Compare, &swap.replace("seq_cst", "relaxed").replace('.', ".@"), Some(swap));
    }

    #[test]
    fn a_macro_is_edited_where_it_names_the_order() {
        let own = "#define GET(x) \\\n (1 + __atomic_load_n(&(x), __ATOMIC_SEQ_CST))\nGET(a);";
        check("c", Operation::Load, &own.replace("SEQ_CST", "RELAXED").replace("\nGET", "\n@GET"), Some(own));
        let passed = "#define GET(x, o) atomic_load_explicit(x, o)\nGET(a, memory_order_seq_cst);";
        check("c", Operation::Load, &passed.replace("seq_cst", "relaxed").replace("\nGET", "\n@GET"), Some(passed));
        check("c", Operation::Load, "@unknown(a, b);", None);
    }
}
