//! The output of `atomfix profile` for the processes that it explored individually.

use driver::profile::Recorded;
use driver::repair::Repaired;
use driver::wording::counted;

use super::Detail;
use super::infer::precaution_line;
use super::test::{plain, some_of};

pub(super) fn show(recorded: &Recorded, detail: Detail) {
    let Recorded { explored, compared, schedules, unexplored, failed, repaired: Repaired { added, unverified, left, .. }, .. } = recorded;
    let all = counted(explored + unexplored.values().map(Vec::len).sum::<usize>(), "invocation");
    let mut lines = vec![match explored {
        _ if recorded.has_clients => {
            format!("explored: {} under recorded clients, in {}", counted(*explored, "server"), counted(*schedules, "schedule"))
        }
        0 => format!("explored: 0 of {all} whose threads shared data"),
        _ => format!(
            "explored: {explored} of {all} whose threads shared data, in {}; {compared} checked against the output or files of plain runs",
            counted(*schedules, "schedule")
        ),
    }];
    for (why, commands) in unexplored {
        let shown = if detail == Detail::Full { commands.len() } else { 1 };
        let more = Some(commands.len() - shown).filter(|&more| more > 0).map(|more| format!(", and {more} more"));
        lines.push(format!("  not explored: {}{}: {why}", commands[..shown].join("; "), more.unwrap_or_default()));
    }
    if *explored == 0 && !unexplored.is_empty() && !recorded.has_clients {
        lines.push("  help: a server is explored with its clients by `atomfix profile SERVER --swap -- COMMAND`".to_owned());
    }
    lines.extend(failed.iter().map(|(command, how)| {
        if recorded.has_clients { format!("  fails: {how}; to reproduce: {command}") } else { format!("  fails: {command}: {how}") }
    }));
    if !recorded.racing_writes.is_empty() {
        let places = some_of(recorded.racing_writes.iter().map(String::as_str), detail);
        lines.push(format!("  data races between writes, added to the profile: {places}"));
    }
    for (caveat, repairs) in [("", added), (", not verified by a search", unverified)] {
        lines.extend(repairs.iter().map(|repair| format!("  repair{caveat}: {}, against {}", repair.summary, repair.failure)));
    }
    lines.extend(recorded.repaired.precautions.iter().map(precaution_line));
    lines.extend(left.iter().map(|failure| format!("  not repaired: {failure}")));
    lines.iter().for_each(|line| println!("{}", plain(line)));
}
