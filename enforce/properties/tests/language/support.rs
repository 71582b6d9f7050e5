//! Formulas over the events `a`, `b` and `c`, and traces as strings of these letters.

use fastrand::Rng;
use monitors::machine::Machine;
use monitors::monitor::{Event, Monitor, Verdict};
use monitors::specification::Mode;
use properties::{Compiled, Error, File};

pub(crate) const EVENTS: &str = r#"event a before call "a"; event b before call "b"; event c before call "c";"#;

pub(crate) fn compile(text: &str, mode: Mode) -> Result<Compiled, Error> {
    properties::compile(&[File { name: "p".to_owned(), text: text.to_owned() }], mode)
}

pub(crate) fn machine(formula: &str) -> Result<Machine, Error> {
    Ok(compile(&format!("property P {{ {EVENTS} {formula} }}"), Mode::Report)?.specification.properties.remove(0).machine)
}

pub(crate) fn event(letter: u8) -> Event {
    Event((letter - b'a').into())
}

pub(crate) fn verdict(machine: &Machine, trace: &str) -> Verdict {
    machine.verdict(&trace.bytes().fold(machine.start(), |state, letter| machine.step(&state, event(letter)).expect("within the limits")))
}

pub(crate) fn letter(random: &mut Rng) -> char {
    random.char('a'..='c')
}

/// All traces of up to `most` events, the shortest first.
pub(crate) fn traces(most: u32) -> impl Iterator<Item = String> {
    let of_length = |length| (0..3usize.pow(length)).map(move |n| (0..length).map(|at| ['a', 'b', 'c'][n / 3usize.pow(at) % 3]).collect());
    (0..=most).flat_map(of_length)
}

/// Compares 300 random formulas with their oracles, on 20 random traces each. Each of `verdicts` must be common.
pub(crate) fn agree<O: Fn(&str) -> Verdict>(longest: usize, verdicts: &[Verdict], mut draw: impl FnMut(&mut Rng) -> (String, O)) {
    let (random, mut seen) = (&mut Rng::with_seed(1), Vec::new());
    for _ in 0..300 {
        let (formula, oracle) = draw(random);
        let machine = machine(&formula).unwrap_or_else(|error| panic!("{error}"));
        for _ in 0..20 {
            let trace: String = (0..random.usize(1..=longest)).map(|_| letter(random)).collect();
            let expected = oracle(&trace);
            assert_eq!(verdict(&machine, &trace), expected, "{formula} on {trace}");
            seen.push(expected);
        }
    }
    for verdict in verdicts {
        assert!(seen.iter().filter(|&one| one == verdict).count() > 200, "too few traces are {verdict:?}");
    }
}

/// A random expression. `operator` is an event if there are no operands.
pub(crate) struct Tree {
    pub(crate) operator: &'static str,
    pub(crate) operands: Vec<Self>,
}

impl Tree {
    /// Draws from forms such as `_ until _`, in which `_` stands for an operand.
    pub(crate) fn random(random: &mut Rng, forms: &[&'static str], depth: usize) -> Self {
        let operator = *random.choice(if depth == 0 { &["a", "b", "c"] } else { forms }).expect("a form");
        Self { operator, operands: operator.matches('_').map(|_| Self::random(random, forms, depth - 1)).collect() }
    }

    pub(crate) fn text(&self) -> String {
        self.operands.iter().fold(self.operator.to_owned(), |text, operand| text.replacen('_', &format!("({})", operand.text()), 1))
    }
}
