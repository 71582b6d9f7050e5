//! The rules of the house, as tests: module docs, file length, where `unsafe` may stand, the star of crates.
//!
//! Each rule names the files that break it. Not here: what rustfmt and clippy check.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Longest source file without a reason at its head. Tests and tables excepted.
const MOST_LINES: usize = 500;
/// Most Rust files in one folder below `src`.
const MOST_FILES: usize = 25;
/// Most lines of Rust that each crate has outside its test files. These only go down: new code pays by removing other code.
const SIZES: &[(&str, usize)] = &[
    ("benchmarks", 12_200),
    ("capture", 6_000),
    ("cli", 5_500),
    ("driver", 41_300),
    ("enforce/monitors", 800),
    ("enforce/properties", 1_550),
    ("explore/explorer", 17_850),
    ("explore/predictor", 2_500),
    ("explore/sandbox", 3_350),
    ("explore/scenarios", 5_350),
    ("explore/traffic", 1_550),
    ("inference", 27_220),
    ("model", 10_600),
    ("passes", 12_650),
    ("passes/clang", 1_300),
    ("passes/plugin", 50),
    ("patch/judge", 6_400),
    ("patch/judge/outline", 350),
    ("patch/proposer", 9_200),
    ("profiler", 2_000),
    ("report", 2_000),
    ("runtime-rt/archives", 300),
    ("runtime-rt/gate", 30_800),
    ("runtime-rt/lock", 11_250),
    ("runtime-rt/monitor", 1_250),
    ("runtime-rt/record", 9_350),
    ("runtime-rt/rust", 250),
];
/// A size is lowered once its crate is so far below it.
const SLACK: usize = 300;

fn workspace() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn manifest(folder: &str) -> toml::Table {
    fs::read_to_string(workspace().join(folder).join("Cargo.toml")).expect("a manifest").parse().expect("a manifest is TOML")
}

/// The folders of the workspace's crates.
fn members() -> Vec<String> {
    manifest("")["workspace"]["members"].clone().try_into().expect("a list of folders")
}

/// Every Rust file of the workspace, relative to its root, with its text.
pub(crate) fn sources() -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    members().iter().for_each(|member| collect(&workspace().join(member), &mut found));
    assert!(found.len() > 20, "the sources are not where this test looks for them");
    found
}

fn collect(folder: &Path, found: &mut BTreeMap<String, String>) {
    for entry in fs::read_dir(folder).expect("a folder of the workspace") {
        let path = entry.expect("an entry").path();
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        if path.is_dir() {
            if !matches!(name, "target" | "work") {
                collect(&path, found);
            }
        } else if name.ends_with(".rs") {
            let relative = path.strip_prefix(workspace()).expect("a path below the workspace").display().to_string();
            found.insert(relative, fs::read_to_string(&path).expect("a source file"));
        }
    }
}

pub(crate) fn check(rule: &str, broken: &[String]) {
    assert!(broken.is_empty(), "{rule}:\n  {}", broken.join("\n  "));
}

#[test]
fn every_file_opens_with_what_it_is() {
    let broken: Vec<_> = sources().iter().filter(|(_, text)| !text.starts_with("//! ")).map(|(name, _)| name.clone()).collect();
    check("a file opens with `//!`", &broken);
}

#[test]
fn no_file_is_long_without_a_reason() {
    let long = |(name, text): (&String, &String)| {
        let lines = text.split("#[cfg(test)]\nmod tests").next().unwrap_or_default().lines().count();
        let excused = name.contains("/tests/")
            || name.ends_with("/tests.rs")
            || text.lines().take(30).any(|line| line.starts_with("//! Long because"));
        (lines > MOST_LINES && !excused).then(|| format!("{name} ({lines} lines)"))
    };
    let broken: Vec<_> = sources().iter().filter_map(long).collect();
    check("split files of more than 500 lines, or say `//! Long because ..` at the head", &broken);
}

#[test]
fn no_crate_grows() {
    let mut sizes: BTreeMap<String, usize> = members().into_iter().map(|member| (member, 0)).collect();
    for (name, text) in sources().iter().filter(|(name, _)| !name.contains("/tests/") && !name.ends_with("tests.rs")) {
        // Folders sort before those within them, so this is the innermost crate.
        let (_, size) = sizes.iter_mut().rfind(|(member, _)| name.starts_with(&format!("{member}/"))).expect("a crate");
        *size += text.lines().count();
    }
    let most = |member: &str| SIZES.iter().find(|(name, _)| *name == member).map_or(0, |(_, most)| *most);
    sizes.retain(|member, size| !(*size..*size + SLACK).contains(&most(member)));
    let broken = sizes.iter().map(|(member, size)| format!("{member} has {size} lines, and a size of {}", most(member)));
    check("remove code from a crate that is over its size, and lower the size of one that has shrunk", &broken.collect::<Vec<_>>());
}

#[test]
fn no_source_folder_is_crowded() {
    let mut files = BTreeMap::new();
    for name in sources().into_keys().filter(|name| name.contains("/src/")) {
        *files.entry(name.rsplit_once('/').expect("a folder").0.to_owned()).or_insert(0) += 1;
    }
    let crowded = files.iter().filter(|(_, count)| **count > MOST_FILES).map(|(folder, count)| format!("{folder} ({count} files)"));
    check("group the files of a source folder that has more than 25", &crowded.collect::<Vec<_>>());
}

#[test]
fn unsafe_code_stays_where_it_is_allowed() {
    let allowed = ["passes/src/llvm/", "runtime-rt/", "explore/explorer/src/runner/process.rs", "explore/sandbox/src/sys/"];
    let is_unsafe = |line: &str| {
        let code = line.split("//").next().unwrap_or_default();
        ["unsafe {", "unsafe fn", "unsafe impl", "unsafe extern"].iter().any(|word| code.contains(word))
    };
    let broken: Vec<_> = sources()
        .iter()
        .filter(|(name, text)| {
            !name.contains("/tests/") && !allowed.iter().any(|folder| name.starts_with(folder)) && text.lines().any(is_unsafe)
        })
        .map(|(name, _)| name.clone())
        .collect();
    check("unsafe code stands only in the folders that the style names", &broken);
}

#[test]
fn only_one_folder_names_llvm() {
    let broken: Vec<_> = sources()
        .iter()
        .filter(|(name, text)| {
            !name.starts_with("passes/src/llvm/") && !name.contains("tests/") && (text.contains("inkwell::") || text.contains("llvm_sys::"))
        })
        .map(|(name, _)| name.clone())
        .collect();
    check("LLVM is named only in passes/src/llvm", &broken);
}

#[test]
fn only_the_reader_of_old_results_parses_the_gates_sentences() {
    let readers = ["Disposal::read", "Exited::read", "Racing::read"];
    let mut broken = sources();
    broken.retain(|name, text| name.contains("/src/") && readers.iter().any(|reader| text.contains(reader)));
    broken.remove("explore/explorer/src/protocol/sentences.rs").expect("the reader of old results");
    check("match on `explorer::protocol::message::Message`", &Vec::from_iter(broken.into_keys()));
}

#[test]
fn only_the_table_of_evidence_chooses_a_class() {
    let chooses = |text: &str| {
        let code = text.split("#[cfg(test)]\nmod tests").next().unwrap_or_default();
        let mut mentions = ["Class::Repair", "Class::Precaution"].into_iter().flat_map(|class| code.match_indices(class));
        mentions.any(|(at, _)| !["== ", "!= ", "of_class("].iter().any(|asks| code[..at].ends_with(asks)))
    };
    let mut broken = sources();
    broken.retain(|name, text| {
        ["inference/src/", "driver/src/", "passes/src/"].iter().any(|folder| name.starts_with(folder)) && chooses(text)
    });
    broken.remove("inference/src/evidence.rs").expect("the table");
    check("give a lock its evidence, and let `inference::evidence` choose the class", &Vec::from_iter(broken.into_keys()));
}

#[test]
fn the_crates_form_a_star() {
    let allowed = |package: &str| match package {
        "inference" | "patch/proposer" => &["predictor"][..],
        "report" => &["judge", "proposer"],
        "patch/judge" => &["predictor", "outline"],
        "passes" => &["outline"],
        "passes/clang" => &["proposer", "scenarios"],
        "enforce/properties" | "runtime-rt/monitor" => &["monitors"],
        "runtime-rt/gate" => &["explorer", "sandbox", "traffic"],
        "explore/traffic" | "explore/explorer/tests/simulator" => &["explorer"],
        "explore/explorer" => &["sandbox"],
        "passes/plugin" => &["passes"],
        "driver" => &[
            "capture",
            "profiler",
            "inference",
            "sandbox",
            "explorer",
            "predictor",
            "monitors",
            "properties",
            "judge",
            "outline",
            "proposer",
            "scenarios",
            "report",
            "archives",
            "traffic",
        ],
        _ => &[],
    };
    let root = manifest("");
    let shared = root["workspace"]["dependencies"].as_table().expect("a table");
    let is_ours = |name: &str, dependency: &toml::Value| shared.get(name).unwrap_or(dependency).get("path").is_some();
    let mut broken = Vec::new();
    for package in members().iter().filter(|package| !matches!(package.as_str(), "cli" | "benchmarks")) {
        let dependencies = manifest(package).get("dependencies").and_then(toml::Value::as_table).cloned().unwrap_or_default();
        for (other, _) in dependencies.iter().filter(|(name, dependency)| *name != "model" && is_ours(name, dependency)) {
            broken.extend((!allowed(package).contains(&other.as_str())).then(|| format!("{package} depends on {other}")));
        }
    }
    check("a crate depends only on model and on the crates listed for it", &broken);
}

#[test]
fn no_work_is_left_unsaid() {
    // Spelled so that this file does not find itself.
    let marks = [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("todo", "!("), concat!("unimplemented", "!("), concat!("#[ig", "nore")];
    let broken: Vec<_> = sources()
        .iter()
        .flat_map(|(name, text)| {
            text.lines()
                .enumerate()
                .filter(|(_, line)| marks.iter().any(|mark| line.contains(mark)))
                .map(move |(n, _)| format!("{name}:{}", n + 1))
        })
        .collect();
    check("what does not work yet says so to its user, not in a note", &broken);
}

#[test]
fn no_test_file_is_left_out_of_its_executable() {
    let sources = sources();
    let is_left_out = |name: &&String| {
        let Some((package, path)) = name.split_once("/tests/") else { return false };
        let module = path.strip_suffix("/mod.rs").or(path.strip_suffix(".rs")).filter(|module| *module != "main" && !module.contains('/'));
        module.zip(sources.get(&format!("{package}/tests/main.rs"))).is_some_and(|(module, main)| !main.contains(&format!("mod {module};")))
    };
    check("`tests/main.rs` declares every file beside it", &sources.keys().filter(is_left_out).cloned().collect::<Vec<_>>());
}
