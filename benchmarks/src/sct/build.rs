//! Copies a program that the user built into a scratch folder, so that every measurement starts without a profile or cached builds.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};

use super::catalog::Program;

/// A program that was built.
#[derive(Clone, Debug)]
pub struct Built {
    /// Where it is, with what it reads; it is named `app`.
    pub folder: PathBuf,
}

/// Copies a program and its input files from the folder `programs` into `folder`.
pub fn stage(programs: &Path, program: &Program, folder: &Path) -> Result<Built> {
    if let Some(obstacle) = &program.obstacle {
        bail!("not run: {obstacle}");
    }
    copy_program(&programs.join(&program.name), folder)?;
    for name in &program.data {
        let file = programs.join(name);
        fs::copy(&file, folder.join(name)).with_context(|| format!("cannot copy {}; put this input of the suite there", file.display()))?;
    }
    Ok(Built { folder: folder.to_owned() })
}

/// The same as [`stage`]; nothing is compiled.
pub fn build(_atomfix: &Path, programs: &Path, program: &Program, folder: &Path) -> Result<Built> {
    stage(programs, program, folder)
}

/// Copies an executable into `folder` as `app`.
pub(crate) fn copy_program(file: &Path, folder: &Path) -> Result<()> {
    fs::copy(file, folder.join("app")).with_context(|| format!("cannot copy {}; build it there with `atomfix cc`", file.display()))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sct::catalog;

    #[test]
    fn a_program_is_copied_with_its_input_and_a_missing_file_is_named() {
        let [programs, scratch] = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
        let program = catalog::programs(&["pbzip2-0.9.4".to_owned()]).expect("in the table").remove(0);
        let stage = || stage(programs.path(), &program, scratch.path());
        let files = ["pbzip2-0.9.4", "test.tar"];
        for file in files {
            assert!(stage().expect_err("a file is missing").to_string().contains(file));
            fs::write(programs.path().join(file), file).expect("written");
        }
        let built = stage().expect("all is there");
        assert_eq!(["app", "test.tar"].map(|file| fs::read_to_string(built.folder.join(file)).expect("copied")), files);
    }
}
