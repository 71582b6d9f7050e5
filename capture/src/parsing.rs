//! What is needed to parse a unit's source again, and to find it.

use std::path::Path;
use std::process::Command;

use super::command;
use super::open::Unit;
use super::toolchain::{self, Tool};

impl Unit {
    /// The arguments of `clang -cc1` that make it read the source as it did, without an action and without the source's name.
    #[must_use]
    pub fn parsing_arguments(&self) -> Vec<String> {
        let is_cpp = |argument: &String| argument == "-fdeprecated-macro" || (argument.starts_with("-std=") && argument.contains("++"));
        let mut arguments = command::again(&self.command);
        arguments.retain(|argument| !["-emit-obj", "-w", "-fcolor-diagnostics"].contains(&argument.as_str()));
        arguments.extend(self.forced_headers().into_iter().flat_map(|header| ["-include".to_owned(), header]));
        arguments.extend(self.command.iter().any(is_cpp).then(|| "-xc++".to_owned()));
        arguments
    }

    /// The headers that come before its source. A precompiled one is read as text, since it fits neither other flags nor edited files.
    fn forced_headers(&self) -> Vec<String> {
        let values = |option: &'static str| self.command.windows(2).filter(move |pair| pair[0] == option).map(|pair| pair[1].clone());
        let precompiled = values("-include-pch").filter_map(|file| header_of(self.folder().unwrap_or(Path::new(".")), &file));
        let mut headers: Vec<String> = precompiled.chain(values("-include")).collect();
        // CMake names it in both ways.
        headers.dedup();
        headers
    }

    /// The folder that it was compiled in, if that still exists.
    #[must_use]
    pub fn folder(&self) -> Option<&Path> {
        command::folder(&self.command)
    }

    /// The folders that its debug information renames, each with its new name.
    pub fn prefix_maps(&self) -> impl Iterator<Item = (&str, &str)> {
        self.command.iter().filter_map(|argument| argument.strip_prefix("-fdebug-prefix-map=")?.split_once('='))
    }
}

/// The header that a precompiled one was made from.
fn header_of(folder: &Path, precompiled: &str) -> Option<String> {
    // clang's driver turns `-include FILE` into these.
    let beside = precompiled.strip_suffix(".gch").or(precompiled.strip_suffix(".pch"));
    if let Some(header) = beside.filter(|header| folder.join(header).is_file()) {
        return Some(header.to_owned());
    }
    // The preprocessor includes the original in its place. It may fail further on, for lack of the unit's flags.
    let mut clang = Command::new(toolchain::find(Tool::Clang).ok()?);
    let listing = clang.current_dir(folder).args(["-cc1", "-Eonly", "-H", "-sys-header-deps", "-include-pch", precompiled, "-"]);
    let said = listing.args(["-header-include-file", "-"]).output().ok()?;
    String::from_utf8_lossy(&said.stderr).lines().find(|line| folder.join(line).is_file()).map(str::to_owned)
}
