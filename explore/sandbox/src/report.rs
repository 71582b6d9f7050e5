//! What the keeper tells the process that started the sandbox, through a file in memory.
//!
//! | offset | content |
//! |---|---|
//! | 0 | 1 if files were left |
//! | 4 | the program's wait status, once it has ended |
//! | 8 | then the digest of its files, if that was asked for |

use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::FileExt;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use rustix::fs::{MemfdFlags, memfd_create};

const STATUS: u64 = 4;
const DIGEST: u64 = 8;

/// It does not allocate. A write that fails loses a finding, and nothing else.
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

    pub(crate) fn status(&self) -> Option<ExitStatus> {
        let mut status = [0; 4];
        self.0.read_exact_at(&mut status, STATUS).ok().map(|()| ExitStatus::from_raw(i32::from_ne_bytes(status)))
    }

    pub(crate) fn has_files(&self) -> bool {
        let mut files = [0];
        self.0.read_exact_at(&mut files, 0).is_ok() && files == [1]
    }
}
