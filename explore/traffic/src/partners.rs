//! Chooses the windows (pairs of overlapping requests) that each round of the search tries.
//!
//! Requests that run the same code form a class. A round has one window for each pair of classes, with different members each round.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use explorer::random::Random;

use crate::plan::{History, Partner, Window};
use crate::recording::{Client, Recording, What};

/// A request meets the next so many requests of the next so many other clients.
const DEPTH: usize = 6;
const CLIENTS: usize = 3;

/// The most further requests of a burst.
const BURST: usize = 12;

/// The windows of a recording, grouped by the classes of their requests.
pub(crate) struct Partners {
    classes: Vec<Vec<usize>>,
    /// The nearest requests come first, since the test is likeliest to overlap those itself.
    recorded: Vec<Vec<Window>>,
}

pub(crate) fn below(random: &mut Random, bound: usize) -> usize {
    random.below(u32::try_from(bound.max(1)).unwrap_or(u32::MAX)) as usize
}

impl Partners {
    /// `code` has a hash for each event, of what the server ran for it.
    pub(crate) fn of(recording: &Recording, code: &[u64]) -> Self {
        let (stop, what) = (recording.before_stop(), |event: usize| &recording.events[event].what);
        let (mut classes, mut recorded) = (BTreeMap::<_, Vec<usize>>::new(), BTreeMap::<_, Vec<(usize, Window)>>::new());
        // Each client's later requests, and the clients by their next request; both backwards.
        let (mut later, mut next) = (BTreeMap::<_, Vec<usize>>::new(), Vec::<Option<Client>>::new());
        let mut successor = None;
        for at in (0..stop).rev().filter(|&at| what(at).is_request()) {
            let client = what(at).client();
            next.retain(|other| *other != client);
            for &other in next.iter().rev().take(CLIENTS).flat_map(|other| later[other].iter().rev().take(DEPTH)) {
                let key = (code[at].min(code[other]), Some(code[at].max(code[other])), true);
                recorded.entry(key).or_default().push((other - at, Window { at, partner: Partner::Request(other) }));
            }
            recorded
                .entry((code[at], successor.replace(code[at]), false))
                .or_default()
                .push((DEPTH, Window { at, partner: Partner::Successor }));
            classes.entry((!matches!(what(at), What::Sends(..)), code[at])).or_default().insert(0, at);
            later.entry(client).or_default().push(at);
            next.push(client);
        }
        let mut recorded = Vec::from_iter(recorded.into_values());
        recorded.iter_mut().for_each(|group| group.sort_unstable());
        recorded.sort_unstable_by_key(|group| group[0]);
        let recorded = recorded.into_iter().map(|group| group.into_iter().map(|(_, window)| window).collect()).collect();
        Self { classes: classes.into_values().collect(), recorded }
    }

    /// Its kinds of windows take turns, since the time may end within the round.
    pub(crate) fn round(&self, number: usize, random: &mut Random) -> Vec<Window> {
        let history = if number.is_multiple_of(2) { History::Nothing } else { History::Opening };
        let mut windows = Vec::new();
        for turn in 0..self.recorded.len().max(self.classes.len()) {
            let mut member = |count: usize| if number == 0 { 0 } else { below(random, count.min(4 << number.min(16))) };
            windows.extend(self.recorded.get(turn).map(|group| group[member(group.len())]));
            windows.extend(
                self.classes.get(turn).map(|class| class[member(class.len())]).map(|at| Window { at, partner: Partner::Copy(at, history) }),
            );
            let [at, other] = [(); 2].map(|()| {
                let class = &self.classes[below(random, self.classes.len())];
                class[below(random, class.len())]
            });
            let partner = match turn % 4 {
                // A pair explains a failure better.
                0 if number > 0 => Partner::Burst(2 + below(random, BURST - 1)),
                1 => Partner::Timer(below(random, BURST)),
                2 => Partner::Copy(other, history),
                // A near request is likelier to name the same object.
                _ => Partner::Copy(
                    self.classes
                        .iter()
                        .flatten()
                        .copied()
                        .filter(|&own| own != at)
                        .min_by_key(|own| own.abs_diff(at) + below(random, 2 * DEPTH))
                        .unwrap_or(at),
                    history,
                ),
            };
            windows.push(Window { at, partner });
        }
        windows
    }
}
