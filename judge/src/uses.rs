//! All uses of the data of a bug, for whoever writes a patch by hand.

use serde::{Deserialize, Serialize};

use crate::code::Linked;
use crate::data::written;
use crate::mutexes::Guards;
use crate::verdict::Line;
use crate::version::Version;

/// A line that uses some data, whether it ran or not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Use {
    /// The field or the variable.
    pub data: String,
    /// Where.
    #[serde(flatten)]
    pub line: Line,
    /// Whether it may write.
    pub writes: bool,
    /// The mutexes that are held on every way there.
    pub mutexes: Vec<String>,
}

/// The uses of the data that is written in the lines for which `is_involved` holds, sorted.
#[must_use]
pub fn uses(units: &[Linked<'_>], is_project: &dyn Fn(&str) -> bool, is_involved: &dyn Fn(&Line) -> bool) -> Vec<Use> {
    let version = Version::new(units, is_project);
    let (guards, code, mut uses) = (Guards::of(&[&version]), &version.code, Vec::<Use>::new());
    let involved =
        version.accesses_at(&|(symbol, [line, _])| code.function(symbol).is_some_and(|own| is_involved(&version.line(own, *line))));
    for (leaf, accesses) in version.accesses_to(&written(&involved)) {
        for reached in accesses {
            let (data, line) = (leaf.name.told(code), version.line(reached.frame().function, reached.frame().position[0]));
            let mutexes: Vec<String> = reached.held.iter().filter_map(|hold| Some(guards.name(&hold.mutex)?.told(code))).collect();
            let writes = reached.access().is_some_and(|(_, writes)| writes);
            match uses.iter_mut().find(|known| (&known.data, &known.line) == (&data, &line)) {
                Some(known) => (known.writes, ()) = (known.writes | writes, known.mutexes.retain(|mutex| mutexes.contains(mutex))),
                None => uses.push(Use { data, line, writes, mutexes }),
            }
        }
    }
    uses.sort_by(|one, other| (&one.data, &one.line.file, one.line.line).cmp(&(&other.data, &other.line.file, other.line.line)));
    uses
}
