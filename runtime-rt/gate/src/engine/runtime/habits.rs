//! What the program has been seen to do that needs scheduling points which other programs do without.
//!
//! A habit is learnt once and stays. The execution in which it is learnt lacks points that it should have had, so it ends there, and
//! the exploration (or replay) begins anew with them.

use explorer::target::page::Word;

use super::instance::{Engine, Stop};
use crate::engine::host::control;
use crate::engine::state::habit_set::Habit;

/// In a fiber: the program does this. Returns when that was known from the beginning.
pub(crate) fn show(engine: &Engine, habit: Habit) {
    if !learn(engine, habit) {
        engine.leave_for_good(Stop::Learnt);
    }
}

/// The program does this. Whether that was known; if not, the execution has to end.
pub(crate) fn learn(engine: &Engine, habit: Habit) -> bool {
    let is_known = engine.points.habits.has(habit);
    if !is_known && !engine.points.habits.are_final.get() {
        engine.points.habits.add(habit);
        engine.shadow.borrow_mut().share(&[habit.range()]);
        control::set(Word::Habits, engine.points.habits.all());
    }
    is_known
}
