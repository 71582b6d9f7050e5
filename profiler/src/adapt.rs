//! Chooses the delays of each run: every fourth run has none, and the others get weaker ones while runs fail, down to serial runs.

use model::delays::Delays;

use crate::run::Ending;

/// From the strongest perturbation to the schedule that is most likely to pass.
const LEVELS: [Delays; 4] = [Delays::Full, Delays::Starts, Delays::None, Delays::Staggered];

/// How the runs so far ended.
#[derive(Clone, Debug, Default)]
pub struct Adaptation {
    runs: u32,
    any_passed: bool,
    /// Whether a head start for each thread did not suffice, before any run had passed.
    needs_serial: bool,
    /// By `Delays`: failures minus passes.
    excess: [i64; 4],
}

impl Adaptation {
    /// The delays of the next run.
    #[must_use]
    pub fn delays(&self) -> Delays {
        let is_usable = |delays: &Delays| self.excess[*delays as usize] < 3;
        let strongest = match self.runs % 4 {
            0 => 2,
            1 | 3 if !self.any_passed => 3,
            _ => 0,
        };
        // If nothing passes, the program may depend on an order of starts that only chance gives.
        LEVELS[strongest..].iter().chain(&LEVELS).copied().find(is_usable).unwrap_or(LEVELS[self.runs as usize % LEVELS.len()])
    }

    /// Whether in the next run each new thread goes on alone until it ends or waits.
    #[must_use]
    pub fn is_serial(&self) -> bool {
        self.needs_serial && self.delays() == Delays::Staggered
    }

    /// The next run has ended.
    pub fn record(&mut self, ending: Ending) {
        let passed = ending == Ending::Passed;
        self.needs_serial |= !passed && !self.any_passed && self.delays() == Delays::Staggered;
        self.excess[self.delays() as usize] += if passed { -1 } else { 1 };
        self.any_passed |= passed;
        self.runs += 1;
    }
}

#[cfg(test)]
mod tests;
