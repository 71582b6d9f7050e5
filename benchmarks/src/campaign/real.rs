//! pbzip2 and memcached under the campaign: what pbzip2 packs must unpack to what it was, and memcached must serve a load without an
//! error and end when it is told to.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;

use super::{Judge, LIMIT};
use crate::child::Child;
use crate::real::{corpus, memcached, pbzip2};
use crate::session::Environment;

/// pbzip2, packing and unpacking two megabytes in blocks of 100 kB.
pub(super) fn packer(environment: &Environment) -> Result<(PathBuf, Judge<'static>)> {
    let original = pbzip2::build(environment)?;
    let data = corpus::file(&environment.work, 2)?;
    let wanted = fs::read(&data)?;
    let judge = move |program: &Path, options: &str| -> Result<Option<String>> {
        let folder = tempfile::tempdir()?;
        let (packed, unpacked) = (folder.path().join("data.bz2"), folder.path().join("data"));
        let run = |arguments: &[&str], from: &Path, to: &Path| {
            Child::new(program, LIMIT).args(arguments).arg(from).stdout(to).env("ATOMFIX_OPTIONS", options).run()
        };
        for (arguments, from, to) in [(&["-p3", "-b1", "-k", "-c"][..], &data, &packed), (&["-p3", "-d", "-k", "-c"], &packed, &unpacked)] {
            let end = run(arguments, from, to)?;
            if !end.status.success() {
                return Ok(Some(if end.timed_out() { "hangs".to_owned() } else { format!("{}: {}", end.status, end.stderr.trim()) }));
            }
        }
        Ok((fs::read(&unpacked)? != wanted).then(|| "unpacks to something else".to_owned()))
    };
    Ok((original, Box::new(judge)))
}

/// memcached with four threads, under a short load.
pub(super) fn server(environment: &Environment) -> Result<(PathBuf, Judge<'static>)> {
    Ok((
        memcached::build(environment, memcached::Make::Debug)?,
        Box::new(|program, options| memcached::serve_once(program, options, LIMIT)),
    ))
}
