//! Finds the globals and fields that name an array of mutexes (lock striping). Locking by such a name would always take the first element.

use std::collections::BTreeSet;

use model::address::Address;
use model::ids::PointerId;
use model::pointer::Flow;

use crate::observed::code::Code;
use crate::pointers::origin::Origins;

/// The globals and fields that the user's code indexes.
#[derive(Default)]
pub(crate) struct Stripes {
    arrays: BTreeSet<Address>,
    /// Those that point to what it indexes.
    pointers: BTreeSet<Address>,
}

impl Stripes {
    pub(crate) fn of(code: &Code<'_>) -> Self {
        let mut stripes = Self::default();
        for function in code.functions().map(|function| code.program.function(function)) {
            let (origins, behind) = (Origins::of(function), &function.pointers.behind);
            let names = |pointer: PointerId| behind.iter().filter(move |own| own.1 == pointer).filter_map(|(place, _)| Address::of(place));
            for (place, pointer) in behind {
                let is_in_field = origins.array_of(*pointer).is_some_and(|array| matches!(origins.source(array), Some(Flow::Step { .. })));
                stripes.arrays.extend(is_in_field.then(|| Address::of(place)).flatten());
            }
            for flow in &function.pointers.flows {
                if let Flow::Copy { to, .. } = *flow
                    && let Some(Flow::Load { from: holder, .. }) = origins.array_of(to).and_then(|array| origins.source(array))
                {
                    stripes.pointers.extend(names(*holder));
                }
            }
        }
        stripes
    }

    pub(crate) fn has(&self, mutex: &Address) -> bool {
        match mutex {
            Address::Field { .. } => self.arrays.contains(mutex),
            Address::Behind { pointer, .. } => self.pointers.contains(pointer) || self.has(pointer),
            _ => false,
        }
    }
}
