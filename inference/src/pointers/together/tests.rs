//! Tests of `together`.

use super::*;

#[test]
fn functions_on_several_locks_are_known_by_their_names() {
    let is = |name: &str, expected: Option<Known>| assert!(known(name) == expected, "{name}");
    is("_ZSt4lockISt5mutexS0_JEEvRT_RT0_DpRT1_", Some(Known::Lock(Given::Mutexes)));
    is("_ZSt4lockISt5mutexS0_JS0_S0_EEvRT_RT0_DpRT1_", Some(Known::Lock(Given::Mutexes)));
    is("_ZSt4lockISt5mutexSt15recursive_mutexJEEvRT_RT0_DpRT1_", Some(Known::Lock(Given::Mutexes)));
    is("_ZSt4lockISt11unique_lockISt5mutexES2_JS2_EEvRT_RT0_DpRT1_", Some(Known::Lock(Given::Guards)));
    is("_ZNSt11scoped_lockIJSt5mutexS0_EEC2ERS0_S2_", Some(Known::Begin));
    is("_ZNSt11scoped_lockIJSt5mutexS0_EED1Ev", Some(Known::End));
    // A mutex and a guard; a mutex of the program's own; one mutex, which is a wrapper.
    is("_ZSt4lockISt11unique_lockISt5mutexES1_JEEvRT_RT0_DpRT1_", None);
    is("_ZSt4lockI5MutexS0_JEEvRT_RT0_DpRT1_", None);
    is("_ZNSt11scoped_lockIJSt5mutexEEC2ERS0_", None);
}
