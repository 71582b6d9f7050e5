//! What the keeper tells the process that started the sandbox, through a file in memory.
//!
//! | offset | content |
//! |---|---|
//! | 0 | 1 if files were left |
//! | 4 | the program's wait status, once it has ended |
//! | 8 | then the digest of its files, if that was asked for |
//! | 16 | and the counters of its own network, as `/proc/net/snmp` and `snmp6` have them |

use std::fs::File;
use std::io::{self, Read};
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::FileExt;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use rustix::fs::{MemfdFlags, Mode, OFlags, memfd_create, open};

const STATUS: u64 = 4;
const DIGEST: u64 = 8;
const COUNTERS: u64 = 16;
const COUNTER_BYTES: usize = 8192;

/// The counters of packets that had no route or no receiver.
const UNDELIVERED: [&str; 5] = ["OutNoRoutes", "AttemptFails", "NoPorts", "Ip6OutNoRoutes", "Udp6NoPorts"];

/// What a program has done in the sandbox.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Findings {
    /// An execution that came to its end has left a file changed.
    pub leaves_files: bool,
    /// In a network of its own, it has sent something that nobody received. That is known only after its end.
    pub reaches_out: bool,
}

impl std::ops::BitOr for Findings {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self { leaves_files: self.leaves_files || other.leaves_files, reaches_out: self.reaches_out || other.reaches_out }
    }
}

/// Only [`Self::findings`] allocates. A write that fails loses a finding, and nothing else.
#[derive(Debug)]
pub(crate) struct Report(File);

impl Report {
    pub(crate) fn new() -> io::Result<Self> {
        Ok(Self(memfd_create(c"atomfix-sandbox", MemfdFlags::CLOEXEC)?.into()))
    }

    pub(crate) fn descriptor(&self) -> RawFd {
        self.0.as_raw_fd()
    }

    pub(crate) fn note_files(&self) {
        let _ = self.0.write_all_at(&[1], 0);
    }

    pub(crate) fn note_status(&self, status: i32) {
        let _ = self.0.write_all_at(&status.to_ne_bytes(), STATUS);
    }

    pub(crate) fn note_digest(&self, digest: u64) {
        let _ = self.0.write_all_at(&digest.to_ne_bytes(), DIGEST);
    }

    pub(crate) fn digest(&self) -> Option<u64> {
        let mut digest = [0; 8];
        self.0.read_exact_at(&mut digest, DIGEST).ok().map(|()| u64::from_ne_bytes(digest))
    }

    pub(crate) fn note_counters(&self) {
        let (mut text, mut length) = ([0; COUNTER_BYTES], 0);
        for table in [c"/proc/net/snmp", c"/proc/net/snmp6"].into_iter().flat_map(|path| open(path, OFlags::RDONLY, Mode::empty())) {
            let mut table = File::from(table);
            while let Ok(more @ 1..) = table.read(&mut text[length..]) {
                length += more;
            }
        }
        let _ = self.0.write_all_at(&text[..length], COUNTERS);
    }

    pub(crate) fn status(&self) -> Option<ExitStatus> {
        let mut status = [0; 4];
        self.0.read_exact_at(&mut status, STATUS).ok().map(|()| ExitStatus::from_raw(i32::from_ne_bytes(status)))
    }

    pub(crate) fn findings(&self) -> Findings {
        let (mut files, mut text) = ([0], vec![0; COUNTER_BYTES]);
        let _ = self.0.read_at(&mut files, 0);
        let length = self.0.read_at(&mut text, COUNTERS).unwrap_or(0);
        Findings { leaves_files: files == [1], reaches_out: has_undelivered(&String::from_utf8_lossy(&text[..length])) }
    }
}

/// A value follows its name in the same line, or stands below it.
fn has_undelivered(counters: &str) -> bool {
    let lines: Vec<Vec<&str>> = counters.lines().map(|line| line.split_whitespace().collect()).collect();
    let beside = lines.iter().filter_map(|line| if let [name, value] = &line[..] { Some((name, value)) } else { None });
    let below = lines.windows(2).filter(|pair| pair[0].first() == pair[1].first()).flat_map(|pair| pair[0].iter().zip(&pair[1]));
    beside.chain(below).any(|(name, value)| UNDELIVERED.contains(name) && *value != "0")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_counters_of_undelivered_packets_count() {
        let has = |refused, lost| {
            has_undelivered(&format!("Tcp: ActiveOpens AttemptFails\nTcp: 3 {refused}\nUdp6InDatagrams 2\nUdp6NoPorts \t{lost}\n"))
        };
        assert_eq!([has(0, 0), has(1, 0), has(0, 1)], [false, true, true]);
    }
}
