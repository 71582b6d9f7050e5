//! All uses of the data of a bug, for whoever writes a patch by hand.

use predictor::ordered::Arrange;
use serde::{Deserialize, Serialize};

use crate::code::Linked;
use crate::data::{Data, Leaf};
use crate::flow::pointer::Pointer;
use crate::flow::site::Frame;
use crate::mutexes::Guards;
use crate::verdict::Line;
use crate::version::Version;
use crate::witness::Witness;

/// A line that uses some data, whether it ran or not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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

/// The uses of the data that a failure's conflicts write in the lines for which `is_involved` holds, sorted. `witness` has its trace.
#[must_use]
pub fn uses(units: &[Linked<'_>], is_project: &dyn Fn(&str) -> bool, witness: &Witness, is_involved: &dyn Fn(&Line) -> bool) -> Vec<Use> {
    let version = Version::new(units, is_project);
    let (guards, code, mut uses) = (Guards::of(&[&version]), &version.code, Vec::<Use>::new());
    let is_involved = |stack: &Vec<Frame>| stack.last().is_some_and(|frame| is_involved(&version.line(frame.function, frame.position[0])));
    let stacks = witness.conflicts.iter().map(|sides| sides.each_ref().map(|side| version.stack(side)));
    let involved = version.accesses_at(stacks.filter(|stacks| stacks.iter().any(is_involved)).flatten());
    let data = Data::written(&involved);
    // A list or vector of the project's own is that of one owner: the field that leads to its members.
    let owners = |leaf: &Leaf| {
        let pointers = involved.iter().filter_map(|reached| Some(reached.access()?.0)).filter(|at| at.leaf().as_ref() == Some(leaf));
        let owner = |at: &Pointer| at.fields().rev().find(|field| Some(&*field.record) != leaf.name.record()).cloned();
        pointers.map(owner).collect::<Option<Vec<_>>>().unwrap_or_default()
    };
    for (leaf, mut accesses) in version.accesses_to(&data) {
        let owners = owners(&leaf);
        let is_other = |at: &Pointer| {
            at.fields().any(|field| Some(&*field.record) != leaf.name.record()) && !at.fields().any(|field| owners.contains(field))
        };
        accesses.retain(|reached| owners.is_empty() || !reached.act.pointers().any(|at| at.is_private() || is_other(at)));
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
    uses.arrange_by(|one, other| (&one.data, &one.line.file, one.line.line).cmp(&(&other.data, &other.line.file, other.line.line)));
    uses
}
