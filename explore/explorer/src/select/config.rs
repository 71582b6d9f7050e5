//! A strategy's name and parameters, as given on the command line and passed to the target through shared memory.

use alloc::boxed::Box;
use core::fmt;
use core::str::FromStr;

use super::portfolio::Portfolio;
use crate::interface::budget::Budget;
use crate::interface::strategy::Strategy;
use crate::sampling::coverage::Coverage;
use crate::sampling::pct::{DEEPEST, Pct};
use crate::sampling::pos::Pos;
use crate::sampling::random::RandomWalk;
use crate::sampling::selective::Selective;
use crate::sampling::weighted::Weighted;
use crate::systematic::depth_first::{DepthFirst, Extent};
use crate::systematic::dpor::{Bounded, Dpor};
use crate::systematic::exit_block::{ExitBlock, Variant};
use crate::systematic::iterative::{Iterative, Preemptions};
use crate::systematic::pairs::Pairs;

/// Which strategy, with what it needs to be reproduced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Config {
    /// Which one.
    pub name: Name,
    /// Up to how many preemptions (`delay`: delays) a systematic search goes. Samplers have no such bound.
    pub preemptions: Preemptions,
    /// After how many executions it stops; `None` when it has explored all.
    pub executions: Option<u64>,
    /// The seed of samplers.
    pub seed: u64,
}

/// A strategy's name, with its own parameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Name {
    /// `dfs`: depth-first by rising preemption bound, then complete by sleep sets.
    DepthFirst,
    /// `delay`: the same by rising bound on delays.
    Delays,
    /// `sleep`: sleep sets alone.
    SleepSets,
    /// `unpruned`: every schedule there is, depth first.
    Unpruned,
    /// `dpor`: dynamic partial order reduction, optimal without a bound.
    Dpor,
    /// `pairs`: each conflicting pair of places in a schedule of its own.
    Pairs,
    /// `random`: the random walk.
    Random,
    /// `pct:D`: probabilistic concurrency testing for failures of depth D.
    Pct {
        /// D.
        depth: u32,
    },
    /// `pos`: partial order sampling.
    Pos,
    /// `weighted`: the random walk weighted by what is left.
    Weighted,
    /// `coverage`: sampling near executions that showed something new.
    Coverage,
    /// `surw`: the selectively uniform random walk.
    Selective,
    /// `exitblock` and its relatives: threads are switched where a lock was released.
    ExitBlock(Variant),
    /// `portfolio`: several by turns.
    Portfolio,
}

/// The depth of `pct` without a number.
const USUAL_DEPTH: u32 = 3;

const WORDS: [(&str, Name); 17] = [
    ("dfs", Name::DepthFirst),
    ("delay", Name::Delays),
    ("sleep", Name::SleepSets),
    ("unpruned", Name::Unpruned),
    ("dpor", Name::Dpor),
    ("pairs", Name::Pairs),
    ("random", Name::Random),
    ("pct:D", Name::Pct { depth: USUAL_DEPTH }),
    ("pos", Name::Pos),
    ("weighted", Name::Weighted),
    ("surw", Name::Selective),
    ("coverage", Name::Coverage),
    ("exitblock", Name::ExitBlock(Variant::Plain)),
    ("exitblock-rw", Name::ExitBlock(Variant::ReadWrite)),
    ("exitblock-dd", Name::ExitBlock(Variant::Deadlocks)),
    ("exitblock-rwdd", Name::ExitBlock(Variant::ReadWriteDeadlocks)),
    ("portfolio", Name::Portfolio),
];

/// Each name, for messages.
pub const NAMES: [&str; WORDS.len()] = {
    let (mut names, mut at) = ([""; WORDS.len()], 0);
    while at < names.len() {
        names[at] = WORDS[at].0;
        at += 1;
    }
    names
};

impl Config {
    /// The strategy.
    #[must_use]
    pub fn build(&self) -> Box<dyn Strategy> {
        let strategy: Box<dyn Strategy> = match self.name {
            Name::DepthFirst => Box::new(Iterative::new(self.preemptions)),
            Name::Delays => Box::new(Iterative::by_delays(self.preemptions)),
            Name::SleepSets => Box::new(DepthFirst::new(Extent::SleepSets)),
            Name::Unpruned => Box::new(DepthFirst::new(Extent::Unpruned)),
            Name::Dpor => match self.preemptions {
                Preemptions::AtMost(bound) => Box::new(Bounded::new(bound)),
                Preemptions::Unlimited => Box::new(Dpor::new()),
            },
            Name::Pairs => Box::new(Pairs::new()),
            Name::Random => Box::new(RandomWalk::new(self.seed)),
            Name::Pct { depth } => Box::new(Pct::new(self.seed, depth)),
            Name::Pos => Box::new(Pos::new(self.seed)),
            Name::Weighted => Box::new(Weighted::new(self.seed)),
            Name::Coverage => Box::new(Coverage::new(self.seed)),
            Name::Selective => Box::new(Selective::new(self.seed)),
            Name::ExitBlock(variant) => Box::new(ExitBlock::new(variant)),
            Name::Portfolio => Box::new(Portfolio::new(self.seed, self.preemptions)),
        };
        match self.executions {
            Some(executions) => Box::new(Budget::new(strategy, executions)),
            None => strategy,
        }
    }
}

impl Name {
    /// Whether it ends by itself, when it has covered what it covers.
    #[must_use]
    pub fn ends(self) -> bool {
        !matches!(self, Self::Random | Self::Pct { .. } | Self::Pos | Self::Weighted | Self::Selective | Self::Coverage)
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pct { depth } => write!(f, "pct:{depth}"),
            _ => f.write_str(WORDS.iter().find(|(_, name)| name == self).expect("each name has a word").0),
        }
    }
}

/// A word that names no strategy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BadName;

impl fmt::Display for BadName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "no strategy has this name; there are {}", NAMES.join(", "))
    }
}

impl core::error::Error for BadName {}

impl FromStr for Name {
    type Err = BadName;

    fn from_str(text: &str) -> Result<Self, BadName> {
        match text.split_once(':').unwrap_or((text, "")) {
            ("pct", "") => Ok(Self::Pct { depth: USUAL_DEPTH }),
            ("pct", depth) => {
                depth.parse().ok().filter(|depth| (1..=DEEPEST).contains(depth)).map(|depth| Self::Pct { depth }).ok_or(BadName)
            }
            (word, "") => WORDS.iter().find(|(known, _)| *known == word).map(|&(_, name)| name).ok_or(BadName),
            _ => Err(BadName),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    #[test]
    fn names_read_back_from_their_words() {
        let names = [
            Name::DepthFirst,
            Name::Delays,
            Name::SleepSets,
            Name::Unpruned,
            Name::Dpor,
            Name::Pairs,
            Name::Random,
            Name::Pct { depth: 5 },
            Name::Pos,
            Name::Weighted,
            Name::Coverage,
            Name::Selective,
            Name::ExitBlock(Variant::Plain),
            Name::ExitBlock(Variant::ReadWrite),
            Name::ExitBlock(Variant::Deadlocks),
            Name::ExitBlock(Variant::ReadWriteDeadlocks),
            Name::Portfolio,
        ];
        assert_eq!(names.len(), NAMES.len());
        for name in names {
            assert_eq!(name.to_string().parse(), Ok(name));
        }
        assert_eq!("pct".parse(), Ok(Name::Pct { depth: 3 }));
        for bad in ["fast", "pct:0", "pct:99", "pct:x", "dfs:1", ""] {
            assert_eq!(bad.parse::<Name>(), Err(BadName), "{bad}");
        }
        assert_eq!(
            BadName.to_string(),
            "no strategy has this name; there are dfs, delay, sleep, unpruned, dpor, pairs, random, pct:D, pos, weighted, surw, \
             coverage, exitblock, exitblock-rw, exitblock-dd, exitblock-rwdd, portfolio"
        );
    }
}
