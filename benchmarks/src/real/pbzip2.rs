//! pbzip2: its queues are C++ of its own, its time is spent in libbz2, which is not instrumented.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;

use super::chain::{Chain, Options};
use super::corpus;
use crate::child::Child;
use crate::session::{Environment, LIMIT, Problems};
use crate::source::debian;

/// Takes pbzip2 through the chain. It is profiled as it compresses and expands a small file in several blocks.
pub(super) fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let original = build(environment)?;
    let [small, small_packed, packed, unpacked] =
        ["small.txt", "small.bz2", "data.bz2", "data.out"].map(|name| original.with_file_name(name));
    fs::copy(corpus::file(&environment.work, 2)?, &small)?;
    Child::new(&original, LIMIT).args(["-p2", "-b2", "-k", "-c"]).arg(&small).stdout(&small_packed).succeed()?;
    for [flag, file] in [["-b2", "small.txt"], ["-d", "small.bz2"]] {
        // The short form tests that the chain works, for which one round of experiments suffices.
        let quick = (options.short && flag == "-d").then_some("--no-experiments");
        environment.profile(&original, 1, &[quick.as_slice(), &["--runs", "5", "--", "-p2", "-k", "-f", flag, file]].concat())?;
    }
    let data = corpus::file(&environment.work, if options.short { 8 } else { 200 })?;
    let compress = |program: &Path| Child::new(program, LIMIT).args(["-p2", "-k", "-c"]).arg(&data).stdout(&packed).cost();
    let expand = |program: &Path| Child::new(program, LIMIT).args(["-p2", "-d", "-k", "-c"]).arg(&packed).stdout(&unpacked).cost();
    Chain::harden(environment, "pbzip2 1.1.13", original)?.round_trip(options.rounds, [&data, &unpacked], [&compress, &expand])
}

/// Builds it as its Makefile does; the flag lets clang read a string macro that C++11 parses otherwise.
pub(crate) fn build(environment: &Environment) -> Result<PathBuf> {
    let script = r#"CXXFLAGS='-O2 -g -Wno-reserved-user-defined-literal' make pbzip2 CXX="$ATOMFIX c++""#;
    let folder = environment.work.join("pbzip2");
    debian("pbzip2", "1.1.13").build(environment, &folder, script)?;
    Ok(folder.join("pbzip2"))
}
