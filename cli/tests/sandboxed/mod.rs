//! Exploring never harms the user's files: as root, as an ordinary user, and where namespaces are refused.

mod files;
mod generated;
mod machine;
mod peers;
mod recorded;

use crate::check::sandbox::{Said, Sandbox};

/// Who runs atomfix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Who {
    /// The user of the tests.
    Own,
    /// One without privileges. That is the same one, unless the tests run as root.
    Ordinary,
    /// One for whom `unshare` fails.
    Refused,
}

/// A folder with the sources of these tests, in which someone runs scripts.
struct Place {
    folder: Sandbox,
    /// The words before each script's shell.
    launcher: &'static str,
}

impl Place {
    fn new(who: Who) -> Self {
        let folder = Sandbox::new();
        folder.shell(concat!("cp '", env!("CARGO_MANIFEST_DIR"), "'/tests/sandboxed/*.[ch] .")).has(0, &[]);
        let (set_up, launcher) = match who {
            Who::Ordinary if folder.shell("id -u").out == "0\n" => (
                "mkdir bin; cp $(command -v atomfix) $(command -v atomfix-passes) bin; chown -R 65534:65534 .",
                "ATOMFIX_LAUNCHER= HOME=$PWD PATH=$PWD/bin:/usr/bin:/bin setpriv --reuid=65534 --regid=65534 --clear-groups",
            ),
            Who::Own | Who::Ordinary => (":", ""),
            Who::Refused => ("atomfix cc refuse.c -o refuse", "./refuse"),
        };
        folder.shell(set_up).has(0, &[]);
        Self { folder, launcher }
    }

    /// With this source as `app`.
    fn with(who: Who, source: &str) -> Self {
        let place = Self::new(who);
        place.shell(&format!("atomfix cc -w -O1 -g -pthread {source} -o app")).has(0, &[]);
        place
    }

    fn shell(&self, script: &str) -> Said {
        self.folder.shell(&format!("{} sh -ec '{}'", self.launcher, script.replace('\'', r"'\''")))
    }

    /// The names, types, modes and contents of all in a folder.
    fn listing(&self, folder: &str) -> String {
        self.shell(&format!("cd {folder}; find . -printf '%p %y %m %l\\n' -type f -exec cksum {{}} + | sort")).has(0, &[]).out
    }
}
