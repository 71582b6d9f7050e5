//! Phase 6: the lock-order graph, with modes, of injected and program locks, and its cycles.
//!
//! An edge says that some thread may wait for one lock, in some mode, while it holds another. Edge e1 *waits on* e2 if e1
//! acquires the lock that e2 holds and the two modes conflict; a deadlock needs a cycle of such waits, so components are taken on the
//! graph of edges. Weeratunge et al. drop every edge of READ under READ instead, which is unsound: T1 holds R(x) and wants R(y), T2 holds
//! X(y) and wants X(x).
//!
//! The full graph is too large to build: each call adds an edge from every lock held to every lock that the callee may take. So a
//! linear-size over-approximation without modes comes first (`skeleton`). Locks that share no cycle there share none in the full graph.
//! Exact edges are built only within each *tangle*, a strongly connected component of the skeleton (`detail`).
//!
//! Each edge records its *witnesses*. A witness is two nodes of one function: where the held lock was acquired (directly, or by a callee
//! that returns with it), and where the second is (directly, or in a call). If a caller holds the first lock, the witness is in that
//! caller. There is no edge if, *on all paths that hold the first lock*, the second is already held in a strong enough mode. This is how
//! acquiring a lock earlier (`hoist`) removes edges.
//!
//! Limits: locks that only one thread takes, or that are taken under a common third lock, still get edges. Program locks of one class count
//! as one lock, and edges from it to itself are ignored.

mod graph;
mod local;
mod state;

mod choose;
mod detail;
mod skeleton;

pub(crate) mod hoist;
pub(crate) mod program_cycle;

pub(crate) use choose::rank;
pub(crate) use detail::Spans;
pub(crate) use graph::{Edge, LockKey, OrderFacts, OrderGraph, Origin, Rank, Witness};
pub(crate) use local::region;
pub(crate) use skeleton::Tangle;
pub(crate) use state::Order;
