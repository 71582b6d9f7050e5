//! Interprets calls of functions without bitcode, using the tables of `model::external`. A blocking lock call is assumed to succeed.

use std::rc::Rc;

use model::external::{self, Attribute, Blocking, SyncOp};

use super::library::is_of_recursive_mutex;
use super::pointer::{Origin, Pointer, Root, Value};
use super::run::Run;
use super::site::{Act, Hold, Imbalance, Release};
use super::state::{State, find};

/// What an attempt to lock returns when it fails. C11's functions return another number, which is no more zero than this.
const BUSY: i64 = 16;
/// `PTHREAD_MUTEX_RECURSIVE`, and the bit `mtx_recursive`.
const RECURSIVE: i64 = 1;

impl Run<'_, '_> {
    /// The paths after a call, each with its result.
    pub(super) fn external(&mut self, mut state: State, symbol: &Rc<str>, arguments: &[Value], result: Origin) -> Vec<(State, Value)> {
        let (name, argument) = (external::plain(symbol), |n: usize| arguments.get(n).and_then(Value::pointer).cloned());
        let object = |n: usize| argument(n).unwrap_or_else(|| Pointer::new(Root::Unknown(result))).resolved(self.code);
        let known = external::lookup(name);
        let row = external::mutexes::find(name);
        let mutex = || object(row.map_or(0, |row| row.operation().1.into()));
        let has = |attribute| external::has(name, attribute);
        let is_on_lock = || has(Attribute::Mutex) || has(Attribute::OtherLock);
        let act = match known.and_then(|known| known.sync).map(|sync| sync.0) {
            Some(op @ (SyncOp::Lock | SyncOp::ReadLock | SyncOp::TryLock | SyncOp::TryReadLock)) => {
                let (is_shared, waits) =
                    (matches!(op, SyncOp::ReadLock | SyncOp::TryReadLock), matches!(op, SyncOp::Lock | SyncOp::ReadLock));
                let is_recursive = row.is_some_and(|row| row.is_recursive) || self.library_frames().any(is_of_recursive_mutex);
                let (hold, [success, failure]) =
                    (Hold { mutex: mutex(), is_shared, is_recursive }, if row.is_some() { [1, 0] } else { [0, BUSY] });
                self.record(&state, Act::Acquire { hold: hold.clone(), waits });
                let failed = (!waits).then(|| (state.clone(), Value::Number(failure)));
                state.acquire(hold);
                let result = if waits && row.is_some() { Value::Unknown } else { Value::Number(success) };
                return [(state, result)].into_iter().chain(failed).collect();
            }
            Some(SyncOp::Unlock) => {
                let held = find(state.held.iter().map(|hold| &hold.mutex), &mutex()).map(|n| state.held[n].mutex.clone());
                self.facts.releases.insert(Release { place: self.place, frame: self.frames[0], mutex: held.unwrap_or_else(mutex) });
                self.facts.is_wrapper |= !state.release(&mutex());
                return vec![(state, Value::Number(0))];
            }
            Some(SyncOp::Wait) => {
                let guarded = has(Attribute::TakesUniqueLock)
                    .then(|| state.load(self.code, &object(1)).pointer().map(|mutex| mutex.resolved(self.code)));
                let mut waiting = state.clone();
                self.facts.is_wrapper |=
                    !waiting.release(&guarded.flatten().unwrap_or_else(|| if row.is_some() { mutex() } else { object(1) }));
                self.record(&waiting, Act::Wait(symbol.clone()));
                return vec![(state, Value::Unknown)];
            }
            Some(SyncOp::Signal) => Act::Notify,
            Some(SyncOp::Join) => Act::Join,
            Some(SyncOp::Create) => {
                let routine = arguments.iter().find_map(|argument| argument.pointer()?.function(self.code));
                Act::Start(routine.filter(|&routine| self.code.functions[routine].is_project))
            }
            Some(SyncOp::Manage) if has(Attribute::KindInFlags) => {
                let is_recursive = matches!(arguments.get(1), Some(Value::Number(kind)) if kind & RECURSIVE != 0);
                is_recursive.then(|| self.record(&state, Act::MakeRecursive));
                Act::Initialize { mutex: object(0), is_recursive }
            }
            Some(SyncOp::Manage) if has(Attribute::Initializes) && is_on_lock() => {
                Act::Initialize { mutex: object(0), is_recursive: has(Attribute::KindInAttributes) && argument(1).is_some() }
            }
            Some(SyncOp::Manage) if has(Attribute::Destroys) && is_on_lock() => Act::Destroy(object(0)),
            _ if has(Attribute::SetsKind) && !matches!(arguments.get(1), Some(&Value::Number(kind)) if kind != RECURSIVE) => {
                Act::MakeRecursive
            }
            _ if has(Attribute::DefersDestructor) => return vec![(state, Value::Unknown)],
            _ if has(Attribute::Aborts) => Act::Abort,
            _ if has(Attribute::Allocates) => {
                return vec![(state, Value::of(Pointer::new(Root::Fresh(result))))];
            }
            _ if has(Attribute::Throws) => {
                self.thrown(&state);
                return Vec::new();
            }
            // The project's own raw system calls mostly ask for a thread's number; the C++ library's wait on a futex.
            _ if known.is_some_and(|known| known.blocking == Some(Blocking::Peer))
                && (name != "syscall" || self.library_frames().next().is_some()) =>
            {
                Act::Wait(symbol.clone())
            }
            _ if external::gives_back(name) => Act::Free(object(0)),
            _ => {
                if known.is_some_and(|known| known.blocking == Some(Blocking::Descriptor)) {
                    self.record(&state, Act::Transfer);
                }
                self.touch(&mut state, known, arguments);
                return vec![(state, Value::of(Pointer::new(Root::Unknown(result))))];
            }
        };
        self.record(&state, act);
        vec![(state, Value::of(Pointer::new(Root::Unknown(result))))]
    }

    /// The accesses of a function that does not synchronize. One that the tables lack is taken to read all that it is given.
    fn touch(&mut self, state: &mut State, known: Option<&external::External>, arguments: &[Value]) {
        for (n, at) in arguments.iter().enumerate().filter_map(|(n, argument)| Some((n, argument.pointer()?))) {
            let range = known.and_then(|known| known.ranges.iter().find(|range| usize::from(range.argument) == n));
            // A loaded value may be a mere number.
            if range.is_some() || (known.is_none() && at.hops.len() == 1) {
                let (writes, is_atomic) = range.map_or((false, false), |range| (range.rw.writes(), range.atomic));
                self.record(state, Act::Access { at: at.clone(), writes, is_atomic });
            }
            if range.is_none_or(|range| range.rw.writes()) {
                state.forget(at);
            }
        }
    }

    /// A `throw` of the function itself that no guard or handler of its own sees.
    fn thrown(&mut self, state: &State) {
        let [frame] = self.frames[..] else { return };
        let block = &self.code.functions[frame.function].outline.blocks[self.place.0 as usize];
        if matches!(block.operations[self.place.1].0, outline::Operation::Call { unwind: None, .. }) {
            let left = state.held.iter().map(|hold| Imbalance { mutex: hold.mutex.clone(), is_held: true, line: frame.position[0] });
            self.facts.imbalances.extend(left);
        }
    }
}
