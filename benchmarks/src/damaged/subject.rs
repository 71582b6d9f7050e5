//! A library of `patches/`, and the two ways to run a version of its source: under the hidden client, and through `fix --try`.
//!
//! Each run has a fresh temporary folder. The judge's holds only the project and the diff, under a name that tells nothing.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

use crate::child::{Child, Finished};

const LIMIT: Duration = Duration::from_secs(600);

pub(super) struct Subject<'a> {
    pub(super) name: String,
    /// The source file's text without and with the right patch.
    pub(super) original: String,
    pub(super) right: String,
    atomfix: &'a Path,
    folder: PathBuf,
    extension: &'static str,
    /// It has the hidden client's object.
    client: TempDir,
}

/// What the hidden client shows.
#[derive(Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(super) enum Label {
    DoesNotCompile,
    Passes,
    Fails(String),
}

impl<'a> Subject<'a> {
    pub(super) fn open(atomfix: &'a Path, all: &Path, name: &str) -> Result<Self> {
        let folder = all.join(name);
        let extension = if folder.join("client.cpp").exists() { "cpp" } else { "c" };
        let read = |file: &str| fs::read_to_string(folder.join(file)).with_context(|| format!("there is no subject '{name}' with {file}"));
        let (patch, original) = (read("right.patch")?, read(&format!("project/{name}.{extension}"))?);
        let right = diffy::apply(&original, &diffy::Patch::from_str(&patch)?)?;
        let own = Self { name: name.to_owned(), original, right, atomfix, folder, extension, client: tempfile::tempdir()? };
        let compiler = own.compiler(own.client.path()).arg("-I").arg(own.folder.join("project"));
        compiler.arg("-c").arg(own.folder.join(format!("client.{extension}"))).succeed()?;
        Ok(own)
    }

    /// The diff that gives the source file this text.
    pub(super) fn diff(&self, text: &str) -> String {
        let [old, new] = ["a", "b"].map(|side| format!("{side}/{}", self.source()));
        diffy::DiffOptions::new().set_original_filename(old).set_modified_filename(new).create_patch(&self.original, text).to_string()
    }

    pub(super) fn label(&self, text: &str, schedules: u64) -> Result<Label> {
        let project = self.project()?;
        fs::write(project.path().join(self.source()), text)?;
        let compiler = self.compiler(project.path()).args([&self.source(), "-o", "app"]);
        if !compiler.arg(self.client.path().join("client.o")).run()?.status.success() {
            return Ok(Label::DoesNotCompile);
        }
        let check = ["check", "./app", "--races", "--until-failure", "--jobs", "1", "--max-schedules", &schedules.to_string()];
        let (result, _) = self.command(project.path()).args(check).search(&[])?;
        ensure!(!result.failures.is_empty() || result.schedules > result.cut, "{}: no execution of the client ended", self.name);
        Ok(result.failures.first().map_or(Label::Passes, |failure| Label::Fails(format!("{} at {}", failure.kind, failure.location))))
    }

    /// How `fix --try` ended, and its JSON, which is null after an error.
    pub(super) fn judge(&self, text: &str) -> Result<(Finished, serde_json::Value)> {
        let project = self.project()?;
        self.compiler(project.path()).args([&self.source(), &format!("test.{}", self.extension), "-o", "app"]).succeed()?;
        fs::write(project.path().join("my.patch"), self.diff(text))?;
        let end = self.command(project.path()).args(["fix", "./app", "--try", "my.patch", "--json", "verdict.json"]).run()?;
        Ok((end, serde_json::from_slice(&fs::read(project.path().join("verdict.json")).unwrap_or_default()).unwrap_or_default()))
    }

    fn project(&self) -> Result<TempDir> {
        let copy = tempfile::tempdir()?;
        for file in fs::read_dir(self.folder.join("project"))? {
            let file = file?;
            fs::copy(file.path(), copy.path().join(file.file_name()))?;
        }
        Ok(copy)
    }

    fn source(&self) -> String {
        format!("{}.{}", self.name, self.extension)
    }

    fn compiler(&self, folder: &Path) -> Child {
        self.command(folder).args([if self.extension == "c" { "cc" } else { "c++" }, "-g", "-pthread"])
    }

    fn command(&self, folder: &Path) -> Child {
        Child::new(self.atomfix, LIMIT).within(folder)
    }
}
