//! The standard input of a program that is run many times: ours if it is a regular file, and otherwise none.
//!
//! A pipe is not read in advance: it may never end, or be meant for the script around us.

use std::os::unix::fs::FileTypeExt;
use std::process::Stdio;

use explorer::runner::surroundings::Surroundings;

use super::error::Failure;

/// The input of one run.
pub(crate) fn for_run(surroundings: &Surroundings) -> Result<Stdio, Failure> {
    let file = surroundings
        .input_file()
        .map_err(|error| Failure::usage(format!("standard input: cannot reopen: {error}"), "redirect from a readable file"))?;
    Ok(file.map_or_else(Stdio::null, Stdio::from))
}

/// What to tell a user whose input the program does not get.
pub(crate) fn unread() -> Option<&'static str> {
    let is_pipe = std::fs::metadata("/proc/self/fd/0").is_ok_and(|input| input.file_type().is_fifo() || input.file_type().is_socket());
    (is_pipe && rustix::io::ioctl_fionread(std::io::stdin()).is_ok_and(|pending| pending > 0))
        .then_some("standard input is a pipe, whose data the program did not get; redirect from a file, or from /dev/null")
}
