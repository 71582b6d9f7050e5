//! Tests of `conditionals`.

use super::*;

#[test]
fn a_choice_holds_for_every_spelling_of_its_conditions_and_for_no_comment() {
    let source = Source::new("#ifdef A\n#elif B > \\\n 1\nf(\"/*\\\"\");\n#endif\n/*\n#if A\n*/\n# if !defined(A) // x\n#else\n#endif\n");
    assert_eq!(Vec::from_iter(source.conditionals.iter().map(|own| (own.len(), extent(own)))), [(3, 0..4), (2, 8..10)]);
    let forced = source.forced(&source.conditionals[0][1].choice, |_| true).expect("a change");
    let directives = Vec::from_iter(forced.lines().filter_map(|line| Some(line.split_once(" //")?.0)));
    assert_eq!((directives, &*source.code[3]), (vec!["#if 0", "#elif 1", "#if 1"], "f();"));
}
