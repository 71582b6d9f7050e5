//! Finite state machines. The first state is the initial one, and an event without a transition fails.

use monitors::automaton::Automaton;
use monitors::monitor::Verdict;

use super::finite::{Context, MOST_STATES};
use crate::source::{Error, distinct};
use crate::syntax::{FsmState, Group};

/// The states of the group that is `kept`, if there is one, match.
pub(super) fn compile(context: &Context<'_>, states: &[FsmState<'_>], groups: &[Group<'_>], kept: &str) -> Result<Automaton, Error> {
    let names = distinct(states.iter().map(|state| state.name), "states", MOST_STATES)?;
    distinct(groups.iter().map(|group| group.name), "groups", MOST_STATES)?;
    let rows = states.iter().map(|state| successors(context, state, &names)).collect::<Result<Vec<_>, _>>()?;
    let mut verdicts = vec![Verdict::Open; states.len()];
    for group in groups {
        if ["fail", "nonfail"].contains(&group.name.text) {
            return Err(group.name.error(format!("`{}` is a predefined category", group.name.text), "give the group another name"));
        }
        for member in &group.states {
            let state = member.among(&names, "state")?;
            if group.name.text == kept {
                verdicts[state] = Verdict::Match;
            }
        }
    }
    let verdict = |state: &Option<usize>| state.map_or(Verdict::Fail, |state| verdicts[state]);
    context.automaton(Some(0), |state, event| Ok(state.and_then(|state| rows[state][event.0])), verdict)
}

fn successors(context: &Context<'_>, state: &FsmState<'_>, states: &[&str]) -> Result<Vec<Option<usize>>, Error> {
    let labels = [context.names, &["default"]].concat();
    let mut row = vec![None; labels.len()];
    for (event, to) in &state.transitions {
        if row[event.among(&labels, "event")?].replace(to.among(states, "state")?).is_some() {
            return Err(event.error(format!("`{}` has two transitions for `{}`", state.name.text, event.text), "remove one of them"));
        }
    }
    let default = row.pop().flatten();
    Ok(row.into_iter().map(|to| to.or(default)).collect())
}
