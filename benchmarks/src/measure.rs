//! Comparing two ways of doing one thing: runs alternate, so that what disturbs the machine disturbs both; medians are compared.

use std::cmp::Ordering;
use std::time::Duration;

use anyhow::Result;
use serde::{Deserialize, Serialize};

use crate::child::Finished;

/// What one run cost.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Cost {
    /// Wall time.
    pub wall: Duration,
    /// Processor time, which other work on the machine disturbs less.
    pub cpu: Duration,
    /// The largest resident set, in bytes.
    pub memory: u64,
}

impl From<Finished> for Cost {
    fn from(end: Finished) -> Self {
        Self { wall: end.wall, cpu: end.cpu, memory: end.peak_memory }
    }
}

/// The median cost of each way, part by part, measured round by round.
pub(crate) fn alternate<W>(rounds: usize, ways: &[W], mut run: impl FnMut(&W) -> Result<Cost>) -> Result<Vec<Cost>> {
    let mut seen = vec![Vec::with_capacity(rounds); ways.len()];
    for _ in 0..rounds {
        for (way, costs) in ways.iter().zip(&mut seen) {
            costs.push(run(way)?);
        }
    }
    let medians = |costs: &Vec<Cost>| Cost {
        wall: median(costs.iter().map(|cost| cost.wall)).unwrap_or_default(),
        cpu: median(costs.iter().map(|cost| cost.cpu)).unwrap_or_default(),
        memory: median(costs.iter().map(|cost| cost.memory)).unwrap_or_default(),
    };
    Ok(seen.iter().map(medians).collect())
}

/// The middle value; of an even number, the upper one.
pub(crate) fn median<T: PartialOrd>(values: impl IntoIterator<Item = T>) -> Option<T> {
    let mut values = Vec::from_iter(values);
    values.sort_by(|one, other| one.partial_cmp(other).unwrap_or(Ordering::Equal));
    let middle = values.len() / 2;
    values.into_iter().nth(middle)
}

/// The same, but of an even number the mean of both middle values.
pub(crate) fn mean_median(values: impl IntoIterator<Item = f64>) -> Option<f64> {
    let values = Vec::from_iter(values);
    Some(median(values.iter().copied())?.midpoint(-median(values.iter().map(|value| -value))?))
}

pub(crate) fn mebibytes(bytes: u64) -> f64 {
    bytes as f64 / f64::from(1 << 20)
}

/// How many times the base.
#[must_use]
pub(crate) fn ratio(value: Duration, base: Duration) -> f64 {
    value.as_secs_f64() / base.as_secs_f64()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn medians_come_from_alternating_runs() {
        let (mut order, mut walls) = (String::new(), [3, 4, 1, 4, 2, 4].into_iter());
        let run = |&(way, memory): &(char, u64)| {
            order.push(way);
            Ok(Cost { wall: Duration::from_secs(walls.next().unwrap_or(0)), cpu: Duration::ZERO, memory })
        };
        let medians = alternate(3, &[('a', 7), ('b', 9)], run).expect("measured");
        assert_eq!(medians.iter().map(|cost| (cost.wall.as_secs(), cost.memory)).collect::<Vec<_>>(), [(2, 7), (4, 9)]);
        assert_eq!(order, "ababab");
        assert!((ratio(Duration::from_secs(3), Duration::from_secs(2)) - 1.5).abs() < 1e-9);
    }

    #[test]
    fn an_even_number_of_values_has_two_medians() {
        let values = [4.0, 1.0, 8.0, 2.0];
        assert_eq!(
            [median(values), mean_median(values), mean_median([5.0, 1.0, 2.0]), mean_median([])],
            [Some(4.0), Some(3.0), Some(2.0), None]
        );
    }
}
