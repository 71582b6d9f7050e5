//! Fills a template of HTML or XML. Every value is escaped.

use minijinja::value::Serde;
use minijinja::{AutoEscape, Environment, UndefinedBehavior};
use serde::Serialize;

pub(crate) fn render(template: &'static str, values: &impl Serialize) -> String {
    let mut environment = Environment::new();
    environment.set_auto_escape_callback(|_| AutoEscape::Html);
    environment.set_undefined_behavior(UndefinedBehavior::SemiStrict);
    let text = environment.render_str(template, Serde(values)).expect("our templates fit their values");
    // XML has no escape for these.
    text.replace(|c: char| (c.is_control() && !matches!(c, '\n' | '\r' | '\t')) || matches!(c, '\u{fffe}' | '\u{ffff}'), "\u{fffd}") + "\n"
}
