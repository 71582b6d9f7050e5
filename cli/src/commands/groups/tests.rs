//! Tests of `groups`.

use std::collections::BTreeSet;

use clap::CommandFactory;

use super::*;

#[test]
fn every_visible_command_is_in_a_group() {
    let line = crate::commands::CommandLine::command();
    let visible: BTreeSet<&str> = line.get_subcommands().filter(|command| !command.is_hide_set()).map(Command::get_name).collect();
    assert_eq!(GROUPS.iter().flat_map(|(_, names)| names.iter().copied()).collect::<BTreeSet<_>>(), visible);
}
