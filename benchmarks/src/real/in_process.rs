//! Links real code into small test drivers (`clients/`): memcached's objects with a replacement `main`, and liblzma.
//!
//! What is linked is what their own build systems make of unmodified sources, except that memcached's `main` is compiled once more
//! under another name.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use super::memcached;
use crate::session::{Environment, bundled};
use crate::source::{Form, debian};

/// Makes memcached's objects in this folder.
pub(super) fn memcached(environment: &Environment, folder: &Path) -> Result<()> {
    memcached::make(environment, folder, "memcached")?;
    let compile = environment.atomfix(folder, "cc").args(["-DHAVE_CONFIG_H", "-I.", "-O2", "-g", "-Dmain=memcached_main"]);
    compile.args(["-c", "memcached.c", "-o", "server.o"]).succeed().map(drop)
}

/// Links a client with memcached's objects, under the client's name.
pub(super) fn with_memcached(environment: &Environment, folder: &Path, client: &str) -> Result<PathBuf> {
    link(environment, folder, client, "-DHAVE_CONFIG_H -I. memcached-!(memcached).o server.o -levent")
}

/// Makes liblzma in this folder, and links a client with it.
pub(super) fn with_xz(environment: &Environment, folder: &Path, form: Form, client: &str) -> Result<PathBuf> {
    let script = r#"./configure CC="$ATOMFIX cc" CFLAGS='-O2 -g' --disable-{shared,nls,doc,xz,xzdec,lzmadec,lzmainfo,scripts}
        make -j2 -C src/liblzma"#;
    debian("xz-utils", "5.4.1").in_form(form).build(environment, folder, script)?;
    link(environment, folder, client, "-Isrc/liblzma/api src/liblzma/.libs/liblzma.a")
}

fn link(environment: &Environment, folder: &Path, client: &str, rest: &str) -> Result<PathBuf> {
    let file = format!("{client}.c");
    fs::copy(bundled("clients").join(&file), folder.join(&file)).with_context(|| file.clone())?;
    environment.shell(folder, &format!(r#"LC_COLLATE=C; "$ATOMFIX" cc -O2 -g -pthread {file} {rest} -o {client}"#)).succeed()?;
    Ok(folder.join(client))
}
