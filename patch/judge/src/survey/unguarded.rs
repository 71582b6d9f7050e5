//! Converts the missing locks that inference found into leads of the survey, with the survey's positions and names.

use super::findings::SuspectKind;
use super::touches::{Lead, Survey};
use crate::code::{Field, plain};
use crate::flow::pointer::Name;
use crate::flow::site::Frame;

/// A function's linkage name, with `@` and its unit if it is local, and a line and column in it.
type Position = (String, [u32; 2]);

/// One function that uses some data without its mutex.
pub struct Unguarded {
    /// Between 0 and 1.
    pub score: f64,
    /// The record, if the data is a member of one.
    pub record: Option<String>,
    /// The global or the member, or `+` and its offset.
    pub data: String,
    /// Its uses of the data.
    pub uses: Vec<Position>,
    /// A use that holds the mutex.
    pub rival: Option<Position>,
    /// Where the mutex is taken.
    pub locks: Vec<Position>,
}

impl Survey<'_> {
    /// `None` if it is not in the project's code.
    pub(super) fn unguarded(&self, found: &Unguarded) -> Option<Lead> {
        let frames = Vec::from_iter(found.uses.iter().filter_map(|at| self.frame(at)));
        frames.first()?;
        let data = match &found.record {
            Some(record) => Name::Field(self.field(&plain(record), &found.data)),
            None => Name::Global(found.data.as_str().into()),
        };
        let mutex = found.locks.iter().filter_map(|at| self.frame(at)).find_map(|lock| {
            self.acquisitions(lock.function).filter(|(site, _)| site.stack[0] == lock).find_map(|(_, mutex)| self.guards.name(mutex))
        });
        let conflict = found.rival.as_ref().and_then(|at| self.frame(at));
        Some(Lead { kind: SuspectKind::UnguardedAccess, score: found.score, frames, data: vec![data], mutex, conflict })
    }

    /// The outlines also name the members of a structure that only a `typedef` names.
    fn field(&self, record: &str, member: &str) -> Field {
        let named = member.strip_prefix('+').and_then(|offset| offset.parse().ok()).and_then(|offset: u64| {
            let all = self.version.code.units.iter().flat_map(|linked| &linked.unit.fields);
            all.filter(|own| own.offset == offset && own.record == record).find_map(|own| own.member.as_deref())
        });
        Field { record: record.into(), member: named.unwrap_or(member).into() }
    }

    /// Where several programs define a symbol, all but the first have `@` and their file behind it.
    fn frame(&self, (symbol, position): &Position) -> Option<Frame> {
        let all = &self.version.code.functions;
        let alike = (all.partition_point(|own| *own.symbol < **symbol)..all.len()).take_while(|&id| all[id].symbol.starts_with(symbol));
        let mut named = alike.filter(|&id| all[id].symbol[symbol.len()..].chars().next().is_none_or(|next| next == '@'));
        let function = named.find(|&id| all[id].is_project && all[id].outline.lines.contains(&position[0]))?;
        Some(Frame { function, position: *position })
    }
}
