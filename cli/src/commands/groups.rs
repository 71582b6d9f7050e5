//! Lists the commands in `--help` by purpose. clap has only one heading for all of them.

use std::fmt::Write;

use clap::Command;

/// Each heading with its commands, in the order of their use.
const GROUPS: [(&str, &[&str]); 5] = [
    ("Build", &["cc", "c++", "doctor"]),
    ("Find bugs", &["check", "test", "api", "cargo", "replay"]),
    ("Repair them", &["fix", "report"]),
    ("Harden a program", &["profile", "infer", "harden", "enforce"]),
    ("Improve tests", &["migrate"]),
];

/// The command line with its commands under those headings.
pub(super) fn listed(line: Command) -> Command {
    let (header, literal) = (line.get_styles().get_header(), line.get_styles().get_literal());
    let mut lists = String::new();
    for (heading, names) in GROUPS {
        let _ = writeln!(lists, "{header}{heading}:{header:#}");
        for command in names.iter().filter_map(|name| line.find_subcommand(name)) {
            let _ = writeln!(lists, "  {literal}{:9}{literal:#}{}", command.get_name(), command.get_about().unwrap_or_default());
        }
        lists.push('\n');
    }
    let template =
        format!("{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{lists}{header}Options:{header:#}\n{{options}}{{after-help}}");
    line.help_template(template)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use clap::CommandFactory;

    use super::*;

    #[test]
    fn every_visible_command_is_in_a_group() {
        let line = crate::commands::CommandLine::command();
        let visible: BTreeSet<&str> = line.get_subcommands().filter(|command| !command.is_hide_set()).map(Command::get_name).collect();
        assert_eq!(GROUPS.iter().flat_map(|(_, names)| names.iter().copied()).collect::<BTreeSet<_>>(), visible);
    }
}
