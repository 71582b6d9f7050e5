//! The command for servers: explores each under its real clients, and then takes planted bugs through `profile --swap` and a load.

use anyhow::{Context, Result, ensure};

use super::catalog::{Package, VISIBLE};
use super::tree::Tree;
use super::trial::{self, Flags, Verdict};
use super::{cost, screen};
use crate::journal::kept_under;
use crate::measure::median;
use crate::session::{Environment, LIMIT, Problems, chosen, noted};
use crate::source::debian;
use crate::table::{Table, or_dash};

const HEAD: [&str; 6] = ["server", "schedules/s", "bugs", "found and replayed", "gone", "hardened/original"];

const SERVERS: [Package; 3] = [
    Package { name: "memcached-server", tests: "prove t/{incrdecr,noreply}.t", ..VISIBLE[1] },
    Package {
        name: "unbound",
        source: debian("unbound", "1.17.1"),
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
        source: debian("pistache", "0.0.5"),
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
    /// Time each file whose bug is gone in this many rounds; 0 leaves that out
    #[arg(long, default_value_t = 5)]
    rounds: usize,
    /// Servers to take; all if none is named
    names: Vec<String>,
}

/// Prints a line for each bug, and the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let (mut table, mut problems) = (Table::new(HEAD), Vec::new());
    for server in chosen(&SERVERS, &options.names, |server| server.name)? {
        noted(&mut problems, server.name, Tree::open(environment, server).and_then(|tree| add_row(&tree, options, &mut table)));
    }
    print!("\n{table}");
    Ok(problems)
}

fn add_row(tree: &Tree<'_>, options: &Options, table: &mut Table) -> Result<()> {
    let baseline = screen::baseline(tree)?;
    let (bugs, [mut counted, mut found, mut gone], mut times) = (screen::bugs(tree, baseline, options.most)?, [0; 3], Vec::new());
    for bug in &bugs {
        let trial = trial::trial(tree, baseline, &bug.variant, Flags::Default)?;
        let replays = || Ok(trial.took.is_some() && bug.variant.step("replayed", LIMIT)?.status.success());
        let (is_found, is_gone): (bool, _) =
            (kept_under(&tree.atomfix, &bug.variant.folder.join("replayed.json"), replays)?, matches!(trial.verdict, Verdict::Gone { .. }));
        println!("{} {}: {}; {trial}", tree.package.name, bug.name, if is_found { "found" } else { "not found" });
        [counted, found, gone] =
            [counted + u32::from(trial.verdict != Verdict::Unconfirmed), found + u32::from(is_found), gone + u32::from(is_gone)];
        if is_gone && options.rounds > 0 {
            times.push(cost::beside_original(tree, baseline, &Flags::Default.build(&bug.variant), options.rounds)?.time);
        }
    }
    let time = or_dash(median(times).map(|median| format!("{median:.2}")));
    table.cells(&[&tree.package.name, &format!("{:.0}", speed(tree)?), &counted, &found, &gone, &time]);
    Ok(())
}

/// The schedules a second of the server without a planted bug, which must show no failure.
fn speed(tree: &Tree<'_>) -> Result<f64> {
    let unmutated = tree.unmutated()?;
    unmutated.plant()?;
    let checked = unmutated.step("checked", LIMIT)?;
    // 4 says that the test has not judged all answers.
    ensure!(matches!(checked.status.code(), Some(0 | 4)), "without a planted bug: {}{}", checked.stdout, checked.stderr);
    let report = checked.report(&unmutated.folder.join("checked.json"))?;
    Ok(report.results.last().context("the report is empty")?.schedules_per_second)
}
