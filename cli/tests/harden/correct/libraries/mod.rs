//! Hardening does not harm a correct library. Generated ones are hardened by a weak test, which has one thread. Then clients that use them
//! correctly from several threads must print what they print with the original, and must not stall.
//!
//! The sources of each seed stay in `target/tmp/library-SEED/`. Not tested here: how fast the hardened library is.

mod generate;

use std::fs;
use std::path::Path;

use model::evidence::Evidence;
use model::plan::{Class, Lock};

use self::generate::Library;
use crate::check::released_repairs::plan_in;
use crate::check::sandbox::Sandbox;

/// The seconds after which a client counts as stalled. It needs a fraction of one, and over 100 if it waits for a revocation in each turn.
const LIMIT: u32 = 30;

/// Thread-local data lies in each thread's stack if its library is `linked`, and is allocated at the first use if that is `loaded` later.
/// Without a budget no guard pauses.
const HOSTS: [&str; 3] = ["./linked", "./loaded", "env ATOMFIX_OPTIONS=max_overhead=none ./linked"];

const BUILD: &str = "mkdir build dist
for file in library.c library.cpp test.c test.cpp; do atomfix cc -g $LEVEL -fPIC -c $file -o build/$file.o; done
atomfix c++ -pthread -shared build/library.*.o -o build/libpart.so
atomfix c++ -pthread build/test.*.o -o build/test -Lbuild -lpart -Wl,-rpath,$PWD/build
clang-22 -O1 -pthread -fPIC -shared client.c client.cpp -o clients.so -Lbuild -lpart -lstdc++
clang-22 host.c -o loaded
clang-22 host.c -o linked -Lbuild -Wl,--no-as-needed -lpart";

/// What hardening does to the clients of a library.
fn harms(seed: usize, library: &Library) -> Vec<String> {
    let sandbox = Sandbox::new();
    library.sources.iter().for_each(|(name, text)| sandbox.write(name, text));
    // The pairs of calls are few, so their schedules end the search and the machine's load does not.
    let hardened = sandbox.shell(&format!(
        "LEVEL=-O{}\n{BUILD}\natomfix profile --project build --seed {seed} --explore 120 -- build/test
         atomfix harden build/libpart.so -o dist/libpart.so",
        [2, 1, 0][seed / 2 % 3]
    ));
    if hardened.code != 0 {
        return vec![format!("it was not hardened: {hardened:?}")];
    }
    let plan = plan_in(&sandbox, "dist/libpart.so");
    let is_guard = |lock: &Lock| lock.evidence.iter().copied().any(Evidence::is_of_guard);
    if plan.of_class(Class::Repair).next().is_none() && !plan.of_class(Class::Precaution).any(is_guard) {
        return vec![format!("it got no repair and no guard, so its clients show nothing: {hardened:?}")];
    }
    let harm = |name: &String| {
        let run = |folder, host| sandbox.shell(&format!("LD_LIBRARY_PATH={folder} timeout {LIMIT} {host} {name}_client"));
        let original = run("build", HOSTS[0]);
        if original.code != 0 || original.out.is_empty() {
            return Some(format!("{name} fails with the original: {original:?}"));
        }
        let mut runs = HOSTS.into_iter().map(|host| (host, run("dist", host)));
        let (host, run) = runs.find(|(_, run)| run.code != 0 || run.out != original.out)?;
        Some(format!("{name}, {host}: expected {:?}, but got {run:?} (code 124 is a stall)", original.out))
    };
    library.instances.iter().filter_map(harm).collect()
}

fn check(seeds: impl IntoIterator<Item = usize>) {
    let mut all = Vec::new();
    for seed in seeds {
        let (library, kept) = (generate::library(seed), Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("library-{seed}")));
        fs::create_dir_all(&kept).expect("a folder");
        library.sources.iter().for_each(|(name, text)| fs::write(kept.join(name), text).expect("a file"));
        let harms = harms(seed, &library);
        if !harms.is_empty() {
            let sources: String = library.sources.iter().map(|(name, text)| format!("==> {name} <==\n{text}\n")).collect();
            all.push((sources, format!("seed {seed}, in {}:\n  {}\n", kept.display(), harms.join("\n  "))));
        }
    }
    let (sources, harms): (String, String) = all.into_iter().unzip();
    assert!(harms.is_empty(), "{sources}{harms}");
}

#[test]
fn half_of_the_shapes_keep_their_results_and_do_not_stall() {
    check([0]);
}

#[test]
fn the_other_shapes_keep_their_results_and_do_not_stall() {
    check([1]);
}

#[test]
fn more_generated_libraries_keep_their_results_and_do_not_stall() {
    check(2..24);
}
