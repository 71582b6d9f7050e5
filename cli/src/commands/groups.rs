//! Lists the commands in `--help` by purpose, since clap has only one heading for all of them, and leaves rare options to `--help-all`.

use std::fmt::Write;

use clap::{Arg, ArgAction, Command};

/// Each heading with its commands, in the order of their use.
const GROUPS: [(&str, &[&str]); 5] = [
    ("Build", &["cc", "c++", "doctor"]),
    ("Harden a program", &["profile", "harden", "check", "fix", "report"]),
    ("Find bugs", &["test", "api", "cargo", "replay"]),
    ("Edit and ship locks", &["infer", "export", "enforce"]),
    ("Improve tests", &["migrate"]),
];

/// The options that `--help` shows in every command that has them.
const ALWAYS: &str = "output timeout max-schedules jobs seed races json junit sarif html verbose";

/// The commands with rare options, each with the further ones that `--help` shows.
const COMMON: [(&str, &str); 8] = [
    ("check", "until-failure against swap"),
    ("test", "filter exclude overlap swap known-failures fix coverage"),
    ("cargo test", "known-failures coverage package workspace lib test features release"),
    ("fix", "patch try schedule swap race-report"),
    ("api", "class scenario fix coverage"),
    ("profile", "project runs swap duration no-experiments explore"),
    ("infer", "explain profile max-overhead"),
    ("harden", "project require-unchanged plan race-report profile max-overhead measure swap"),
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
    shortened(line.help_template(template), "")
}

/// Gives a command and those below it `--help-all`, and hides their rare options from `--help`. `path` is its words after `atomfix`.
pub(super) fn shortened(command: Command, path: &str) -> Command {
    // The compilers pass every option on.
    if command.is_disable_help_flag_set() {
        return command;
    }
    let command = command.mut_subcommands(|inner| {
        let path = format!("{path} {}", inner.get_name());
        shortened(inner, path.trim_start())
    });
    let help = |name: &'static str, action: ArgAction| Arg::new(name).long(name).action(action).help_heading(None).display_order(101);
    let Some((_, common)) = COMMON.iter().find(|(name, _)| *name == path) else {
        return command.arg(help("help-all", ArgAction::HelpLong).hide(true));
    };
    command
        .mut_args(|option| {
            let is_rare = option.get_long().is_some_and(|name| common.split(' ').chain(ALWAYS.split(' ')).all(|own| own != name));
            option.hide_short_help(is_rare)
        })
        .disable_help_flag(true)
        .arg(help("help", ArgAction::HelpShort).short('h').help("Print the common options"))
        .arg(help("help-all", ArgAction::HelpLong).help("Print all options"))
}

#[cfg(test)]
mod tests;
