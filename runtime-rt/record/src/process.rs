//! One recording a process: it begins with the first event, starts anew in a forked child, and needs no end.
//!
//! A thread's word (`sys::thread_word`) points to its `Local`, or to `OFF` when it is not recorded; zero before its first event.

use core::cell::UnsafeCell;
use core::ffi::{CStr, c_void};
use core::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use model::ids::SiteKey;

use crate::control::pace::Pace;
use crate::control::pauses::Pauses;
use crate::control::perturb::{Delay, Perturbation};
use crate::control::serial;
use crate::control::settings::{PATH, SETTINGS, Settings, settings};
use crate::control::trap::{Armed, Traps};
use crate::control::wanted::Orders;
use crate::events::recorder::Recorder;
use crate::events::thread::{Region, Thread};
use crate::events::watch::Watch;
use crate::memory::change::Effect;
use crate::memory::frame::StackAddress;
use crate::memory::shadow::{Address, Public};
use crate::output::mapping::{Identity, Mapping};
use crate::output::start;
use crate::sys::{self, Once, Spin, Zeroed};

/// A thread's state, and what others may see of it.
#[derive(Debug)]
#[repr(C)]
pub(crate) struct Local {
    pub(crate) public: Public,
    thread: UnsafeCell<Thread>,
}

// SAFETY: its parts are.
unsafe impl Zeroed for Local {}
// SAFETY: only the thread whose word points to it gets at the cell, through `inside`, which keeps it from doing so twice.
unsafe impl Sync for Local {}

/// Whose address is the word of a thread that is not recorded.
static OFF: Public = Public::new();

/// The process's windows and pauses.
pub(crate) static PACE: Pace = Pace::new();

/// The orders that the process is to bring about, if there are any.
pub(crate) static ORDERS: Once<Orders> = Once::new();

/// Its traps, if there are any.
pub(crate) static TRAPS: Once<Traps> = Once::new();

/// Its places for pauses, if there are any.
pub(crate) static PAUSES: Once<Pauses> = Once::new();

/// The process's recorder, once it has begun.
static RECORDER: Once<Recorder> = Once::new();
static BEGINNING: Spin = Spin::new();
/// Whether it is decided if the process is recorded, which the first event does.
static IS_DECIDED: AtomicBool = AtomicBool::new(false);

/// The site of this thread's last call, pauses included; `None` before the first.
pub(crate) fn last_call() -> Option<SiteKey> {
    Some(sys::caller_word()).filter(|&site| site != 0).map(SiteKey)
}

/// The recorder and this thread's state, if it is recorded.
#[inline]
pub(crate) fn current() -> Option<(&'static Recorder, &'static Local)> {
    let word = sys::thread_word();
    if word.is_null() {
        return register();
    }
    if core::ptr::eq(word, (&raw const OFF).cast()) {
        return None;
    }
    // SAFETY: neither null nor `OFF`, so it is the `Local` that `register` made, which is never unmapped.
    let local = unsafe { &*word.cast::<Local>() };
    RECORDER.get().map(|recorder| (recorder, local))
}

/// Does something with the thread's state, unless the thread is inside already: then a signal handler interrupted the
/// recorder, and the event is counted and left out.
#[inline]
pub(crate) fn with<R>(act: impl FnOnce(&'static Recorder, &mut Thread, &'static Public) -> R) -> Option<R> {
    let (recorder, local) = current()?;
    local.enter(recorder)?;
    let result = local.act(|thread| act(recorder, thread, &local.public));
    local.leave();
    Some(result)
}

impl Local {
    /// As `enter`, for a hook that knows its caller's stack pointer: an access that began at or below it can no longer be
    /// happening, so a signal handler has thrown the thread out of it.
    #[inline]
    pub(crate) fn enter_at(&'static self, recorder: &Recorder, stack: StackAddress) -> Option<()> {
        if self.public.inside.load(Ordering::Relaxed) != 0 {
            self.abandon(recorder, stack);
        }
        self.enter(recorder)
    }

    #[cold]
    fn abandon(&'static self, recorder: &Recorder, stack: StackAddress) {
        let begun = self.public.accessing.load(Ordering::Relaxed);
        if begun != 0 && begun <= stack.0 {
            self.act(|thread| recorder.end(thread, &self.public, Effect::Changed));
            recorder.mapping.drop_count(model::recording::Drop::Unordered, 1);
            self.leave();
        }
    }

    /// Leaves the recorder.
    #[inline]
    pub(crate) fn leave(&self) {
        self.public.inside.store(0, Ordering::Release);
    }

    /// Enters the recorder; `None` when this thread is in it.
    #[inline]
    pub(crate) fn enter(&'static self, recorder: &Recorder) -> Option<()> {
        if self.public.inside.load(Ordering::Relaxed) != 0 {
            recorder.mapping.drop_count(model::recording::Drop::Interrupted, 1);
            return None;
        }
        self.public.inside.store(1, Ordering::Relaxed);
        core::sync::atomic::compiler_fence(Ordering::SeqCst);
        self.act(|thread| recorder.stop_timer(thread));
        Some(())
    }

    /// What only the thread inside may do.
    #[inline]
    pub(crate) fn act<R>(&'static self, act: impl FnOnce(&mut Thread) -> R) -> R {
        // SAFETY: `inside` is set by this thread, so nothing else refers to the cell's content.
        act(unsafe { &mut *self.thread.get() })
    }
}

/// Lets the traps pause this thread, which holds so many locks. That happens outside the recorder, where others do not wait for it.
#[inline]
pub(crate) fn pass_traps(pass: impl FnOnce(&Traps, &mut Armed, usize)) {
    if let Some(traps) = TRAPS.get()
        && let Some((mut armed, locks)) = with(|_, thread, _| (thread.armed, thread.holds.count()))
    {
        pass(traps, &mut armed, locks);
        with(|_, thread, _| thread.armed = armed);
    }
}

/// Before a node: pauses this thread if it is within a pair that is to be interleaved there.
#[inline]
pub(crate) fn pass_place(site: SiteKey) {
    if let Some(pauses) = PAUSES.get()
        && let Some(arrival) = with(|_, thread, _| pauses.arrive(&mut thread.firsts, site)).flatten()
    {
        pauses.pause(arrival, &PACE);
    }
}

/// Perturbs the schedule before a lock is taken.
pub(crate) fn perturb_lock() {
    pass_traps(Traps::lock);
    perturb();
}

/// Perturbs the schedule at a synchronization operation.
pub(crate) fn perturb() {
    with(|_, thread, _| thread.perturbation.at_synchronization()).flatten().into_iter().for_each(Delay::wait);
}

/// Perturbs the schedule after a thread was created.
pub(crate) fn perturb_creation() {
    with(|_, thread, _| thread.perturbation.at_creation()).flatten().into_iter().for_each(Delay::wait);
}

/// As `with`, for a hook of recorded code, which knows its caller's stack pointer.
#[inline]
pub(crate) fn with_at(recorder: &'static Recorder, local: &'static Local, stack: StackAddress, act: impl FnOnce(&mut Thread)) {
    if local.enter_at(recorder, stack).is_some() {
        local.act(|thread| {
            thread.resume(recorder.pace.window());
            act(thread);
        });
        local.leave();
    }
}

/// Runs code whose events are not the program's.
#[inline]
pub(crate) fn unrecorded<R>(act: impl FnOnce() -> R) -> R {
    let word = sys::thread_word();
    sys::set_thread_word((&raw const OFF).cast_mut().cast());
    let result = act();
    sys::set_thread_word(word);
    result
}

/// Runs C library functions that may change `errno`, and puts it back.
fn keeping_errno<R>(act: impl FnOnce() -> R) -> R {
    // SAFETY: takes no pointers; the result is this thread's own.
    let place = unsafe { libc::__errno_location() };
    // SAFETY: always readable.
    let saved = unsafe { place.read() };
    let result = act();
    // SAFETY: always writable.
    unsafe { place.write(saved) };
    result
}

#[cold]
fn register() -> Option<(&'static Recorder, &'static Local)> {
    // An ifunc resolver runs before the settings can be known. That of a library runs even before this file can call libc.
    if !IS_DECIDED.load(Ordering::Acquire) && !sys::has_environment() {
        return None;
    }
    keeping_errno(register_thread)
}

fn register_thread() -> Option<(&'static Recorder, &'static Local)> {
    // While this runs, events of this thread (allocations, above all) are not recorded.
    sys::set_thread_word((&raw const OFF).cast_mut().cast());
    let recorder = begin()?;
    let local = &sys::leak::<Local>(1)?[0];
    let Some(number) = recorder.add_thread(&local.public) else {
        recorder.mapping.drop_count(model::recording::Drop::TooManyThreads, 1);
        return None;
    };
    let settings = SETTINGS.get();
    local.act(|thread| {
        thread.number = number;
        thread.stack = stack();
        sys::set_entries_word(thread.activity.next_period().wrapping_neg());
        if let Some(settings) = settings {
            thread.perturbation = Perturbation::new(settings.seed.wrapping_add(u64::from(number.0) << 32)).limited_to(settings.delay);
        }
    });
    watch_thread_end();
    sys::set_thread_word(core::ptr::from_ref(local).cast_mut().cast());
    Some((recorder, local))
}

/// Begins the recording, with the first event of the process.
fn begin() -> Option<&'static Recorder> {
    let _taken = BEGINNING.take();
    if !IS_DECIDED.load(Ordering::Acquire) {
        RECORDER.set(make());
        IS_DECIDED.store(true, Ordering::Release);
    }
    RECORDER.get()
}

// Not inlined: its buffers must not be on the stack of every thread, which may be as small as 16 KiB.
#[inline(never)]
fn make() -> Option<&'static Recorder> {
    let settings = settings()?;
    ORDERS.set(Some(&settings.orders).filter(|orders| !orders.is_empty()));
    if !settings.traps.is_empty() {
        TRAPS.set(Some(&settings.traps));
        PACE.never_pause();
    }
    PAUSES.set(pauses(settings));
    let (executable, slide) = executable()?;
    let (path, identity) = new_recording(settings, slide);
    let mapping = Mapping::create(CStr::from_bytes_until_nul(&path).ok()?, identity)?;
    note_start(settings, &path);
    let recorder = Recorder { by_operation: settings.operations, ..Recorder::new(mapping, executable, slide, &PACE, watch(settings))? };
    PACE.begin(recorder.phase());
    let place = sys::pages(size_of::<Recorder>())?.cast::<Recorder>();
    // SAFETY: fresh pages of that size.
    unsafe { place.write(recorder) };
    watch_forks();
    // SAFETY: just written, never unmapped.
    Some(unsafe { place.as_ref() })
}

fn note_start(settings: &Settings, recording: &[u8]) -> Option<()> {
    let name = CStr::from_bytes_until_nul(&recording[settings.folder_length + 1..]).ok()?;
    start::note(CStr::from_bytes_until_nul(&settings.beside(".starts")).ok()?, name)
}

/// A path that no recording has, and what its header will say.
fn new_recording(settings: &Settings, slide: usize) -> ([u8; PATH + 64], Identity) {
    let run = sys::random();
    let mut path = [0; PATH + 64];
    let digits = run.iter().rev().flat_map(|word| (0..16).rev().map(move |n| b"0123456789abcdef"[(word >> (4 * n) & 15) as usize]));
    let name = settings.folder[..settings.folder_length].iter().copied().chain(*b"/").chain(digits).chain(*b".recording");
    path.iter_mut().zip(name).for_each(|(to, from)| *to = from);
    // SAFETY: takes no pointers.
    let process = unsafe { sys::call(libc::SYS_getpid, [0; 6]) }.cast_unsigned() as u64;
    (path, Identity { run, seed: settings.seed, slide: slide as u64, process })
}

/// The watch list, `FOLDER.sets`, if it is to be watched.
fn watch(settings: &Settings) -> Option<Watch> {
    CStr::from_bytes_until_nul(&settings.beside(".sets")).ok().filter(|_| settings.sets).and_then(sys::file).and_then(Watch::new)
}

fn pauses(settings: &Settings) -> Option<&'static Pauses> {
    let path = settings.beside(model::pauses::SUFFIX);
    let pauses = CStr::from_bytes_until_nul(&path).ok().filter(|_| settings.pauses).and_then(sys::shared_words).and_then(Pauses::new)?;
    let place = sys::pages(size_of::<Pauses>())?.cast::<Pauses>();
    // SAFETY: fresh pages of that size.
    unsafe { place.write(pauses) };
    // SAFETY: just written, never unmapped.
    Some(unsafe { place.as_ref() })
}

/// Where the executable's segments are, and how far it was moved: from its program headers.
fn executable() -> Option<(Region, usize)> {
    // SAFETY: takes no pointers.
    let headers = unsafe { libc::getauxval(libc::AT_PHDR) };
    // SAFETY: takes no pointers.
    let count = unsafe { libc::getauxval(libc::AT_PHNUM) };
    let start = core::ptr::with_exposed_provenance::<libc::Elf64_Phdr>(usize::try_from(headers).ok()?);
    if start.is_null() {
        return None;
    }
    // SAFETY: the kernel says that the program headers are there, that many; they are read-only.
    let headers = unsafe { core::slice::from_raw_parts(start, usize::try_from(count).ok()?) };
    let address = |number: u64| usize::try_from(number).unwrap_or(0);
    let own = headers.iter().find(|header| header.p_type == libc::PT_PHDR)?;
    let slide = start.addr().wrapping_sub(address(own.p_vaddr));
    let loads = headers.iter().filter(|header| header.p_type == libc::PT_LOAD);
    let first = loads.clone().map(|header| address(header.p_vaddr)).min()?;
    let last = loads.map(|header| address(header.p_vaddr + header.p_memsz)).max()?;
    Some((Region { start: first.wrapping_add(slide), length: last - first }, slide))
}

/// The stack of this thread.
fn stack() -> Region {
    let mut attributes = core::mem::MaybeUninit::<libc::pthread_attr_t>::uninit();
    // SAFETY: takes no pointers.
    let me = unsafe { libc::pthread_self() };
    // SAFETY: fills the attributes in when it returns 0.
    if unsafe { libc::pthread_getattr_np(me, attributes.as_mut_ptr()) } != 0 {
        return Region::default();
    }
    let mut start: *mut c_void = core::ptr::null_mut();
    let mut length = 0;
    // SAFETY: the attributes are initialized; both results outlive the call.
    let failed = unsafe { libc::pthread_attr_getstack(attributes.as_ptr(), &raw mut start, &raw mut length) } != 0;
    // SAFETY: the attributes are initialized, and not used afterwards.
    unsafe { libc::pthread_attr_destroy(attributes.as_mut_ptr()) };
    if failed { Region::default() } else { Region { start: start.addr(), length } }
}

static KEY: AtomicU32 = AtomicU32::new(0);

/// Has `thread_ends` called when this thread ends.
fn watch_thread_end() {
    if KEY.load(Ordering::Acquire) == 0 {
        let _taken = BEGINNING.take();
        let mut key = 0;
        // SAFETY: the key outlives the call; the destructor is a function for ever.
        if KEY.load(Ordering::Acquire) == 0 && unsafe { libc::pthread_key_create(&raw mut key, Some(thread_ends)) } == 0 {
            KEY.store(key + 1, Ordering::Release);
        }
    }
    rearm(1);
}

/// Destructors of other keys may run instrumented code after ours, so ours asks to be called again, twice.
fn rearm(round: usize) {
    if let Some(key) = KEY.load(Ordering::Acquire).checked_sub(1) {
        // SAFETY: the key exists; the value is not a pointer that anybody follows.
        unsafe { libc::pthread_setspecific(key, core::ptr::without_provenance(round)) };
    }
}

extern "C" fn thread_ends(round: *mut c_void) {
    if round.addr() < 3 {
        rearm(round.addr() + 1);
        return;
    }
    // SAFETY: takes no pointers.
    let own = unsafe { libc::pthread_self() };
    with(|recorder, thread, public| {
        recorder.release(thread, Address(usize::try_from(own).unwrap_or_default()));
        recorder.end_thread(thread, public);
    });
    sys::set_thread_word((&raw const OFF).cast_mut().cast());
}

unsafe extern "C" {
    fn __register_atfork(
        prepare: Option<extern "C" fn()>,
        parent: Option<extern "C" fn()>,
        child: Option<extern "C" fn()>,
        object: *mut c_void,
    ) -> libc::c_int;
}

fn watch_forks() {
    // SAFETY: the handlers are functions for ever; no shared object owns them.
    unsafe { __register_atfork(Some(serial::before_fork), Some(serial::in_parent), Some(forked), core::ptr::null_mut()) };
}

/// In a forked child: a run of its own.
extern "C" fn forked() {
    serial::in_child();
    let Some((recorder, local)) = current() else {
        // This thread is not recorded, and those that the child makes have no recording of their own.
        IS_DECIDED.store(true, Ordering::Relaxed);
        RECORDER.set(None);
        return;
    };
    local.public.inside.store(1, Ordering::Relaxed);
    ORDERS.get().into_iter().for_each(Orders::after_fork);
    PAUSES.get().into_iter().for_each(|pauses| pauses.end(&PACE));
    let begun = local.act(|thread| {
        (thread.pending, thread.pending_instance, thread.pending_store) = (None, None, None);
        recorder.after_fork(thread, || {
            let Some((settings, (_, slide))) = SETTINGS.get().zip(executable()) else { return false };
            let (path, identity) = new_recording(settings, slide);
            CStr::from_bytes_until_nul(&path).is_ok_and(|path| recorder.mapping.replace(path, identity))
        })
    });
    BEGINNING.unlock();
    if begun {
        local.public.inflight.store(0, Ordering::Relaxed);
        local.public.inside.store(0, Ordering::Release);
    } else {
        sys::set_thread_word((&raw const OFF).cast_mut().cast());
        RECORDER.set(None);
    }
}

/// The process exits: what this thread counted is added up.
pub(crate) fn exiting() {
    with(|recorder, thread, _| recorder.flush(thread));
}
