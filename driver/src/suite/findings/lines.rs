//! One line that lacks a lock races with every other use of its data. Those races are one finding.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use report::line_of;

use super::races::Race;
use crate::base::wording::readable;

/// A file and a line, which is 0 if it is not known.
type Key<'r> = (&'r str, usize);

/// Races that have a source line in common.
#[derive(Clone, Debug)]
pub struct RacingLine<'r> {
    /// Never empty.
    pub races: Vec<&'r Race>,
    key: Key<'r>,
}

impl<'r> RacingLine<'r> {
    /// Divides races into findings. The line that races with the most others takes its races first.
    pub fn all(races: impl IntoIterator<Item = &'r Race>) -> Vec<Self> {
        let (mut left, mut found) = (Vec::from_iter(races), Vec::new());
        loop {
            let mut rivals = BTreeMap::<Key<'r>, Vec<Key<'r>>>::new();
            for (own, other) in left.iter().map(|race| keys(race)).flat_map(|[one, other]| [(one, other), (other, one)]) {
                let known = rivals.entry(own).or_default();
                known.extend((!known.contains(&other)).then_some(other));
            }
            // A race with an unknown place joins no others by that.
            let Some((key, _)) = rivals.into_iter().min_by_key(|(key, rivals)| (key.1 == 0, Reverse(rivals.len()))) else { return found };
            found.push(Self { races: left.extract_if(.., |race| keys(race).contains(&key)).collect(), key });
        }
    }

    /// `data race`, and the variables that have names.
    #[must_use]
    pub fn title(&self) -> String {
        let names = Vec::from_iter(BTreeSet::from_iter(self.races.iter().filter_map(|race| race.variable.as_deref())));
        if names.is_empty() { "data race".to_owned() } else { format!("data race on {}", readable(&names.join(", "))) }
    }

    /// `FILE:LINE` of the common line.
    #[must_use]
    pub fn line(&self) -> String {
        format!("{}:{}", self.key.0, self.key.1)
    }

    /// The two places of the first race, and then one for each further line.
    #[must_use]
    pub fn places(&self) -> Vec<&'r str> {
        let mut places = Vec::from(self.races[0].places());
        places.sort_by_key(|place| line_of(place) != Some(self.key));
        for place in self.races.iter().flat_map(|race| race.places()) {
            places.extend(places.iter().all(|known| line_of(known) != line_of(place)).then_some(place));
        }
        places
    }
}

fn keys(race: &Race) -> [Key<'_>; 2] {
    race.places().map(|place| line_of(place).unwrap_or((place, 0)))
}
