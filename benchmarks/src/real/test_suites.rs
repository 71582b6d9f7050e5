//! Whole projects, built as their users build them and profiled under their own tests: each test must end the same hardened as plain.
//!
//! The tests run in a network namespace that has only the loopback interface, because some of them listen on every address or resolve
//! public names.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Result, bail};

use super::session::{plan, shell};
use super::{Environment, source};
use crate::child::Child;
use crate::table::Table;

struct Project {
    name: &'static str,
    package: (&'static str, &'static str),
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
        package: ("libuv1", "1.44.2"),
        build: "cmake -G Ninja -B out -DCMAKE_BUILD_TYPE=RelWithDebInfo; ninja -C out uv_run_tests",
        test: "env UV_RUN_AS_ROOT=1 out/uv_run_tests",
        verdicts: r"s/^ok [0-9]+ - (\w+) # SKIP.*/skipped \1/p; s/^(not|ok)( ok)? [0-9]+ - (\w+).*/\1 \3/p",
        product: "out/libuv.so",
    },
    Project {
        name: "leveldb",
        package: ("leveldb", "1.23"),
        build: "cmake -G Ninja -B out -DCMAKE_BUILD_TYPE=RelWithDebInfo -DBUILD_SHARED_LIBS=ON; ninja -C out",
        test: "ctest --test-dir out",
        verdicts: r"s/Passed/ok/; s/.* Test +#[0-9]+: (\w+) [.* ]+(\w+).*/\2 \1/p",
        product: "out/libleveldb.so",
    },
    Project {
        name: "xz",
        package: ("xz-utils", "5.4.1"),
        build: "autoreconf -fi; ./configure; make -j2; make -j2 check TESTS=",
        test: "make check",
        verdicts: r"s/^PASS: /ok /p; s/^(FAIL|SKIP|ERROR): /\1 /p",
        product: "src/liblzma/.libs/liblzma.so",
    },
    Project {
        name: "memcached",
        package: ("memcached", "1.6.18"),
        build: "./configure --disable-coverage; make -j2 memcached-debug timedrun ACLOCAL=: AUTOCONF=: AUTOMAKE=: AUTOHEADER=:",
        test: "prove -j 8 t",
        verdicts: r"s/^(t\S+) \.+ ?(\w*).*/\2 \1/p",
        product: "memcached-debug",
    },
];

/// Compares the named projects, or all. Returns the table, and each test that ends differently.
pub fn run(environment: &Environment, names: &[String]) -> Result<(Table, Vec<String>)> {
    if let Some(unknown) = names.iter().find(|name| PROJECTS.iter().all(|project| project.name != **name)) {
        bail!("there is no project '{unknown}'");
    }
    let (mut table, mut problems) = (Table::new(["project", "locks", "tests", "pass plain", "pass hardened"]), Vec::new());
    for project in PROJECTS.iter().filter(|project| names.is_empty() || names.iter().any(|name| name == project.name)) {
        if let Err(error) = compare(environment, project, &mut table) {
            problems.push(format!("{}: {error:#}", project.name));
        }
    }
    Ok((table, problems))
}

fn compare(environment: &Environment, project: &Project, table: &mut Table) -> Result<()> {
    let folder = environment.work.join(format!("suite-{}", project.name));
    source::copy(&source::fetch(&environment.work, project.package.0, project.package.1)?, &folder)?;
    shell(environment, &folder, &format!("export CC=\"$ATOMFIX cc\" CXX=\"$ATOMFIX c++\"\n{}", project.build)).run()?.succeeded()?;
    let plain = verdicts(environment, project, &folder, "plain.log")?;
    isolated(environment, &folder, &format!("\"$ATOMFIX\" profile --project . -- {} >profile.log", project.test)).run()?.succeeded()?;
    let product = folder.join(project.product).canonicalize()?;
    shell(environment, &folder, &format!("\"$ATOMFIX\" harden {} -o hardened >harden.log", project.product)).run()?.succeeded()?;
    fs::rename(&product, folder.join("plain"))?;
    fs::copy(folder.join("hardened"), &product)?;
    let hardened = verdicts(environment, project, &folder, "hardened.log")?;
    if fs::read(&product)? != fs::read(folder.join("hardened"))? {
        bail!("the tests built {} anew", project.product);
    }

    let passed = |verdicts: &BTreeMap<String, String>| verdicts.values().filter(|verdict| *verdict == "ok").count();
    let [locks, tests, before, after] =
        [plan(&product)?.locks.len(), plain.len(), passed(&plain), passed(&hardened)].map(|n| n.to_string());
    table.row([project.name.to_owned(), locks, tests, before, after]);
    let different: BTreeSet<&String> = plain.keys().chain(hardened.keys()).filter(|&test| plain.get(test) != hardened.get(test)).collect();
    if !different.is_empty() || passed(&plain) == 0 {
        bail!("no test passes, or these end differently: {different:?}; the logs are in {}", folder.display());
    }
    Ok(())
}

/// Runs the tests; the verdict of each by its name.
fn verdicts(environment: &Environment, project: &Project, folder: &Path, log: &str) -> Result<BTreeMap<String, String>> {
    let script = format!("{} >{log} 2>{log}.stderr; sed -En '{}' {log}", project.test, project.verdicts);
    let lines = isolated(environment, folder, &script).run()?.succeeded()?.stdout;
    Ok(lines.lines().filter_map(|line| line.split_once(' ')).map(|(verdict, test)| (test.to_owned(), verdict.to_owned())).collect())
}

pub(crate) fn isolated(environment: &Environment, folder: &Path, script: &str) -> Child {
    let enter =
        r#"[ "$EUID" = 0 ] || user="--map-current-user --keep-caps"; exec unshare $user --net sh -c "ip link set lo up || exit; $SCRIPT""#;
    shell(environment, folder, enter).env("SCRIPT", script)
}
