//! The manual against the product: its examples run and print what they show, and it names the options that exist.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use crate::check::sandbox::Sandbox;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
const COMMANDS: [&str; 13] =
    ["doctor", "test", "check", "api", "replay", "fix", "report", "profile", "infer", "harden", "export", "enforce", "migrate"];

fn page(name: &str) -> String {
    fs::read_to_string(format!("{ROOT}/{name}")).expect(name)
}

/// The fenced blocks of a text, each with its language.
fn blocks(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.split("```").skip(1).step_by(2).map(|block| block.split_once('\n').expect("a line break after the fence"))
}

/// Runs a text's commands in order, beside the files of `docs/examples`. Those that show the bug exit with 1.
///
/// The output in a `console` block may leave lines out. Returns the number of commands.
fn follow(sandbox: &Sandbox, text: &str) -> usize {
    sandbox.shell(&format!("cp -r '{ROOT}'/docs/examples/* .")).good();
    let mut steps: Vec<(&str, &str)> = Vec::new();
    for (language, block) in blocks(text) {
        match language {
            "sh" => steps.extend(block.lines().map(|command| (command, ""))),
            "console" => steps.extend(block[2..].split("\n$ ").map(|step| step.split_once('\n').unwrap_or((step, "")))),
            _ => {}
        }
    }
    for (command, shown) in &steps {
        let finds_bug = matches!(command.split(' ').nth(1), Some("test" | "replay"));
        let said = sandbox.shell(command).has(finds_bug.into(), &[]);
        let mut printed = said.out.lines();
        for line in shown.lines() {
            assert!(printed.any(|own| own.split_whitespace().eq(line.split_whitespace())), "{command}: no `{line}` in:\n{}", said.out);
        }
    }
    steps.len()
}

/// A page before a section, that section, and the rest.
fn around<'t>(text: &'t str, heading: &str) -> [&'t str; 3] {
    let (before, rest) = text.split_once(&format!("\n## {heading}\n")).expect(heading);
    let (section, after) = rest.split_once("\n## ").expect("a later section");
    [before, section, after]
}

#[test]
fn the_readmes_example_prints_what_it_shows() {
    let sandbox = Sandbox::new();
    assert_eq!(follow(&sandbox, &page("README.md")), 6);
    let summary = sandbox.shell("atomfix harden ./account -o account.hard").good().out;
    assert!(summary.matches("from account.c:10 (withdraw)").count() == 1 && summary.lines().count() <= 10, "{summary}");
}

#[test]
fn the_guide_can_be_followed() {
    let guide = page("docs/guide.md");
    // That section needs the reader's own project.
    let [before, _, after] = around(&guide, "Harden a library");
    assert_eq!(follow(&Sandbox::new(), &[before, after].concat()), 10);
}

#[test]
fn the_first_property_is_enforced() {
    let (sandbox, text) = (Sandbox::new(), page("docs/properties.md"));
    let [_, section, _] = around(&text, "A first property");
    sandbox.write("one.prop", blocks(section).next().expect("a property").1);
    assert_eq!(follow(&sandbox, section), 3);
}

fn long_options(text: &str) -> BTreeSet<String> {
    let words = text.split(|letter: char| !letter.is_ascii_lowercase() && letter != '-');
    words.filter(|word| word.strip_prefix("--").is_some_and(|name| name.starts_with(char::is_alphabetic))).map(str::to_owned).collect()
}

#[test]
fn the_manual_names_every_option_and_its_commands_use_no_other() {
    let options = |command: &str| {
        let help = Sandbox::new().shell(&format!("atomfix {command} --help-all")).good().out;
        long_options(&Vec::from_iter(help.lines().filter(|line| line.trim_start().starts_with('-'))).join("\n"))
    };
    let mut commands = BTreeMap::from(COMMANDS.map(|name| (format!("atomfix {name} "), options(name))));
    commands.extend(["test", "replay", "build"].map(|name| (format!("cargo-{name} "), options(&format!("cargo {name}")))));
    let names = fs::read_dir(format!("{ROOT}/docs")).expect("the manual").flatten().map(|file| file.path());
    let pages = names.filter(|path| path.extension().is_some_and(|own| own == "md")).map(|path| fs::read_to_string(path).expect("a page"));
    let manual = pages.chain([page("README.md")]).collect::<String>().replace("cargo atomfix ", "cargo-");
    let (named, mut wrong) = (long_options(&manual), Vec::new());
    for (command, known) in &commands {
        wrong.extend(known.difference(&named).map(|option| format!("{command}{option} is not in the manual")));
        for rest in manual.split(command.as_str()).skip(1) {
            let line = rest.split(['`', '\n', '#', '&', ';', '(', ')']).next().unwrap_or(rest);
            let own = line.split("-- ").next().unwrap_or(line);
            wrong.extend(long_options(own).difference(known).map(|option| format!("{command}has no {option}")));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
