//! `constraints.toml`: what `fix` added, each with the schedule that showed the need. Every later plan of the program enforces them.

use model::constraint::Constraint;
use serde::{Deserialize, Serialize};

use super::Project;
use crate::base::error::Failure;
use crate::base::input;

const NAME: &str = "constraints.toml";
const SCHEMA: u32 = 1;
const MOST_MEBIBYTES: u64 = 16;

/// A constraint and why it is there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Justified {
    /// What it enforces, for people.
    pub summary: String,
    /// The failure that it excludes.
    pub failure: String,
    /// The schedule of that failure, relative to the program's folder `PROGRAM.atomfix`.
    pub schedule: String,
    /// The constraint.
    pub enforce: Constraint,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    schema: u32,
    #[serde(default)]
    constraint: Vec<Justified>,
}

impl Project {
    pub(crate) fn constraints(&self) -> Result<Vec<Justified>, Failure> {
        let path = self.folder.join(NAME);
        if !path.exists() {
            return Ok(Vec::new());
        }
        let wrong = |what: String| Failure::usage(what, "undo the edit, or delete the file and run `atomfix fix` again");
        let text = input::read_text(&path, MOST_MEBIBYTES).map_err(|error| wrong(format!("{}: {error}", path.display())))?;
        match toml::from_str(&text) {
            Ok(File { schema: SCHEMA, constraint }) => Ok(constraint),
            Ok(File { schema, .. }) => Err(wrong(format!("{}: schema {schema} is not known to this atomfix", path.display()))),
            Err(error) => {
                Err(wrong(format!("{}: {}", input::place(&path, &text, error.span().map_or(0, |span| span.start)), error.message())))
            }
        }
    }

    pub(crate) fn store_constraints(&self, constraints: &[Justified]) -> Result<(), Failure> {
        let text = toml::to_string(&File { schema: SCHEMA, constraint: constraints.to_vec() }).expect("constraints have a TOML form");
        self.store_text(NAME, &format!("# Written by `atomfix fix`. Delete an entry to stop enforcing it.\n{text}")).map(drop)
    }
}
