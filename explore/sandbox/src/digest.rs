//! A digest of a program's result in which the order of lines does not count, since threads may print in any order.

/// FNV-1a.
const START: u64 = 0xcbf2_9ce4_8422_2325;
const PRIME: u64 = 0x0000_0100_0000_01b3;

/// The sum of the hashes of the lines so far.
#[derive(Clone, Copy, Debug)]
pub struct Lines {
    seed: u64,
    line: u64,
    sum: u64,
}

impl Lines {
    /// Texts with different seeds have different digests.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self { seed: seed ^ START, line: seed ^ START, sum: 0 }
    }

    /// The digest of a whole text.
    #[must_use]
    pub fn of(text: &[u8]) -> u64 {
        Self::new(0).with(text).digest()
    }

    /// With the next bytes of the text.
    #[must_use]
    pub fn with(mut self, bytes: &[u8]) -> Self {
        for &byte in bytes {
            self.line = (self.line ^ u64::from(byte)).wrapping_mul(PRIME);
            if byte == b'\n' {
                (self.sum, self.line) = (self.digest(), self.seed);
            }
        }
        self
    }

    /// The digest of the text so far.
    #[must_use]
    pub fn digest(self) -> u64 {
        // A sum of plain FNV hashes would not notice last characters that change places between lines.
        self.sum.wrapping_add((self.line ^ self.line >> 29).wrapping_mul(START).rotate_left(32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_order_of_lines_does_not_count() {
        assert_eq!(Lines::of(b"a 1\nb 2\n"), Lines::of(b"b 2\na 1\n"));
        assert_eq!(Lines::of(b"a 1\nb 2\n"), Lines::new(0).with(b"a 1\nb").with(b" 2\n").digest());
        for other in [&b"a 2\nb 1\n"[..], b"a 1\n", b"a 1\nb 2\nb 2\n", b"a 1\nb 2"] {
            assert_ne!(Lines::of(b"a 1\nb 2\n"), Lines::of(other));
        }
    }
}
