//! Public items that no release has: outside the driver they are hidden, and the driver's types can grow.
//!
//! This reads formatted source text, in which `unreachable_pub` leaves `pub` only on reachable items. An item counts as released if the
//! snapshots of `api` have its name in a line about its crate. Not seen: fields, variants, and what macros declare.

use std::collections::BTreeSet;
use std::fs;

use crate::tidy::{check, sources};

const HIDDEN: &str = "#[doc(hidden)]";
const KINDS: [&str; 10] = ["fn", "struct", "enum", "trait", "type", "static", "mod", "use", "impl", "const"];

struct Item<'t> {
    file: &'t str,
    kind: &'t str,
    /// Its own name, or all words of a `use` or of the head of an `impl`.
    names: Vec<&'t str>,
    /// Those of the modules and the `impl` around it.
    owners: Vec<&'t str>,
    is_public: bool,
    is_hidden: bool,
    can_grow: bool,
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}

fn items<'t>(file: &'t str, text: &'t str) -> Vec<Item<'t>> {
    let lines = Vec::from_iter(text.lines().filter(|line| !line.is_empty()));
    let depth = |line: &str| line.len() - line.trim_start().len();
    let (mut found, mut around) = (Vec::<Item<'t>>::new(), Vec::<(usize, usize)>::new());
    for (n, line) in lines.iter().enumerate().filter(|(_, line)| line.trim_start().starts_with(char::is_alphabetic)) {
        let head = Vec::from_iter(words(line).skip_while(|word| ["pub", "crate", "super"].contains(word)));
        let ([_, kind @ "fn", name, ..] | [kind, name, ..]) = head[..] else { continue };
        if !KINDS.contains(&kind) {
            continue;
        }
        let attributes = Vec::from_iter(lines[..n].iter().rev().map(|line| line.trim()).take_while(|line| line.starts_with(['#', '/'])));
        let body = || lines[n + 1..].iter().take_while(|inner| depth(inner) > depth(line));
        let has_public_fields = || line.contains("(pub ") || body().any(|field| field.trim_start().starts_with("pub "));
        around.retain(|&(outer, _)| outer < depth(line));
        let outer = || around.iter().map(|&(_, index)| &found[index]);
        let item = Item {
            file,
            kind,
            names: match kind {
                "use" => words(line.rsplit("::").next().unwrap_or(line)).chain(body().flat_map(|line| words(line))).collect(),
                "impl" => head,
                _ => vec![name],
            },
            owners: outer().flat_map(|outer| outer.names.iter().copied()).collect(),
            is_public: line.trim_start().starts_with("pub ") && !line.contains('$'),
            is_hidden: attributes.contains(&HIDDEN) || outer().any(|outer| outer.is_hidden),
            can_grow: attributes.contains(&"#[non_exhaustive]") || (kind != "enum" && (kind != "struct" || !has_public_fields())),
        };
        around.push((depth(line), found.len()));
        found.push(item);
    }
    found
}

/// The items of one crate that are neither released nor hidden, be it by a module, a type or a re-export.
fn offered<'i, 't>(items: &'i [Item<'t>], released: &BTreeSet<&str>) -> Vec<&'i Item<'t>> {
    let hiding = items.iter().filter(|item| item.is_hidden && ["mod", "use", "struct", "enum"].contains(&item.kind));
    let hidden: BTreeSet<&str> = hiding.flat_map(|item| item.names.iter().copied()).collect();
    let is_offered = |item: &&Item<'t>| {
        let mut path = words(item.file).skip_while(|word| *word != "src").chain(item.owners.iter().chain(&item.names).copied());
        item.is_public && !item.is_hidden && !["mod", "use"].contains(&item.kind) && !path.any(|name| hidden.contains(name))
    };
    items.iter().filter(is_offered).filter(|item| !released.contains(item.names[0])).collect()
}

#[test]
fn only_the_driver_offers_new_items_and_its_new_types_can_grow() {
    let snapshots = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/api")).expect("the snapshots");
    let snapshots: String = snapshots.map(|entry| fs::read_to_string(entry.expect("an entry").path()).expect("a snapshot")).collect();
    let (sources, mut broken) = (sources(), Vec::new());
    for folder in sources.keys().filter_map(|file| file.strip_suffix("/src/lib.rs")) {
        // The interface of a runtime is the hook ABI.
        if folder.starts_with("runtime-rt/") && folder != "runtime-rt/archives" {
            continue;
        }
        let (path, root) = (format!("{}::", folder.rsplit('/').next().expect("a name")), format!("{folder}/src/"));
        let released = snapshots.lines().filter(|line| line.contains(&path)).flat_map(words).collect();
        let all = Vec::from_iter(sources.iter().filter(|(file, _)| file.starts_with(&root)).flat_map(|(file, text)| items(file, text)));
        let wrong = offered(&all, &released).into_iter().filter(|item| folder != "driver" || !item.can_grow);
        broken.extend(wrong.map(|item| format!("{}: {} {}", item.file, item.kind, item.names[0])));
    }
    check("a new public type of the driver is `#[non_exhaustive]`, and a new public item elsewhere is `#[doc(hidden)]`", &broken);
}

#[test]
fn new_items_are_told_from_released_and_hidden_ones() {
    let text = "pub struct Old;\nimpl Old {\n    pub const fn added() {}\n    pub(crate) fn inner() {}\n}
#[doc(hidden)]\n#[derive(Clone)]\npub struct Secret;\nimpl Secret {\n    pub fn method() {}\n}
pub struct Closed {\n    pub field: u8,\n}\n#[non_exhaustive]\npub enum Open {}\n";
    let all = items("one/src/lib.rs", text);
    let found = Vec::from_iter(offered(&all, &["Old"].into()).into_iter().map(|item| (item.names[0], item.can_grow)));
    assert_eq!(found, [("added", true), ("Closed", false), ("Open", true)]);
}
