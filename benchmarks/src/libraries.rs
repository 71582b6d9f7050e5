//! Four bugs and their corrections on each of six prebuilt libraries, under `atomfix test` with default flags and under ThreadSanitizer.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Result;
use serde_json::Value;

use crate::child::{Child, Finished};
use crate::session::{Environment, Problems, chosen};
use crate::table::Table;

/// The runs of each program under ThreadSanitizer.
const SANITIZED_RUNS: u32 = 10;
const LEAST_RATE: f64 = 100.0;

struct Library {
    name: &'static str,
    /// What follows the compiler.
    build: &'static str,
    /// What is built, and what comes before a case in its arguments. A host's command begins with `$PYTHON`.
    run: [&'static str; 2],
    cases: [&'static str; 4],
}

const PROGRAM: [&str; 2] = ["./app", ""];
const LIBRARIES: [Library; 6] = [
    Library { name: "openmp", build: "openmp.c -fopenmp", run: PROGRAM, cases: ["reduction", "critical", "tasks", "sections"] },
    Library { name: "tbb", build: "tbb.cpp -ltbb", run: PROGRAM, cases: ["loop", "split", "group", "queue"] },
    Library { name: "qt", build: "qt.cpp $(flags Qt6Core)", run: PROGRAM, cases: ["pool", "readers", "wakeup", "events"] },
    Library { name: "glib", build: "glib.c $(flags glib-2.0)", run: PROGRAM, cases: ["pool", "queue", "wakeup", "order"] },
    Library {
        name: "abseil",
        build: "abseil.cpp $(flags absl_synchronization)",
        run: PROGRAM,
        cases: ["upgrade", "await", "notification", "counter"],
    },
    Library {
        name: "cpython",
        build: r#"cpython.c -shared -I"$("$PYTHON" -c 'import sysconfig; print(sysconfig.get_path("include"))')""#,
        run: ["./app.so", r#""$PYTHON" -m pytest -s -k"#],
        cases: ["counter", "section", "cache", "order"],
    },
];

/// The arguments of `libraries`.
#[derive(clap::Args)]
pub struct Options {
    /// A free-threaded Python with pytest
    #[arg(long)]
    python: PathBuf,
    /// Give `atomfix test` this --timeout in place of its default
    #[arg(long)]
    seconds: Option<u32>,
    /// Libraries to take: openmp, tbb, qt, glib, abseil, cpython; all if none is named
    names: Vec<String>,
}

/// How many cases of one build each tool reports, and the lowest number of schedules a second.
struct Reported {
    failures: usize,
    failures_or_races: usize,
    sanitized: usize,
    rate: f64,
}

/// Prints the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let mut table = Table::new(["library", "found of 4", "false of 4", "schedules/s", "ThreadSanitizer found", "false"]);
    let (mut problems, mut found, mut all) = (Vec::new(), 0, 0);
    for library in chosen(&LIBRARIES, &options.names, |library| library.name)? {
        let measure =
            |form| measure(&environment.atomfix, &environment.work.join("libraries").join(library.name).join(form), options, library, form);
        let (name, buggy, fixed) = (library.name, measure("BUGGY")?, measure("FIXED")?);
        table.cells(&[&name, &buggy.failures, &fixed.failures_or_races, &format!("{:.0}", fixed.rate), &buggy.sanitized, &fixed.sanitized]);
        problems.extend((fixed.failures_or_races > 0).then(|| format!("{name}: a corrected program does not pass cleanly")));
        problems.extend((fixed.rate < LEAST_RATE).then(|| format!("{name}: fewer than {LEAST_RATE} schedules a second")));
        (found, all) = (found + buggy.failures, all + library.cases.len());
    }
    println!("{table}");
    problems.extend((10 * found < 9 * all).then(|| format!("only {found} of {all} bugs are found")));
    Ok(problems)
}

/// Builds a library's program with the macro `form` for each tool, and runs its cases.
fn measure(atomfix: &Path, folder: &Path, options: &Options, library: &Library, form: &str) -> Result<Reported> {
    let Library { build, run: [file, command], cases, .. } = library;
    let python = std::path::absolute(&options.python)?;
    let shell = |tool: &str, script: &str| -> Result<Finished> {
        fs::create_dir_all(folder.join(tool))?;
        let child = Child::new("bash", Duration::from_secs(600)).within(&folder.join(tool)).env("ATOMFIX", atomfix).env("PYTHON", &python);
        child.env("SOURCES", concat!(env!("CARGO_MANIFEST_DIR"), "/libraries")).args(["-ec", script]).run()
    };
    let [ours, theirs] = if build.contains(".cpp") { ["c++", "clang++-22"] } else { ["cc", "clang-22"] };
    for (tool, compiler) in [("atomfix", format!(r#""$ATOMFIX" {ours}"#)), ("tsan", format!("{theirs} -fsanitize=thread"))] {
        let prelude = r#"flags() { pkg-config --cflags --libs "$1"; }; cp "$SOURCES"/*.* ."#;
        shell(tool, &format!("{prelude}; {compiler} -w -g -O2 -fPIC -D{form} {build} -o {file}"))?.succeeded()?;
    }
    let timeout = options.seconds.map(|seconds| format!("--timeout {seconds}")).unwrap_or_default();
    let sanitized = match library.name {
        "openmp" => {
            "OMP_NUM_THREADS=4 OMP_TOOL_LIBRARIES=$(llvm-config-22 --libdir)/libarcher.so TSAN_OPTIONS=ignore_noninstrumented_modules=1 ./app"
        }
        "cpython" => "LD_PRELOAD=$(clang-22 -print-file-name=libclang_rt.tsan-x86_64.so)",
        _ => file,
    };
    let mut reported = Reported { failures: 0, failures_or_races: 0, sanitized: 0, rate: f64::INFINITY };
    for case in cases {
        let test =
            format!(r#"rm -rf {case}.json *.atomfix/tests; "$ATOMFIX" test {file} {timeout} --json {case}.json -- {command} {case}"#);
        let end = shell("atomfix", &test)?;
        let report: Value = end.json(&folder.join(format!("atomfix/{case}.json")))?;
        let test = &report["tests"][0];
        reported.failures += usize::from(test["status"] == "failed");
        reported.failures_or_races += usize::from(test["status"] != "passed" || !test["races"][0].is_null());
        reported.rate = reported.rate.min(test["result"]["schedules_per_second"].as_f64().unwrap_or(0.0));
        // A report, a failed check and a hang all count.
        let runs = format!("for _ in $(seq {SANITIZED_RUNS}); do timeout 10 env {sanitized} {command} {case} >{case}.log 2>&1; done");
        reported.sanitized += usize::from(!shell("tsan", &runs)?.status.success());
    }
    Ok(reported)
}
