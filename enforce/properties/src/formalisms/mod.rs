//! Compiles each of the six notations for properties to a monitor. State machines, regular expressions, LTL and past-time LTL become finite
//! automata (`finite`); grammars and rewriting systems are interpreted (`rules`). `category` decides which of a monitor's results are
//! allowed.

mod finite;

mod ere;
mod fsm;
mod ltl;
mod past;
mod rules;

mod category;

pub(crate) use category::compile;
