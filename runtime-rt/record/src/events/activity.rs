//! What the cost model needs: how often calls run, whom they enter, how long the code between two hooks takes, and where threads wait.
//!
//! Time inside the recorder never counts: a timer starts as a hook ends and stops as the next one begins.

use core::sync::atomic::Ordering;

use model::counters::{Event, SAMPLED_BLOCKS};
use model::ids::{FunctionKey, SiteKey};
use model::operation::entry_of;

use crate::control::pace::{Phase, Window};
use crate::events::recorder::Recorder;
use crate::events::thread::Thread;
use crate::memory::frame::Serial;
use crate::memory::shadow::Address;
use crate::output::table::{SiteIndex, mix};
use crate::sys;

/// Accesses in a row to at most two addresses, without a plain store, that make a spin loop: if a remote write ends them, and if not.
const SPIN: (u32, u32) = (64, 2048);

/// One thread's state. Zeroed, no timer runs.
#[derive(Debug)]
pub(crate) struct Activity {
    timed: (SiteIndex, Window),
    /// The tick at which the timer started; 0 if it does not run.
    started: u64,
    /// When the thread last waited.
    waited: Option<Serial>,
    polled: [Address; 2],
    polls: u32,
    samples: u64,
}

impl Activity {
    /// Whether the thread has waited since then.
    #[inline]
    pub(crate) fn waited_since(&self, then: Serial) -> bool {
        self.waited.is_some_and(|waited| waited > then)
    }

    /// Basic blocks until the next sample. The number varies so that it cannot fall in step with a loop.
    pub(crate) fn next_period(&mut self) -> u16 {
        self.samples += 1;
        1 + (mix(self.samples) >> 48) as u16 % (2 * SAMPLED_BLOCKS - 1)
    }

    /// Whether this sample should look if the pause is over.
    pub(crate) fn looks_at_clock(&self) -> bool {
        self.samples.is_multiple_of(16)
    }

    /// The thread did something that a spin loop does not do.
    #[inline]
    pub(crate) fn progresses(&mut self) {
        self.polls = 0;
    }
}

impl Recorder {
    /// The thread is about to make a call.
    #[inline]
    pub(crate) fn count_call(&self, thread: &mut Thread, key: SiteKey) {
        if let Some(site) = self.site(thread, key) {
            let executions = self.ran(thread, site);
            self.start_timer(thread, site, executions);
        }
    }

    /// The thread has entered a function from this call.
    #[inline]
    pub(crate) fn count_entry(&self, thread: &mut Thread, caller: Option<SiteKey>, function: FunctionKey) {
        let Some(entry) = self.site(thread, entry_of(function)) else { return };
        if let Some(call) = caller.and_then(|call| self.site(thread, call)) {
            self.note(thread, Event::Entered, [call, entry]);
        }
        let executions = self.ran(thread, entry);
        self.start_timer(thread, entry, executions);
    }

    #[inline]
    fn ran(&self, thread: &mut Thread, site: SiteIndex) -> u32 {
        // Any thread but the first one is among threads from its first execution on.
        let executions = self.note(thread, Event::Ran, [site]);
        if (executions == 1 || thread.number.0 == 0) && self.threaded.load(Ordering::Relaxed) {
            self.note(thread, Event::Threaded, [site]);
        }
        executions
    }

    /// A sample fell on this block while recording paused.
    pub(crate) fn count_skipped(&self, thread: &mut Thread, key: SiteKey) {
        if let Some(site) = self.site(thread, key) {
            self.note_many(thread, Event::Skipped, site, SAMPLED_BLOCKS.into());
        }
    }

    /// Times the first executions of a site and a few of the later ones.
    #[inline]
    pub(crate) fn start_timer(&self, thread: &mut Thread, site: SiteIndex, executions: u32) {
        if executions <= 16 || executions.is_multiple_of(61) {
            thread.activity.timed = (site, self.pace.window());
            thread.activity.started = sys::ticks();
        }
    }

    /// A hook begins.
    #[inline]
    pub(crate) fn stop_timer(&self, thread: &mut Thread) {
        if thread.activity.started != 0 {
            self.note_gap(thread, sys::ticks());
        }
    }

    #[cold]
    fn note_gap(&self, thread: &mut Thread, now: u64) {
        let ticks = now.saturating_sub(core::mem::take(&mut thread.activity.started));
        let (site, window) = thread.activity.timed;
        if window.is_open() && window == self.pace.window() {
            let nanoseconds = ticks.saturating_mul(1000) / self.ticks_per_microsecond;
            self.note(thread, Event::Gap, [site, SiteIndex(nanoseconds.max(64).ilog2())]);
        }
    }

    /// The thread is about to wait. Each call under way counts once, however often it waits.
    pub(crate) fn waits(&self, thread: &mut Thread) {
        let earlier = thread.activity.waited.replace(thread.frames.tick());
        self.note_stack(thread, Event::Waited, earlier);
    }

    /// The innermost call under way is about to wait in a way that the lock runtime does not see in a library.
    pub(crate) fn waits_unseen(&self, thread: &mut Thread) {
        let is_recording = self.by_operation && thread.is_recording(self.pace.window());
        if let Some(site) = thread.frames.call_above(0).filter(|_| is_recording).and_then(|(key, _)| self.site(thread, key)) {
            self.note(thread, Event::Spun, [site]);
        }
    }

    /// The thread is about to create another. Code that was hot before the first one is worth recording again.
    pub(crate) fn creates_thread(&self, thread: &mut Thread) {
        self.note_stack(thread, Event::Threaded, None);
        if !self.threaded.swap(true, Ordering::Relaxed) && self.by_operation {
            self.pace.begin(Phase::Threaded);
        }
    }

    /// What is being recorded now. The C library starts some threads unseen, such as those of timers.
    #[inline]
    pub(crate) fn phase(&self) -> Phase {
        match self.by_operation {
            false => Phase::ByAddress,
            true if self.threaded.load(Ordering::Relaxed) || self.thread_count() > 1 => Phase::Threaded,
            true => Phase::Alone,
        }
    }

    /// How many threads have been recorded.
    #[inline]
    pub(crate) fn thread_count(&self) -> usize {
        self.threads.load(Ordering::Relaxed) as usize
    }

    /// The thread reads, or updates atomically, this address.
    #[inline]
    pub(crate) fn polls(&self, thread: &mut Thread, site: SiteIndex, address: Address) {
        let activity = &mut thread.activity;
        if !activity.polled.contains(&address) {
            (activity.polled, activity.polls) = ([address, activity.polled[0]], 0);
        }
        activity.polls = activity.polls.saturating_add(1);
        if (thread.migrated && activity.polls >= SPIN.0) || (SPIN.1..SPIN.1 + 2).contains(&activity.polls) {
            self.note(thread, Event::Spun, [site]);
        }
    }

    fn note_stack(&self, thread: &mut Thread, event: Event, since: Option<Serial>) {
        if !self.by_operation || !thread.is_recording(self.pace.window()) {
            return;
        }
        for up in 0.. {
            let Some((key, _)) = thread.frames.call_above(up).filter(|&(_, at)| Some(at) > since) else { break };
            if let Some(site) = self.site(thread, key) {
                self.note(thread, event, [site]);
            }
        }
    }
}
