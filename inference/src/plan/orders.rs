//! Where an order constraint signals and waits. As in CFix, a thread signals on the edges after which it cannot reach a use again.

use model::constraint::Constraint;
use model::ids::{FunctionId, LockId, NodeId};
use model::order::Role;
use model::plan::{At, Key, Lock, OrderPoint};

use crate::base::sets::Set;
use crate::observed::code::{Code, Point};

/// The entry of the plan for an order constraint, with an id still to be set. `None` for others, and if its code is gone.
pub(crate) fn order(code: &Code<'_>, constraint: &Constraint) -> Option<Lock> {
    let before = |(function, node): Point, role| point(code, function, At::Before(node), role);
    let (mut order, earlier, then) = match constraint {
        Constraint::Exclusive(_) => return None,
        Constraint::First { first, then } => {
            let first = code.open_point(*first)?;
            (
                leaving(code, first.0, &[first.1].into_iter().collect(), Role::Happened),
                first,
                before(code.open_point(*then)?, Role::AwaitFirst),
            )
        }
        Constraint::All { creations, uses, then } => {
            let uses: Vec<Point> = uses.iter().map(|&site| code.open_point(site)).collect::<Option<_>>()?;
            let last = *uses.iter().max().filter(|last| uses.iter().all(|other| other.0 == last.0))?;
            let reaching = Set::closure(uses.iter().map(|point| point.1), |node| code.flow(last.0).predecessors(node).iter().copied());
            let mut order = leaving(code, last.0, &reaching, Role::Finished);
            if order.is_empty() {
                return None;
            }
            for &site in creations {
                order.push(before(code.open_point(site)?, Role::Expect));
            }
            order.extend(creations.is_empty().then(|| before((last.0, NodeId(0)), Role::Expect)));
            (order, last, before(code.open_point(*then)?, Role::AwaitAll))
        }
    };
    let variable = format!("{} before {}", code.text(earlier), then.source);
    order.push(then);
    Some(Lock { variable, order, ..Lock::empty(LockId(0), Key::Type) })
}

fn point(code: &Code<'_>, function: FunctionId, at: At, role: Role) -> OrderPoint {
    let (At::Before(node) | At::Edge(node, _)) = at;
    OrderPoint { function: code.program.function(function).key, at, role, source: code.text((function, node)) }
}

/// The edges out of a set of nodes.
fn leaving(code: &Code<'_>, function: FunctionId, nodes: &Set<NodeId>, role: Role) -> Vec<OrderPoint> {
    let edges = nodes.iter().flat_map(|from| code.flow(function).successors(from).iter().map(move |&to| (from, to)));
    edges.filter(|&(_, to)| !nodes.contains(to)).map(|(from, to)| point(code, function, At::Edge(from, to), role)).collect()
}
