//! Lines for people, put together in a fixed buffer and written in one call. No formatting machinery: strings and numbers. Not inlined:
//! it is rare, and every program carries it.

use core::ffi::c_int;

/// A line under construction. What does not fit is left out.
#[derive(Debug)]
pub(crate) struct Line {
    bytes: [u8; 512],
    used: usize,
}

impl Line {
    pub(crate) fn empty() -> Self {
        Self { bytes: [0; 512], used: 0 }
    }

    /// One byte is kept for the end of the line.
    #[inline(never)]
    fn push(&mut self, text: &[u8]) {
        for &byte in text {
            if let Some(place) = self.bytes[..511].get_mut(self.used) {
                *place = byte;
                self.used += 1;
            }
        }
    }

    #[inline(never)]
    fn push_digits(&mut self, number: u64, base: u64, least: u32) {
        let (rest, digit) = (number.checked_div(base).unwrap_or(0), number.checked_rem(base).unwrap_or(0));
        if rest != 0 || least > 1 {
            self.push_digits(rest, base, least.saturating_sub(1));
        }
        self.push(&[b"0123456789abcdef"[(digit & 15) as usize]]);
    }

    /// A string of JSON. A long one ends early, between two characters, and leaves room for the rest of its object.
    fn push_quoted(&mut self, text: &[u8]) {
        self.push(b"\"");
        for &byte in text {
            match byte {
                _ if self.used > 256 && byte & 0xc0 != 0x80 => break,
                b'"' | b'\\' => self.push(b"\\"),
                _ => {}
            }
            self.push(&[byte.max(b' ')]);
        }
        self.push(b"\"");
    }

    /// Adds a string with the next number in the place of each `#`, or of each `^` as a key of 16 hexadecimal digits.
    /// The next text takes the place of each `$`, or of each `~` as a string of JSON.
    #[inline(never)]
    pub(crate) fn fill(&mut self, template: &[u8], numbers: &[u64], texts: &[&[u8]]) {
        let (mut numbers, mut texts) = (numbers.iter().copied(), texts.iter().copied());
        for byte in template {
            match byte {
                b'#' => self.push_digits(numbers.next().unwrap_or(0), 10, 1),
                b'^' => self.push_digits(numbers.next().unwrap_or(0), 16, 16),
                b'$' => self.push(texts.next().unwrap_or_default()),
                b'~' => self.push_quoted(texts.next().unwrap_or_default()),
                _ => self.push(core::slice::from_ref(byte)),
            }
        }
    }

    /// Ends it and writes it. A failure to write has nobody to be told to.
    #[inline(never)]
    pub(crate) fn write(self, descriptor: c_int) {
        let Self { mut bytes, used } = self;
        if let Some(end) = bytes.get_mut(used) {
            *end = b'\n';
        }
        let arguments = [usize::try_from(descriptor).unwrap_or(2), bytes.as_ptr().addr(), used + 1, 0, 0, 0];
        // SAFETY: the kernel reads as many bytes of the live buffer as were put there.
        let _ = unsafe { crate::sys::call::call(libc::SYS_write, arguments) };
    }
}

#[cfg(test)]
mod tests {
    use super::Line;

    #[test]
    fn a_quoted_string_is_json_however_long_it_is() {
        let filled = |name: &[u8]| {
            let mut line = Line::empty();
            line.fill(b"^ ~}", &[0xab], &[name]);
            std::string::String::from_utf8(line.bytes[..line.used].to_vec()).expect("whole characters")
        };
        assert_eq!(filled(b"a\"b\\\n"), r#"00000000000000ab "a\"b\\ "}"#);
        assert!(filled("€".repeat(300).as_bytes()).ends_with("€\"}"));
    }

    #[test]
    fn lines_hold_strings_and_numbers_and_stop_at_their_end() {
        let mut line = Line::empty();
        line.fill(b"atomfix: $ # #", &[0, u64::MAX], &[b"a"]);
        assert_eq!(line.bytes.get(..line.used), Some(&b"atomfix: a 0 18446744073709551615"[..]));
        line.fill(&[b'x'; 600], &[], &[]);
        assert_eq!(line.used, 511);
    }
}
