//! Whole projects, built as their users build them and profiled under their own tests: each test must end the same hardened as plain.
//!
//! The tests run in a network namespace that has only the loopback interface, because some of them listen on every address or resolve
//! public names.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Result, bail, ensure};

use crate::session;
use crate::session::{Environment, Problems, chosen, noted};
use crate::source::{Source, debian};
use crate::table::Table;

struct Project {
    name: &'static str,
    package: Source,
    build: &'static str,
    /// The command that runs the tests.
    test: &'static str,
    /// A `sed` script that turns its output into lines `VERDICT NAME`, with `ok` for a pass.
    verdicts: &'static str,
    /// The file to harden.
    product: &'static str,
}

const PROJECTS: [Project; 4] = [
    Project {
        name: "libuv",
        package: debian("libuv1", "1.44.2"),
        build: "cmake -G Ninja -B out -DCMAKE_BUILD_TYPE=RelWithDebInfo; ninja -C out uv_run_tests",
        test: "env UV_RUN_AS_ROOT=1 out/uv_run_tests",
        verdicts: r"s/^ok [0-9]+ - (\w+) # SKIP.*/skipped \1/p; s/^(not|ok)( ok)? [0-9]+ - (\w+).*/\1 \3/p",
        product: "out/libuv.so",
    },
    Project {
        name: "leveldb",
        package: debian("leveldb", "1.23"),
        build: "cmake -G Ninja -B out -DCMAKE_BUILD_TYPE=RelWithDebInfo -DBUILD_SHARED_LIBS=ON; ninja -C out",
        test: "ctest --test-dir out",
        verdicts: r"s/Passed/ok/; s/.* Test +#[0-9]+: (\w+) [.* ]+(\w+).*/\2 \1/p",
        product: "out/libleveldb.so",
    },
    Project {
        name: "xz",
        package: debian("xz-utils", "5.4.1"),
        build: "autoreconf -fi; ./configure; make -j2; make -j2 check TESTS=",
        test: "make check",
        verdicts: r"s/^PASS: /ok /p; s/^(FAIL|SKIP|ERROR): /\1 /p",
        product: "src/liblzma/.libs/liblzma.so",
    },
    Project {
        name: "memcached",
        package: debian("memcached", "1.6.18"),
        build: "./configure --disable-coverage; make -j2 memcached-debug timedrun ACLOCAL=: AUTOCONF=: AUTOMAKE=: AUTOHEADER=:",
        test: "prove -j 8 t",
        verdicts: r"s/^(t\S+) \.+ ?(\w*).*/\2 \1/p",
        product: "memcached-debug",
    },
];

/// Compares the named projects, or all, and prints the table. A test that ends differently is a problem.
pub fn run(environment: &Environment, names: &[String]) -> Result<Problems> {
    let (mut table, mut problems) = (Table::new(["project", "locks", "tests", "pass plain", "pass hardened"]), Vec::new());
    for project in chosen(&PROJECTS, names, |project| project.name)? {
        noted(&mut problems, project.name, compare(environment, project, &mut table));
    }
    print!("{table}");
    Ok(problems)
}

fn compare(environment: &Environment, project: &Project, table: &mut Table) -> Result<()> {
    let folder = environment.work.join(format!("suite-{}", project.name));
    project.package.build(environment, &folder, &format!("export CC=\"$ATOMFIX cc\" CXX=\"$ATOMFIX c++\"\n{}", project.build))?;
    let plain = verdicts(environment, project, &folder, "plain.log")?;
    environment.isolated(&folder, &format!("\"$ATOMFIX\" profile --project . -- {} >profile.log", project.test)).succeed()?;
    let product = folder.join(project.product).canonicalize()?;
    environment.shell(&folder, &format!("\"$ATOMFIX\" harden {} -o hardened >harden.log", project.product)).succeed()?;
    fs::rename(&product, folder.join("plain"))?;
    fs::copy(folder.join("hardened"), &product)?;
    let hardened = verdicts(environment, project, &folder, "hardened.log")?;
    ensure!(fs::read(&product)? == fs::read(folder.join("hardened"))?, "the tests built {} anew", project.product);

    let passed = |verdicts: &BTreeMap<String, String>| verdicts.values().filter(|verdict| *verdict == "ok").count();
    table.cells(&[&project.name, &session::plan(&product)?.locks.len(), &plain.len(), &passed(&plain), &passed(&hardened)]);
    let different: BTreeSet<&String> = plain.keys().chain(hardened.keys()).filter(|&test| plain.get(test) != hardened.get(test)).collect();
    if !different.is_empty() || passed(&plain) == 0 {
        bail!("no test passes, or these end differently: {different:?}; the logs are in {}", folder.display());
    }
    Ok(())
}

/// Runs the tests; the verdict of each by its name.
fn verdicts(environment: &Environment, project: &Project, folder: &Path, log: &str) -> Result<BTreeMap<String, String>> {
    let script = format!("{} >{log} 2>{log}.stderr; sed -En '{}' {log}", project.test, project.verdicts);
    let lines = environment.isolated(folder, &script).succeed()?.stdout;
    Ok(lines.lines().filter_map(|line| line.split_once(' ')).map(|(verdict, test)| (test.to_owned(), verdict.to_owned())).collect())
}
