//! Five correct tests, with the types of std, of loom or of Shuttle. The last two print how many schedules they ran.

#[cfg(feature = "loom")]
use loom::{sync, thread};
#[cfg(feature = "shuttle")]
use shuttle::{sync, thread};
#[cfg(not(any(feature = "loom", feature = "shuttle")))]
use std::{sync, thread};

use sync::atomic::{AtomicU32, Ordering::SeqCst};
use sync::{Arc, Condvar, Mutex, RwLock, mpsc};

#[cfg(not(any(feature = "loom", feature = "shuttle")))]
fn explore(test: fn()) {
    test();
}

#[cfg(any(feature = "loom", feature = "shuttle"))]
fn explore(test: fn()) {
    static SCHEDULES: std::sync::atomic::AtomicU64 = std::sync::atomic::AtomicU64::new(0);
    let counted = move || {
        SCHEDULES.fetch_add(1, SeqCst);
        test();
    };
    #[cfg(feature = "loom")]
    loom::model(counted);
    #[cfg(feature = "shuttle")]
    shuttle::check_random(counted, std::env::var("SAMPLES").unwrap().parse().unwrap());
    println!("\nschedules: {}", SCHEDULES.load(SeqCst));
}

/// Runs a thread for each function, and waits for all.
fn together<T: Send + Sync + 'static>(shared: T, bodies: &[fn(&T)]) -> Arc<T> {
    let shared = Arc::new(shared);
    let spawn = |&body: &fn(&T)| {
        let shared = Arc::clone(&shared);
        thread::spawn(move || body(&shared))
    };
    bodies.iter().map(spawn).collect::<Vec<_>>().into_iter().for_each(|thread| thread.join().unwrap());
    shared
}

#[test]
fn mutex() {
    explore(|| {
        let add = |count: &Mutex<u32>| (0..2).for_each(|_| *count.lock().unwrap() += 1);
        assert_eq!(*together(Mutex::new(0), &[add, add]).lock().unwrap(), 4);
    });
}

#[test]
fn atomic() {
    explore(|| {
        let add = |count: &AtomicU32| assert!(count.try_update(SeqCst, SeqCst, |seen| Some(seen + 1)).is_ok());
        assert_eq!(together(AtomicU32::new(0), &[add, add, add]).load(SeqCst), 3);
    });
}

#[test]
fn rwlock() {
    explore(|| {
        let read = |pair: &RwLock<(u32, u32)>| assert!(matches!(*pair.read().unwrap(), (0, 0) | (1, 1)));
        together(RwLock::new((0, 0)), &[read, read, |pair| *pair.write().unwrap() = (1, 1)]);
    });
}

#[test]
fn condvar() {
    explore(|| {
        let wait = |(is_open, opened): &(Mutex<bool>, Condvar)| {
            let mut is_open = is_open.lock().unwrap();
            while !*is_open {
                is_open = opened.wait(is_open).unwrap();
            }
        };
        let open = |(is_open, opened): &(Mutex<bool>, Condvar)| {
            *is_open.lock().unwrap() = true;
            opened.notify_all();
        };
        together((Mutex::new(false), Condvar::new()), &[wait, wait, open]);
    });
}

#[test]
fn channel() {
    explore(|| {
        let (sender, receiver) = mpsc::channel();
        let threads = [(sender.clone(), 1), (sender, 2)].map(|(sender, value)| thread::spawn(move || sender.send(value).unwrap()));
        assert_eq!(receiver.recv().unwrap() + receiver.recv().unwrap(), 3);
        threads.into_iter().for_each(|thread| thread.join().unwrap());
    });
}
