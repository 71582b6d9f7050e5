//! Tells from the `[api]` rules of `atomfix.toml` whether two functions may run concurrently, and whether they must be atomic.

use inference::overlap;
use scenarios::rules::{Mark, Rules, names};

use super::settings::Settings;

/// What the user has said of functions.
#[derive(Debug)]
pub(crate) struct Promises {
    rules: Rules,
    concurrent: Vec<String>,
}

impl Promises {
    pub(crate) fn of(settings: &Settings) -> Self {
        Self { rules: settings.api_rules(), concurrent: settings.concurrent.clone() }
    }

    fn marks(&self, name: &str, mark: Mark) -> bool {
        with_class(name).any(|name| self.rules.marks(name, mark))
    }
}

impl overlap::Rules for Promises {
    fn forbid(&self, [one, other]: [&str; 2]) -> bool {
        let thread = |name| self.rules.of(name).find_map(|rule| rule.thread.as_ref());
        let is_out = |name| self.marks(name, Mark::NotConcurrent) || self.marks(name, Mark::Skip);
        is_out(one)
            || is_out(other)
            || (one == other && self.marks(one, Mark::OneThread))
            || (thread(one).is_some() && thread(one) == thread(other))
    }

    fn allow(&self, both: [&str; 2]) -> bool {
        both.iter().all(|name| with_class(name).any(|name| self.concurrent.iter().any(|key| names(key, name))))
    }

    fn are_atomic(&self, both: [&str; 2]) -> bool {
        !both.iter().any(|name| self.marks(name, Mark::NotAtomic))
    }
}

fn with_class(name: &str) -> impl Iterator<Item = &str> {
    [name].into_iter().chain(name.rsplit_once("::").map(|(class, _)| class))
}
