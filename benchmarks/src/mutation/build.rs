//! Builds a subject's files once, and variants of it that compile only the files that differ.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};

use super::subject::Subject;
use crate::session::{Environment, bundled};
use crate::source;

/// A subject's source tree with its objects in `objects/`.
#[derive(Debug)]
pub(super) struct Tree<'a> {
    pub environment: &'a Environment,
    pub subject: &'a Subject,
    path: PathBuf,
}

impl<'a> Tree<'a> {
    /// Builds it unless an earlier run did.
    pub(super) fn open(environment: &'a Environment, subject: &'a Subject) -> Result<Self> {
        let tree = Self { environment, subject, path: environment.work.join("mutants").join(subject.name).join("tree") };
        if tree.path.join("built").exists() {
            return Ok(tree);
        }
        fs::create_dir_all(&tree.path)?;
        source::copy(&subject.package.fetch(environment)?, &tree.path)?;
        source::copy(&bundled("clients/mutation"), &tree.path.join("mutation"))?;
        let Subject { prepare, flags, mutated, sources, plain, .. } = subject;
        let compile = tree.compile();
        tree.run(&format!(
            "{prepare}
             mkdir objects
             for file in {mutated} {sources}; do {compile} -c $file -o objects/${{file##*/}}.o; done
             for file in {plain}; do clang-22 -w {flags} -c $file -o objects/${{file##*/}}.o; done
             clang-22 -O1 -c mutation/selector.c
             touch built"
        ))?;
        Ok(tree)
    }

    /// The folder of a variant, beside the tree.
    pub(super) fn folder(&self, variant: &str) -> PathBuf {
        self.path.with_file_name(variant)
    }

    pub(super) fn read(&self, file: &str) -> Result<String> {
        Ok(String::from_utf8_lossy(&fs::read(self.path.join(file)).with_context(|| file.to_owned())?).into_owned())
    }

    pub(super) fn arguments(&self, test: &str) -> Vec<String> {
        test.split_whitespace().map(|word| word.replace("{tree}", "../tree")).collect()
    }

    /// Builds `app` in the variant's folder, with these texts in place of files and with further objects of the tree.
    pub(super) fn variant(&self, variant: &str, replaced: &[(&str, String)], objects: &str) -> Result<PathBuf> {
        let folder = self.folder(variant);
        if folder.join("app").exists() {
            return Ok(folder);
        }
        fs::create_dir_all(&folder)?;
        let compile = self.compile();
        let mut names = Vec::new();
        for (file, text) in replaced {
            let (parent, name) = file.rsplit_once('/').unwrap_or((".", file));
            fs::write(folder.join(name), text)?;
            let copy = format!("../{variant}/{name}");
            self.run(&format!("{compile} -I{parent} -c {copy} -o {copy}.o; diff -pU12 {file} {copy} >{copy}.diff || test $? = 1"))?;
            names.push(name);
        }
        let (names, libraries) = (names.join("|"), self.subject.libraries);
        self.run(&format!("{compile} ../{variant}/*.o objects/!({names}).o {objects} {libraries} -o ../{variant}/app"))?;
        Ok(folder)
    }

    fn compile(&self) -> String {
        format!("\"$ATOMFIX\" {} -O1 -g -w -pthread {}", self.subject.driver, self.subject.flags)
    }

    pub(super) fn run(&self, script: &str) -> Result<()> {
        self.environment.shell(&self.path, script).succeed().map(drop)
    }
}
