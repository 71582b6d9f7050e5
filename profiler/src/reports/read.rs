//! Reads the reports in a log, in which lines may have prefixes and colors, and other output lies between them.
//!
//! Every tool prints a heading and then a stack. So the log is first cut into such entries, and reports are made of those.

use std::collections::BTreeSet;

use super::frame::Frame;

/// What one thread was doing.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Stack {
    /// The innermost first. Empty if they could not be restored.
    pub frames: Vec<Frame>,
    /// Whether it is known to write or free memory there.
    pub writes: bool,
}

/// One sign of a bug.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Report {
    /// The two accesses of a data race or of a use after free, and the global that they are on.
    Race([Stack; 2], Option<String>),
    /// The thread that has crashed, and the others. Without the first, some of the others wait for each other.
    Threads(Option<Stack>, Vec<Stack>),
}

impl Report {
    /// Those of all its stacks.
    pub fn frames(&self) -> impl Iterator<Item = &Frame> {
        let (first, rest) = match self {
            Self::Race(stacks, _) => (None, &stacks[..]),
            Self::Threads(crashed, others) => (crashed.as_ref(), &others[..]),
        };
        first.into_iter().chain(rest).flat_map(|stack| &stack.frames)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Heading {
    /// The access at which a detector has seen a race.
    Racing { writes: bool },
    /// One that is wrong by itself, with its thread if that is named.
    Faulty { writes: bool, thread: Option<String> },
    /// The other access of a race, or the free.
    Earlier { writes: bool, thread: Option<String> },
    /// The global of a race. It has no stack, like the next two.
    Global(String),
    /// The start of a report of a lock-order inversion.
    Inversion,
    /// gdb has seen a crash, in the thread with this number.
    Signal(u32),
    /// A mutex is locked under another.
    Nested,
    /// gdb's thread with this number.
    Thread(u32),
    /// A stack has come without a heading.
    Missing,
    /// That of an allocation, a mutex, the creation of a thread or a leak.
    Other,
}

type Entry = (Heading, Vec<Frame>);

/// Without repeats.
#[must_use]
pub fn reports(log: &str) -> Vec<Report> {
    let entries = entries(log);
    let begins =
        |heading: &Heading| matches!(heading, Heading::Racing { .. } | Heading::Faulty { .. } | Heading::Inversion | Heading::Signal(_));
    let parts = || entries.chunk_by(|_, next| !begins(&next.0));
    let mut found = Vec::from_iter(parts().filter_map(of_detector));
    // A detector's log has stacks of all kinds, and may end in a debugger.
    if found.is_empty() {
        found.extend(parts().filter_map(of_debugger));
    }
    let mut seen = BTreeSet::new();
    found.retain(|report| seen.insert(report.clone()));
    found
}

fn stack(frames: &[Frame], writes: bool) -> Stack {
    Stack { frames: frames.to_vec(), writes }
}

fn of_detector(entries: &[Entry]) -> Option<Report> {
    let global = entries.iter().find_map(|entry| if let Heading::Global(name) = &entry.0 { Some(name.clone()) } else { None });
    let earlier = entries.iter().find_map(|(heading, frames)| match heading {
        Heading::Earlier { writes, thread } => Some((stack(frames, *writes), thread)),
        _ => None,
    });
    match &entries[0] {
        (Heading::Racing { writes }, frames) => Some(Report::Race([stack(frames, *writes), earlier?.0], global)),
        // If one thread has freed and used the memory, then the free is not the other party.
        (Heading::Faulty { writes, thread }, frames) => Some(match earlier.filter(|(_, its)| thread.is_some() && *its != thread) {
            Some((free, _)) => Report::Race([stack(frames, *writes), free], None),
            None => Report::Threads(Some(stack(frames, *writes)), Vec::new()),
        }),
        (Heading::Inversion, _) => {
            let nested = entries.iter().filter(|entry| entry.0 == Heading::Nested);
            Some(Report::Threads(None, nested.map(|entry| stack(&entry.1, false)).collect()))
        }
        _ => None,
    }
}

fn of_debugger(entries: &[Entry]) -> Option<Report> {
    let mut threads = Vec::from_iter(entries.iter().filter(|entry| matches!(entry.0, Heading::Thread(_)) && !entry.1.is_empty()));
    // When it opens a core file, gdb prints the first frame once more.
    let lone = entries.iter().filter(|entry| entry.0 == Heading::Missing).max_by_key(|entry| entry.1.len());
    let crashed = match entries[0].0 {
        Heading::Signal(number) => threads.extract_if(.., |entry| entry.0 == Heading::Thread(number)).next().or(lone),
        _ => lone.filter(|_| threads.is_empty()),
    };
    let others = Vec::from_iter(threads.iter().map(|entry| stack(&entry.1, false)));
    (crashed.is_some() || !others.is_empty()).then(|| Report::Threads(crashed.map(|entry| stack(&entry.1, false)), others))
}

fn entries(log: &str) -> Vec<Entry> {
    let mut entries = vec![(Heading::Global(String::new()), Vec::new())];
    for line in log.lines().map(|line| without_colors(line).replace(char::is_whitespace, " ")) {
        let (last, frames) = entries.last_mut().expect("there is a first one");
        let is_open = !matches!(last, Heading::Global(_) | Heading::Inversion | Heading::Signal(_));
        if let Some(heading) = heading(&line) {
            entries.push((heading, Vec::new()));
        } else if let Some((frame, is_first)) = Frame::of_valgrind(&line) {
            if is_open && is_first == frames.is_empty() { frames.push(frame) } else { entries.push((Heading::Other, vec![frame])) }
        } else if let Some(frame) = Frame::numbered(&line, frames.len()).filter(|_| is_open) {
            frames.push(frame);
        } else if let Some(frame) = Frame::numbered(&line, 0) {
            entries.push((Heading::Missing, vec![frame]));
        } else if let Some(frame) = frames.last_mut().filter(|_| !line.trim_end().ends_with(':')) {
            frame.continue_with(&line);
        } else if [" here:", " at:", " from:"].iter().any(|end| line.trim_end().ends_with(end))
            || (is_open && line.trim_end().ends_with(':'))
        {
            entries.push((Heading::Other, Vec::new()));
        }
    }
    entries.split_off(1)
}

fn without_colors(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let first = parts.next().unwrap_or_default();
    [first].into_iter().chain(parts.map(|part| part.split_once(char::is_alphabetic).map_or("", |(_, text)| text))).collect()
}

fn heading(line: &str) -> Option<Heading> {
    let word_after = |start: &str| line.rsplit_once(start)?.1.split([' ', ':', '\'', '"', ',']).next();
    let thread = || word_after("thread ").map(str::to_owned);
    let number = |end: &str| line.split_once(end)?.0.rsplit_once("Thread ")?.1.split(' ').next()?.parse().ok();
    // The signals of a fault, and not those by which a process is stopped.
    let is_crash = word_after(" signal SIG").is_some_and(|name| ["SEGV", "BUS", "ABRT", "FPE", "ILL"].contains(&name));
    Some(match () {
        () if let Some(access) = access(line, thread()) => access,
        () if line.contains("freed by thread ") => Heading::Earlier { writes: true, thread: thread() },
        () if line.contains("Sanitizer: attempting ") => Heading::Faulty { writes: true, thread: thread() },
        () if line.contains("Sanitizer: ") && line.contains(" on unknown address ") => Heading::Faulty { writes: false, thread: None },
        () if let Some(name) = word_after("Location is global '").or_else(|| word_after("inside data symbol \"")) => {
            Heading::Global(name.to_owned())
        }
        () if line.contains("lock-order-inversion") || line.contains(": lock order \"") => Heading::Inversion,
        () if line.contains("acquired here while holding") || line.contains("a later acquisition of lock") => Heading::Nested,
        // The thread that has crashed is the first one of a core file.
        () if is_crash && line.contains("terminated with signal") => Heading::Signal(1),
        () if is_crash && line.contains("received signal") => Heading::Signal(number("received signal").unwrap_or(1)),
        () => Heading::Thread(number(" (").filter(|_| line.trim_end().ends_with("):"))?),
    })
}

/// `Previous atomic write of size 4 at 0x… by thread T1`, and its like.
fn access(line: &str, thread: Option<String>) -> Option<Heading> {
    let (before, after) = line.split_once(" of size ").map(|(before, after)| (before.to_lowercase(), after))?;
    let (rest, writes) = before.strip_suffix("write").zip(Some(true)).or(before.strip_suffix("read").zip(Some(false)))?;
    Some(match rest.trim_end_matches("atomic ") {
        rest if rest.ends_with("previous ") && after.contains(" by ") => Heading::Earlier { writes, thread },
        rest if rest.ends_with("invalid ") => Heading::Faulty { writes, thread: None },
        _ if !after.contains(" at 0x") => return None,
        _ if after.contains(" by ") => Heading::Racing { writes },
        _ => Heading::Faulty { writes, thread },
    })
}

#[cfg(test)]
mod tests;
