//! The answering side of the [protocol](crate::protocol), which the keeper and the supervisor share. It does not allocate.

use std::io;
use std::os::fd::AsFd;

use rustix::io::read;
use rustix::net::{SendFlags, send};

use crate::protocol::{Answer, HAS_SPLIT_LINK, Request};

pub(crate) trait Requests {
    fn answer(&mut self, request: Request) -> io::Result<()>;

    fn digest(&self) -> u64;

    fn has_split_link(&self) -> bool;

    /// Reads one request and answers it. Returns whether more may come.
    fn answer_one(&mut self, line: impl AsFd) -> bool {
        let (mut byte, write) = ([0], |bytes: &[u8]| send(&line, bytes, SendFlags::NOSIGNAL));
        if read(&line, &mut byte) != Ok(1) {
            return false;
        }
        if byte == [HAS_SPLIT_LINK] {
            return write(&[self.has_split_link().into()]).is_ok();
        }
        let Some(request) = Request::from_byte(byte[0]) else { return false };
        let _ = write(&[self.answer(request).map_or(Answer::Failed, |()| Answer::Done) as u8]);
        request != Request::Digest || write(&self.digest().to_ne_bytes()).is_ok()
    }
}
