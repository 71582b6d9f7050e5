//! The mutexes and condition variables of libraries, by the functions that work on them. `atomfix.toml` adds rows.

use alloc::vec::Vec;

use crate::code::external::attribute::Attribute;
use crate::code::external::effect::{Blocking, External, SyncOp};
use SyncOp::{Lock, ReadLock, Signal, TryLock, TryReadLock, Unlock, Wait};

/// One function. A try-lock returns a value other than zero if it has the mutex.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Row {
    /// Its name is that of the source, and may leave out namespaces. Its last object is the mutex.
    pub external: External,
    /// Whether its holder may lock the mutex again.
    pub is_recursive: bool,
    /// Where its code is.
    pub body: Body,
    // invariant: among `ATTRIBUTES`.
    pub(super) attributes: &'static [Attribute],
}

/// The attributes that these rows can have. A question about any other is spared the search by name.
pub(super) const ATTRIBUTES: [Attribute; 2] = [Attribute::Timed, Attribute::Broadcasts];

/// Where a function's code is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Body {
    /// In a library. A program that defines it is that library, whose mutex is then code under test.
    Prebuilt,
    /// In a header, or anywhere.
    Inline,
    /// It only calls the C library's mutex, which the runtimes see by themselves.
    Forwarding,
}

/// A function whose first argument is its object; a wait has the mutex next.
#[must_use]
pub const fn row(name: &'static str, op: SyncOp) -> Row {
    let (objects, blocking): (&[u8], _) = if matches!(op, Wait) { (&[0, 1], Some(Blocking::Peer)) } else { (&[0], None) };
    Row {
        external: External { name, ranges: &[], sync: Some((op, objects)), blocking },
        is_recursive: false,
        body: Body::Prebuilt,
        attributes: &[],
    }
}

impl Row {
    const fn on(self, objects: &'static [u8]) -> Self {
        Self { external: External { sync: Some((self.operation().0, objects)), ..self.external }, ..self }
    }

    const fn inline(self) -> Self {
        Self { body: Body::Inline, ..self }
    }

    const fn forwarding(self) -> Self {
        Self { body: Body::Forwarding, ..self }
    }

    const fn timed(self) -> Self {
        Self { attributes: &[Attribute::Timed], ..self }
    }

    const fn broadcasts(self) -> Self {
        Self { attributes: &[Attribute::Broadcasts], ..self }
    }

    const fn recursive(self) -> Self {
        Self { is_recursive: true, ..self }
    }

    /// What it does, and which argument is the mutex.
    #[must_use]
    pub const fn operation(&self) -> (SyncOp, u8) {
        match self.external.sync {
            Some((op, &[.., mutex])) => (op, mutex),
            _ => (Signal, 0),
        }
    }
}

static ROWS: &[Row] = &[
    row("g_mutex_lock", Lock),
    row("g_mutex_trylock", TryLock),
    row("g_mutex_unlock", Unlock),
    row("g_cond_wait", Wait),
    row("g_cond_wait_until", Wait).timed(),
    row("g_cond_signal", Signal),
    row("g_cond_broadcast", Signal).broadcasts(),
    row("g_rec_mutex_lock", Lock).forwarding().recursive(),
    row("g_rec_mutex_trylock", TryLock).forwarding().recursive(),
    row("g_rec_mutex_unlock", Unlock).forwarding(),
    row("g_rw_lock_writer_lock", Lock).forwarding(),
    row("g_rw_lock_writer_trylock", TryLock).forwarding(),
    row("g_rw_lock_writer_unlock", Unlock).forwarding(),
    row("g_rw_lock_reader_lock", ReadLock).forwarding(),
    row("g_rw_lock_reader_trylock", TryReadLock).forwarding(),
    row("g_rw_lock_reader_unlock", Unlock).forwarding(),
    row("QBasicMutex::lock", Lock).inline(),
    row("QBasicMutex::tryLock", TryLock).inline(),
    row("QBasicMutex::unlock", Unlock).inline(),
    row("QMutex::lock", Lock).inline(),
    row("QMutex::tryLock", TryLock).inline(),
    row("QMutex::unlock", Unlock).inline(),
    row("QRecursiveMutex::lock", Lock).inline().recursive(),
    row("QRecursiveMutex::tryLock", TryLock).inline().recursive(),
    row("QRecursiveMutex::unlock", Unlock).inline(),
    row("QReadWriteLock::lockForWrite", Lock).inline(),
    row("QReadWriteLock::lockForRead", ReadLock).inline(),
    row("QReadWriteLock::tryLockForWrite", TryLock).inline(),
    row("QReadWriteLock::tryLockForRead", TryReadLock).inline(),
    row("QReadWriteLock::unlock", Unlock).inline(),
    row("QWaitCondition::wait", Wait).inline(),
    row("QWaitCondition::wakeOne", Signal),
    row("QWaitCondition::wakeAll", Signal).broadcasts(),
    row("absl::Mutex::Lock", Lock),
    row("absl::Mutex::lock", Lock),
    row("absl::Mutex::LockWhen", Lock),
    row("absl::Mutex::LockWhenWithTimeout", Lock),
    row("absl::Mutex::LockWhenWithDeadline", Lock),
    row("absl::Mutex::TryLock", TryLock),
    row("absl::Mutex::try_lock", TryLock),
    row("absl::Mutex::Unlock", Unlock),
    row("absl::Mutex::unlock", Unlock),
    row("absl::Mutex::ReaderLock", ReadLock),
    row("absl::Mutex::lock_shared", ReadLock),
    row("absl::Mutex::ReaderLockWhen", ReadLock),
    row("absl::Mutex::ReaderTryLock", TryReadLock),
    row("absl::Mutex::try_lock_shared", TryReadLock),
    row("absl::Mutex::ReaderUnlock", Unlock),
    row("absl::Mutex::unlock_shared", Unlock),
    row("absl::Mutex::Await", Wait).on(&[0, 0]),
    row("absl::Mutex::AwaitWithTimeout", Wait).timed().on(&[0, 0]),
    row("absl::Mutex::AwaitWithDeadline", Wait).timed().on(&[0, 0]),
    row("absl::CondVar::Wait", Wait),
    row("absl::CondVar::WaitWithTimeout", Wait).timed(),
    row("absl::CondVar::WaitWithDeadline", Wait).timed(),
    row("absl::CondVar::Signal", Signal),
    row("absl::CondVar::SignalAll", Signal).broadcasts(),
    row("tbb::mutex::lock", Lock).inline(),
    row("tbb::mutex::try_lock", TryLock).inline(),
    row("tbb::mutex::unlock", Unlock).inline(),
    row("tbb::spin_mutex::lock", Lock).inline(),
    row("tbb::spin_mutex::try_lock", TryLock).inline(),
    row("tbb::spin_mutex::unlock", Unlock).inline(),
    row("__kmpc_critical", Lock).on(&[2]),
    row("__kmpc_critical_with_hint", Lock).on(&[2]),
    row("__kmpc_end_critical", Unlock).on(&[2]),
    row("omp_set_lock", Lock),
    row("omp_test_lock", TryLock),
    row("omp_unset_lock", Unlock),
    row("omp_set_nest_lock", Lock).recursive(),
    row("omp_test_nest_lock", TryLock).recursive(),
    row("omp_unset_nest_lock", Unlock),
    row("PyMutex_Lock", Lock),
    row("PyMutex_Unlock", Unlock),
    row("_PyMutex_Lock", Lock).inline(),
    row("_PyMutex_Unlock", Unlock).inline(),
];

/// Whether a function begins or ends a critical section of CPython, and where its first argument has the addresses of the mutexes.
/// A thread that blocks gives these up, so they have no order and are no rows.
#[must_use]
pub fn critical_section(symbol: &str) -> Option<(SyncOp, &'static [u32])> {
    Some(match symbol {
        "PyCriticalSection_Begin" | "PyCriticalSection_BeginMutex" => (Lock, &[8]),
        "PyCriticalSection_End" => (Unlock, &[8]),
        "PyCriticalSection2_Begin" | "PyCriticalSection2_BeginMutex" => (Lock, &[8, 16]),
        "PyCriticalSection2_End" => (Unlock, &[16, 8]),
        _ => return None,
    })
}

/// The row of a linkage name.
#[must_use]
pub fn find(symbol: &str) -> Option<&'static Row> {
    let last = scopes(symbol).last()?;
    let is_it = |row: &&Row| row.external.name.ends_with(last) && names(row.external.name, symbol);
    let found = ROWS.iter().find(is_it);
    #[cfg(feature = "std")]
    let found = found.or_else(|| added::rows().into_iter().find(is_it));
    found
}

/// The parts of a qualified name. A template has none.
fn scopes(symbol: &str) -> impl Iterator<Item = &str> {
    let symbol = symbol.split('@').next().unwrap_or(symbol);
    let (mangled, is_nested) = (symbol.strip_prefix("_Z"), symbol.starts_with("_ZN"));
    let mut rest = mangled.unwrap_or_default().trim_start_matches(['N', 'K', 'L']);
    let parts = core::iter::from_fn(move || {
        let (length, behind) = rest.split_at(rest.find(|letter: char| !letter.is_ascii_digit())?);
        let part;
        (part, rest) = behind.split_at_checked(length.parse().ok()?)?;
        Some(part)
    });
    parts.take(if is_nested { usize::MAX } else { 1 }).chain(mangled.is_none().then_some(symbol))
}

/// The function and its class must be the symbol's. The namespaces need only be among its own.
fn names(name: &str, symbol: &str) -> bool {
    let own = Vec::from_iter(scopes(symbol));
    let (mut wanted, mut own) = (name.rsplit("::"), own.into_iter().rev());
    (0..2).all(|_| wanted.next() == own.next()) && wanted.all(|scope| own.any(|one| one == scope))
}

/// The rows of `atomfix.toml`. They hold for the whole process, and reach that of the passes in a variable.
#[cfg(feature = "std")]
pub mod added {
    use std::sync::{PoisonError, RwLock};

    use super::{Lock, ReadLock, Row, SyncOp, TryLock, Unlock, Wait, row};

    /// That variable.
    pub const VARIABLE: &str = "ATOMFIX_MUTEXES";
    const OPERATIONS: [SyncOp; 5] = [Lock, TryLock, ReadLock, Unlock, Wait];

    static ADDED: RwLock<Vec<&'static Row>> = RwLock::new(Vec::new());

    pub(super) fn rows() -> Vec<&'static Row> {
        ADDED.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Adds a function, unless it has a row already.
    pub fn add(name: &str, op: SyncOp, is_recursive: bool) {
        let mut rows = ADDED.write().unwrap_or_else(PoisonError::into_inner);
        if rows.iter().all(|row| row.external.name != name) {
            rows.push(Box::leak(Box::new(Row { is_recursive, ..row(name.to_owned().leak(), op).inline() })));
        }
    }

    /// The value of [`VARIABLE`].
    #[must_use]
    pub fn text() -> String {
        rows().iter().map(|row| format!("{} {:?};", row.external.name, row.operation().0)).collect()
    }

    /// Adds the rows of such a text.
    pub fn read(text: &str) {
        for (name, word) in text.split(';').filter_map(|entry| entry.split_once(' ')) {
            OPERATIONS.into_iter().filter(|op| format!("{op:?}") == word).for_each(|op| add(name, op, false));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_names_a_function_in_any_inline_namespace_and_no_other() {
        let operation = |symbol| find(symbol).map(Row::operation);
        for symbol in ["g_mutex_lock", "_ZN4absl7debian35Mutex4LockEv", "_ZL13_PyMutex_LockP7PyMutex", "_PyMutex_Lock@a.c"] {
            assert_eq!(operation(symbol), Some((Lock, 0)), "{symbol}");
        }
        assert_eq!([operation("__kmpc_end_critical"), operation("g_cond_wait")], [Some((Unlock, 2)), Some((Wait, 1))]);
        for symbol in ["lock", "mutex_lock", "_ZN7leveldb4port5Mutex4LockEv", "_ZNSt5mutex4lockEv", "_ZN3own12g_mutex_lockEv", "_Z", "_Z9a"]
        {
            assert_eq!(operation(symbol), None, "{symbol}");
        }
    }
}
