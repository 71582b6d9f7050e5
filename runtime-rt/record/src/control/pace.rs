//! Sampling back-off: recording pauses while hot code shows nothing new, to keep profiling runs short.
//!
//! The whole process alternates between recording windows and pauses. A window ends when one thread has used up its `Allowance` of
//! accesses, which a new conflict renews generously and new code briefly. A pause lasts for `PAUSE` of the process's CPU time, so programs
//! that mostly wait hardly pause. New or rarely seen code ends it at once, so a new path is recorded from its first step. Each further
//! window with nothing new doubles the pause, up to `LONGEST` times. When a window opens, every thread forgets its activations and forms no
//! pairs with earlier accesses (`Thread::resume`), so observations stay exact. Locks, atomics and allocations are tracked during pauses
//! too.
//!
//! `window` is odd while recording and even in a pause. Instrumented code skips a hook if `window` equals a word that belongs to the site.
//! The slow path (`doors`) stores the pause's number there if the site is already known, so each site takes it once per pause.
//! Not exact: an access that is in progress when a window opens.

use core::mem::{replace, take};
use core::sync::atomic::{AtomicBool, AtomicU8, AtomicU32, AtomicU64, Ordering};

use crate::sys;

/// The allowance of the first window, which so sees what lies far apart.
const FIRST: u32 = 1 << 17;
/// That of later windows.
const LATER: u32 = 1 << 12;
/// The most for a thread that has recorded `FIRST` accesses among threads; twice that after a conflict. A large program shows something
/// new all the time, and would otherwise hardly pause.
const SHORT: u32 = LATER / 4;
/// That for new code before the first thread is created. A thread looks for news after so many accesses.
const BRIEF: u32 = 1 << 8;
/// Executions of each key that are recorded even in a pause, so that rare code is seen in several threads.
const WAKES: u8 = 3;
/// A pause, in nanoseconds of the processors' time: twenty times `LATER` accesses at 110 each.
const PAUSE: u64 = 9_000_000;
/// How often a pause is doubled at most.
const LONGEST: u32 = 5;
/// Counters for keys.
pub(crate) const KEYS: usize = 1 << 18;

/// Whether the process is recording now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Window(pub(crate) u32);

impl Window {
    #[inline]
    pub(crate) fn is_open(self) -> bool {
        self.0 % 2 == 1
    }
}

/// Whether an event in a pause looks at the clock: every 65,536th entry of a thread does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Clock {
    Look,
    Ignore,
}

/// What is being recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// A whole process by address, for the paper's rules.
    ByAddress,
    /// Operations before the first thread is created: nothing can conflict.
    Alone,
    /// Operations after that.
    Threaded,
}

/// How many more accesses a thread records.
struct Allowance {
    /// After new code or a new pair.
    news: u32,
    /// After a new conflict.
    conflict: u32,
}

/// The process's windows and pauses.
#[derive(Debug)]
#[repr(C)]
pub(crate) struct Pace {
    pub(crate) window: AtomicU32,
    news: AtomicU32,
    conflicts: AtomicU32,
    phase: AtomicU8,
    is_continuous: AtomicBool,
    /// The allowance with which the present window began.
    initial: AtomicU32,
    resume: AtomicU64,
    /// The news when the last pause began, and how many windows before it had the same.
    last_news: AtomicU32,
    streak: AtomicU32,
    /// The number of the recording's first window.
    first: AtomicU32,
    /// How often each key was met, up to `WAKES`, by its low bits: keys are hashes.
    pub(crate) keys: [AtomicU8; KEYS],
}

// SAFETY: atomic integers.
unsafe impl sys::Zeroed for Pace {}

/// One thread's allowance, and the state of the process when it last looked.
#[derive(Debug, Default)]
pub(crate) struct Quiet {
    accesses: u32,
    /// All its accesses in `Phase::Threaded`.
    recorded: u32,
    left: u32,
    window: u32,
    news: u32,
    conflicts: u32,
}

impl Pace {
    /// Recording, with nothing met.
    pub(crate) const fn new() -> Self {
        Self {
            window: AtomicU32::new(1),
            news: AtomicU32::new(0),
            conflicts: AtomicU32::new(0),
            phase: AtomicU8::new(Phase::ByAddress as u8),
            is_continuous: AtomicBool::new(false),
            initial: AtomicU32::new(FIRST),
            resume: AtomicU64::new(0),
            last_news: AtomicU32::new(0),
            streak: AtomicU32::new(0),
            first: AtomicU32::new(1),
            keys: [const { AtomicU8::new(0) }; KEYS],
        }
    }

    /// A phase begins, or the recording of a forked child: what was met before is new again.
    pub(crate) fn begin(&self, phase: Phase) {
        self.phase.store(phase as u8, Ordering::Relaxed);
        self.initial.store(if phase == Phase::Alone { LATER } else { FIRST }, Ordering::Relaxed);
        self.keys.iter().filter(|word| word.load(Ordering::Relaxed) != 0).for_each(|word| word.store(0, Ordering::Relaxed));
        let window = self.window.load(Ordering::Relaxed);
        let first = window.wrapping_add(1) | 1;
        self.first.store(first, Ordering::Relaxed);
        self.window.store(first, Ordering::Relaxed);
    }

    #[inline]
    pub(crate) fn window(&self) -> Window {
        Window(self.window.load(Ordering::Relaxed))
    }

    /// Keeps the window open, so that no trap is passed unseen.
    pub(crate) fn never_pause(&self) {
        self.is_continuous.store(true, Ordering::Relaxed);
    }

    /// Undoes that.
    pub(crate) fn allow_pauses(&self) {
        self.is_continuous.store(false, Ordering::Relaxed);
    }

    /// Something new was met.
    pub(crate) fn news(&self) {
        self.news.fetch_add(1, Ordering::Relaxed);
    }

    /// Two sites conflicted for the first time.
    pub(crate) fn conflict(&self) {
        self.conflicts.fetch_add(1, Ordering::Relaxed);
        self.news();
    }

    #[inline]
    #[expect(clippy::cast_possible_truncation, reason = "taken modulo the number of counters first")]
    fn times(&self, key: u64) -> &AtomicU8 {
        &self.keys[key as usize % KEYS]
    }

    /// Remembers a key.
    #[inline]
    pub(crate) fn meet(&self, key: u64) {
        let times = self.times(key).load(Ordering::Relaxed);
        if times < WAKES {
            self.times(key).store(times + 1, Ordering::Relaxed);
            if times == 0 {
                self.news();
            }
        }
    }

    /// In a pause, at an event with this key: whether to record again. `clock`: whether it is time to look at it.
    #[inline]
    pub(crate) fn wakes(&self, key: u64, clock: Clock) -> bool {
        let known = self.times(key).load(Ordering::Relaxed) >= WAKES;
        if known && (clock == Clock::Ignore || sys::processor_time() < self.resume.load(Ordering::Relaxed)) {
            return false;
        }
        self.open(if known { LATER } else { self.allowance().news });
        true
    }

    /// Ends a pause whose time is up.
    pub(crate) fn look_at_clock(&self) {
        if sys::processor_time() >= self.resume.load(Ordering::Relaxed) {
            self.open(LATER);
        }
    }

    #[cold]
    fn open(&self, allowance: u32) {
        let window = self.window.load(Ordering::Relaxed);
        if window.is_multiple_of(2) {
            self.initial.store(allowance, Ordering::Relaxed);
            // Where another thread was faster, it is open.
            let _ = self.window.compare_exchange(window, window.wrapping_add(1), Ordering::AcqRel, Ordering::Relaxed);
        }
    }

    /// Counts accesses of one thread. Whether a pause begins now.
    #[inline]
    pub(crate) fn count(&self, quiet: &mut Quiet, accesses: u32) -> bool {
        quiet.accesses += accesses;
        quiet.accesses >= BRIEF && self.pause(quiet)
    }

    #[cold]
    fn pause(&self, quiet: &mut Quiet) -> bool {
        let [window, news, conflicts] = [&self.window, &self.news, &self.conflicts].map(|word| word.load(Ordering::Relaxed));
        let is_new_window = replace(&mut quiet.window, window) != window;
        if is_new_window && window == self.first.load(Ordering::Relaxed) {
            quiet.recorded = 0;
        }
        if self.phase.load(Ordering::Relaxed) == Phase::Threaded as u8 {
            quiet.recorded = quiet.recorded.saturating_add(quiet.accesses);
        }
        let most = if quiet.recorded > FIRST { SHORT } else { FIRST };
        if is_new_window {
            quiet.left = self.initial.load(Ordering::Relaxed).min(most);
        }
        quiet.left = quiet.left.saturating_sub(take(&mut quiet.accesses));
        if replace(&mut quiet.news, news) != news {
            quiet.left = quiet.left.max(self.allowance().news.min(most));
        }
        if replace(&mut quiet.conflicts, conflicts) != conflicts {
            quiet.left = quiet.left.max(self.allowance().conflict.min(2 * most));
        }
        if quiet.left > 0 || self.is_continuous.load(Ordering::Relaxed) || window.is_multiple_of(2) {
            return false;
        }
        self.resume.store(sys::processor_time() + self.length(news), Ordering::Relaxed);
        self.window.compare_exchange(window, window.wrapping_add(1), Ordering::AcqRel, Ordering::Relaxed).is_ok()
    }

    fn allowance(&self) -> Allowance {
        let conflict = if self.window().0 == self.first.load(Ordering::Relaxed) { FIRST } else { 2 * LATER };
        let news = match self.phase.load(Ordering::Relaxed) {
            phase if phase == Phase::Alone as u8 => BRIEF,
            phase if phase == Phase::Threaded as u8 => LATER,
            _ => conflict,
        };
        Allowance { news, conflict }
    }

    /// How long the pause is to be that begins with so many news.
    fn length(&self, news: u32) -> u64 {
        let same = self.last_news.swap(news, Ordering::Relaxed) == news;
        let streak = if same { LONGEST.min(self.streak.load(Ordering::Relaxed) + 1) } else { 0 };
        self.streak.store(streak, Ordering::Relaxed);
        PAUSE << streak
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_ends_after_quiet_and_a_new_key_opens_the_next() {
        let pace = Pace::new();
        let mut quiet = Quiet::default();
        (0..WAKES).for_each(|_| pace.meet(1));
        assert!(!pace.count(&mut quiet, FIRST), "there was news");
        assert!(!pace.count(&mut quiet, FIRST - BRIEF));
        assert!(pace.count(&mut quiet, BRIEF));
        assert!(!pace.window().is_open());
        pace.resume.store(u64::MAX, Ordering::Relaxed);
        assert!(!pace.wakes(1, Clock::Look), "nothing new, and the pause is not over");
        assert!(pace.wakes(2, Clock::Ignore));
        assert!(pace.window().is_open());
        assert!(!pace.count(&mut quiet, 2 * LATER - BRIEF));
        assert!(pace.count(&mut quiet, BRIEF), "later windows are shorter");
    }

    #[test]
    fn new_code_is_recorded_briefly_unless_it_conflicts() {
        let pace = Pace::new();
        let mut quiet = Quiet::default();
        let mut window = || (1..).find(|_| pace.count(&mut quiet, 1));
        pace.begin(Phase::Alone);
        assert_eq!(window(), Some(LATER));
        assert!(pace.wakes(1, Clock::Ignore));
        assert_eq!(window(), Some(BRIEF));
        pace.begin(Phase::Threaded);
        pace.news();
        assert_eq!(window(), Some(FIRST));
        assert!(pace.wakes(1, Clock::Ignore));
        assert_eq!(window(), Some(SHORT));
        assert!(pace.wakes(2, Clock::Ignore));
        pace.conflict();
        assert_eq!(window(), Some(BRIEF + 2 * SHORT));
    }

    #[test]
    fn a_thread_that_has_recorded_little_keeps_the_long_allowances() {
        let pace = Pace::new();
        pace.begin(Phase::Threaded);
        assert!(pace.count(&mut Quiet::default(), FIRST));
        let mut quiet = Quiet::default();
        let mut window = || (1..).find(|_| pace.count(&mut quiet, 1));
        assert!(pace.wakes(1, Clock::Ignore));
        assert_eq!(window(), Some(LATER));
        assert!(pace.wakes(2, Clock::Ignore));
        pace.conflict();
        assert_eq!(window(), Some(BRIEF + 2 * LATER));
    }

    #[test]
    fn pauses_double_while_there_is_no_news() {
        let pace = Pace::new();
        let lengths = [1, 1, 1, 1, 1, 1, 1, 2, 2].map(|news| pace.length(news) / PAUSE);
        assert_eq!(lengths, [1, 2, 4, 8, 16, 32, 32, 1, 2]);
    }

    #[test]
    fn a_pause_ends_with_time() {
        let pace = Pace::new();
        (0..WAKES).for_each(|_| pace.meet(1));
        let mut quiet = Quiet { news: 1, ..Quiet::default() };
        assert!(pace.count(&mut quiet, FIRST));
        pace.resume.store(0, Ordering::Relaxed);
        assert!(!pace.wakes(1, Clock::Ignore), "the clock is not looked at each time");
        assert!(pace.wakes(1, Clock::Look));
    }
}
