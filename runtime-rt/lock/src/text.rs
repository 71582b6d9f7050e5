//! Lines for people, put together in a fixed buffer and written in one call. No formatting machinery: strings and numbers. Not inlined:
//! it is rare, and every program carries it.

use core::ffi::c_int;

/// A line under construction. What does not fit is left out.
#[derive(Debug)]
pub struct Line {
    bytes: [u8; 512],
    used: usize,
}

impl Line {
    /// A line that says whose it is.
    #[inline(never)]
    #[must_use]
    pub fn new() -> Self {
        Self::empty().text(b"atomfix: ")
    }

    #[inline(never)]
    pub(crate) fn empty() -> Self {
        Self { bytes: [0; 512], used: 0 }
    }

    /// Adds a string of JSON. A long one ends early, between two characters, and leaves room for a few more bytes.
    #[inline(never)]
    pub(crate) fn quoted(mut self, text: &[u8]) -> Self {
        self = self.text(b"\"");
        for &byte in text {
            self = match byte {
                _ if self.used > 500 && byte & 0xc0 != 0x80 => break,
                b'"' | b'\\' => self.text(&[b'\\', byte]),
                _ => self.text(&[byte.max(b' ')]),
            };
        }
        self.text(b"\"")
    }

    /// Adds a string.
    #[inline(never)]
    #[must_use]
    pub fn text(mut self, text: &[u8]) -> Self {
        let room = self.bytes.get_mut(self.used..).unwrap_or_default();
        let mut added = 0;
        // One byte is kept for the end of the line.
        for (place, byte) in room.iter_mut().zip(text).take(511_usize.saturating_sub(self.used)) {
            *place = *byte;
            added += 1;
        }
        self.used += added;
        self
    }

    /// Adds a number.
    #[inline(never)]
    #[must_use]
    pub fn number(self, number: u64) -> Self {
        let mut digits = [0_u8; 20];
        let mut left = number;
        let mut from = digits.len();
        for (at, place) in digits.iter_mut().enumerate().rev() {
            *place = b'0' + u8::try_from(left % 10).unwrap_or(0);
            left /= 10;
            from = at;
            if left == 0 {
                break;
            }
        }
        self.text(digits.get(from..).unwrap_or_default())
    }

    /// Adds a key, as 16 hexadecimal digits.
    #[inline(never)]
    #[must_use]
    pub(crate) fn key(self, key: u64) -> Self {
        let digit = |place: u64| b"0123456789abcdef"[(key >> (60 - 4 * place) & 15) as usize];
        (0..16).fold(self, |line, place| line.text(&[digit(place)]))
    }

    /// Adds a string with a number in the place of each `#`.
    #[inline(never)]
    #[must_use]
    pub(crate) fn filled(mut self, template: &[u8], numbers: &[u64]) -> Self {
        let mut numbers = numbers.iter();
        for byte in template {
            self = match if *byte == b'#' { numbers.next() } else { None } {
                Some(&number) => self.number(number),
                None => self.text(core::slice::from_ref(byte)),
            };
        }
        self
    }

    /// Ends it and writes it. A failure to write has nobody to be told to.
    #[inline(never)]
    pub fn write(self, descriptor: c_int) {
        let Self { mut bytes, used } = self;
        if let Some(end) = bytes.get_mut(used) {
            *end = b'\n';
        }
        let arguments = [usize::try_from(descriptor).unwrap_or(2), bytes.as_ptr().addr(), used + 1, 0, 0, 0];
        // SAFETY: the kernel reads as many bytes of the live buffer as were put there.
        let _ = unsafe { crate::sys::call::call(libc::SYS_write, arguments) };
    }
}

impl Default for Line {
    fn default() -> Self {
        Self::new()
    }
}

#[cfg(test)]
mod tests {
    use super::Line;

    #[test]
    fn a_quoted_string_is_json_however_long_it_is() {
        let text = |line: Line| std::string::String::from_utf8(line.bytes[..line.used].to_vec()).expect("whole characters");
        assert_eq!(text(Line::empty().quoted(b"a\"b\\\n")), r#""a\"b\\ ""#);
        assert!(text(Line::empty().quoted("€".repeat(300).as_bytes()).text(b"}")).ends_with("€\"}"));
    }

    #[test]
    fn lines_hold_strings_and_numbers_and_stop_at_their_end() {
        let line = Line::new().text(b"a ").number(0).text(b" ").number(u64::MAX);
        assert_eq!(line.bytes.get(..line.used), Some(&b"atomfix: a 0 18446744073709551615"[..]));
        let full = Line::new().text(&[b'x'; 600]);
        assert_eq!(full.used, 511);
    }
}
