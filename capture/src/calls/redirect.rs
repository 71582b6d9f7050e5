//! Rewrites an object's relocations, so that references to the given functions go to their replacements.

use std::collections::{BTreeMap, BTreeSet};

use model::external::{Attribute, has};
use object::elf::STB_GLOBAL;

use super::elf::{Form, Object, Reference};

/// The start of the symbol of a stand-in, which the name of its original follows.
pub(crate) const STAND_IN: &str = "__atomfix_instead_of_";

/// Which references to change.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// In the program's code, which may compare addresses.
    Calls,
    /// In our own.
    All,
}

/// What `redirect` did.
#[derive(Default)]
pub(super) struct Redirected {
    /// The symbols that the object now refers to.
    pub(super) targets: BTreeSet<String>,
    /// Locking functions whose address it takes.
    pub(super) addresses: BTreeSet<String>,
}

/// Makes references to each imported `f` among `names` refer to `prefix` + `f`. The import stays, so the linker loads what it did.
pub(super) fn redirect(object: &mut Object, names: &BTreeSet<String>, prefix: &str, extent: Extent) -> Redirected {
    let mut done = Redirected::default();
    let imports: BTreeMap<usize, String> =
        object.imports().filter(|(_, name)| names.contains(*name)).map(|(symbol, name)| (symbol, name.to_owned())).collect();
    if imports.is_empty() {
        return done;
    }
    let references = object.references();
    // Without a PLT, a loop loads the address of its callee once. That cannot be told from taking it, and a missed lock call voids a repair.
    let has_no_plt = references.iter().any(|reference| reference.form == Form::CallThroughTable);
    let mut added = BTreeMap::new();
    for reference @ Reference { symbol, form, .. } in references {
        let Some(name) = imports.get(&symbol) else { continue };
        let is_locking = has(name, Attribute::SeesReservations);
        // C++ gives no meaning to the addresses of its library's functions, and `std::async` joins through a pointer.
        let is_any = extent == Extent::All || name.starts_with("_Z");
        if is_any || matches!(form, Form::Call | Form::CallThroughTable) || form == Form::Load && has_no_plt && is_locking {
            let target = *added.entry(symbol).or_insert_with(|| {
                let target = format!("{prefix}{name}");
                let symbol = object.hidden_import(&target, STB_GLOBAL);
                object.symbols.push(symbol);
                done.targets.insert(target);
                object.symbols.len() - 1
            });
            object.retarget(reference, target);
        } else if is_locking {
            done.addresses.insert(name.clone());
        }
    }
    done
}
