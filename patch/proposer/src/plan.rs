//! A plan's locks as source text, for a program that cannot be run: no failure is known, and nothing is verified.

use std::collections::BTreeMap;

use model::program::Program;
use model::repair::Lock;

use crate::change::{SourceFile, unified};
use crate::draft::{Case, Draft};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::evidence::suspect::{Region, Suspect};
use crate::locks::cover::Extent;
use crate::locks::new::{Origin, global};
use crate::syntax::edits::Edits;
use crate::syntax::file::Sources;
use crate::syntax::render::render;

/// A patch with a count of what it repairs.
#[derive(Clone, Debug)]
pub struct Patch {
    /// For `patch -p1` or `git apply`, at the top of the project; empty if nothing can be written in the source.
    pub diff: String,
    /// How many locks or bugs it stands for.
    pub patched: usize,
    /// Each other one, with the reason.
    pub left_out: Vec<String>,
}

/// Writes the plan's locks into the source as one mutex. The result is neither compiled nor explored.
#[must_use]
pub fn of_plan<'l>(program: &Program, files: &BTreeMap<String, SourceFile>, locks: impl Iterator<Item = &'l Lock>) -> Patch {
    let mut own = files.clone();
    own.retain(|_, source| !source.path.starts_with('/'));
    let (sources, observed) = (Sources::new(&own, &[]), Observed::default());
    let code = Code::new(program, &sources, str::to_owned);
    let (mut all, mut edits, mut patched, mut left_out) = (Suspect::default(), Edits::default(), 0, Vec::new());
    for lock in locks {
        let mut suspect = Suspect::of_lock(&code, lock);
        let function = |key| program.functions.iter().position(|function| function.key == key);
        suspect.regions.extend(lock.accesses.iter().filter_map(|access| Some(Region::at((function(access.function)?, access.node)))));
        suspect.regions.extend(&all.regions);
        let draft = if lock.order.is_empty() {
            global(&Case::new(&code, &observed, suspect.clone()), Extent::Regions, Origin::Standard)
        } else {
            Err("an ordering constraint cannot be written as a mutex".to_owned())
        };
        match draft {
            Ok(Draft { edits: more, .. }) => (all, edits, patched) = (suspect, more, patched + 1),
            Err(why) => left_out.push(format!("{} ({}): {why}", lock.id, lock.variable)),
        }
    }
    let diff = render(&edits).into_iter().flatten().map(|(file, new)| unified(&file.path, &file.text, &new)).collect();
    Patch { diff, patched, left_out }
}
