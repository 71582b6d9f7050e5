//! The destructors of thread-specific values (`pthread_key_create`), which run when a fiber ends.

use core::ffi::c_void;
use core::sync::atomic::AtomicUsize;
use core::sync::atomic::Ordering::Relaxed;

/// As many as the C library has.
const KEYS: usize = 1024;

/// How often the C library runs destructors that leave new values behind.
const ROUNDS: usize = 4;

pub(crate) type Function = extern "C" fn(*mut c_void);

/// By key: its destructor. Private memory: an execution's own, like the keys themselves.
static DESTRUCTORS: [AtomicUsize; KEYS] = [const { AtomicUsize::new(0) }; KEYS];

/// Keys from here on have no destructor.
static END: AtomicUsize = AtomicUsize::new(0);

/// In a fiber that ends: runs the destructors of its values, each after `before`.
pub(crate) fn destroy_values(before: impl Fn()) {
    for _ in 0..ROUNDS {
        let mut any = false;
        for (key, destructor) in (0..).zip(&DESTRUCTORS).take(END.load(Relaxed)) {
            let function = destructor.load(Relaxed);
            if function == 0 {
                continue;
            }
            // SAFETY: reads the running thread's value; a key that does not exist has none.
            let value = unsafe { libc::pthread_getspecific(key) };
            if value.is_null() {
                continue;
            }
            any = true;
            // SAFETY: the key has a destructor, so it exists.
            unsafe { libc::pthread_setspecific(key, core::ptr::null()) };
            // SAFETY: stored from this very type.
            let function = unsafe { core::mem::transmute::<usize, Function>(function) };
            before();
            function(value);
        }
        if !any {
            return;
        }
    }
}

/// The C library has just made a key.
pub(crate) fn note_created(key: *const libc::pthread_key_t, destructor: Option<Function>) {
    // SAFETY: the call has stored a key there.
    let key = unsafe { key.read() } as usize;
    if let Some((place, function)) = DESTRUCTORS.get(key).zip(destructor) {
        place.store(function as usize, Relaxed);
        END.fetch_max(key + 1, Relaxed);
    }
}

/// The C library is about to take a key away.
pub(crate) fn note_deleted(key: libc::pthread_key_t) {
    if let Some(place) = DESTRUCTORS.get(key as usize) {
        place.store(0, Relaxed);
    }
}
