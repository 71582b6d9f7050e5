//! A cache that threads share.

use std::collections::BTreeMap;
use std::sync::Mutex;

/// The results of a pure function, by its argument.
pub(crate) struct Memo<K, V>(Mutex<BTreeMap<K, V>>);

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Ord, V: Clone> Memo<K, V> {
    /// `compute` runs without the lock, so two threads may both compute one value.
    pub(crate) fn get(&self, key: K, compute: impl FnOnce(&K) -> V) -> V {
        let all = || self.0.lock().expect("no thread panics with the lock");
        let known = all().get(&key).cloned();
        known.unwrap_or_else(|| {
            let value = compute(&key);
            all().entry(key).or_insert(value).clone()
        })
    }
}
