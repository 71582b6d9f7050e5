//! Build trees that were moved or copied whole, so that the paths in a link record are those of another place.

use std::path::{Path, PathBuf};

use super::record::LinkRecord;

/// One folder that became another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Move {
    from: PathBuf,
    to: PathBuf,
}

impl Move {
    /// The moves that would put the link's folder near `program`, the nearest first.
    pub(super) fn candidates(record: &LinkRecord, program: &Path) -> Vec<Self> {
        let program = program.canonicalize().unwrap_or_default();
        let pairs = record.folder.ancestors().flat_map(|from| program.ancestors().skip(1).map(move |to| (from, to)));
        let mut moves = Vec::new();
        for (mut from, mut to) in pairs {
            while let (Some(above), Some(other), true) = (from.parent(), to.parent(), from.file_name() == to.file_name())
                && above.parent().is_some()
            {
                (from, to) = (above, other);
            }
            let one = Self { from: from.to_owned(), to: to.to_owned() };
            if from.parent().is_some() && from != to && one.path(&record.folder).is_some() && !moves.contains(&one) {
                moves.push(one);
            }
        }
        moves
    }

    /// Where a path is now, if something is there.
    fn path(&self, path: &Path) -> Option<PathBuf> {
        let moved: PathBuf = self.to.join(path.strip_prefix(&self.from).ok()?).components().collect();
        moved.exists().then_some(moved)
    }

    /// Updates an argument that ends in a path, or in a list of paths.
    pub(super) fn argument(&self, argument: &mut String) {
        let moved = |part: &str| {
            let (option, path) = part.split_at(part.find('/')?);
            Some(format!("{option}{}", self.path(Path::new(path))?.display()))
        };
        *argument = argument.split(':').map(|part| moved(part).unwrap_or_else(|| part.to_owned())).collect::<Vec<_>>().join(":");
    }

    /// The record with the paths of the new place.
    pub(super) fn record(&self, mut record: LinkRecord) -> LinkRecord {
        let original = record.hardened.as_mut().map(|hardened| &mut hardened.original);
        for path in record.inputs.iter_mut().map(|input| &mut input.path).chain(original).chain([&mut record.folder]) {
            if let Some(moved) = self.path(path) {
                *path = moved;
            }
        }
        record.arguments.iter_mut().for_each(|argument| self.argument(argument));
        record
    }
}
