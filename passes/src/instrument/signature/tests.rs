//! Tests of signatures.

use super::*;
use crate::llvm::demangle;

/// One letter an argument: of its object (`m`, `s`, `t`; `-` for none), in capitals where it may be written.
fn letters(mangled: &str, count: usize) -> String {
    let readable = demangle(mangled).expect("a mangled name");
    let letter = |said: Said| {
        let letter = match said.object {
            None => '-',
            Some(Object::Stream) => 's',
            Some(Object::Text) => 't',
            Some(_) => 'm',
        };
        if said.only_reads { letter } else { letter.to_ascii_uppercase() }
    };
    said(mangled, &readable, count).map_or_else(|| "?".to_owned(), |all| all.into_iter().map(letter).collect())
}

#[test]
fn names_tell_what_arguments_are() {
    for (mangled, count, expected) in [
        ("_ZNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEE9_M_appendEPKcm", 3, "TmM"),
        ("_ZNKSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEE7compareERKS4_", 2, "tt"),
        ("_ZNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEC1ERKS4_", 2, "Mt"),
        ("_ZNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEED1Ev", 1, "M"),
        ("_ZNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEE7_M_dataEPc", 2, "MM"),
        ("_ZNSolsEi", 2, "SM"),
        ("_ZNSolsEPFRSoS_E", 2, "S-"),
        ("_ZNSo9_M_insertIlEERSoT_", 2, "SM"),
        ("_ZNSo6sentryC1ERSo", 2, "MS"),
        ("_ZStlsISt11char_traitsIcEERSt13basic_ostreamIcT_ES5_PKc", 2, "Sm"),
        ("_ZSt16__ostream_insertIcSt11char_traitsIcEERSt13basic_ostreamIT_T0_ES6_PKS3_l", 3, "SmM"),
        ("_ZSt7getlineIcSt11char_traitsIcESaIcEERSt13basic_istreamIT_T0_ES7_RNSt7__cxx1112basic_stringIS4_S5_T1_EE", 2, "ST"),
        ("_ZNKSt7__cxx1119basic_ostringstreamIcSt11char_traitsIcESaIcEE3strEv", 1, "s"),
        ("_ZNSt9basic_iosIcSt11char_traitsIcEE5clearESt12_Ios_Iostate", 2, "MM"),
        ("_ZSt18_Rb_tree_incrementPKSt18_Rb_tree_node_base", 1, "m"),
        ("_ZNSolsEi", 3, "?"),
    ] {
        assert_eq!(letters(mangled, count), expected, "{mangled}");
    }
}
