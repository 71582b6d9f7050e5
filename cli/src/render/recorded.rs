//! The output of `atomfix profile` for the processes that it explored individually.

use driver::profile::Recorded;
use driver::repair::Repaired;
use driver::wording::counted;

use super::Detail;
use super::infer::{precaution_line, repair_lines};
use super::summary::{Rank, Summary};
use super::test::{plain, some_of};

pub(super) fn show(out: &mut Summary, recorded: &Recorded) {
    let Recorded { explored, compared, schedules, unexplored, failed, repaired: Repaired { added, unverified, left, .. }, .. } = recorded;
    let all = counted(explored + unexplored.values().map(Vec::len).sum::<usize>(), "invocation");
    let (detail, mut lines) = (out.detail, Vec::new());
    out.add(Rank::Result, match explored {
        _ if recorded.has_clients => {
            format!("explored: {} under recorded clients, in {}", counted(*explored, "server"), counted(*schedules, "schedule"))
        }
        0 => format!("explored: 0 of {all} whose threads shared data"),
        _ => format!(
            "explored: {explored} of {all} whose threads shared data, in {}; {compared} checked against the output or files of plain runs",
            counted(*schedules, "schedule")
        ),
    });
    for (why, commands) in unexplored {
        let shown = if detail == Detail::Full { commands.len() } else { 1 };
        let more = Some(commands.len() - shown).filter(|&more| more > 0).map(|more| format!(", and {more} more"));
        lines.push(format!("  not explored: {}{}: {why}", commands[..shown].join("; "), more.unwrap_or_default()));
    }
    if *explored == 0 && !unexplored.is_empty() && !recorded.has_clients {
        lines.push("  help: a server is explored only with `profile SERVER --swap`, and if its clients can be replayed".to_owned());
    }
    lines.extend(failed.iter().map(|(command, how)| {
        if recorded.has_clients { format!("  fails: {how}; to reproduce: {command}") } else { format!("  fails: {command}: {how}") }
    }));
    if !recorded.racing_writes.is_empty() {
        let places = some_of(recorded.racing_writes.iter().map(String::as_str), detail);
        lines.push(format!("  data races between writes, added to the profile: {places}"));
    }
    out.extend(Rank::Warning, lines.iter().map(|line| plain(line)));
    out.extend(
        Rank::Entry,
        repair_lines(added, unverified).chain(recorded.repaired.precautions.iter().map(precaution_line)).map(|line| plain(&line)),
    );
    out.extend(Rank::Warning, left.iter().map(|failure| plain(&format!("  not repaired: {failure}"))));
}
