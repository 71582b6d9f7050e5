//! Joins the pairs of a hotfix into few regions. A function with many paths has hundreds, and every mechanism would look at each.

use std::collections::BTreeSet;

use super::code::{Code, Point};
use super::observed::{Access, Conflict, Observed};
use super::suspect::Region;

/// One region for all that overlap in the text. A node within it stays as a region of its own if it is the first to conflict on its data.
pub(crate) fn joined(code: &Code<'_>, observed: &mut Observed, mut regions: Vec<Region>) -> BTreeSet<Region> {
    let place = |point: Point| (point.0, code.position(point).map(|own| (own.line, own.column)), point.1);
    regions.sort_by_key(|region| place(region.head).min(place(region.tail)));
    let mut spans = Vec::<(Region, Vec<Region>)>::new();
    for region @ Region { head, tail, .. } in regions {
        let (head, tail) = if place(head) <= place(tail) { (head, tail) } else { (tail, head) };
        match spans.last_mut().filter(|(span, _)| place(head) <= place(span.tail)) {
            Some((span, parts)) => {
                span.tail = std::cmp::max_by_key(span.tail, tail, |&point| place(point));
                parts.push(region);
            }
            None => spans.push((Region { head, tail, iterates: false }, vec![region])),
        }
    }
    let (frames, mut found) = (BTreeSet::from_iter(observed.accesses.iter().flat_map(|access| access.stack.clone())), BTreeSet::new());
    for (span, parts) in spans {
        let span = if let [only] = parts[..] { only } else { Region { iterates: iterates(code, span, &parts), ..span } };
        let (points, mut known) = (BTreeSet::from_iter(parts.iter().flat_map(|part| [part.head, part.tail])), BTreeSet::new());
        for point in [span.head, span.tail].into_iter().chain(points).filter(|point| frames.contains(point)) {
            let places = code.program.functions[point.0].node(point.1).accesses().iter().map(|own| (&own.place, own.rw.writes()));
            let is_new = known.insert((code.callee(point), Vec::from_iter(places)));
            found.extend((is_new && span.depth(&[point]).is_none()).then_some(Region::at(point)));
        }
        add_callers(observed, span);
        found.insert(span);
    }
    found
}

/// Whether a part goes through a loop that the span does not contain.
fn iterates(code: &Code<'_>, span: Region, parts: &[Region]) -> bool {
    let mut loops = parts.iter().filter(|part| part.iterates).filter_map(|part| part.run(code));
    span.run(code).is_some_and(|run| loops.any(|own| !run.contains(own.first)))
}

/// A mutex may have to be taken in a region's callers, which are known only from conflicts at its ends. So each way into its function gets one.
fn add_callers(observed: &mut Observed, region: Region) {
    let callers = |access: &Access| Some(access.stack[..region.depth(&access.stack)?].to_vec());
    let mut known = BTreeSet::from_iter(observed.accesses.iter().filter_map(callers));
    for n in 0..observed.accesses.len() {
        let Some(depth) = observed.accesses[n].stack.iter().position(|frame| frame.0 == region.head.0) else { continue };
        let mut access = Access { writes: false, ..observed.accesses[n].clone() };
        access.stack.truncate(depth);
        if known.insert(access.stack.clone()) {
            access.stack.push(region.head);
            access.held.retain(|&own| observed.acquisitions[own].stack.len() <= depth);
            observed.conflicts.insert(Conflict { accesses: [observed.accesses.len(); 2], is_locked: true, is_sync: false });
            observed.accesses.push(access);
        }
    }
}
