//! What the engine needs for a guided search besides its setup, and the text form in which it gets that.
//!
//! ```text
//! guidance 1 0 0              keep, order and reach; no numbers without a priority
//! 112233445566aa 1f 1 2 0     site, function, calls, impact, trusted
//! ```
//!
//! Numbers are hexadecimal, and variants are numbered in order of declaration. The text is never stored.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

use model::ids::{FunctionId, SiteKey};

use super::aim::aiming;
use super::ordered::Ordered;
use super::priority::{Keep, Order, Priority, Reach};
use super::stacks::{AIMED, Calls, Impact, Site};
use super::trust::trusting;
use crate::base::marks::Locate;
use crate::interface::budget::Budget;
use crate::interface::strategy::Strategy;
use crate::select::config::{Config, Name};
use crate::systematic::exit_block::{ExitBlock, Variant};

/// How many sites fit into the memory shared with the engine.
pub const MOST_SITES: usize = 500_000;

/// What guides a search.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Guidance {
    /// Asks for an ordered search in place of the named strategy.
    pub priority: Option<Priority>,
    /// The user's code; at most [`MOST_SITES`].
    pub sites: BTreeMap<SiteKey, Site>,
}

impl Guidance {
    /// Has a sampler run the accesses at the sites of a data race back to back.
    #[must_use]
    pub fn aimed_at(sites: &[SiteKey]) -> Self {
        Self { priority: None, sites: sites.iter().map(|&site| (site, AIMED)).collect() }
    }

    /// The strategy, which learns from `code` where threads are. In place of the portfolio it is a search of atomic blocks, which
    /// gives up if it cannot cover the program.
    #[must_use]
    pub fn build(&self, config: &Config, code: Rc<dyn Locate>) -> Box<dyn Strategy> {
        let strategy = match (self.priority, config.name) {
            (Some(priority), _) => trusting(Box::new(Ordered::new(priority, config.preemptions, code.clone())), code),
            (None, Name::ExitBlock(variant)) => Box::new(ExitBlock::new(variant).trusting(code)),
            (None, Name::Portfolio) => Box::new(ExitBlock::new(Variant::ReadWriteDeadlocks).trusting(code).while_disciplined()),
            (None, _) => aiming(trusting(config.build(), code.clone()), code),
        };
        Box::new(Budget::new(strategy, config.executions.unwrap_or(u64::MAX)))
    }

    /// The text form.
    #[must_use]
    pub(crate) fn to_text(&self) -> String {
        let priority = self.priority.map(|Priority { keep, order, reach }| format!(" {} {} {}", keep as u8, order as u8, reach as u8));
        let line = |(key, site): (&SiteKey, &Site)| {
            format!("{:x} {:x} {} {} {}\n", key.0, site.function.0, site.calls as u8, site.impact as u8, u8::from(site.trusted))
        };
        [format!("guidance{}\n", priority.unwrap_or_default())].into_iter().chain(self.sites.iter().map(line)).collect()
    }

    /// Reads the text form; `None` when it is not one.
    #[must_use]
    pub fn from_text(text: &str) -> Option<Self> {
        let mut lines = text.strip_prefix("guidance")?.lines();
        let priority = match numbers(lines.next()?)?[..] {
            [] => None,
            [keep, order, reach] => Some(Priority {
                keep: variant(keep, &[Keep::Basic, Keep::Some, Keep::All])?,
                order: variant(order, &[Order::Preemptions, Order::Breadth])?,
                reach: variant(reach, &[Reach::Everything, Reach::FirstIteration])?,
            }),
            _ => return None,
        };
        Some(Self { priority, sites: lines.map(read_site).collect::<Option<_>>()? })
    }
}

fn read_site(line: &str) -> Option<(SiteKey, Site)> {
    let [key, function, calls, impact, trusted] = numbers(line)?[..] else { return None };
    let site = Site {
        function: FunctionId(function.try_into().ok()?),
        calls: variant(calls, &[Calls::Nothing, Calls::Directly, Calls::Indirectly])?,
        impact: variant(impact, &[Impact::None, Impact::Here, Impact::OnStack])?,
        trusted: trusted != 0,
    };
    Some((SiteKey(key), site))
}

fn numbers(line: &str) -> Option<Vec<u64>> {
    line.split_ascii_whitespace().map(|word| u64::from_str_radix(word, 16).ok()).collect()
}

fn variant<T: Copy>(number: u64, all: &[T]) -> Option<T> {
    all.get(usize::try_from(number).ok()?).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guidance_reads_back_and_other_text_is_refused() {
        for text in ["guidance\n", "guidance 0 1 0\n", "guidance 1 0 1\n7 0 0 2 1\n", "guidance 2 0 0\n7 1f 1 1 0\nff 2 2 0 0\n"] {
            assert_eq!(Guidance::from_text(text).expect("guidance").to_text(), text);
        }
        for text in ["", "guidance 3 0 0\n", "guidance 1\n", "guidance\n7 0 0\n"] {
            assert_eq!(Guidance::from_text(text), None, "{text}");
        }
    }
}
