//! Optimal dynamic partial order reduction (Abdulla, Aronis, Jonsson, Sagonas, JACM 2017): one execution for each class of
//! schedules that differ only in the order of independent steps.
//!
//! After each execution its races are found: pairs of dependent steps that nothing else orders. A race's *wakeup sequence* is the steps
//! that do not happen after its first step, followed by its second. It is added to the wakeup tree at the first step, unless the sleep set
//! or the tree already covers it.
//!
//! A race is examined when its second step is new, and again in later executions that share both steps, unless it is *settled*: its
//! sequence is covered by a branch whose first step comes no later than the race's second, and so stays covered whatever follows. (The
//! paper examines all races of each execution.) If a sequence's last step turns out to be disabled, the search continues freely from there,
//! and the subtree of the other steps then counts as explored. Sleep sets are kept, so this repeats no class.
//!
//! In reading order: happens-before and races (`history`, `race`), the index of conflicts (`keys`, `objects`), lock holders (`holds`),
//! events after a reversal (`reversal`), blocking system calls (`late`), wakeup trees (`wakeup`), the state of each point (`node`), the
//! search (`search`), and a preemption-bounded search that shares only the history (`bounded`). Divided searches exchange wakeup trees
//! (`tree::forest`), and backtrack in their common prefix through `trunk`.
//!
//! It is optimal, with no abandoned execution, for memory accesses, mutexes, reader-writer locks, injected locks, thread creation and
//! joins, and conditions. For semaphores and `once` all threads are tried at the racing points, as at the last point of an execution that
//! ends with threads still enabled (a failed assertion, `exit`). That abandons some executions but loses no class. With blocking system
//! calls each class is also explored once, but an execution is abandoned if a call turns out to wait for the one that it was to precede.
//! The search is sound only without a bound: cutting it off at one would lose outcomes within that bound.

mod bounded;
mod history;
mod holds;
mod keys;
mod late;
mod node;
mod objects;
mod race;
mod reversal;
mod search;
mod trunk;
mod wakeup;
mod waking;

pub use crate::tree::asked::Asked;
pub use crate::tree::forest::Forest;
pub use bounded::Bounded;
pub use search::Dpor;
pub use trunk::Trunk;
