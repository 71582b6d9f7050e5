//! Litmus tests in the shapes that the literature names, each with the outcome that it is about.

use super::oracle::Allowed;

/// A test, and what the standard says of it.
#[derive(Clone, Copy, Debug)]
pub struct Test {
    /// What it is called.
    pub name: &'static str,
    /// Its text.
    pub text: &'static str,
    /// `+` if allowed or `-` if not; then `race`, or the values read and the final ones, of which the last may be left out.
    expected: &'static str,
}

const TABLE: &str = "
store buffering; Wx1 Ry | Wy1 Rx; +00
store buffering, release and acquire; Wx1:rel Ry:acq | Wy1:rel Rx:acq; +00
store buffering, seq_cst; Wx1:sc Ry:sc | Wy1:sc Rx:sc; -00
store buffering, one release store; Wx1:rel Ry:sc | Wy1:sc Rx:sc; +00
store buffering, one acquire load; Wx1:sc Ry:acq | Wy1:sc Rx:sc; +00
store buffering, fences; Wx1 F:sc Ry | Wy1 F:sc Rx; -00
store buffering, one weak fence; Wx1 F:ar Ry | Wy1 F:sc Rx; +00
store buffering, a fence against accesses; Wx1 F:sc Ry | Wy1:sc Rx:sc; -00
store buffering, updates between; Wx1 Az1:ar Ry | Wy1 Az1:ar Rx; -0010
store buffering, own stores read; Wx1:rel Rx:sc Ry:sc | Wy1:rel Ry:sc Rx:sc; +1010
store buffering of three; Wx1:sc Ry:sc | Wy1:sc Rz:sc | Wz1:sc Rx:sc; -000
store buffering of three, one weak; Wx1:sc Ry:sc | Wy1:sc Rz:sc | Wz1:sc Rx:acq; +000
message passing; Wx1 Wy1 | Ry Rx; +10
message passing, release and acquire; Wx1 Wy1:rel | Ry:acq Rx; -10
message passing, no acquire; Wx1 Wy1:rel | Ry Rx; +10
message passing, no release; Wx1 Wy1 | Ry:acq Rx; +10
message passing, fences; Wx1 F:rel Wy1 | Ry F:acq Rx; -10
message passing, fences swapped; Wx1 F:acq Wy1 | Ry F:rel Rx; +10
message passing, fence too late; Wx1 Wy1 F:rel | Ry:acq Rx; +10
message passing, seq_cst payload; Wx1:sc Wy1 | Ry Rx:sc; +10
message passing, failed swap acquires; Wx1 Wy1:rel | Cy02:acq:acq Rx; -10
message passing, failed swap is relaxed; Wx1 Wy1:rel | Cy02:acq:rlx Rx; +10
release sequence of an update; Wx1 Wy1:rel | Ay1 | Ry:acq Rx; -120
release sequence broken by a store; Wx1 Wy1:rel | Ry ?Wy2 | Ry:acq Rx; +120
release sequence of the same thread; Wx1 Wy1:rel Wy2 | Ry:acq Rx; -20
load buffering; Rx Wy1 | Ry Wx1; -11
coherence of two reads; Wx1 | Rx Rx; -10
coherence of a write and a read; Wx1 Rx | Wx2; -21
coherence of a read and a write; Rx Wx1 | Wx2; -22
coherence of two writes; Wx1 Wx2 | Rx Rx; -21
coherence for two readers; Wx1 | Wx2 | Rx Rx | Rx Rx; -1221
two pairs of writes; Wx1:rel Wy2:rel | Wy1:rel Wx2:rel; +11
two pairs of writes, seq_cst; Wx1:sc Wy2:sc | Wy1:sc Wx2:sc; -11
two pairs of writes, fences; Wx1 F:sc Wy2 | Wy1 F:sc Wx2; -11
a swap before a later store; Wx2 Wy1 | Ry Cx01; +102
write after message; Wx2 Wy1 | Ry Wx1; +12
write after message, release and acquire; Wx2 Wy1:rel | Ry:acq Wx1; -12
write against a read; Wx1:rel Wy1:rel | Wy2:rel Rx:acq; +012
write against a read, seq_cst; Wx1:sc Wy1:sc | Wy2:sc Rx:sc; -012
write-to-read causality; Wx1 | Rx Wy1:rel | Ry:acq Rx; -110
write-to-read causality, relaxed; Wx1 | Rx Wy1 | Ry:acq Rx; +110
read-to-write causality, fences; Wx1 | Rx F:sc Ry | Wy1 F:sc Rx; -100
read-to-write causality, acquire; Wx1:sc | Rx:acq Ry:sc | Wy1:sc Rx:sc; +100
independent reads, acquire; Wx1:rel | Wy1:rel | Rx:acq Ry:acq | Ry:acq Rx:acq; +1010
independent reads, seq_cst; Wx1:sc | Wy1:sc | Rx:sc Ry:sc | Ry:sc Rx:sc; -1010
independent reads, first loads acquire; Wx1:sc | Wy1:sc | Rx:acq Ry:sc | Ry:acq Rx:sc; +1010
independent reads, fences; Wx1 | Wy1 | Rx F:sc Ry | Ry F:sc Rx; -1010
seq_cst through a release; Wx1:sc Wy1:rel | Ry:acq Rz:sc | Wz1:sc Rx:sc; -100
seq_cst update after a release; Wx1:sc Wy1:rel | Ay1:sc Ry | Wy3:sc Rx:sc; +130
fences through a release; Wx1 Wz1:rel | Rz:acq F:sc Ry | Wy1 F:sc Rx; -100
two increments; Ax1 | Ax1; -00
two swaps; Cx01 | Cx02; -00
an update and a store; Ax1 | Wx2; -01
payload behind a relaxed flag; Wd1 Wx1 | Rx ?Rd; +race
payload behind release and acquire; Wd1 Wx1:rel | Rx:acq ?Rd; -race
payload behind fences; Wd1 F:rel Wx1 | Rx F:acq ?Rd; -race
payload behind one fence; Wd1 F:rel Wx1 | Rx ?Rd; +race
payload written after the fence; F:rel Wd1 Wx1 | Rx:acq ?Rd; +race
payload behind an update; Wd1 Wx1:rel | Cx12 | Rx:acq ?Rd; -race
payload behind a later store; Wd1 Wx1:rel Wx2 | Rx:acq ?Rd; +race
last reference, acquire fence; Rd Ax1:rel F:acq ?Wd1 | Rd Ax1:rel F:acq ?Wd1; -race
last reference, release only; Rd Ax1:rel ?Wd1 | Rd Ax1:rel ?Wd1; +race";

/// All tests.
#[must_use]
pub fn catalog() -> Vec<Test> {
    let test = |line: &'static str| {
        let mut fields = line.split("; ");
        Some(Test { name: fields.next()?, text: fields.next()?, expected: fields.next()? })
    };
    TABLE.lines().filter_map(test).collect()
}

impl Test {
    /// Whether these results have the outcome in question exactly if it is allowed.
    #[must_use]
    pub fn agrees_with(&self, found: &Allowed) -> bool {
        let (sign, outcome) = self.expected.split_at(1);
        let values: Vec<u64> = outcome.chars().filter_map(|digit| digit.to_digit(10)).map(u64::from).collect();
        let is_shown = if outcome == "race" { found.races } else { found.outcomes.iter().any(|one| one.concat().starts_with(&values)) };
        is_shown == (sign == "+")
    }
}
