//! One line of a stack, as the sanitizers, gdb and Valgrind print it.

/// A function, and where it was.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Frame {
    /// As it was printed, with any types of parameters.
    pub function: String,
    /// Empty if it is unknown.
    pub file: String,
    /// 0 if it is unknown.
    pub line: u32,
    /// Likewise. Only clang's sanitizers print one.
    pub column: u32,
}

impl Frame {
    /// The frame with this number: `#1 [0xADDRESS in] …`.
    pub(super) fn numbered(line: &str, number: usize) -> Option<Self> {
        let text = line.rsplit_once(&format!("#{number} "))?.1.trim();
        let text = text.split_once(" in ").filter(|(address, _)| is_address(address)).map_or(text, |(_, rest)| rest);
        (!text.ends_with(':')).then(|| Self::of_gdb(text).unwrap_or_else(|| Self::of_sanitizer(text)))
    }

    /// `FUNCTION (NAME=VALUE, …) at FILE:LINE`, of which the place may be missing or on a later line.
    fn of_gdb(text: &str) -> Option<Self> {
        let has_arguments = |&(at, _): &(usize, &str)| {
            let rest = &text[at + 2..];
            let name = rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next().unwrap_or_default();
            rest[name.len()..].starts_with('=') || [") at ", ") from ", "...)"].iter().any(|end| rest.starts_with(end))
        };
        let (at, _) = text.match_indices(" (").find(has_arguments)?;
        let mut frame = Self { function: text[..at].to_owned(), ..Self::default() };
        frame.continue_with(text);
        Some(frame)
    }

    /// Takes the place from the end of a line, if it has none yet. gdb wraps a long frame.
    pub(super) fn continue_with(&mut self, line: &str) {
        let place = line.trim_end().rsplit_once(" at ").map(|(_, place)| Self::at(&self.function, place));
        if let Some(placed) = place.filter(|placed| self.file.is_empty() && placed.line > 0) {
            *self = placed;
        }
    }

    /// `FUNCTION FILE:LINE:COLUMN (MODULE+OFFSET) (BuildId: …)`, of which all after the function may be missing.
    fn of_sanitizer(mut text: &str) -> Self {
        while let Some((before, _)) = text.rsplit_once(" (").filter(|(_, last)| last.ends_with(')') && last.matches(')').count() == 1) {
            text = before.trim_end();
        }
        match text.rsplit_once(' ') {
            Some((function, "<null>")) => Self::at(function, ""),
            Some((function, place)) if place.contains(['/', '.']) && !place.ends_with(')') => Self::at(function, place),
            _ => Self::at(text, ""),
        }
    }

    /// `at 0xADDRESS: FUNCTION (FILE:LINE)`, with `by` in the later frames. Also returns whether it is the first.
    pub(super) fn of_valgrind(line: &str) -> Option<(Self, bool)> {
        let after = |word| line.split_once(word).and_then(|(_, rest)| rest.split_once(": ")).filter(|(address, _)| is_address(address));
        let ((_, text), is_first) = after(" at ").zip(Some(true)).or_else(|| after(" by ").zip(Some(false)))?;
        let (function, place) = text.trim_end().strip_suffix(')').and_then(|text| text.rsplit_once(" (")).unwrap_or((text, ""));
        Some((Self::at(function, if place.starts_with("in ") { "" } else { place }), is_first))
    }

    fn at(function: &str, mut file: &str) -> Self {
        let mut numbers = [0; 2];
        while let Some((before, number)) = file.rsplit_once(':').and_then(|(before, last)| Some((before, last.parse().ok()?))) {
            (file, numbers) = (before, [number, numbers[0]]);
        }
        let is_unknown = is_address(function) || ["<null>", "??", "???"].contains(&function);
        Self { function: if is_unknown { "" } else { function }.to_owned(), file: file.to_owned(), line: numbers[0], column: numbers[1] }
    }
}

fn is_address(word: &str) -> bool {
    word.trim().strip_prefix("0x").is_some_and(|digits| digits.chars().all(|digit| digit.is_ascii_hexdigit()))
}
