//! What must be known of the whole program before one unit is changed: which functions it defines, and its types.

use std::collections::{BTreeMap, BTreeSet};

use model::weave::{Operation, Pointcut};

use super::layouts::Layouts;
use super::names::plain;
use crate::PassError;
use crate::llvm::{Value, demangle, with_module};

/// Where a base class lies in an object. `None` if that varies: the base is virtual, or occurs at several offsets.
pub(super) type Offset = Option<u64>;

#[derive(Default)]
pub(crate) struct Survey {
    /// The global symbols of functions with a body, and of aliases.
    pub(super) defined: BTreeSet<String>,
    /// Classes, each with a direct base and its offset. Only classes with run-time type information are known.
    bases: BTreeSet<(String, String, Offset)>,
    /// Empty unless a pointcut needs them.
    pub(super) layouts: Layouts,
}

impl Survey {
    pub(crate) fn of(bitcode: &[u8], pointcuts: &[Pointcut]) -> Result<Self, PassError> {
        with_module(bitcode, |module| {
            let bodies = module.functions().filter(|function| function.is_defined() && !function.is_for_inlining()).map(Value::from);
            let defined = bodies.chain(module.aliases()).filter(|symbol| !symbol.is_local()).map(Value::name).collect();
            let mut bases = BTreeSet::new();
            for (class, info) in module.globals().filter_map(|global| class_of(global).zip(global.initializer())) {
                let base = |index| Some((class.clone(), class_of(info.operand(index)?)?, offset_behind(info, index)));
                bases.extend((0..info.operand_count()).filter_map(base));
            }
            Ok(Self {
                defined,
                bases,
                layouts: if pointcuts.iter().any(is_of_accesses) { Layouts::of(module) } else { Layouts::default() },
            })
        })
    }

    pub(crate) fn and(mut self, other: Self) -> Self {
        self.defined.extend(other.defined);
        self.bases.extend(other.bases);
        self.layouts.extend(other.layouts);
        self
    }

    /// A class and all that derive from it, each with the offset of that class in it.
    pub(super) fn family<'a>(&'a self, class: &'a str) -> BTreeMap<&'a str, Offset> {
        let (mut family, mut todo) = (BTreeMap::from([(class, Some(0))]), vec![class]);
        while let Some(known) = todo.pop() {
            // Instances of one template may derive from each other.
            for (derived, _, own) in self.bases.iter().filter(|(derived, base, _)| base == known && derived != class) {
                let (offset, before) = (own.zip(family[known]).map(|(own, inner)| own + inner), family.get(&**derived).copied());
                let merged = offset.filter(|_| before.is_none_or(|before| before == offset));
                if family.insert(derived, merged) != Some(merged) {
                    todo.push(derived);
                }
            }
        }
        family
    }
}

/// In the type information of a class with several bases, each is followed by its offset and flags (Itanium C++ ABI, 2.9.5).
fn offset_behind(info: Value<'_>, base: u32) -> Offset {
    const VIRTUAL: i64 = 1;
    let word = info.operand(base + 1).and_then(Value::as_integer).unwrap_or(0);
    u64::try_from(word >> 8).ok().filter(|_| word & VIRTUAL == 0)
}

pub(super) fn is_of_accesses(pointcut: &Pointcut) -> bool {
    pointcut.operation != Operation::Call
}

fn class_of(type_info: Value<'_>) -> Option<String> {
    Some(plain(demangle(&type_info.name())?.strip_prefix("typeinfo for ")?))
}
