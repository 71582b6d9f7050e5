//! Phase 6: the lock-order graph, with modes, of injected and program locks, and its cycles.
//!
//! An edge says that some thread may wait for one lock, in some mode, while it holds another. Edge e1 *waits on* e2 if e1
//! acquires the lock that e2 holds and the two modes conflict; a deadlock needs a cycle of such waits, so components are taken on the
//! graph of edges. Weeratunge et al. drop every edge of READ under READ instead, which is unsound: T1 holds R(x) and wants R(y), T2 holds
//! X(y) and wants X(x).
//!
//! The edges are as many as the locks held at calls times the locks that the calls may take, so they are not all made. A *skeleton*
//! (`skeleton`) has one hub for each component of the call graph, and no modes; it is as small as the program. Locks that are not on a common
//! cycle of it cannot be on one of the full graph. Only between the locks of one *tangle*, a component of the skeleton, are edges made
//! (`detail`), with modes and witnesses.
//!
//! Each edge keeps its witnesses, each within one function: where the held lock was acquired (by the function or by a
//! callee that returns with it), and where the other one is (by the function or in a call). A lock that a caller holds is the
//! caller's witness. An acquisition is no edge when the thread certainly holds that lock strongly enough already, *on the
//! paths on which the first lock is held*: that is what hoisting brings about.
//!
//! Not handled: locks held by one thread only, or under a common third lock, make edges all the same; two locks of one class of
//! program locks are one lock, and an edge from it to itself is none.

mod graph;
mod local;
mod state;

mod choose;
mod detail;
mod skeleton;

pub mod hoist;
pub mod program_cycle;

pub use choose::{Heat, rank};
pub use detail::{Detail, Spans};
pub use graph::{Edge, LockKey, OrderFacts, OrderGraph, Origin, Rank, Witness};
pub use local::region;
pub use skeleton::Tangle;
pub use state::Order;
