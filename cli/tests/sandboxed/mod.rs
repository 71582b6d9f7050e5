//! Exploring never harms the user's files: as root, as an ordinary user, and where namespaces are refused.

mod files;
mod generated;
mod killed;
mod machine;
mod peers;
mod recorded;
mod supervised;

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
    /// Both.
    OrdinaryRefused,
}

/// A folder with the sources of these tests, in which someone runs scripts.
struct Place {
    folder: Sandbox,
    /// The words before each script's shell.
    launcher: String,
}

impl Place {
    fn new(who: Who) -> Self {
        let folder = Sandbox::new();
        folder.shell(concat!("cp '", env!("CARGO_MANIFEST_DIR"), "'/tests/sandboxed/*.[ch] .")).has(0, &[]);
        let mut launcher = String::new();
        if matches!(who, Who::Refused | Who::OrdinaryRefused) {
            folder.shell("atomfix cc refuse.c -o refuse").has(0, &[]);
            launcher = "./refuse".to_owned();
        }
        if matches!(who, Who::Ordinary | Who::OrdinaryRefused) && folder.shell("id -u").out == "0\n" {
            folder.shell("mkdir bin; cp $(command -v atomfix) $(command -v atomfix-passes) bin; chown -R 65534:65534 .").has(0, &[]);
            let user = "setpriv --reuid=65534 --regid=65534 --clear-groups";
            launcher = format!("HOME=$PWD PATH=$PWD/bin:/usr/bin:/bin {user} {launcher}");
        }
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
