//! The command for servers: explores each under its real clients, and then takes planted bugs through `profile --swap` and a load.

use std::fs;

use anyhow::{Context, Result, bail, ensure};
use model::report::Report;

use super::catalog::{Package, VISIBLE};
use super::tree::Tree;
use super::trial::{self, Flags, Verdict};
use super::{cost, screen};
use crate::real::Environment;
use crate::real::session::{LIMIT, kept_under};
use crate::table::Table;

const HEAD: [&str; 6] = ["server", "schedules/s", "bugs", "found and replayed", "gone", "hardened/original"];

const SERVERS: [Package; 3] = [
    Package { name: "memcached-server", tests: "prove t/{incrdecr,noreply}.t", ..VISIBLE[1] },
    Package {
        name: "unbound",
        source: ("unbound", "1.17.1"),
        mutated: "services/localzone.c",
        configure: "./configure --disable-{flto,shared} --with-libevent CFLAGS='-O2 -g -w'",
        build: "make -j$CMAKE_BUILD_PARALLEL_LEVEL unbound unbound-control",
        shipped: "unbound",
        tests: include_str!("../../clients/servers/unbound.sh"),
        recorded: "./unbound --swap",
        load: "clang-22 $LOADS/../servers/unbound.c",
    },
    Package {
        name: "pistache",
        source: ("pistache", "0.0.5"),
        mutated: "examples/rest_server.cc src/common/transport.cc",
        // Its example would listen on all interfaces, and `plant` puts that file back. Clang refuses a template that is never used.
        // Its queue loses a wake-up unless it clears its event first. That real bug would count for every planted one.
        configure: r#"sed -i "s/dependency('date', fallback.*/declare_dependency()/" meson.build
            sed -i 's/IP(0, 0, 0, 0)/IP(127, 0, 0, 1)/' src/common/net.cc
            sed -i '/auto ret = Queue<T>::pop/,/return ret/{/auto ret/d; s/return ret/return Queue<T>::pop()/}' include/pistache/mailbox.h
            meson setup out --buildtype debugoptimized -D{b_lto=false,default_library=static,PISTACHE_BUILD_EXAMPLES=true} \
                -Dcpp_args='-fdelayed-template-parsing -w'"#,
        build: "ninja -j$CMAKE_BUILD_PARALLEL_LEVEL -C out examples/runrest_server",
        shipped: "out/examples/runrest_server",
        tests: include_str!("../../clients/servers/pistache.sh"),
        recorded: "out/examples/runrest_server --swap",
        load: "clang-22 $LOADS/../servers/pistache.c",
    },
];

/// The arguments of `servers`.
#[derive(clap::Args)]
pub struct Options {
    /// Take the first so many bugs of each server
    #[arg(long, default_value_t = 16)]
    most: usize,
    /// Select the bugs, and explore nothing
    #[arg(long)]
    screen_only: bool,
    /// Time each file whose bug is gone in this many rounds; 0 leaves that out
    #[arg(long, default_value_t = 5)]
    rounds: usize,
    /// Servers to take; all if none is named
    names: Vec<String>,
}

/// The table, and the errors. `progress` gets a line for each bug.
pub fn run(environment: &Environment, options: &Options, progress: &dyn Fn(&str)) -> Result<(Table, Vec<String>)> {
    if let Some(unknown) = options.names.iter().find(|name| SERVERS.iter().all(|server| server.name != **name)) {
        bail!("there is no server '{unknown}'");
    }
    let (mut table, mut problems) = (Table::new(HEAD), Vec::new());
    for server in SERVERS.iter().filter(|server| options.names.is_empty() || options.names.iter().any(|name| name == server.name)) {
        match Tree::open(environment, server).and_then(|tree| row(&tree, options, &|line| progress(&format!("{} {line}", server.name)))) {
            Ok(row) => row.into_iter().for_each(|row| table.row(row)),
            Err(error) => problems.push(format!("{}: {error:#}", server.name)),
        }
    }
    Ok((table, problems))
}

fn row(tree: &Tree<'_>, options: &Options, progress: &dyn Fn(&str)) -> Result<Option<[String; HEAD.len()]>> {
    let baseline = screen::baseline(tree)?;
    let (bugs, [mut counted, mut found, mut gone], mut times) = (screen::bugs(tree, baseline, options.most, progress)?, [0; 3], Vec::new());
    if options.screen_only {
        return Ok(None);
    }
    for bug in &bugs {
        let trial = trial::trial(tree, baseline, &bug.variant, Flags::Default)?;
        let replays = || Ok(trial.took.is_some() && bug.variant.step("replayed", LIMIT)?.status.success());
        let (is_found, is_gone): (bool, _) =
            (kept_under(&tree.atomfix, &bug.variant.folder.join("replayed.json"), replays)?, matches!(trial.verdict, Verdict::Gone { .. }));
        progress(&format!("{}: {}; {trial}", bug.name, if is_found { "found" } else { "not found" }));
        [counted, found, gone] =
            [counted + u32::from(trial.verdict != Verdict::Unconfirmed), found + u32::from(is_found), gone + u32::from(is_gone)];
        if is_gone && options.rounds > 0 {
            times.push(cost::beside_original(tree, baseline, &Flags::Default.build(&bug.variant), options.rounds)?.time);
        }
    }
    times.sort_by(f64::total_cmp);
    let time = times.get(times.len() / 2).map_or_else(|| "-".to_owned(), |median| format!("{median:.2}"));
    Ok(Some([tree.package.name.to_owned(), format!("{:.0}", speed(tree)?), counted.to_string(), found.to_string(), gone.to_string(), time]))
}

/// The schedules a second of the server without a planted bug, which must show no failure.
fn speed(tree: &Tree<'_>) -> Result<f64> {
    let unmutated = tree.unmutated()?;
    unmutated.plant()?;
    let checked = unmutated.step("checked", LIMIT)?;
    // 4 says that the test has not judged all answers.
    ensure!(matches!(checked.status.code(), Some(0 | 4)), "without a planted bug: {}{}", checked.stdout, checked.stderr);
    let report: Report = serde_json::from_slice(&fs::read(unmutated.folder.join("checked.json"))?)?;
    Ok(report.results.last().context("the report is empty")?.schedules_per_second)
}
