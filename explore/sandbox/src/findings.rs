//! What a program has done in the sandbox, and what it was refused.

use std::fmt;

/// What a program has done in the sandbox.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    /// An execution that came to its end has left a file changed.
    pub leaves_files: bool,
    /// The first thing that it has asked for in vain, and that a plain run would have got.
    pub withheld: Option<Withheld>,
}

/// Something that the sandbox has refused a program. Its text says what, and [`Withheld::help`] what allows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Withheld {
    /// A connection to this address, at which the program has not started the service.
    Service(String),
    /// This port, since the programs beside it share its network.
    Port(u16),
    /// What only namespaces can keep apart from the machine.
    Unconfined(&'static str),
}

impl Withheld {
    /// The remedy.
    #[must_use]
    pub fn help(&self) -> &'static str {
        match self {
            Self::Service(_) => "--allow-services lets each of thousands of executions reach it",
            Self::Port(_) => "without namespaces, that needs -j 1",
            Self::Unconfined(_) => "that needs namespaces (see `atomfix doctor`), or --no-sandbox",
        }
    }
}

impl fmt::Display for Withheld {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Service(address) => write!(f, "the service at {address}"),
            Self::Port(port) => write!(f, "port {port}"),
            Self::Unconfined(what) => f.write_str(what),
        }
    }
}

impl std::ops::BitOr for Findings {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self { leaves_files: self.leaves_files || other.leaves_files, withheld: self.withheld.or(other.withheld) }
    }
}
