//! One summary of what code spans: waits, callbacks, loops, input and output, locks and unknown code.
//!
//! Each node has one set of bits. A function's summary is made once, and is added to the calls that were seen to enter it, so time and
//! memory are linear in the program. Whatever limits a region is a mask over these bits.
//!
//! Not here: what depends on the held mutexes, such as an open call (`held::callbacks`).

use bitflags::bitflags;
use model::external::{self, Attribute, Blocking, SyncOp, is_quick};
use model::ids::FunctionId;
use model::operation::is_standard_library;
use model::program::{Call, Callee};

use super::code::{Code, Point};
use super::execution::Execution;
use super::foreign::waits_in_library;
use super::shared::Shared;
use crate::calls::waits;

bitflags! {
    /// What a node does.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(crate) struct Does: u32 {
        // The runs saw these, at the node or in the calls below it.

        /// A call through a pointer or a `std::function`.
        const CALLBACK = 1 << 0;
        /// A wait or work in a library, where the lock runtime does not see it.
        const FOREIGN_WAIT = 1 << 1;
        /// An access or a call on which a loop spins.
        const SPIN = 1 << 2;
        /// The header of a work loop.
        const WORK_LOOP = 1 << 3;
        /// The header of any loop, or recursion.
        const LOOP = 1 << 4;
        /// A known function of the C library that may block.
        const BLOCKING = 1 << 5;
        /// A call on a stream or a descriptor.
        const STREAM = 1 << 6;
        /// Other code without bitcode.
        const UNKNOWN = 1 << 7;
        /// Any synchronization.
        const SYNC = 1 << 8;
        /// A wait for one of the program's locks. This and the next four also count within the C++ library.
        const LOCK = 1 << 9;
        /// A wait for a condition.
        const CONDITION = 1 << 10;
        /// A wait at a semaphore or a barrier.
        const MEETING = 1 << 11;
        /// A call on a lock that has no reservations.
        const OTHER_LOCK = 1 << 12;
        /// A call on a lock of Rust.
        const RUST_LOCK = 1 << 13;

        // These are not passed on to callers.

        /// It is the header of a loop, whether or not that ran.
        const HEADER = 1 << 16;
        /// It has an atomic access.
        const ATOMIC = 1 << 17;
        /// It calls a function that waits as a rule, whether or not that ran.
        const CALLS_WAIT = 1 << 18;
        /// It has called a known function of the C library.
        const CALLS_LIBRARY = 1 << 19;
        /// It has called the user's code, or unknown code.
        const CALLS_CODE = 1 << 20;
        /// It has called through a pointer or a `std::function`.
        const CALLS_BACK = 1 << 21;
        /// It is a call that never ran.
        const UNRUN_CALL = 1 << 22;
        /// It is such a call, and may block on a peer or a descriptor.
        const UNRUN_BLOCKING = 1 << 23;
        /// Some of its executions waited.
        const WAITED = 1 << 24;
        /// At least half of them did.
        const MOSTLY_WAITED = 1 << 25;
        /// Passing runs began critical sections in it.
        const SECTION = 1 << 26;
        /// It has unlocked.
        const UNLOCK = 1 << 27;
    }
}

impl Does {
    /// A wait without the runtime's knowledge. A lock would stay held, so it ends a hoist, and cannot even be an end of a region.
    pub(crate) const UNSEEN_WAIT: Self = Self::SPIN.union(Self::FOREIGN_WAIT);
    /// A wait as a rule. It ends the region of a pair, and the extent of a missing lock or of a witness.
    pub(crate) const WAIT: Self = Self::UNSEEN_WAIT.union(Self::CALLS_WAIT).union(Self::MOSTLY_WAITED);
    /// More than accesses and locks. A pair over it may enclose a job.
    pub(crate) const JOB: Self = Self::HEADER.union(Self::CALLS_LIBRARY).union(Self::CALLS_CODE).union(Self::CALLS_BACK);
    /// What may take any time. It ends a chain, and keeps a constraint tentative.
    pub(crate) const OPEN_ENDED: Self = Self::LOOP.union(Self::SYNC).union(Self::CALLBACK).union(Self::BLOCKING).union(Self::UNKNOWN);
    /// What no bridge between two holds covers.
    pub(crate) const ENDS_BRIDGE: Self = Self::OPEN_ENDED.union(Self::HEADER).union(Self::UNRUN_CALL).union(Self::WAITED);
    /// What no gap between two critical sections has, besides calls.
    pub(crate) const ENDS_GAP: Self = Self::HEADER.union(Self::ATOMIC);
    /// What no call has that a forgotten mutex is taken around.
    pub(crate) const ENDS_TAKING: Self = Self::WAITED.union(Self::FOREIGN_WAIT).union(Self::CALLBACK);
    /// A wait, or input or output of unknown duration. A lock around such a rival access would stall the others.
    pub(crate) const STALLS: Self = Self::MOSTLY_WAITED.union(Self::FOREIGN_WAIT).union(Self::UNRUN_BLOCKING);

    /// The bits that callers get.
    const INHERITED: Self = Self::from_bits_truncate(Self::HEADER.bits() - 1);
}

/// What all code does.
pub(crate) struct Spans {
    /// By function and node.
    nodes: Vec<Vec<Does>>,
    /// By function: what its callers get.
    functions: Vec<Does>,
}

impl Spans {
    /// All but the kinds of loops, which `loops` adds.
    pub(crate) fn of(code: &Code<'_>, execution: &Execution, shared: &Shared) -> Self {
        let nodes = code.flows.iter().map(|flow| vec![Does::empty(); flow.size()]).collect();
        let (mut spans, library) = (Self { nodes, functions: vec![Does::empty(); code.flows.len()] }, locking_in_library(code));
        for function in code.calls.functions() {
            let has_run = code.points(function).any(|point| execution.at(point).ran);
            for point in code.points(function) {
                let mut does = of_node(code, execution, point);
                if has_run && does.contains(Does::HEADER) {
                    does.set(Does::LOOP, code.loops(function)[&point.1].iter().any(|node| execution.at((function, node)).ran));
                }
                if let Some(call) = code.call(point) {
                    does |= if execution.at(point).ran { of_executed(code, execution, &library, point, call) } else { of_unrun(call) };
                    does.set(Does::CALLS_WAIT, waits(call).is_some_and(|name| !external::has(name, Attribute::OftenReady)));
                    does.set(Does::FOREIGN_WAIT, waits_in_library(code, execution, shared, point));
                }
                spans.add(execution, point, does);
            }
        }
        spans
    }

    pub(crate) fn at(&self, (function, node): Point) -> Does {
        self.nodes[function.index()][node.index()]
    }

    /// Whether a node does anything of a mask.
    pub(crate) fn has(&self, point: Point, mask: Does) -> bool {
        self.at(point).intersects(mask)
    }

    /// Whether a call of a function does.
    pub(crate) fn has_in(&self, function: FunctionId, mask: Does) -> bool {
        self.functions[function.index()].intersects(mask)
    }

    /// Notes what a node does. The calls of a function are visited only when its summary grows.
    pub(super) fn add(&mut self, execution: &Execution, (function, node): Point, does: Does) {
        self.nodes[function.index()][node.index()] |= does;
        let inherited = does & Does::INHERITED;
        let mut work = Vec::from_iter((!inherited.is_empty()).then_some(function));
        while let Some(function) = work.pop() {
            if !self.functions[function.index()].contains(inherited) {
                self.functions[function.index()] |= inherited;
                for &(caller, call) in execution.callers(function) {
                    self.nodes[caller.index()][call.index()] |= inherited;
                    work.push(caller);
                }
            }
        }
    }
}

/// What a node of any kind may do.
fn of_node(code: &Code<'_>, execution: &Execution, point @ (function, node): Point) -> Does {
    let (seen, mut does) = (execution.at(point), Does::empty());
    does.set(Does::HEADER, code.flow(function).is_header(node));
    does.set(Does::ATOMIC, code.node(point).accesses().iter().any(|access| access.atomic));
    does.set(Does::WAITED, seen.waits > 0.0);
    does.set(Does::MOSTLY_WAITED, seen.waits >= 0.5);
    does.set(Does::SECTION, seen.sections > 0.0);
    does
}

fn of_executed(code: &Code<'_>, execution: &Execution, library: &[Does], point: Point, call: &Call) -> Does {
    let mut does = match (&call.sync, code.callee(point).filter(|_| !code.is_callback(point))) {
        (Some((SyncOp::Unlock, _)), _) => Does::SYNC | Does::UNLOCK,
        (Some(_), _) => Does::SYNC,
        (_, None) => Does::CALLS_BACK | Does::CALLBACK,
        (_, Some(name)) if is_standard_library(name) || name.starts_with("llvm.") || call.gives_back() => Does::empty(),
        (_, Some(name)) if code.calls.is_defined(name) && execution.at(point).recursive => Does::CALLS_CODE | Does::LOOP,
        (_, Some(name)) if code.calls.is_defined(name) => Does::CALLS_CODE,
        (_, Some(name)) if !is_quick(name) && call.blocking != Some(Blocking::Descriptor) => Does::CALLS_CODE | Does::UNKNOWN,
        _ if call.blocking.is_some() => Does::CALLS_LIBRARY | Does::BLOCKING,
        _ => Does::CALLS_LIBRARY,
    };
    does.set(Does::STREAM, code.is_input_or_output(point));
    does | locking(call) | code.calls.callees_at(point.0, point.1).iter().map(|callee| library[callee.index()]).collect()
}

fn of_unrun(call: &Call) -> Does {
    let may_block = matches!(call.blocking, Some(Blocking::Peer | Blocking::Descriptor));
    if may_block { Does::UNRUN_CALL | Does::UNRUN_BLOCKING } else { Does::UNRUN_CALL }
}

/// What a call itself does to a lock or a condition, if it runs.
pub(crate) fn locking(call: &Call) -> Does {
    let mut does = match call.sync {
        Some((SyncOp::Lock | SyncOp::ReadLock, _)) => Does::LOCK,
        Some((SyncOp::Wait, _)) => Does::CONDITION,
        Some((SyncOp::Meet, _)) => Does::MEETING,
        _ => Does::empty(),
    };
    if let Callee::Direct(name) = &call.callee {
        does.set(Does::OTHER_LOCK, external::has(name, Attribute::OtherLock));
        does.set(Does::RUST_LOCK, name.starts_with(model::rust::PRIMITIVE));
    }
    does
}

/// The same for each function of the C++ library, with its direct calls there. No run is recorded in these.
fn locking_in_library(code: &Code<'_>) -> Vec<Does> {
    let own = |function| code.points(function).filter_map(|point| code.call(point)).map(locking).collect::<Does>();
    let mut work = Vec::from_iter(code.calls.functions().filter(|&one| code.is_library(one)).map(|one| (one, own(one))));
    let mut found = vec![Does::empty(); code.flows.len()];
    while let Some((function, does)) = work.pop() {
        if !found[function.index()].contains(does) {
            found[function.index()] |= does;
            let direct = code.callers(function).iter().filter(|&&call| code.is_library(call.0) && code.callee(call).is_some());
            work.extend(direct.map(|call| (call.0, does)));
        }
    }
    found
}
