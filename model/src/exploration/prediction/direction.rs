//! How the gate is to steer one execution. It goes from `atomfix` to the gate within one command, and is never stored.

use alloc::vec::Vec;

use crate::base::ids::{FunctionId, SiteKey, ThreadId};

/// An execution with more steps is long: a search of its schedules sees few of them, so the portfolio turns to prediction.
pub const LONG_STEPS: usize = 10_000;
/// The remark with which the gate ends a search under [`Request::UntilLong`].
pub const LONG_REMARK: &str = "executions are long, so failures were predicted from traces first";

/// What `atomfix` asks of the gate besides its setup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Search as the setup says, but stop if executions turn out to be long.
    UntilLong,
    /// Run one execution, and write its trace.
    Direct {
        /// How to steer it.
        direction: Direction,
        /// For the header of the trace.
        subject: u64,
        /// The function of each site of the user's code.
        functions: Vec<(SiteKey, FunctionId)>,
    },
}

/// An execution follows the `legs`, then brings its `aim` about, and then runs freely.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Direction {
    /// The planned prefix.
    pub legs: Vec<Leg>,
    /// What threads are paused for.
    pub aim: Aim,
    /// The operations of the aim, in the order wanted.
    pub targets: Vec<Target>,
    /// Who runs first after that.
    pub bias: Bias,
    /// Free threads are preempted at random after about so many steps; 0 for never.
    pub slice: u32,
    /// Seeds all random choices.
    pub seed: u64,
    /// After so many steps of the execution, no thread is paused any longer.
    pub patience: u64,
    /// Whether the trace is to have records.
    pub traced: bool,
}

/// One thread runs up to and including an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leg {
    /// Who.
    pub thread: ThreadId,
    /// The position of the operation.
    pub position: u32,
    /// The context that it should have.
    pub context: u32,
    /// The option to take in it, such as the waiter to wake.
    pub pick: u32,
}

/// What threads are paused for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Aim {
    /// Nothing.
    #[default]
    None,
    /// The targets happen in order.
    Pattern,
    /// Two targets are pending at once, and then happen in order.
    Race,
    /// Another thread takes a lock between two acquisitions that lie within one critical section.
    Reacquisition,
}

/// An access that an aim names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Target {
    /// Who makes it.
    pub thread: ThreadId,
    /// Its context.
    pub context: u32,
    /// Its address.
    pub address: u64,
    /// The context in which its thread waits for its turn: before the locks that the other thread needs.
    pub entry: u32,
    /// How many locks its thread must release after it, before it can be paused.
    pub releases: u32,
}

/// How the thread that was interleaved is treated afterwards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Bias {
    /// Like any other.
    #[default]
    None,
    /// It runs as soon as it can, and so sees the state that the other thread has just made.
    Resume(ThreadId),
    /// It runs once no other thread can.
    Delay(ThreadId),
}

/// Whether an execution went as directed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Adherence {
    /// It did not.
    #[default]
    Strayed,
    /// It did until the last leg, whose thread was not enabled.
    Blocked,
    /// It reached its aim; without one, the end of its legs.
    Followed,
}

impl Adherence {
    pub(crate) const ALL: [Self; 3] = [Self::Strayed, Self::Blocked, Self::Followed];
}

pub(crate) fn join(low: u32, high: u32) -> u64 {
    u64::from(low) | u64::from(high) << 32
}

#[expect(clippy::cast_possible_truncation, reason = "both halves are kept")]
pub(crate) fn split(word: u64) -> (u32, u32) {
    (word as u32, (word >> 32) as u32)
}

impl Request {
    /// Its binary form, which is never empty.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let Self::Direct { direction, subject, functions } = self else { return alloc::vec![0] };
        let Direction { legs, aim, targets, bias, slice, seed, patience, traced } = direction;
        let bias = match bias {
            Bias::None => 0,
            Bias::Resume(thread) => join(1, thread.0),
            Bias::Delay(thread) => join(2, thread.0),
        };
        let head =
            [*subject, *aim as u64, bias, join(*slice, u32::from(*traced)), *seed, *patience, legs.len() as u64, targets.len() as u64];
        let legs = legs.iter().flat_map(|leg| [join(leg.thread.0, leg.position), join(leg.context, leg.pick)]);
        let targets = targets.iter().flat_map(|one| [join(one.thread.0, one.context), one.address, join(one.entry, one.releases)]);
        let functions = functions.iter().flat_map(|(site, function)| [site.0, function.0.into()]);
        head.into_iter().chain(legs).chain(targets).chain(functions).flat_map(u64::to_le_bytes).collect()
    }

    /// The reverse of [`Request::encode`].
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        if bytes == [0] {
            return Some(Self::UntilLong);
        }
        let words: Vec<u64> = bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        let (&[subject, aim, bias, mode, seed, patience, legs, targets], rest) = words.split_first_chunk()?;
        let (legs, rest) = rest.split_at_checked(usize::try_from(legs).ok()? * 2)?;
        let (targets, functions) = rest.split_at_checked(usize::try_from(targets).ok()? * 3)?;
        let leg = |words: &[u64; 2]| {
            let [(thread, position), (context, pick)] = words.map(split);
            Leg { thread: ThreadId(thread), position, context, pick }
        };
        let target = |words: &[u64; 3]| {
            let [(thread, context), _, (entry, releases)] = words.map(split);
            Target { thread: ThreadId(thread), context, address: words[1], entry, releases }
        };
        let ((bias, thread), (slice, traced)) = (split(bias), split(mode));
        let direction = Direction {
            legs: legs.as_chunks().0.iter().map(leg).collect(),
            aim: [Aim::None, Aim::Pattern, Aim::Race, Aim::Reacquisition].into_iter().find(|known| *known as u64 == aim)?,
            targets: targets.as_chunks().0.iter().map(target).collect(),
            bias: *[Bias::None, Bias::Resume(ThreadId(thread)), Bias::Delay(ThreadId(thread))].get(bias as usize)?,
            slice,
            seed,
            patience,
            traced: traced == 1,
        };
        let functions = functions.as_chunks().0.iter().map(|&[site, function]| (SiteKey(site), FunctionId(split(function).0))).collect();
        Some(Self::Direct { direction, subject, functions })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_reads_back() {
        let thread = ThreadId(1);
        let legs = vec![Leg { thread, position: 2, context: 3, pick: 4 }];
        let targets = vec![Target { thread, context: 5, address: 6, entry: 7, releases: 8 }];
        let direction =
            Direction { legs, aim: Aim::Race, targets, bias: Bias::Delay(thread), slice: 9, seed: 10, patience: 11, traced: true };
        for request in [Request::UntilLong, Request::Direct { direction, subject: 12, functions: vec![(SiteKey(13), FunctionId(14))] }] {
            assert_eq!(Request::decode(&request.encode()), Some(request));
        }
        assert_eq!(Request::decode(&[]), None);
    }
}
