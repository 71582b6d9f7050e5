//! Executions and time to the first bug, on C++ equivalents of the papers' Java subjects. They are much smaller than the originals.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use model::report::CheckResult;

use crate::child::Child;
use crate::session::bundled;
use crate::table::Table;

/// A program in `benchmarks/equivalents`, and what was published about its original.
#[derive(Clone, Copy, Debug)]
pub struct Subject {
    /// The original's name.
    pub name: &'static str,
    /// Our file, without its extension.
    pub file: &'static str,
    /// The schedules to its bug, or what the paper gives in their place.
    pub published: &'static str,
    /// RV-CAUSAL's schedules for the corrected program.
    pub corrected: Option<u64>,
}

const fn subject(name: &'static str, file: &'static str, published: &'static str, corrected: Option<u64>) -> Subject {
    Subject { name, file, published, corrected }
}

/// From Luo's tables 4.2 and 4.3, PENELOPE's table 1, and AssetFuzzer's section 2.
pub const SUBJECTS: [Subject; 13] = [
    subject("Airline", "airline", "RV-CAUSAL 3, Chess 42", Some(17)),
    subject("Account", "account", "RV-CAUSAL 4, Chess 14", Some(5)),
    subject("Allocation", "allocation", "RV-CAUSAL 2, Chess 15", Some(22)),
    subject("BubbleSort", "bubble_sort", "RV-CAUSAL 9, Chess 166", Some(103)),
    subject("Lang", "lang", "RV-CAUSAL 20, Chess 18", Some(334)),
    subject("Pool", "pool", "RV-CAUSAL 164, Chess 128", None),
    subject("Log4J1", "appenders", "RV-CAUSAL 3, Chess 8", Some(3)),
    subject("Log4J2", "stack_trace", "RV-CAUSAL 5, Chess 29", Some(9)),
    subject("Logger", "logger", "RV-CAUSAL 3, Chess 9", Some(2)),
    subject("figure 4.3", "deep_chain", "Chess 58478", None),
    subject("Vector", "add_all", "PENELOPE predicts 2", None),
    subject("raytracer", "checksum", "PENELOPE predicts 90", None),
    subject("copied Account", "copied_account", "AssetFuzzer only", None),
];
const STRATEGIES: [&str; 8] = ["dfs", "pct", "penelope", "assetfuzzer", "racefuzzer", "atomfuzzer", "passive", "mcr"];
const LIMIT: Duration = Duration::from_secs(180);

/// Explores `app` in a folder.
pub(super) fn check(atomfix: &Path, folder: &Path, options: &[&str], arguments: &[String]) -> Result<CheckResult> {
    let check = Child::new(atomfix, LIMIT).within(folder).args(["check", "./app", "--timeout", "30"]).args(options);
    Ok(check.search(arguments)?.0)
}

/// Builds `app` without the lines that end in `marker`: `// old` for the faulty version, `// new` for the correct one.
pub fn build(atomfix: &Path, folder: &Path, file: &str, marker: &str) -> Result<()> {
    let sources = bundled("equivalents");
    fs::write(folder.join("app.cpp"), crate::changes::without(&fs::read_to_string(sources.join(file).with_extension("cpp"))?, marker))?;
    let compile = Child::new(atomfix, LIMIT).within(folder).args("c++ -g -O1 -pthread -DREQUESTS=0 app.cpp -o app -I".split(' '));
    compile.arg(sources).succeed().map(drop)
}

pub(super) fn table(atomfix: &Path) -> Result<Table> {
    let mut table = Table::new([&["C++ equivalent of"][..], &STRATEGIES, &["Java original", "mcr, corrected", "RV-CAUSAL"]].concat());
    for Subject { name, file, published, corrected } in SUBJECTS {
        let (folder, mut row) = (tempfile::tempdir()?, vec![name.to_owned()]);
        build(atomfix, folder.path(), file, "// old")?;
        for strategy in STRATEGIES {
            let result = check(atomfix, folder.path(), &["--until-failure", "--strategy", strategy], &[])?;
            let first = result.failures.first().and_then(|failure| failure.first);
            row.push(first.map_or_else(|| "not found".to_owned(), |first| format!("{first} ({:.0} ms)", result.seconds * 1e3)));
        }
        build(atomfix, folder.path(), file, "// new")?;
        let all = check(atomfix, folder.path(), &["--strategy", "mcr"], &[])?;
        let all = format!("{}{}", all.schedules, if all.complete && all.failures.is_empty() { "" } else { ", no proof" });
        table.row([row, vec![published.to_owned(), all, corrected.map(|count| count.to_string()).unwrap_or_default()]].concat());
    }
    Ok(table)
}
