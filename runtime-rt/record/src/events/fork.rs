//! The recorder in a forked child.

use core::sync::atomic::Ordering;

use model::recording::Section;

use crate::events::recorder::Recorder;
use crate::events::thread::Thread;

impl Recorder {
    /// In a forked child, after the mapping was replaced by `replace`: everything it knows that other threads of the parent
    /// held is free, sites, locks and sets keep their numbers, pairs and edges start anew.
    pub(crate) fn after_fork(&self, thread: &mut Thread, replace: impl FnOnce() -> bool) -> bool {
        let kept = [Section::Sites, Section::Locks, Section::Sets].map(|section| (section, self.mapping.copy_out(section)));
        if !replace() {
            return false;
        }
        for (section, words) in kept {
            if !words.is_some_and(|words| self.mapping.copy_in(section, words)) {
                return false;
            }
        }
        let sites = (0..self.sites.count()).map(|number| self.sites.at(number));
        for site in sites {
            site.seen.store(0, Ordering::Relaxed);
            site.shared.store(0, Ordering::Relaxed);
            site.locks.store(0, Ordering::Relaxed);
        }
        self.sites.after_fork();
        self.locks.after_fork();
        self.sets.after_fork();
        self.pairs.after_fork();
        self.edges.after_fork();
        self.joints.after_fork();
        self.counters.after_fork();
        if let Some(watch) = &self.watch {
            watch.instances.after_fork();
        }
        self.order.after_fork();
        self.held.after_fork();
        self.quarantine.after_fork();
        self.pace.begin(self.phase());
        self.pairs.clear_index();
        self.edges.clear_index();
        self.joints.clear_index();
        self.counters.clear_index();
        thread.after_fork();
        self.shadow.after_fork(thread.number);
        true
    }
}
