//! Collects example strings from the project's tests and comments, for functions that reject the default argument `"a"`.
//!
//! A string parameter has three values. The second is the most common example for the tested type, and is the same for all parameters, so
//! that calls still collide on one key. The third is an example for that parameter.

use std::cmp::Reverse;

use super::argument::{Argument, Domain, HOLE};
use super::operation::Operation;
use crate::declarations::Client;
use crate::details::Details;

/// Begins the code that chooses among examples. `support.h` has the macro.
const CHOICE: &str = "API_STRING($, \"";
const BETWEEN: &str = "\", \"";
const END: &str = "\")";
/// Stands in for an example of a parameter. A `std::string` keeps it on the heap.
const LONG: &str = "c_of_another_length";
const LONGEST: usize = 64;

/// The strings that stand beside each function's name.
#[derive(Clone, Debug, Default)]
pub struct Examples(Vec<Example>);

#[derive(Clone, Debug)]
struct Example {
    function: String,
    /// Among the strings of a call.
    position: usize,
    text: String,
}

impl Examples {
    /// A string with an escape, a format or a parent folder is none.
    #[must_use]
    pub fn of(clients: &[&Client], details: &Details) -> Self {
        let calls = clients.iter().flat_map(|client| &client.statements).filter_map(|own| Some((&own.callee.as_ref()?.0, &own.text)));
        let texts = calls.chain(details.comments.iter().map(|(function, text)| (function, text)));
        let is_plain = |text: &str| {
            (1..=LONGEST).contains(&text.len())
                && text.bytes().all(|byte| matches!(byte, b' '..=b'~') && !b"\\%$".contains(&byte))
                && !text.contains("..")
        };
        let examples = texts.filter(|(_, text)| text.matches('"').count() % 2 == 0).flat_map(|(function, text)| {
            let quoted = text.split('"').skip(1).step_by(2).enumerate().filter(|(_, text)| is_plain(text));
            quoted.map(|(position, text)| Example { function: function.clone(), position, text: text.to_owned() })
        });
        Self(examples.collect())
    }

    /// Forgets those that would be absolute paths. Returns whether one of these operations has such a one.
    pub fn forget_paths(&mut self, operations: &[Operation]) -> bool {
        self.0.retain(|example| !example.text.starts_with('/'));
        let mut used = operations.iter().flat_map(|own| &own.arguments).filter_map(Argument::examples).flatten();
        used.any(|text| text.starts_with('/'))
    }

    /// Puts them into the arguments that are strings.
    pub fn give(&self, operations: &mut [Operation]) {
        let is_taken = |example: &&Example| operations.iter().any(|own| own.short_name() == example.function && own.takes(&Domain::Name));
        let mut taken: Vec<&Example> = self.0.iter().filter(is_taken).collect();
        taken.sort_by_cached_key(|example| Reverse(self.0.iter().filter(|other| other.text == example.text).count()));
        let common = taken.first().map_or("b", |example| &example.text);
        for operation in operations {
            let name = operation.short_name().to_owned();
            for (position, argument) in operation.arguments.iter_mut().filter(|argument| argument.domain == Domain::Name).enumerate() {
                let own = taken.iter().find(|own| own.function == name && own.position == position && own.text != *common);
                argument.code = argument.code.replace(HOLE, &choice([common, own.map_or(LONG, |own| &own.text)]));
            }
        }
    }
}

fn choice([second, third]: [&str; 2]) -> String {
    [CHOICE, second, BETWEEN, third, END].concat()
}

impl Argument {
    /// Its second and third string, if they are examples.
    pub(crate) fn examples(&self) -> Option<[&str; 2]> {
        let (second, rest) = self.code.split_once(CHOICE)?.1.split_once(BETWEEN)?;
        Some([second, rest.split_once(END)?.0])
    }

    /// Its code for a value that is the string itself.
    pub(crate) fn without_choice(&self) -> String {
        self.examples().map_or_else(|| self.code.clone(), |examples| self.code.replace(&choice(examples), HOLE))
    }
}
