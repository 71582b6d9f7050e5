//! The collisions in the logs of hardened programs: which lie in a program, and what people are told of each.
//!
//! Many hardened files write to one log, and a good log has no collision. So a log of which nothing fits is no error.

use std::collections::BTreeMap;
use std::path::Path;

use inference::load::collided::Examined;
use model::collision::{Entry, Log};
use model::program::Program;
use report::bugs::Collided;

use crate::base::error::Failure;
use crate::base::wording::counted;
use crate::infer::collisions::fits;
use crate::project::collisions::parse;

const MOST_COLLISIONS: usize = 10_000;

/// What the logs of hardened programs say about one program.
#[derive(Clone, Debug, Default)]
pub struct Collisions {
    /// The different ones in it.
    pub found: Vec<Collided>,
    /// How many of those have a repair.
    pub repaired: usize,
    /// A sentence for each group of lines that could not be used.
    pub left_out: Vec<String>,
}

/// The collisions of some logs.
#[derive(Default)]
pub(crate) struct Logged {
    pub(super) log: Log,
    left_out: Vec<String>,
}

impl Logged {
    /// Adds those in the text of a file. Returns whether it is the log of a hardened program, which may also be empty.
    pub(crate) fn add(&mut self, text: &str, path: &Path) -> Result<bool, Failure> {
        let Log { collisions, damaged, is_of_runtime } = parse(text, path)?;
        collisions.into_iter().for_each(|(collision, entry)| self.log.add(collision, entry));
        if self.log.collisions.len() > MOST_COLLISIONS {
            let what = format!("{}: more than the limit of {MOST_COLLISIONS} different collisions", path.display());
            return Err(Failure::usage(what, "shorten it"));
        }
        let count = counted(damaged.len(), "line");
        self.left_out.extend(damaged.first().map(|line| format!("{count} cut off or damaged, first at {}:{line}", path.display())));
        let is_own = is_of_runtime || text.trim().is_empty();
        self.log.is_of_runtime |= is_own;
        Ok(is_own)
    }

    /// Leaves out those that are not in a program.
    pub(crate) fn fit(&mut self, program: &Program) {
        let mut lines = BTreeMap::<String, usize>::new();
        for (_, entry) in self.log.collisions.iter().filter(|(collision, _)| !fits(program, **collision)) {
            *lines.entry(entry.lock.clone()).or_default() += entry.lines;
        }
        self.log.collisions.retain(|collision, _| fits(program, *collision));
        let sentence =
            |(lock, lines)| format!("{} on {lock}: from another file, or from a function that has changed", counted(lines, "line"));
        self.left_out.extend(lines.into_iter().map(sentence));
    }

    pub(crate) fn keys(&self) -> Vec<model::collision::Collision> {
        self.log.collisions.keys().copied().collect()
    }

    /// `fate` ends the sentence about one that is not ignored.
    pub(crate) fn told(mut self, examined: &[Examined], fate: fn(&Examined) -> &'static str) -> Collisions {
        let mut told = Collisions { left_out: self.left_out, ..Collisions::default() };
        for one @ Examined { place, region, variable, is_ignored, .. } in examined {
            let Some(Entry { writes, lines, .. }) = self.log.collisions.remove(&one.collision) else { continue };
            let (data, access) = (variable.as_deref().unwrap_or("the memory"), if writes { "write" } else { "read" });
            let (times, fate) = (counted(lines, "time"), if *is_ignored { "; atomfix.toml ignores it" } else { fate(one) });
            let title = format!("two threads met on {data} at this {access}, under a precaution in {region} (logged {times}){fate}");
            let keys = [("function", Some(region)), ("variable", variable.as_ref())];
            let keys = keys.into_iter().filter_map(|(key, name)| Some(format!("\n{key} = {}", toml::Value::from(name?.as_str()))));
            let rule = (!is_ignored).then(|| format!("[[ignore]]{}", String::from_iter(keys)));
            told.repaired += usize::from(!is_ignored && one.open.is_none());
            told.found.push(Collided { place: place.clone(), title, rule });
        }
        let unplaced =
            |entry: &Entry| format!("{} on {}: no call of the program's own code leads there", counted(entry.lines, "line"), entry.lock);
        told.left_out.extend(self.log.collisions.values().map(unplaced));
        told
    }
}
