//! zstd: C with an assembly file; its hot loops are instrumented.

use std::path::Path;

use anyhow::Result;

use super::chain::{Chain, Options};
use super::corpus;
use crate::child::Child;
use crate::session::{Environment, LIMIT, Problems};
use crate::source::debian;

const BUILD: &str = r#"make -C programs -j2 zstd HAVE_ZLIB=0 HAVE_LZMA=0 HAVE_LZ4=0 CC="$ATOMFIX cc" CFLAGS='-O2 -g'"#;
const WORKERS: [&str; 4] = ["-T2", "-q", "-f", "-k"];

/// Takes zstd through the chain.
pub(super) fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let folder = environment.work.join("zstd");
    debian("libzstd", "1.5.4").build(environment, &folder, BUILD)?;
    let [original, packed, unpacked] = ["programs/zstd", "data.zst", "data.out"].map(|name| folder.join(name));
    let small = corpus::file(&environment.work, 2)?.display().to_string();
    for arguments in [["-B512K", &small, "-o", "small.zst"], ["-d", "small.zst", "-o", "small.out"]] {
        environment.profile(&original, 1, &[&["--runs", "3", "--"][..], &WORKERS, &arguments].concat())?;
    }
    let data = corpus::file(&environment.work, if options.short { 8 } else { 200 })?;
    let compress = |program: &Path| Child::new(program, LIMIT).args(WORKERS).arg(&data).arg("-o").arg(&packed).cost();
    let expand = |program: &Path| Child::new(program, LIMIT).args(WORKERS).arg("-d").arg(&packed).arg("-o").arg(&unpacked).cost();
    Chain::harden(environment, "zstd 1.5.4", original)?.round_trip(options.rounds, [&data, &unpacked], [&compress, &expand])
}
