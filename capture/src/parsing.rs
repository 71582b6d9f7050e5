//! What is needed to parse a unit's source again, and to find it.

use std::path::Path;

use super::command;
use super::open::Unit;

impl Unit {
    /// The arguments of `clang -cc1` that make it read the source as it did, without an action and without the source's name.
    #[must_use]
    pub fn parsing_arguments(&self) -> Vec<String> {
        let is_cpp = |argument: &String| argument == "-fdeprecated-macro" || (argument.starts_with("-std=") && argument.contains("++"));
        let mut arguments = command::again(&self.command);
        arguments.retain(|argument| !["-emit-obj", "-w", "-fcolor-diagnostics"].contains(&argument.as_str()));
        arguments.extend(self.command.windows(2).filter(|pair| pair[0] == "-include").flatten().cloned());
        arguments.extend(self.command.iter().any(is_cpp).then(|| "-xc++".to_owned()));
        arguments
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
