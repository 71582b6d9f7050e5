//! Debian's source packages, by name, unpacked and otherwise untouched.
//!
//! Fetching needs `deb-src` entries. As root they are made from the machine's own `deb` entries, so the same mirror serves both;
//! otherwise the commands are named and nothing is done.

use std::fs;
use std::iter;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail};

use crate::child::Child;
use crate::session::{Environment, bundled, files_of, remove};

const LIMIT: Duration = Duration::from_secs(600);
const ADDED: &str = "/etc/apt/sources.list.d/atomfix-benchmarks";

/// A package of Debian 12.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Source {
    pub name: &'static str,
    /// The upstream version, which the machine's Debian must offer.
    version: &'static str,
    form: Form,
}

/// What is unpacked of a package.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Form {
    /// The source as Debian builds it.
    Patched,
    /// The source without Debian's patches: what upstream released.
    Upstream,
    /// Upstream's tarball alone. Unlike `Upstream`, it needs no other file of the source package.
    Tarball,
    /// The files of a binary package that holds a library as source. It is not installed.
    Binary,
}

/// A source package as Debian builds it.
pub(crate) const fn debian(name: &'static str, version: &'static str) -> Source {
    Source { name, version, form: Form::Patched }
}

impl Source {
    pub(crate) const fn in_form(self, form: Form) -> Self {
        Self { form, ..self }
    }

    /// Its unpacked files, fetched into `WORK/src` unless they are there.
    pub(crate) fn fetch(self, environment: &Environment) -> Result<PathBuf> {
        let (Self { name, version, form }, folder) = (self, environment.folder("src")?);
        let tree = |prefix: &str, unpack: fn(&Path, &str, &str, &Path) -> Result<()>| {
            let tree = folder.join(format!("{prefix}-{name}-{version}"));
            if tree.is_dir() { Ok(tree) } else { unpack(&folder, name, version, &tree).map(|()| tree) }
        };
        match form {
            Form::Patched => fetch_patched(&folder, name, version),
            Form::Upstream => tree("upstream", unpack_upstream),
            Form::Tarball => tree("tarball", unpack_tarball),
            Form::Binary => tree("binary", unpack_binary),
        }
    }

    /// Makes `tree` a fresh copy, and runs a script there. That finds `benchmarks/clients` in `$CLIENTS`.
    pub(crate) fn build(self, environment: &Environment, tree: &Path, script: &str) -> Result<()> {
        copy(&self.fetch(environment)?, tree)?;
        environment.shell(tree, script).env("CLIENTS", bundled("clients")).succeed().map(drop)
    }
}

fn fetch_patched(folder: &Path, package: &str, version: &str) -> Result<PathBuf> {
    let unpacked = || find(folder, &format!("{package}-{version}"), Path::is_dir);
    if unpacked()?.is_none() {
        Child::new("dpkg-source", LIMIT).within(folder).arg("-x").arg(download(folder, package, version)?).succeed()?;
    }
    unpacked()?.with_context(|| format!("{package} did not unpack into {}", folder.display()))
}

fn unpack_upstream(folder: &Path, package: &str, version: &str, tree: &Path) -> Result<()> {
    let unpack = Child::new("dpkg-source", LIMIT).within(folder).args(["--skip-patches", "-x"]);
    unpack.arg(download(folder, package, version)?).arg(tree).succeed().map(drop)
}

fn unpack_tarball(folder: &Path, package: &str, version: &str, tree: &Path) -> Result<()> {
    // apt keeps the files that it got, even if it fails for another.
    let downloaded = download(folder, package, version);
    let is_tarball = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().contains(".orig.tar.");
    let Some(tarball) = find(folder, &format!("{package}_{version}"), is_tarball)? else {
        bail!("{} names no tarball of upstream", downloaded?.display());
    };
    let partial = tempfile::tempdir_in(folder)?;
    Child::new("tar", LIMIT).within(partial.path()).args(["--strip-components=1", "-xf"]).arg(tarball).succeed()?;
    fs::rename(partial.path(), tree).with_context(|| tree.display().to_string())
}

fn unpack_binary(folder: &Path, package: &str, version: &str, tree: &Path) -> Result<()> {
    with_new_lists_if_needed(folder, || apt_get(folder, &["download", package]))?;
    Child::new("dpkg-deb", LIMIT).arg("-x").arg(downloaded(folder, package, version, "deb")?).arg(tree).succeed().map(drop)
}

/// Installs what `dpkg-buildpackage -B` needs for an unpacked source. That takes root, unless nothing is missing.
pub(crate) fn install_build_dependencies(tree: &Path) -> Result<()> {
    let is_ready = Child::new("dpkg-checkbuilddeps", LIMIT).within(tree).arg("-B").run()?.status.success();
    if is_ready { Ok(()) } else { apt_get(tree, &["build-dep", "--yes", "--arch-only", "./"]) }
}

/// The description of a source package, downloaded with all that it names.
fn download(folder: &Path, package: &str, version: &str) -> Result<PathBuf> {
    // apt refuses a second user of its lists, and benchmarks run side by side as tests.
    let turn = fs::File::open(folder).with_context(|| folder.display().to_string())?;
    turn.lock()?;
    if !has_source_entries()? {
        add_source_entries()?;
        apt_get(folder, &["update"])?;
    }
    with_new_lists_if_needed(folder, || download_any(folder, package, version))?;
    downloaded(folder, package, version, "dsc")
}

/// The lists may be older than what the mirror has. Who may not renew them is told what failed.
fn with_new_lists_if_needed(folder: &Path, download: impl Fn() -> Result<()>) -> Result<()> {
    download().or_else(|error| apt_get(folder, &["update"]).and_then(|()| download()).map_err(|_| error))
}

fn downloaded(folder: &Path, package: &str, version: &str, extension: &str) -> Result<PathBuf> {
    let file = find(folder, &format!("{package}_{version}"), |path| path.extension() == Some(extension.as_ref()))?;
    file.with_context(|| format!("{package}: this machine's Debian does not offer version {version} (Debian 12 does)"))
}

/// Downloads the newest revision, or else any other of this upstream version: a mirror may list one whose files it does not have.
fn download_any(folder: &Path, package: &str, version: &str) -> Result<()> {
    let others = revisions(package, version)?.into_iter().map(|revision| format!("{package}={revision}"));
    let mut failed = Ok(());
    for package in iter::once(package.to_owned()).chain(others) {
        match apt_get(folder, &["source", "--download-only", &package]) {
            Ok(()) => return Ok(()),
            Err(error) => failed = failed.and(Err(error)),
        }
    }
    failed
}

/// Runs `apt-get` in this folder, as who may write there.
fn apt_get(folder: &Path, arguments: &[&str]) -> Result<()> {
    Child::new("apt-get", LIMIT).within(folder).args(["-o", "APT::Sandbox::User=root"]).args(arguments).succeed().map(drop)
}

/// The revisions of an upstream version that apt's lists have.
fn revisions(package: &str, version: &str) -> Result<Vec<String>> {
    let shown = Child::new("apt-cache", LIMIT).args(["showsrc", "--only-source", package]).run()?;
    Ok(of_version(&shown.stdout, version))
}

/// Of what `apt-cache showsrc` prints, the revisions of an upstream version.
fn of_version(shown: &str, version: &str) -> Vec<String> {
    let revisions = shown.lines().filter_map(|line| line.strip_prefix("Version: "));
    revisions.filter(|revision| is_of(revision, version)).map(str::to_owned).collect()
}

/// Whether what begins with the number of a revision begins with this upstream version, and not with a longer one.
fn is_of(revision: &str, version: &str) -> bool {
    revision.strip_prefix(version).is_some_and(|rest| !rest.starts_with(|next: char| next.is_ascii_digit()))
}

/// A fresh copy of a source tree, for one build; an earlier copy is removed. Times are kept, or make would rebuild configure scripts.
pub(crate) fn copy(source: &Path, target: &Path) -> Result<()> {
    remove(target)?;
    Child::new("cp", LIMIT).arg("-a").arg(source).arg(target).succeed().map(drop)
}

/// The first entry of a folder that fits, and whose name begins with a package and its upstream version.
fn find(folder: &Path, start: &str, fits: impl Fn(&Path) -> bool) -> Result<Option<PathBuf>> {
    Ok(files_of(folder)?.into_iter().find(|path| is_of(&path.file_name().unwrap_or_default().to_string_lossy(), start) && fits(path)))
}

fn apt_entries() -> Result<Vec<(PathBuf, String)>> {
    let mut paths = vec![PathBuf::from("/etc/apt/sources.list")];
    paths.extend(files_of(Path::new("/etc/apt/sources.list.d")).unwrap_or_default());
    let wanted = |path: &PathBuf| path.is_file() && path.extension().is_some_and(|extension| extension == "list" || extension == "sources");
    paths.into_iter().filter(wanted).map(|path| Ok((path.clone(), fs::read_to_string(path)?))).collect()
}

fn has_source_entries() -> Result<bool> {
    let names_source = |line: &str| line.starts_with("deb-src") || (line.starts_with("Types:") && line.contains("deb-src"));
    Ok(apt_entries()?.iter().any(|(_, text)| text.lines().any(names_source)))
}

fn add_source_entries() -> Result<()> {
    let entries = apt_entries()?;
    for (path, text) in entries.iter().filter(|(_, text)| text.contains("debian")) {
        let extension = path.extension().unwrap_or_default().to_string_lossy();
        let added = PathBuf::from(format!("{ADDED}.{extension}"));
        fs::write(&added, as_source_entries(text)).with_context(|| {
            format!("{}: cannot be written; as root, add deb-src entries to apt's sources and run `apt-get update`", added.display())
        })?;
    }
    Ok(())
}

/// Both forms of apt's sources, binary entries turned into source entries.
fn as_source_entries(text: &str) -> String {
    let line = |line: &str| match (line.strip_prefix("deb "), line.strip_prefix("Types:")) {
        (Some(rest), _) => format!("deb-src {rest}\n"),
        (_, Some(_)) => "Types: deb-src\n".to_owned(),
        _ => format!("{line}\n"),
    };
    text.lines().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn revisions_are_those_of_the_upstream_version() {
        let shown =
            "Package: libzstd\nVersion: 1.5.4+dfsg2-5\nStandards-Version: 4.6.1\n\nVersion: 1.5.4+dfsg2-5+deb12u1\nVersion: 1.5.40-1\n";
        assert_eq!(of_version(shown, "1.5.4"), ["1.5.4+dfsg2-5", "1.5.4+dfsg2-5+deb12u1"]);
        assert_eq!(of_version(shown, "2"), Vec::<String>::new());
    }

    #[test]
    fn both_forms_of_entries_are_turned_into_source_entries() {
        assert_eq!(as_source_entries("deb http://mirror/debian bookworm main"), "deb-src http://mirror/debian bookworm main\n");
        assert_eq!(as_source_entries("Types: deb\nURIs: http://mirror/debian"), "Types: deb-src\nURIs: http://mirror/debian\n");
    }
}
