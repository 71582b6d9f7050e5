//! The regions of `Constraint::Exclusive` as required candidates. Each constraint has a variable of its own, which its regions write.

use model::constraint::{self, Constraint};
use model::repair::Risk;

use super::candidate::{Candidate, Region, Unit};
use super::loops::Loops;
use super::region::{Span, single};
use super::verdict::LONG_NS;
use crate::context::Context;
use crate::observed::totals::Frontier;

/// The candidates of the constraints that a lock can enforce.
pub(super) fn candidates(context: &Context<'_>, loops: &Loops) -> Vec<Candidate> {
    let mut found = Vec::new();
    for (constraint, &variable) in context.options.constraints.iter().zip(&context.constrained) {
        for region in regions(context, loops, constraint).unwrap_or_default() {
            let new = Candidate::new(Unit::Constraint, region.frontier);
            found.push(Candidate { variables: [variable].into(), risk: Risk::Required, region: Ok(region), ..new });
        }
    }
    found
}

/// `None` if a region's code is gone, waits on every path, or runs so long that a lock would serialize the threads.
pub(crate) fn regions(context: &Context<'_>, loops: &Loops, constraint: &Constraint) -> Option<Vec<Region>> {
    let Constraint::Exclusive(regions) = constraint else { return None };
    let region = |&constraint::Region { from, to, iterates }: &constraint::Region| {
        let ((function, head), (other, tail)) = (context.code.open_point(from)?, context.code.open_point(to)?);
        let region = match (function == other, head == tail, iterates) {
            (false, ..) => return None,
            (_, true, false) => single(context, (function, head)),
            _ => loops.region(context, Frontier { function, head, tail }, if iterates { Span::OwnLoop } else { Span::OneUnit }).ok()?,
        };
        (region.length <= LONG_NS).then_some(region)
    };
    regions.iter().map(region).collect()
}
