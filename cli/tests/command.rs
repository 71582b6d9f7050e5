//! Runs a command with a time limit, and checks what it prints.

use std::process::{Command, Output, Stdio};

/// What a command said.
#[derive(Debug)]
pub(crate) struct Said {
    /// Its exit code; -1 for a signal.
    pub(crate) code: i32,
    /// On standard output.
    pub(crate) out: String,
    /// On standard error.
    pub(crate) err: String,
}

impl Said {
    /// Asserts the exit code, and that each of these texts was printed on either stream.
    #[track_caller]
    pub(crate) fn has(self, code: i32, texts: &[&str]) -> Self {
        let all = format!("{}{}", self.out, self.err);
        assert_eq!(self.code, code, "{all}");
        for text in texts {
            assert!(all.contains(text), "no `{text}` in:\n{all}");
        }
        self
    }

    /// Fails the test unless it was refused with these words, and with help.
    #[track_caller]
    pub(crate) fn refused(&self, words: &str) {
        assert_eq!(self.code, 2, "{}{}", self.out, self.err);
        assert!(self.err.contains(words), "{}", self.err);
        assert!(self.err.contains("help: "), "{}", self.err);
    }

    /// Fails the test unless it went well.
    #[track_caller]
    pub(crate) fn good(self) -> Self {
        assert_eq!(self.code, 0, "{}{}", self.out, self.err);
        self
    }
}

/// A command that is killed, with its children, after so many seconds.
pub(crate) fn limited(seconds: &str, program: &str) -> Command {
    let mut command = Command::new("timeout");
    command.args(["--kill-after=5", seconds, program]);
    command
}

/// Runs a command to its end, without input.
pub(crate) fn said(command: &mut Command) -> Said {
    let Output { status, stdout, stderr } = command.stdin(Stdio::null()).output().expect("timeout is installed");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("UTF-8");
    Said { code: status.code().unwrap_or(-1), out: text(stdout), err: text(stderr) }
}
