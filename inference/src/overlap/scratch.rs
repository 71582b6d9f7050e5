//! Static memory that carries nothing from one call to the next: each call writes it before reading it (*scratch*), or its value never changes.

use std::collections::{BTreeMap, BTreeSet};

use model::pair::Rw;
use model::program;

use super::code::Code;
use super::footprint::{Access, Call};
use super::memory::Memory;
use super::spans::{Spans, byte};

/// The reads of static memory that a call makes before it has written there.
pub(super) fn inherited<'c>(code: &'c Code, call: &'c Call, memory: &'c Memory) -> impl Iterator<Item = &'c Access> {
    let mut written = Spans::default();
    call.did.accesses.iter().filter(|access| memory.is_static(access.range.address)).filter(move |access| {
        // How much code without bitcode reads is a guess, so the first byte stands for it.
        let is_inherited =
            access.reads && !written.contains(if code.is_opaque(access.site) { byte(access.range.address) } else { access.range });
        if access.writes {
            written.insert(access.range);
        }
        is_inherited
    })
}

/// The variables that some conflicting accesses are to, if all are scratch. `carried` has the inherited reads of the whole test.
pub(super) fn variables(code: &Code, carried: &[Access], conflicts: &[&Access]) -> Option<BTreeSet<String>> {
    let written = |access: &&Access| written(code, access);
    let writes = || conflicts.iter().filter(|access| access.writes);
    let names: BTreeSet<String> = writes().filter_map(written).collect();
    let named: Spans = writes().filter(|access| written(access).is_some()).map(|access| access.range).collect();
    let names_it = |read: &Access| {
        places(code, read).iter().any(|own| own.rw != Rw::Write && own.place.global().is_some_and(|name| names.contains(name)))
    };
    let is_carried = carried.iter().any(|read| named.overlaps(read.range) || names_it(read));
    (!is_carried && conflicts.iter().all(|access| named.overlaps(access.range))).then_some(names)
}

/// The memory of those conflicting accesses that are to scratch variables, if any are.
pub(super) fn memory(code: &Code, carried: &[Access], conflicts: &[&Access]) -> Option<Spans> {
    let mut writes: BTreeMap<String, Vec<&Access>> = BTreeMap::new();
    for (name, access) in conflicts.iter().filter(|own| own.writes).filter_map(|&own| Some((written(code, own)?, own))) {
        writes.entry(name).or_default().push(access);
    }
    writes.retain(|_, own| variables(code, carried, own).is_some());
    (!writes.is_empty()).then(|| writes.values().flatten().map(|access| access.range).collect())
}

fn places<'c>(code: &'c Code, access: &Access) -> &'c [program::Access] {
    code.node(access.site).map_or(&[], |node| node.accesses())
}

/// The global that a plain write names.
fn written(code: &Code, access: &Access) -> Option<String> {
    match Vec::from_iter(places(code, access).iter().filter(|own| own.rw.writes()))[..] {
        [only] if !only.atomic => only.place.global().cloned(),
        _ => None,
    }
}

/// The static memory to which several calls of the test have written, and always the same value.
pub(super) fn constant(calls: &[Call], memory: &Memory) -> Spans {
    let (mut firsts, mut repeated, mut varying) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for call in calls {
        for write in call.did.accesses.iter().filter(|access| access.writes && memory.is_static(access.range.address)) {
            let (value, site) = *firsts.entry(write.range.address).or_insert((write.stored, call.id.site));
            varying.extend((value.is_none() || value != write.stored).then_some(write.range));
            repeated.extend((site != call.id.site).then_some((write.range.address, write.range)));
        }
    }
    let varying = Spans::from_iter(varying);
    repeated.into_values().filter(|&range| !varying.overlaps(range)).collect()
}
