//! Describes the first line in which a run's output differs from the expected output.

/// Bytes shown on each side of the first difference.
const CONTEXT: usize = 40;

/// The number of that line, from 1, and both its forms, escaped. `None` if the outputs are equal.
pub(crate) fn describe(found: &[u8], expected: &[u8]) -> Option<(usize, String)> {
    if found == expected {
        return None;
    }
    let same = found.iter().zip(expected).take_while(|(one, other)| one == other).count();
    let start = found[..same].iter().rposition(|&byte| byte == b'\n').map_or(0, |end| end + 1).max(same.saturating_sub(CONTEXT));
    let line = |text: &[u8]| match text[start..text.len().min(same + CONTEXT)].split_inclusive(|&byte| byte == b'\n').next() {
        Some(line) => format!("{:?}", String::from_utf8_lossy(line)),
        None => "nothing more".to_owned(),
    };
    let number = 1 + found[..same].iter().filter(|&&byte| byte == b'\n').count();
    Some((number, format!("{} where --expect has {}", line(found), line(expected))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_different_line_is_shown_escaped() {
        for (expected, text) in [
            ("a\nb\n", None),
            ("a\nc\n", Some(r#""b\n" where --expect has "c\n""#)),
            ("a\n", Some(r#""b\n" where --expect has nothing more"#)),
            ("a\r\nb\r\n", Some(r#""a\n" where --expect has "a\r\n""#)),
            ("a\nb", Some(r#""b\n" where --expect has "b""#)),
            ("\u{feff}a\nb\n", Some(r#""a\n" where --expect has "\u{feff}a\n""#)),
        ] {
            assert_eq!(describe(b"a\nb\n", expected.as_bytes()).unzip().1.as_deref(), text);
        }
    }
}
