//! The libraries and programs of a build directory, and how tests are linked with them.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use capture::find::linked_below;
use capture::{InputKind, OutputKind, Unit};

use crate::api::compiler::Compiler;
use crate::api::header::{arguments, with_run_path};
use crate::api::options::Options;
use crate::base::error::Failure;
use crate::project::linked::Linked;

pub(in crate::api) struct Files {
    /// The directory, absolute.
    pub(super) tree: PathBuf,
    libraries: Vec<Unit>,
    programs: Vec<Unit>,
    pub(in crate::api) compiler: Compiler,
}

impl Files {
    pub(in crate::api) fn open(options: &Options) -> Result<Self, Failure> {
        let tree = std::path::absolute(&options.suite.target).unwrap_or_else(|_| options.suite.target.clone());
        let given = arguments(options);
        let records: Vec<_> = linked_below(&tree, usize::MAX).into_iter().filter(|(_, record)| record.hardened.is_none()).collect();
        let opened =
            |output| records.iter().filter(move |(_, record)| record.output == output).filter_map(|(path, _)| Linked::open(path).ok());
        let libraries: Vec<_> = opened(OutputKind::Shared).collect();
        let mut archives = Vec::new();
        find_archives(&tree, &mut archives);
        let stem = |path: &Path| path.file_name().and_then(OsStr::to_str).and_then(|name| name.split('.').next()).map(str::to_owned);
        archives.retain(|archive| libraries.iter().all(|library| stem(&library.path) != stem(archive)));
        let archives: Vec<String> = archives.iter().map(|path| path.display().to_string()).collect();
        let mut inputs =
            [&["-Wl,--start-group".to_owned()], &archives[..], &["-Wl,--end-group".to_owned(), "-Wl,--as-needed".to_owned()]].concat();
        inputs.extend(libraries.iter().flat_map(|library| with_run_path(&library.path.display().to_string())));
        let foreign = records.iter().flat_map(|(_, record)| {
            record.inputs.iter().filter(|input| input.kind == InputKind::Shared).map(|input| record.absolute(&input.path))
        });
        inputs.extend(foreign.filter(|path| !path.starts_with(&tree)).map(|path| path.display().to_string()).collect::<BTreeSet<_>>());
        inputs.extend(given.inputs.iter().flat_map(|input| with_run_path(input)));
        let mut seen = BTreeSet::new();
        let mut is_new = |unit: &Unit| seen.insert(*blake3::hash(&unit.bitcode).as_bytes());
        let archived = archives.iter().flat_map(|archive| Unit::of_archive(archive.as_ref()));
        let libraries = Vec::from_iter(libraries.into_iter().flat_map(|linked| linked.capture.units).chain(archived).filter(&mut is_new));
        let programs = Vec::from_iter(opened(OutputKind::Executable).flat_map(|linked| linked.capture.units).filter(is_new));
        if libraries.is_empty() && programs.is_empty() {
            let next = "build it with CC=atomfix-cc CXX=atomfix-c++, or name a header";
            return Err(Failure::usage(format!("{}: nothing in it was built with `atomfix cc`", options.suite.target.display()), next));
        }
        let has_cxx = libraries.iter().flat_map(Unit::parsing_arguments).any(|word| word == "-xc++");
        Ok(Self { tree, libraries, programs, compiler: Compiler { atomfix: options.atomfix.clone(), inputs, has_cxx } })
    }

    /// Those of the libraries, and those that only programs have.
    pub(in crate::api) fn units(&self) -> [Vec<&Unit>; 2] {
        [&self.libraries, &self.programs].map(Vec::from_iter)
    }
}

fn find_archives(folder: &Path, found: &mut Vec<PathBuf>) {
    let mut entries: Vec<_> = std::fs::read_dir(folder).into_iter().flatten().flatten().collect();
    entries.sort_by_key(std::fs::DirEntry::file_name);
    for entry in entries {
        match (entry.file_type(), entry.path().extension().and_then(OsStr::to_str)) {
            (Ok(kind), extension) if kind.is_dir() && extension != Some("atomfix") => find_archives(&entry.path(), found),
            (Ok(kind), Some("a")) if kind.is_file() => found.push(entry.path()),
            _ => {}
        }
    }
}
