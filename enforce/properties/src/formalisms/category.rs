//! Chooses the compiler of a formula, and the verdicts that its `keep` allows.

use monitors::machine::Machine;
use monitors::monitor::Verdict::{self, Fail, Match, Open};

use super::finite::Context;
use super::{ere, fsm, ltl, past, rules};
use crate::source::{Error, Span};
use crate::syntax::Formula;

type Category<'t> = (&'t str, &'static [Verdict]);

const NONFAIL: Category<'_> = ("nonfail", &[Match, Open]);
const FAIL: Category<'_> = ("fail", &[Fail]);

/// The categories of a formula; the first is the default.
fn categories<'t>(formula: &Formula<'t>) -> Vec<Category<'t>> {
    match formula {
        Formula::Fsm(_, groups) => [NONFAIL, FAIL].into_iter().chain(groups.iter().map(|group| (group.name.text, &[Match][..]))).collect(),
        Formula::Ere(_) | Formula::Cfg(_) => vec![NONFAIL, FAIL, ("match", &[Match]), ("nonmatch", &[Open, Fail])],
        Formula::Ltl(_) => vec![("nonviolation", &[Open]), ("violation", &[Fail])],
        Formula::PastLtl(_) => vec![("validation", &[Match]), ("violation", &[Open])],
        Formula::Srs(_) => vec![NONFAIL, FAIL, ("succeed", &[Match])],
    }
}

/// The monitor of the formula that starts `at` a place, and the verdicts to keep.
pub(crate) fn compile(
    at: Span<'_>,
    formula: &Formula<'_>,
    events: &[&str],
    keep: Option<Span<'_>>,
) -> Result<(Machine, Vec<Verdict>), Error> {
    let (names, verdicts): (Vec<_>, Vec<_>) = categories(formula).into_iter().unzip();
    let kept = keep.map_or(Ok(0), |category| category.among(&names, "category"))?;
    let context = &Context::new(at, events);
    let machine = match formula {
        Formula::Fsm(states, groups) => Machine::Automaton(fsm::compile(context, states, groups, names[kept])?),
        Formula::Ere(regex) => Machine::Automaton(ere::compile(context, regex)?),
        Formula::Ltl(formula) => Machine::Automaton(ltl::compile(context, formula)?),
        Formula::PastLtl(formula) => Machine::Automaton(past::compile(context, formula)?),
        Formula::Cfg(productions) => Machine::Grammar(rules::grammar(at, events, productions)?),
        Formula::Srs(rewrites) => Machine::Rewriting(rules::rewriting(at, events, rewrites)?),
    };
    Ok((machine, verdicts[kept].to_vec()))
}
