//! Makes repairs of the precautions at which production has logged a collision, and of those over the other writers of the same data.
//!
//! A collision stays *open* if no lock covers it, as when the profile is gone, or if a writer of its data has no lock at all.

use std::collections::BTreeSet;

use model::collision::Collision;
use model::evidence::Evidence;
use model::ids::{FunctionId, VariableId};
use model::plan::{Class, Key, Risk};
use predictor::ordered::{Gather, set_of};

use super::ignored::Ignored;
use crate::base::sets::Set;
use crate::context::Context;
use crate::held::holds::Holds;
use crate::held::paths::Root;
use crate::mechanism::group::Group;
use crate::observed::code::{Code, Point, climb};
use crate::regions::region::Region;
use crate::sources::pairs::candidate::Candidate;

/// A collision in this program.
pub(crate) struct Located {
    pub(crate) collision: Collision,
    pub(crate) region: FunctionId,
    /// The logged node; for one in the C++ library, the user's calls that lead to it. Never empty.
    pub(crate) accesses: BTreeSet<Point>,
    /// These, and the calls on the way from the region.
    pub(crate) leading: BTreeSet<Point>,
    /// The writes of the same global or field that hold no mutex, except those that set an object up.
    pub(crate) writers: BTreeSet<Point>,
    pub(crate) is_locked: bool,
    pub(crate) variable: Option<String>,
    pub(crate) is_ignored: bool,
    pub(crate) is_open: bool,
}

/// Those of the target's collisions whose functions the program has.
pub(super) fn locate(ignored: &mut Ignored<'_>) -> Vec<Located> {
    let holds = ignored.holds;
    let (code, mut found) = (&holds.context.code, Vec::new());
    let id = |key| code.calls.functions().find(|&function| code.program.function(function).key == key);
    for &collision in holds.context.target.collisions {
        let (Some(region), Some(function)) = (id(collision.region), id(collision.function)) else { continue };
        let called = Set::closure([region], |caller| code.calls.of_function(caller).flat_map(|(_, callees)| callees.iter().copied()));
        let is_node = collision.node.index() < code.program.function(function).nodes.len();
        let accesses =
            if code.is_library(function) { library_calls(code, &called, function) } else { set_of([(function, collision.node)]) };
        let Some(&first) = accesses.first().filter(|_| is_node) else { continue };
        let callers = |callee| holds.context.known_callers(callee).filter(|call| called.contains(call.0));
        let leading = climb(accesses.iter().copied(), callers, |point| point.0 != region);
        let mut writers = BTreeSet::<Point>::new();
        for uses in ignored.uses.at(accesses.iter().copied()).filter(|uses| !uses.is_generic) {
            writers.extend(uses.updates().chain(uses.writes().filter(|&point| !may_set_up(holds, point))));
        }
        writers.retain(|&point| !holds.context.is_within(point, |own| holds.is_locked(own)) && !ignored.has(point));
        let mut named = leading.iter().filter(|point| point.0 == region).chain(&accesses);
        let (is_ignored, variable) = (named.any(|&point| ignored.has(point)), ignored.variable(first));
        let is_locked = leading.iter().any(|&point| holds.is_locked(point));
        found.push(Located { collision, region, accesses, leading, writers, is_locked, variable, is_ignored, is_open: false });
    }
    found
}

/// Asks for the pairs on the memory of each collision. If it has none, the pairs around it name the variables.
pub(super) fn pairs(ignored: &mut Ignored<'_>, all: &[Located], candidates: &mut [Candidate]) {
    for one in all.iter().filter(|one| !one.is_ignored) {
        let (mut variables, locked) = (one.variables(ignored.holds.context), || candidates.iter().filter(|pair| pair.region.is_ok()));
        if locked().all(|pair| pair.variables.is_disjoint(&variables)) {
            let around = locked().filter(|pair| pair.region.iter().flat_map(Region::points).any(|point| one.is_at(point)));
            variables = around.flat_map(|pair| &pair.variables).copied().gather();
        }
        for pair in candidates.iter_mut().filter(|pair| pair.region.is_ok() && !pair.variables.is_disjoint(&variables)) {
            if !ignored.has(pair.head()) {
                (pair.has_collided, pair.risk) = (true, pair.risk.min(Risk::Race));
            }
        }
    }
}

/// Gives the evidence of a collision to the locks that cover it, or a writer of its data.
pub(super) fn locks(holds: &Holds<'_>, all: &[Located], groups: &mut [Group]) {
    for one in all.iter().filter(|one| !one.is_ignored) {
        let callers = |function| holds.context.known_callers(function).filter(|&call| !holds.is_locked(call));
        let writing = climb(one.writers.iter().copied(), callers, |_| true);
        let covers = |group: &Group| group.usage.keys().any(|&point| one.is_at(point) || writing.contains(&point));
        for group in groups.iter_mut().filter(|group| one.is_prevented_by(group) && covers(group)) {
            if group.class() == Class::Precaution {
                group.evidence.clear();
            }
            group.evidence.insert(Evidence::Collision);
        }
    }
}

/// Notes which collisions the `repairs` leave open.
pub(super) fn settle(holds: &Holds<'_>, all: &mut [Located], repairs: &[&Group]) {
    for one in all.iter_mut().filter(|one| !one.is_ignored) {
        let repairs = Vec::from_iter(repairs.iter().filter(|group| one.is_prevented_by(group)));
        let is_covered = |point: Point| holds.is_locked(point) || repairs.iter().any(|group| group.usage.contains_key(&point));
        // The lock of pairs has no title, and every access of its variables that can conflict takes it.
        let mut of_pairs = repairs.iter().filter(|group| group.data.title.is_none() && !group.only_keeps());
        let variables = one.variables(holds.context);
        let has_data = of_pairs.any(|group| group.data.variables.keys().any(|id| variables.contains(id)));
        let has_access = repairs.iter().flat_map(|group| group.usage.keys()).any(|point| one.leading.contains(point));
        one.is_open = !(has_data || (has_access && one.writers.iter().all(|&point| holds.context.is_within(point, is_covered))));
    }
}

impl Located {
    /// Whether a lock of this kind can keep the two threads apart. One that has no address locks the accessed memory itself.
    fn is_prevented_by(&self, group: &Group) -> bool {
        !(self.collision.is_across_objects && group.key == Key::Object && group.address.is_some())
    }

    /// Whether the region reaches the access at this node.
    fn is_at(&self, point: Point) -> bool {
        point.0 == self.region && self.leading.contains(&point)
    }

    fn variables(&self, context: &Context<'_>) -> BTreeSet<VariableId> {
        let all = context.shared.variables.iter().enumerate();
        all.filter(|(_, own)| own.sites.iter().any(|site| self.accesses.contains(&site.point))).map(|(n, _)| VariableId::new(n)).gather()
    }
}

/// The calls by which some of the user's functions reach one of the C++ library.
fn library_calls(code: &Code<'_>, users: &Set<FunctionId>, function: FunctionId) -> BTreeSet<Point> {
    let library = code.calls.without(|caller, _| !code.is_library(caller)).reaching(|own| own == function);
    let points = users.iter().filter(|&user| !code.is_library(user)).flat_map(|user| code.points(user));
    points.filter(|&(user, node)| code.calls.callees_at(user, node).iter().any(|&callee| library.contains(callee))).gather()
}

/// Whether a node's function initializes or destroys a mutex, or the node uses an object that a call has returned.
fn may_set_up(holds: &Holds<'_>, (function, node): Point) -> bool {
    let paths = &holds.paths[function.index()];
    holds.sets_up(function) || paths.used(node).any(|pointer| matches!(paths.path(pointer).root, Root::Value(_)))
}
