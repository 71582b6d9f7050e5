//! The rules on outlines that are made from text, with no compiler.

use outline::{Block, Definition, End, Function, Linkage, Operand, Operation, Role, Symbol, Unit, Variable};

use super::Judge;
use crate::code::Linked;
use crate::compared::Edit;
use crate::verdict::Finding;
use crate::verdict::Rule;
use crate::witness::Witness;

const SYMBOLS: [&str; 9] = ["f", "g", "a", "b", "x", "pthread_mutex_lock", "pthread_mutex_unlock", "pthread_join", "abs"];

/// The functions `f` and `g`, parted by `;`, with each word on its own line. `+a` locks, `-a` unlocks, `x` is written, `*` calls the
/// parameter, `?a` passes it a mutex, and another word calls that function.
fn unit(text: &str) -> Unit {
    let symbol = |name: &str| Operand::Symbol((0..).zip(SYMBOLS).find(|(_, own)| *own == name).unwrap().0, 0);
    let call = |callee, argument| Operation::Call { to: None, callee, arguments: vec![argument], unwind: None };
    let operation = |word: &str| match word.split_at(1) {
        ("+", mutex) => call(symbol("pthread_mutex_lock"), symbol(mutex)),
        ("-", mutex) => call(symbol("pthread_mutex_unlock"), symbol(mutex)),
        ("x", _) => Operation::Access { to: None, at: symbol("x"), stored: Some(Operand::Unknown), is_atomic: false },
        ("?", mutex) => call(Operand::Register(0), symbol(mutex)),
        ("*", _) => call(Operand::Register(0), Operand::Unknown),
        _ => call(symbol(word), Operand::Register(0)),
    };
    let mut lines = 1..;
    let function = |(symbol, body): (u32, &str)| {
        let operations: Vec<_> = body.split_whitespace().zip(&mut lines).map(|(word, line)| (operation(word), [line, 1])).collect();
        let (name, line) = (SYMBOLS[symbol as usize], lines.next().unwrap());
        Function {
            symbol,
            scope: String::new(),
            base: name.into(),
            instance: name.into(),
            role: Role::Plain,
            file: "a.c".into(),
            lines: operations.iter().map(|(_, [line, _])| *line).chain([line]).collect(),
            parameters: 1,
            blocks: vec![Block { phis: Vec::new(), operations, end: End::Return(Operand::Unknown), line }],
        }
    };
    let declared = |name: &str| {
        let variable = "abx".contains(name).then_some(Variable { is_thread_local: false, is_zeroed: true, record: None });
        let definition = Definition { linkage: Linkage::External, is_hidden: false, alignment: 0, section: String::new(), variable };
        let definition = (name.len() == 1).then_some(definition);
        Symbol { name: name.into(), readable: name.into(), definition, is_taken: false, is_only_passed: false, alias_of: None }
    };
    Unit { functions: (0..).zip(text.split(';')).map(function).collect(), symbols: SYMBOLS.map(declared).into(), ..Unit::default() }
}

fn ask<R>(before: &str, after: &str, question: impl FnOnce(&Judge<'_>) -> R) -> R {
    let (units, [old, new], witness) =
        ([before, after].map(unit), [before, after].map(|text| text.replace(' ', "\n") + "\n"), Witness::default());
    let [before, after] = units.each_ref().map(|unit| [Linked { unit, is_shared: false }]);
    question(&Judge::new([&before, &after], &|_| true, &[Edit { file: "a.c", old: &old, new: &new }], &witness))
}

#[track_caller]
fn check(before: &str, after: &str, expected: &[Rule]) {
    let refusals = ask(before, after, |judge| judge.found().into_iter().map(Finding::refusal).collect::<Vec<_>>());
    assert_eq!(Vec::from_iter(refusals.iter().map(|refusal| refusal.rule)), expected, "{refusals:?}");
}

#[test]
fn a_forgotten_lock_may_be_added_and_two_sections_joined() {
    check("x ; +a x -a", "+a x -a ; +a x -a", &[]);
    check("+a x -a abs +a x -a ; +a x -a", "+a x abs x -a ; +a x -a", &[]);
}

#[test]
fn no_path_may_stay_locked() {
    check("x ; +a x -a", "+a x ; +a x -a", &[Rule::Order]);
}

#[test]
fn a_caller_that_holds_the_mutex_must_not_lock_it_again() {
    check("x ; +a f -a", "+a x -a ; +a f -a", &[Rule::Order]);
}

#[test]
fn only_a_new_cycle_of_locks_counts() {
    check("+b x -b ; +a +b x -b -a", "+b +a x -a -b ; +a +b x -b -a", &[Rule::Order]);
    check("+b +a -a -b x ; +a +b x -b -a", "+b +a x -a -b ; +a +b x -b -a", &[]);
}

#[test]
fn no_callback_or_join_may_come_under_a_mutex() {
    for call in ["*", "pthread_join"] {
        check(&format!("+a x -a {call} +a x -a ; +a x -a"), &format!("+a x {call} x -a ; +a x -a"), &[Rule::ForeignCode]);
    }
}

/// The rules of the faults, of the suspicions, and of what is unresolved.
#[track_caller]
fn check_findings(before: &str, after: &str, expected: [&[Rule]; 3]) {
    let found = ask(before, after, |judge| judge.findings());
    let rules = [&found.faults, &found.suspicions, &found.unresolved].map(|all| Vec::from_iter(all.iter().map(|own| own.rule)));
    assert_eq!(rules, expected, "{found:?}");
}

#[test]
fn a_leak_and_a_relock_are_faults_and_a_cycle_is_a_suspicion() {
    check_findings("x ; +a x -a", "+a x ; +a x -a", [&[Rule::Order], &[], &[]]);
    check_findings("x ; +a f -a", "+a x -a ; +a f -a", [&[Rule::Order], &[], &[]]);
    check_findings("+b x -b ; +a +b x -b -a", "+b +a x -a -b ; +a +b x -b -a", [&[], &[Rule::Order], &[]]);
}

#[test]
fn a_mutex_that_is_handed_to_an_adapted_caller_is_no_fault() {
    check_findings("+a x -a ; f abs", "+a x ; f abs -a", [&[], &[Rule::Order], &[]]);
}

#[test]
fn an_access_may_not_lose_the_mutex_that_the_others_hold() {
    for patched in ["x ; +a x -a", "+a -a x ; +a x -a", "+b x -b ; +a x -a", "x ; x"] {
        check_findings("+a x -a ; +a x -a", patched, [&[Rule::Coverage], &[], &[]]);
    }
}

#[test]
fn what_ran_under_a_leaked_mutex_loses_nothing_with_the_leak() {
    check("+a x ; f x", "+a x -a ; f x", &[]);
}

#[test]
fn data_may_get_another_mutex_and_a_lock_may_move_to_the_caller() {
    check("+a x -a ; +a x -a", "+b x -b ; +b x -b", &[]);
    check("+a x -a ; f +a x -a", "x ; +a f x -a", &[]);
}

#[test]
fn a_lock_through_an_unknown_pointer_is_not_judged_if_the_patch_changes_it() {
    check_findings("x ; +a x -a", "?a x ; +a x -a", [&[], &[], &[Rule::NotJudged]]);
    check_findings("?a x ?a ; +a x -a", "?a x ; +a x -a", [&[], &[], &[Rule::NotJudged]]);
    check("?a x ?a ; +a x -a", "?a x abs ?a ; +a x -a", &[]);
}

#[test]
fn changed_lines_tell_guards_from_other_code() {
    let changed = ask("x ; x", "+a x abs -a ; x", |judge| judge.changed());
    assert_eq!(Vec::from_iter(changed.iter().map(|own| (own.line.line, own.is_guard))), [(1, true), (3, false), (4, true)]);
}

#[test]
fn a_deletion_concerns_the_other_users_of_its_data_and_mutex() {
    for (other, users) in [("x", &["g"][..]), ("+a -a", &["g"]), ("+b -b", &[])] {
        let concerned = ask(&format!("+a x -a ; {other}"), &format!("x ; {other}"), |judge| judge.concerned());
        assert_eq!(Vec::from_iter(concerned.changed), ["f"]);
        assert_eq!(Vec::from_iter(concerned.users), users);
    }
}

#[test]
fn a_lookalike_has_the_shape_from_before_the_patch() {
    for (other, expected) in [("x +b x -b", &["g"][..]), ("+b x x -b", &[]), ("x x", &[])] {
        let alike = ask(&format!("x +a x -a ; {other}"), &format!("+a x x -a ; {other}"), |judge| judge.lookalikes());
        assert_eq!(Vec::from_iter(alike.into_iter().map(|line| line.function)), expected);
    }
}
