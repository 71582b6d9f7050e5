//! Reads the reports of ThreadSanitizer out of a log, in which lines may have prefixes and colors, and other output lies between them.

/// One line of a stack.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Frame {
    /// As it was printed, with any parameters.
    pub function: String,
    pub file: String,
    /// 0 if it is unknown; so is the column.
    pub line: u32,
    pub(super) column: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Access {
    pub(super) writes: bool,
    /// The innermost first. Empty if it could not be restored.
    pub stack: Vec<Frame>,
}

/// The two accesses of a data race or of a use after free.
pub type Race = [Access; 2];

/// Without repeats.
pub fn races(log: &str) -> Vec<Race> {
    let (mut accesses, mut is_in_stack) = (Vec::<(bool, Access)>::new(), false);
    for line in log.lines().map(|line| without_colors(line).replace(char::is_whitespace, " ")) {
        if let Some((is_previous, writes)) = heading(&line) {
            accesses.push((is_previous, Access { writes, stack: Vec::new() }));
            is_in_stack = true;
        } else if let Some((_, Access { stack, .. })) = accesses.last_mut().filter(|_| is_in_stack) {
            match line.rsplit_once(&format!("#{} ", stack.len())).and_then(|(_, rest)| frame(rest)) {
                Some(frame) => stack.push(frame),
                // The next stack is that of an allocation, a mutex or a thread.
                None => is_in_stack = !line.trim_end().ends_with(':'),
            }
        }
    }
    let pairs = accesses.windows(2).filter(|pair| !pair[0].0 && pair[1].0).map(|pair| [pair[0].1.clone(), pair[1].1.clone()]);
    let mut seen = std::collections::BTreeSet::new();
    pairs.filter(|race| seen.insert(race.clone())).collect()
}

fn without_colors(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let first = parts.next().unwrap_or_default();
    [first].into_iter().chain(parts.map(|part| part.split_once(char::is_alphabetic).map_or("", |(_, text)| text))).collect()
}

/// For `Previous atomic write of size 4 at 0x…`: whether it is the earlier access, and whether it writes.
fn heading(line: &str) -> Option<(bool, bool)> {
    let before = line.split_once(" of size ").filter(|(_, after)| after.contains(" at 0x") && after.contains(" by "))?.0.to_lowercase();
    let (rest, writes) = before.strip_suffix("write").zip(Some(true)).or(before.strip_suffix("read").zip(Some(false)))?;
    Some((rest.trim_end_matches("atomic ").ends_with("previous "), writes))
}

/// `FUNCTION FILE:LINE:COLUMN (MODULE+OFFSET) (BuildId: …)`, of which all after the file may be missing.
fn frame(text: &str) -> Option<Frame> {
    let mut text = text.trim();
    while let Some((before, _)) = text.rsplit_once(" (").filter(|_| text.ends_with(')')) {
        text = before.trim_end();
    }
    let (function, mut file) = text.rsplit_once(' ').filter(|_| !text.ends_with(':'))?;
    let mut numbers = [0; 2];
    while let Some((before, number)) = file.rsplit_once(':').and_then(|(before, last)| Some((before, last.parse().ok()?))) {
        (file, numbers) = (before, [number, numbers[0]]);
    }
    Some(Frame { function: function.to_owned(), file: file.to_owned(), line: numbers[0], column: numbers[1] })
}

#[cfg(test)]
mod tests;
