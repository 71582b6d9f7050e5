//! The rules on outlines that are made from text, with no compiler.

use outline::{Block, Definition, End, Function, Linkage, Operand, Operation, Role, Symbol, Unit, Variable};

use super::Judge;
use crate::code::Linked;
use crate::compared::Edit;
use crate::verdict::Rule;
use crate::witness::Witness;

const SYMBOLS: [&str; 9] = ["f", "g", "a", "b", "x", "pthread_mutex_lock", "pthread_mutex_unlock", "pthread_join", "abs"];

/// The functions `f` and `g`, parted by `;`, with each word on its own line. `+a` locks, `-a` unlocks, `x` is written, `*` calls the
/// parameter, and another word calls that function.
fn unit(text: &str) -> Unit {
    let symbol = |name: &str| Operand::Symbol((0..).zip(SYMBOLS).find(|(_, own)| *own == name).unwrap().0, 0);
    let call = |callee, argument| Operation::Call { to: None, callee, arguments: vec![argument], unwind: None };
    let operation = |word: &str| match word.split_at(1) {
        ("+", mutex) => call(symbol("pthread_mutex_lock"), symbol(mutex)),
        ("-", mutex) => call(symbol("pthread_mutex_unlock"), symbol(mutex)),
        ("x", _) => Operation::Access { to: None, at: symbol("x"), stored: Some(Operand::Unknown), is_atomic: false },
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

#[track_caller]
fn check(before: &str, after: &str, expected: &[Rule]) {
    let (units, [old, new], witness) =
        ([before, after].map(unit), [before, after].map(|text| text.replace(' ', "\n") + "\n"), Witness::default());
    let [before, after] = units.each_ref().map(|unit| [Linked { unit, is_shared: false }]);
    let refusals = Judge::new([&before, &after], &|_| true, &[Edit { file: "a.c", old: &old, new: &new }], &witness).refusals();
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
