//! The executables in cargo's JSON messages.

use std::path::PathBuf;

use cargo_metadata::{Artifact, Package};
use explorer::runner::surroundings::Surroundings;

/// A program or a test binary that cargo has built.
#[derive(Clone, Debug)]
pub struct Binary {
    /// What tells it from the others of its workspace: `package` for a library's tests, `package::test`, `package::bin/name` and so on.
    pub name: String,
    /// Where it is.
    pub path: PathBuf,
    /// The folder and the variables that `cargo test` gives it.
    pub surroundings: Surroundings,
    pub(super) role: Role,
    /// Cargo's arguments that select its target.
    pub(super) selector: Vec<String>,
    pub(super) has_doctests: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Program,
    /// It has libtest's arguments.
    Tests,
    /// `harness = false`.
    OneTest,
    /// The tests of a procedural macro, which are built for the host.
    HostTests,
}

/// The executables among the messages, by name.
pub(super) fn binaries(messages: &str, packages: &[Package]) -> Vec<Binary> {
    let artifacts = messages.lines().filter_map(|line| serde_json::from_str::<Artifact>(line).ok());
    let mut binaries: Vec<Binary> = artifacts.filter_map(|artifact| binary(artifact, packages)).collect();
    binaries.sort_by(|one, other| (&one.name, &one.path).cmp(&(&other.name, &other.path)));
    binaries
}

fn binary(Artifact { manifest_path, target, profile, executable, .. }: Artifact, packages: &[Package]) -> Option<Binary> {
    let path = executable?.into();
    // `-p` also selects a dependency that is no member.
    let package = packages.iter().find(|package| package.manifest_path == manifest_path).map_or(&target.name, |package| &*package.name);
    let kind = ["bin", "test", "example", "bench"].into_iter().find(|&kind| target.is_kind(kind.into()));
    let manifest = std::fs::read_to_string(&manifest_path).ok().and_then(|text| text.parse().ok()).unwrap_or_default();
    Some(Binary {
        name: match kind {
            None => package.clone(),
            Some("test") => format!("{package}::{}", target.name),
            Some(kind) => format!("{package}::{kind}/{}", target.name),
        },
        path,
        surroundings: Surroundings::default(),
        role: match () {
            () if !profile.test => Role::Program,
            () if target.is_proc_macro() => Role::HostTests,
            () if has_harness(&manifest, kind, &target.name) => Role::Tests,
            () => Role::OneTest,
        },
        selector: vec![kind.map_or_else(|| "--lib".to_owned(), |kind| format!("--{kind}={}", target.name))],
        has_doctests: target.doctest,
    })
}

/// Cargo's messages do not say. A target without a kind is the library.
fn has_harness(manifest: &toml::Table, kind: Option<&str>, name: &str) -> bool {
    let is_named = |target: &&toml::Value| target.get("name").and_then(toml::Value::as_str) == Some(name);
    let target = kind.map_or_else(|| manifest.get("lib"), |kind| manifest.get(kind)?.as_array()?.iter().find(is_named));
    target.and_then(|target| target.get("harness")?.as_bool()).unwrap_or(true)
}
