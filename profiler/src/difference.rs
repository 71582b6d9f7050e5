//! Describes the first line in which a run's output differs from the expected output, and names invisible causes such as CRLF line ends.

/// Bytes shown on each side of the first difference.
const CONTEXT: usize = 40;

/// `None` if they are equal.
pub(crate) fn describe(found: &[u8], expected: &[u8]) -> Option<String> {
    if found == expected {
        return None;
    }
    let same = found.iter().zip(expected).take_while(|(one, other)| one == other).count();
    let start = found[..same].iter().rposition(|&byte| byte == b'\n').map_or(0, |end| end + 1).max(same.saturating_sub(CONTEXT));
    let line = |text: &[u8]| match text[start..text.len().min(same + CONTEXT)].split_inclusive(|&byte| byte == b'\n').next() {
        Some(line) => format!("{:?}", String::from_utf8_lossy(line)),
        None => "nothing more".to_owned(),
    };
    let cause = if found.iter().filter(|&&byte| byte != b'\r').eq(expected.iter().filter(|&&byte| byte != b'\r')) {
        "; only the line ends differ (CRLF and LF)"
    } else if found.trim_ascii_end() == expected.trim_ascii_end() {
        "; only the final line ends or blanks differ"
    } else if same == 0 && expected.starts_with("\u{feff}".as_bytes()) {
        "; the file begins with a byte order mark"
    } else {
        ""
    };
    Some(format!("{} where --expect has {}{cause}", line(found), line(expected)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_different_line_is_shown_and_invisible_causes_are_named() {
        for (expected, text) in [
            ("a\nb\n", None),
            ("a\nc\n", Some(r#""b\n" where --expect has "c\n""#)),
            ("a\n", Some(r#""b\n" where --expect has nothing more"#)),
            ("a\r\nb\r\n", Some(r#""a\n" where --expect has "a\r\n"; only the line ends differ (CRLF and LF)"#)),
            ("a\nb", Some(r#""b\n" where --expect has "b"; only the final line ends or blanks differ"#)),
            ("\u{feff}a\nb\n", Some(r#""a\n" where --expect has "\u{feff}a\n"; the file begins with a byte order mark"#)),
        ] {
            assert_eq!(describe(b"a\nb\n", expected.as_bytes()).as_deref(), text);
        }
    }
}
