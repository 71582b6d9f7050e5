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
mod tests {
    use super::*;

    /// How many of 20 runs have each level.
    fn levels(passes: impl Fn(Delays) -> bool) -> [usize; 4] {
        let mut adaptation = Adaptation::default();
        let run = |_| {
            let delays = adaptation.delays();
            adaptation.record(if passes(delays) { Ending::Passed } else { Ending::Status(1) });
            delays
        };
        let all: Vec<Delays> = (0..20).map(run).collect();
        LEVELS.map(|level| all.iter().filter(|delays| **delays == level).count())
    }

    #[test]
    fn runs_are_serial_once_a_head_start_has_failed_too() {
        let mut adaptation = Adaptation::default();
        let run = |_| {
            let is_serial = adaptation.is_serial();
            adaptation.record(if is_serial { Ending::Passed } else { Ending::Status(1) });
            is_serial
        };
        let serial: Vec<bool> = (0..20).map(run).collect();
        assert_eq!((serial.iter().position(|&one| one), serial.iter().filter(|&&one| one).count()), (Some(3), 10));
    }

    #[test]
    fn delays_shrink_until_runs_pass() {
        assert_eq!(levels(|_| true), [15, 0, 5, 0]);
        assert_eq!(levels(|delays| delays != Delays::Full), [3, 12, 5, 0]);
        assert_eq!(levels(|delays| delays == Delays::Staggered), [3, 3, 3, 11]);
    }
}
