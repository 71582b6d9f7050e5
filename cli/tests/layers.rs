//! Imports go one way: no folder lies in an import cycle, and layered modules keep the order in which they declare their children.
//!
//! An import is any path that starts with `crate::` or `super::`. Unit tests may import anything, and files of one folder may import
//! each other unless it is listed here. Not seen: a call of a method that a higher layer adds to a type of a lower one.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// Modules that declare their children from the bottom layer up, by crate and path.
const LAYERED: &[(&str, &[&str])] = &[
    ("model", &[]),
    ("model", &["code", "external"]),
    ("inference", &[]),
    ("inference", &["place"]),
    ("inference", &["observed"]),
    ("inference", &["regions"]),
    ("inference", &["held"]),
    ("inference", &["uses"]),
    ("inference", &["parties"]),
    ("inference", &["sources"]),
    ("inference", &["sources", "pairs"]),
    ("inference", &["sources", "discipline"]),
    ("inference", &["mechanism"]),
    ("inference", &["locks"]),
    ("inference", &["plan"]),
    ("inference", &["paper"]),
    ("inference", &["schedules"]),
    ("inference", &["load"]),
    ("explore/sandbox", &[]),
    ("explore/sandbox", &["keeper"]),
    ("explore/sandbox", &["supervisor"]),
    ("explore/explorer", &[]),
    ("explore/predictor", &[]),
    ("explore/predictor", &["causal"]),
    ("explore/traffic", &[]),
    ("enforce/monitors", &[]),
    ("enforce/properties", &[]),
    ("runtime-rt/monitor", &[]),
    ("patch/judge", &[]),
    ("patch/judge", &["flow"]),
    ("patch/judge", &["survey"]),
    ("report", &[]),
    ("report", &["events"]),
    ("patch/proposer", &[]),
    ("patch/proposer", &["syntax"]),
    ("patch/proposer", &["evidence"]),
    ("patch/proposer", &["locks"]),
    ("explore/scenarios", &[]),
    ("explore/scenarios", &["calls"]),
    ("explore/scenarios", &["search"]),
    ("explore/scenarios", &["code"]),
    ("driver", &[]),
    ("driver", &["api"]),
    ("driver", &["overlap"]),
    ("driver", &["suite"]),
    ("driver", &["coverage"]),
    ("driver", &["cargo"]),
    ("driver", &["repair"]),
    ("driver", &["profile", "experiments"]),
    ("driver", &["fix"]),
    ("driver", &["fix", "load"]),
    ("driver", &["fix", "patch"]),
    ("driver", &["fix", "patch", "load"]),
    ("driver", &["migrate"]),
    ("cli", &[]),
    ("runtime-rt/record", &[]),
    ("runtime-rt/gate", &[]),
    ("runtime-rt/gate", &["engine"]),
];

/// Folders in which no two files import each other, directly or not, whatever the order of their declarations.
const ACYCLIC: &[(&str, &[&str])] =
    &[("driver", &["check"]), ("driver", &["check", "marking"]), ("driver", &["check", "prediction"]), ("driver", &["profile"])];

/// The entry point of the plugin. It runs the passes, but is unsafe LLVM code and so must lie in their lowest folder.
const PLUGIN: [&str; 2] = ["llvm", "plugin"];

/// The path of a module or an item, without the leading `crate`.
type ItemPath = Vec<String>;

/// The code of each module of a crate.
type Modules = BTreeMap<ItemPath, String>;

fn workspace() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
}

fn modules(package: &str) -> Modules {
    let mut found = Modules::new();
    let mut folders = vec![(workspace().join(package).join("src"), ItemPath::new())];
    while let Some((folder, parent)) = folders.pop() {
        for file in fs::read_dir(folder).expect("a source folder").map(|entry| entry.expect("an entry").path()) {
            let name = file.file_stem().expect("a name").to_string_lossy().into_owned();
            let mut module = parent.clone();
            match name.as_str() {
                "tests" | "bin" => continue,
                "mod" | "lib" | "main" => {}
                _ => module.push(name),
            }
            if file.is_dir() {
                folders.push((file, module));
            } else if file.extension().is_some_and(|extension| extension == "rs") {
                *found.entry(module).or_default() += &code(&fs::read_to_string(file).expect("a source file"));
            }
        }
    }
    found
}

/// A file without its comments and unit tests.
fn code(text: &str) -> String {
    text.lines()
        .take_while(|line| !line.ends_with("mod tests {"))
        .flat_map(|line| [line.split("//").next().unwrap_or(line), "\n"])
        .collect()
}

/// The paths within its crate that a module names.
fn imports(module: &[String], code: &str) -> Vec<ItemPath> {
    let starts = code.match_indices("crate::").chain(code.match_indices("super::")).map(|(at, _)| at);
    let mut found = Vec::new();
    for at in starts.filter(|&at| !code[..at].ends_with("::")) {
        expand(&code[at..], module.to_vec(), &mut found);
    }
    found
}

/// Collects the paths of the tree at the start of `text`, such as `a::{b, c::d}`. Returns the text after it.
fn expand<'a>(text: &'a str, mut path: ItemPath, found: &mut Vec<ItemPath>) -> &'a str {
    let mut text = text.trim_start();
    if text.starts_with('{') {
        while !text.starts_with('}') {
            text = expand(&text[1..], path.clone(), found).trim_start_matches(|c| c != ',' && c != '}');
        }
        return &text[1..];
    }
    let rest = text.trim_start_matches(|c: char| c.is_alphanumeric() || c == '_');
    match &text[..text.len() - rest.len()] {
        "crate" => path.clear(),
        "super" => drop(path.pop()),
        "self" | "" => {}
        name => path.push(name.to_owned()),
    }
    if let Some(rest) = rest.strip_prefix("::") {
        return expand(rest, path, found);
    }
    found.push(path);
    rest
}

/// Which child of `parent` imports which other name of it, each with a module that does so.
fn edges(modules: &Modules, parent: &[String]) -> BTreeMap<(String, String), String> {
    let child = |path: &[String]| path.strip_prefix(parent)?.first().cloned();
    let mut found = BTreeMap::new();
    for (module, code) in modules {
        let Some(from) = child(module) else { continue };
        for to in imports(module, code).iter().filter_map(|path| child(path)).filter(|to| *to != from) {
            found.insert((from.clone(), to), module.join("::"));
        }
    }
    found
}

/// Imports of anything but an earlier child of `parent`. Its re-exports count too, since they hide the layer.
fn upward_imports(modules: &Modules, parent: &[String]) -> Vec<String> {
    let layers: Vec<&str> = modules[parent].lines().filter_map(|line| line.split_once("mod ")?.1.strip_suffix(';')).collect();
    let is_below = |from: &str, to: &str| layers.iter().take_while(|layer| **layer != from).any(|layer| *layer == to);
    let upward = edges(modules, parent).into_iter().filter(|((from, to), _)| !is_below(from, to));
    upward.map(|((_, to), module)| format!("{module} imports {to}")).collect()
}

/// Imports that lead back to a child of `parent` from something that it imports, directly or not.
fn cycles(modules: &Modules, parent: &[String], child: &str) -> Vec<String> {
    let edges = edges(modules, parent);
    let mut reached = BTreeSet::from([child]);
    while let Some((_, to)) = edges.keys().find(|(from, to)| reached.contains(from.as_str()) && !reached.contains(to.as_str())) {
        reached.insert(to);
    }
    let back = edges.iter().filter(|((from, to), _)| to == child && reached.contains(from.as_str()));
    back.map(|(_, module)| format!("{module} imports {child}")).collect()
}

fn folder_cycles(modules: &Modules) -> Vec<String> {
    let folders: BTreeSet<_> = modules.keys().filter_map(|module| module.split_last()?.1.split_last()).collect();
    folders.into_iter().flat_map(|(folder, parent)| cycles(modules, parent, folder)).collect()
}

/// The cycles between the children of `parent`, and their imports of its re-exports, which could hide one.
fn file_cycles(modules: &Modules, parent: &[String]) -> Vec<String> {
    let children: BTreeSet<&String> = modules.keys().filter_map(|module| module.strip_prefix(parent)?.first()).collect();
    let hidden = edges(modules, parent).into_iter().filter(|((_, to), _)| !children.contains(to));
    let hidden = hidden.map(|((_, to), module)| format!("{module} imports the re-export {to}"));
    children.iter().flat_map(|child| cycles(modules, parent, child)).chain(hidden).collect()
}

#[test]
fn no_file_of_a_listed_folder_lies_in_an_import_cycle() {
    for (package, parent) in ACYCLIC {
        let (modules, parent): (_, ItemPath) = (modules(package), parent.iter().map(ToString::to_string).collect());
        assert!(modules.contains_key(&parent), "{package} has no {parent:?}");
        let broken = file_cycles(&modules, &parent);
        assert!(broken.is_empty(), "{package}: move what both sides need to a file that imports neither: {broken:#?}");
    }
}

#[test]
fn a_layer_imports_only_those_declared_before_it() {
    for (package, parent) in LAYERED {
        let parent: ItemPath = parent.iter().map(ToString::to_string).collect();
        let broken = upward_imports(&modules(package), &parent);
        assert!(broken.is_empty(), "{package}: import from a lower layer, by that layer's own path: {broken:#?}");
    }
}

#[test]
fn no_folder_lies_in_an_import_cycle() {
    let manifest: toml::Table = include_str!("../../Cargo.toml").parse().expect("a manifest is TOML");
    let mut broken = Vec::new();
    for package in manifest["workspace"]["members"].as_array().expect("a list").iter().filter_map(toml::Value::as_str) {
        let mut modules = modules(package);
        modules.retain(|module, _| *module != PLUGIN);
        broken.extend(folder_cycles(&modules).iter().map(|import| format!("{package}: {import}")));
    }
    assert!(broken.is_empty(), "these imports close a cycle; move what both sides need to a lower layer: {broken:#?}");
}

#[test]
fn every_form_of_import_is_seen() {
    for (text, expected) in [
        ("use crate::high::Item;", &["low::file imports high"][..]),
        ("use crate::{\n    low::{self, a as b},\n    high::*,\n};", &["low::file imports high"]),
        ("fn f() { super::super::high::g::<u8>() }", &["low::file imports high"]),
        ("use super::high; // crate::high\n#[cfg(test)]\nmod tests {\n    use crate::high;\n}", &[]),
    ] {
        let files = [("", "mod low;\npub mod high;"), ("low file", text), ("high", "use crate::low::file;")];
        let modules = files.map(|(path, text)| (path.split_whitespace().map(String::from).collect(), code(text))).into();
        assert_eq!(upward_imports(&modules, &[]), expected, "{text}");
        assert_eq!(folder_cycles(&modules).len(), expected.len(), "{text}");
        assert_eq!(file_cycles(&modules, &[]).len(), 2 * expected.len(), "{text}");
    }
}
