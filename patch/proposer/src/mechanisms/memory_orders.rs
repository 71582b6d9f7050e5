//! Strengthens memory orders in the source by replacing only their names, such as `memory_order_relaxed` by `memory_order_acquire`.
//!
//! The orders are the last arguments of the call at the atomic operation's source position. If a macro makes the call, it is followed to
//! its definition. If the order is a parameter of the enclosing function, the callers' arguments are edited.
//!
//! invariant: in Rust, where no judge reads the result, an edit only replaces the name of an order by that of one at least as strong.

use std::collections::BTreeMap;
use std::ops::Range;

use model::memory::{Operation, Order, OrderSite, Orders};
use model::rust;

use crate::change::{Change, SourceFile, decode, encode};

/// So many macros or callers are followed.
const DEEPEST: usize = 4;

/// The edits that give each site its orders, or why there are none. `files` are by the compiler's names.
pub fn reworded(files: &BTreeMap<String, SourceFile>, changes: &[(OrderSite, Orders)]) -> Result<Vec<Change>, String> {
    // By path and offset. Several sites share a word in a template or a macro.
    let mut words: BTreeMap<(&str, usize), (Word<'_>, Order)> = BTreeMap::new();
    for (site, to) in changes {
        let missing = || format!("the source does not name the order of the {} at {}", site.operation, site.position);
        let file = files.get(&site.position.file).ok_or_else(missing)?;
        let line: usize = file.text.split_inclusive('\n').take(site.position.line.saturating_sub(1) as usize).map(str::len).sum();
        // A column counts the bytes of the file on disk.
        let before = decode(encode(&file.text[line..]).get(..site.position.column.saturating_sub(1) as usize).ok_or_else(missing)?);
        let call = atomic_call(files, file, line + before.len(), site, DEEPEST).ok_or_else(missing)?;
        let orders = [(site.orders.failure, to.failure), (site.orders.order, to.order)];
        for (argument, &(old, new)) in call.arguments.iter().rev().zip(&orders[usize::from(site.operation != Operation::Compare)..]) {
            if old != new {
                let found = match parameter(call.file, argument.clone()) {
                    _ if rust::is_source(&file.path) => rust_word(file, argument.clone()).into_iter().collect(),
                    Some(parameter) => passed(files, parameter, old, DEEPEST),
                    None => order_word(&call, argument.clone(), site).into_iter().collect(),
                };
                if found.is_empty() {
                    return Err(missing());
                }
                for word in found {
                    let known = &mut words.entry((&word.file.path, word.bytes.start)).or_insert((word, new)).1;
                    *known = known.join(new);
                }
            }
        }
    }
    let mut edited: BTreeMap<&str, Change> = BTreeMap::new();
    for ((path, _), (Word { file, bytes, prefix }, order)) in words.into_iter().rev() {
        let change = edited.entry(path).or_insert_with(|| Change { path: path.to_owned(), old: file.text.clone(), new: file.text.clone() });
        let word = match prefix {
            _ if rust::is_source(path) => in_rust(of_rust(&file.text[bytes.clone()]).map_or(Order::SeqCst, |old| old.join(order))),
            "__ATOMIC_" => order.word().to_uppercase(),
            _ => order.word().to_owned(),
        };
        change.new.replace_range(bytes, &format!("{prefix}{word}"));
    }
    Ok(edited.into_values().collect())
}

struct Call<'a> {
    file: &'a SourceFile,
    name: &'a str,
    /// Without the blanks around them.
    arguments: Vec<Range<usize>>,
}

/// Text that names an order.
struct Word<'a> {
    file: &'a SourceFile,
    bytes: Range<usize>,
    /// What the word in its place begins with.
    prefix: &'static str,
}

/// A parameter, by its function's name and its number.
#[derive(Clone, Copy)]
struct Parameter<'a> {
    function: &'a str,
    number: usize,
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
    let is_rust = rust::is_source(&site.position.file);
    let verbs: &[&str] = match site.operation {
        Operation::Load => &["load", "test"],
        Operation::Store => &["store", "clear"],
        Operation::Update => &["fetch", "exchange", "test_and_set", "swap"],
        Operation::Compare => &["compare_exchange"],
        Operation::Fence if is_rust => &["fence"],
        Operation::Fence => &["thread_fence"],
    };
    verbs.iter().any(|verb| name.contains(verb)) && (site.is_call || is_rust || name.contains("atomic_"))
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

/// The standard's name of an order in an argument.
fn standard_word(file: &SourceFile, argument: Range<usize>) -> Option<Word<'_>> {
    let text = &file.text[argument.clone()];
    let (at, prefix) = prefix_of(text)?;
    let (start, length) = (argument.start + at, text[at + prefix.len()..].chars().take_while(|&letter| is_letter(letter)).count());
    Some(Word { file, bytes: start..start + prefix.len() + length, prefix })
}

/// The text to replace in an argument. A name of the project's own gives way to the standard's.
fn order_word<'a>(call: &Call<'a>, argument: Range<usize>, site: &OrderSite) -> Option<Word<'a>> {
    let prefix = match () {
        () if site.is_call => "std::memory_order_",
        () if call.name.starts_with("__") => "__ATOMIC_",
        () => "memory_order_",
    };
    let is_name = call.file.text[argument.clone()].chars().all(|letter| is_letter(letter) || letter == ':');
    standard_word(call.file, argument.clone()).or(is_name.then_some(Word { file: call.file, bytes: argument, prefix }))
}

/// `acq_rel` is `AcqRel`.
fn in_rust(order: Order) -> String {
    order.word().split('_').map(|part| part[..1].to_uppercase() + &part[1..]).collect()
}

/// The order with this name, if there is a stronger one.
fn of_rust(name: &str) -> Option<Order> {
    [Order::Relaxed, Order::Acquire, Order::Release, Order::AcqRel].into_iter().find(|&order| in_rust(order) == name)
}

/// The last part of a path such as `Ordering::Relaxed`. In place of a bare name stands a whole path, unless all orders are imported.
fn rust_word(file: &SourceFile, argument: Range<usize>) -> Option<Word<'_>> {
    let text = &file.text[argument.clone()];
    let name = text.rsplit("::").next().filter(|name| of_rust(name).is_some())?;
    let prefix = if name != text || file.text.contains("Ordering::*") { "" } else { "core::sync::atomic::Ordering::" };
    Some(Word { file, bytes: argument.end - name.len()..argument.end, prefix })
}

/// The parameter of the enclosing function that an argument names.
fn parameter(file: &SourceFile, argument: Range<usize>) -> Option<Parameter<'_>> {
    let (before, name) = (&file.text[..argument.start], &file.text[argument]);
    let declares =
        |text: &str| text.strip_suffix(name).is_some_and(|ty| ty.ends_with(char::is_whitespace) && ty.trim_end().ends_with(is_letter));
    before.rmatch_indices('(').find_map(|(open, _)| {
        let head = call_at(file, before[..open].trim_end().trim_end_matches(is_letter).len())?;
        let number = head.arguments.iter().position(|one| declares(&file.text[one.clone()]))?;
        let rest = before.get(head.arguments.last()?.end..)?;
        let mut depths = rest[rest.find(['{', ';'])?..].chars().scan(0, |depth, letter| {
            *depth += i32::from(letter == '{') - i32::from(letter == '}');
            Some(*depth)
        });
        (!head.name.is_empty() && depths.all(|depth| depth > 0)).then_some(Parameter { function: head.name, number })
    })
}

/// The words with which callers pass this order for a parameter.
fn passed<'a>(
    files: &'a BTreeMap<String, SourceFile>,
    Parameter { function, number }: Parameter<'_>,
    order: Order,
    depth: usize,
) -> Vec<Word<'a>> {
    let mut words = Vec::new();
    for file in files.values() {
        let starts = file.text.match_indices(function).map(|(at, _)| at).filter(|&at| !file.text[..at].ends_with(is_letter));
        let calls = starts.filter_map(|at| call_at(file, at)).filter(|call| call.name == function);
        for argument in calls.filter_map(|call| call.arguments.get(number).cloned()) {
            let is_order = |word: &Word<'_>| file.text[word.bytes.clone()][word.prefix.len()..].eq_ignore_ascii_case(order.word());
            match parameter(file, argument.clone()).filter(|_| depth > 0) {
                Some(outer) => words.extend(passed(files, outer, order, depth - 1)),
                None => words.extend(standard_word(file, argument).filter(is_order)),
            }
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use model::ids::{FunctionKey, SiteKey};
    use model::site::Position;

    use super::*;

    /// `@` marks the position of a relaxed operation in the last line, which is to become `seq_cst`. An upper-case file name stands for C++.
    fn check(name: &str, operation: Operation, marked: &str, expected: Option<&str>) {
        assert_eq!(edited(name, operation, marked, Order::SeqCst).as_deref(), expected);
    }

    fn edited(name: &str, operation: Operation, marked: &str, to: Order) -> Option<String> {
        let (before, _) = marked.split_once('@').expect("a mark");
        let [line, column] = [before.split('\n').count(), before.rsplit('\n').next().map_or(0, |line| encode(line).len()) + 1]
            .map(|n| u32::try_from(n).expect("small"));
        let position = Position { file: name.into(), line, column, function: "f".into() };
        let site = OrderSite {
            function: FunctionKey(0),
            site: SiteKey(0),
            operation,
            orders: Orders::single(Order::Relaxed),
            is_call: name == "C",
            position,
        };
        let files = [(name.to_owned(), SourceFile { path: format!("/{name}"), text: marked.replace('@', "") })].into();
        reworded(&files, &[(site, Orders::single(to))]).ok().map(|mut changes| changes.remove(0).new)
    }

    #[test]
    fn in_rust_an_order_only_gets_stronger_whatever_is_asked_and_nothing_else_changes() {
        let orders = [Order::Relaxed, Order::Acquire, Order::Release, Order::AcqRel, Order::SeqCst];
        let text = |order| format!("x.@swap(*m.lock(), Ordering::{}); y.load(Ordering::Relaxed)", in_rust(order));
        for (old, asked) in orders.into_iter().flat_map(|old| orders[1..].iter().map(move |&asked| (old, asked))) {
            let expected = (old != Order::SeqCst).then(|| text(old.join(asked)).replace('@', ""));
            assert_eq!(edited("a.rs", Operation::Update, &text(old), asked), expected);
        }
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
    fn a_column_counts_bytes_that_are_not_utf8() {
        let own = decode(b"/* Gr\xf6\xdfe */ __atomic_load_n(p, __ATOMIC_SEQ_CST);");
        check("c", Operation::Load, &own.replace("SEQ_CST", "RELAXED").replace("__atomic", "@__atomic"), Some(&own));
    }

    #[test]
    fn in_rust_the_new_word_is_in_scope() {
        check("a.rs", Operation::Update, "x.@swap(f(1, 2), Ordering::Relaxed,\n);", Some("x.swap(f(1, 2), Ordering::SeqCst,\n);"));
        check("a.rs", Operation::Load, "use Ordering::*;\nx.@load(Relaxed)", Some("use Ordering::*;\nx.load(SeqCst)"));
        check("a.rs", Operation::Fence, "@atomic::fence(Acquire)", Some("atomic::fence(core::sync::atomic::Ordering::SeqCst)"));
        check("a.rs", Operation::Load, "fn get(order: Ordering) { x.@load(order) }", None);
    }

    #[test]
    fn a_macro_is_edited_where_it_names_the_order() {
        let own = "#define GET(x) \\\n (1 + __atomic_load_n(&(x), __ATOMIC_SEQ_CST))\nGET(a);";
        check("c", Operation::Load, &own.replace("SEQ_CST", "RELAXED").replace("\nGET", "\n@GET"), Some(own));
        let passed = "#define GET(x, o) atomic_load_explicit(x, o)\nGET(a, memory_order_seq_cst);";
        check("c", Operation::Load, &passed.replace("seq_cst", "relaxed").replace("\nGET", "\n@GET"), Some(passed));
        check("c", Operation::Load, "@unknown(a, b);", None);
    }

    #[test]
    fn a_parameter_is_edited_in_the_callers_that_pass_the_weak_order() {
        let nested = "int get(int *p, int order);\nint outer(int how) { return get(&x, how) + get(&y, __ATOMIC_ACQUIRE); }\n\
                      int main() { return outer(__ATOMIC_SEQ_CST) + forget(0, __ATOMIC_RELAXED); }\n\
                      int get(int *p, int order) { if (p) { f(); } return __atomic_load_n(p, order); }";
        check("c", Operation::Load, &nested.replace("SEQ_CST", "RELAXED").replace("__atomic_load", "@__atomic_load"), Some(nested));
        check("c", Operation::Load, "int get(int order) { return @__atomic_load_n(p, order); }", None);
        let own = "void f(int weak) {}\nint g() { return __atomic_load_n(p, __ATOMIC_SEQ_CST); }";
        check("c", Operation::Load, &own.replace("__ATOMIC_SEQ_CST", "weak").replace("__atomic", "@__atomic"), Some(own));
    }
}
