//! Looks up a function in the table of library calls.

use super::calls::{CALLS, FAMILIES};
use super::mutexes;
use super::row::Row;
use crate::code::external::attribute::Attribute;
use crate::code::external::effect::{External, Length, PointerEffect, SyncOp};
use crate::code::external::symbol::{plain, row};

fn find(name: &str) -> Option<&'static Row> {
    row(CALLS, name, |row| row.external.name)
}

/// What we know of the external function of this name.
#[must_use]
pub fn lookup(name: &str) -> Option<&'static External> {
    standard(name).or_else(|| mutexes::find(name).map(|row| &row.external))
}

/// The same without the mutexes of other libraries, whose code runs under the gate too.
pub(super) fn standard(name: &str) -> Option<&'static External> {
    find(name).filter(|row| row.has_effects).map(|row| &row.external)
}

/// Whether the table has a row or a family for this symbol.
#[must_use]
pub fn is_listed(name: &str) -> bool {
    find(name).is_some() || FAMILIES.iter().any(|(prefix, _)| name.starts_with(prefix))
}

/// Whether the function with this symbol has an attribute.
#[must_use]
pub fn has(name: &str, attribute: Attribute) -> bool {
    has_any(name, &[attribute])
}

/// Whether it has any of these.
#[must_use]
pub fn has_any(name: &str, wanted: &[Attribute]) -> bool {
    let fits = |own: &[Attribute]| own.iter().any(|attribute| wanted.contains(attribute));
    find(plain(name)).is_some_and(|row| fits(row.attributes))
        || FAMILIES.iter().any(|(prefix, own)| name.starts_with(prefix) && fits(own))
        || (fits(&mutexes::ATTRIBUTES) && mutexes::find(name).is_some_and(|row| fits(row.attributes)))
}

/// The rows with an attribute, by name.
pub fn names_with(attribute: Attribute) -> impl Iterator<Item = &'static str> {
    CALLS.iter().filter(move |row| row.attributes.contains(&attribute)).map(|row| row.external.name)
}

/// What a function does to a mutex of POSIX or C11.
#[must_use]
pub fn mutex_operation(name: &str) -> Option<SyncOp> {
    Some(find(name).filter(|row| row.attributes.contains(&Attribute::Mutex))?.external.sync?.0)
}

/// What a function does to pointers, if that is known.
#[must_use]
pub fn pointer_effects(name: &str) -> Option<&'static [PointerEffect]> {
    find(plain(name))?.pointers
}

/// Whether an external function of this name gives back a block of the heap, or may.
#[must_use]
pub fn gives_back(name: &str) -> bool {
    lookup(name).is_some_and(|known| known.ranges.iter().any(|range| range.length == Length::Block))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_sorted_and_every_name_is_found() {
        assert!(CALLS.windows(2).all(|pair| pair[0].external.name < pair[1].external.name));
        for Row { external, has_effects, attributes, pointers } in CALLS {
            assert_eq!(lookup(external.name), has_effects.then_some(external));
            assert!(attributes.iter().all(|&attribute| has(external.name, attribute)), "{}", external.name);
            assert!(pointers.is_none() || pointer_effects(external.name) == *pointers, "{}", external.name);
            assert!(*has_effects || !attributes.is_empty() || pointers.is_some(), "{} says nothing", external.name);
        }
        assert_eq!((lookup("no_such_function"), pointer_effects("no_such_function"), is_listed("no_such_function")), (None, None, false));
    }

    #[test]
    fn a_function_of_c11_threads_has_the_row_of_its_posix_counterpart() {
        let facts = |name: &str| {
            let row = find(name).unwrap_or_else(|| panic!("{name} has no row"));
            let of_abi = [Attribute::KindInAttributes, Attribute::KindInFlags, Attribute::Interposed];
            let attributes = Vec::from_iter(row.attributes.iter().filter(|own| !of_abi.contains(own)));
            (External { name: "", ..row.external }, row.has_effects, attributes, row.pointers.is_some())
        };
        for (c11, posix, operations) in [
            ("mtx_", "pthread_mutex_", "init destroy lock trylock timedlock unlock"),
            ("cnd_", "pthread_cond_", "init destroy wait timedwait signal broadcast"),
            ("thrd_", "pthread_", "create join detach exit"),
            ("thrd_", "sched_", "yield"),
            ("thrd_", "nano", "sleep"),
            ("tss_", "pthread_key_", "create delete"),
            ("call_", "pthread_", "once"),
            ("tss_get", "pthread_getspecific", ""),
            ("tss_set", "pthread_setspecific", ""),
            ("thrd_current", "pthread_self", ""),
        ] {
            for operation in operations.split(' ') {
                assert_eq!(facts(&[c11, operation].concat()), facts(&[posix, operation].concat()), "{c11}{operation}");
            }
        }
    }

    #[test]
    fn variants_templates_and_other_libraries_have_attributes_too() {
        use Attribute::{Allocates, Broadcasts, LocksSeveral, ReadsAhead, Receives, Timed};
        for (name, attribute, expected) in [
            ("__recvfrom_chk", Receives, true),
            ("__fgets_chk", ReadsAhead, true),
            ("_ZN14QWaitCondition7wakeAllEv", Broadcasts, true),
            ("_ZN14QWaitCondition7wakeOneEv", Broadcasts, false),
            ("g_cond_wait_until", Timed, true),
            ("_ZnwmPv", Allocates, false),
            ("_ZSt4lockISt5mutexS0_JEEvRT_RT0_DpRT1_", LocksSeveral, true),
            ("_ZNSt3__14lockB8ne190107INS_5mutexES1_EEvRT_RT0_", LocksSeveral, true),
            ("_ZNSt3__14lockINS_5mutexES1_EEvRT_RT0_", LocksSeveral, true),
            ("_ZSt8try_lockISt5mutexS0_JEEiRT_RT0_DpRT1_", LocksSeveral, false),
            ("_ZNSt5mutex4lockEv", LocksSeveral, false),
            ("_ZN3own4lockISt5mutexEEvRT_", LocksSeveral, false),
        ] {
            assert_eq!(has(name, attribute), expected, "{name}");
        }
    }

    #[test]
    fn variants_have_rows_only_where_they_say_something_else() {
        let is_said = |row: &External| {
            let of = lookup(plain(row.name)).filter(|of| of.name != row.name);
            of.is_some_and(|of| External { name: row.name, ..*of } == *row)
        };
        assert_eq!(CALLS.iter().map(|row| &row.external).find(|row| is_said(row)), None);
        assert_eq!(
            ["__isoc23_strtol", "__strcpy_chk", "__stack_chk_fail", "read"].map(plain),
            ["strtol", "strcpy", "__stack_chk_fail", "read"]
        );
        assert_eq!((lookup("__read_chk"), lookup("__chk")), (lookup("read"), None));
    }
}
