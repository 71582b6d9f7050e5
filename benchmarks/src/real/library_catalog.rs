//! The libraries of `generated`. Each is small, promises thread safety, and was chosen before atomfix ran on its package.

use crate::source::{Form, Source, debian};

/// A binary package that installs the whole library as source.
const fn binary(name: &'static str, version: &'static str) -> Source {
    debian(name, version).in_form(Form::Binary)
}

pub(super) struct Library {
    pub(super) name: &'static str,
    pub(super) package: Source,
    /// A script that follows the `PRELUDE` of the suites.
    pub(super) build: &'static str,
    /// Those of `atomfix api`.
    pub(super) arguments: &'static str,
    /// The reports that are real bugs, by their kind and a part of their title or location (benchmarks/trials.md).
    pub(super) real: &'static [(&'static str, &'static str)],
    /// The lines of the table `[api]` that silence its false alarms.
    pub(super) settings: &'static [&'static str],
}

const fn library(name: &'static str, package: Source, arguments: &'static str) -> Library {
    Library { name, package, build: "", arguments, real: &[], settings: &[] }
}

pub(super) const LIBRARIES: [Library; 10] = [
    Library {
        settings: &[r#""was_*" = "not-atomic""#],
        ..library(
            "atomic-queue",
            binary("libatomic-queue-dev", "0.0+git20220518"),
            "usr/include/atomic_queue/atomic_queue.h -- -Wno-missing-template-arg-list-after-template-kw",
        )
    },
    Library {
        settings: &[r#""ConcurrentQueue::*" = "not-atomic""#],
        ..library("concurrentqueue", binary("libconcurrentqueue-dev", "1.0.3"), "usr/include/concurrentqueue/concurrentqueue.h")
    },
    Library { build: "configure; build all", ..library("critnib", debian("critnib", "1.1"), "out") },
    Library {
        real: &[("use-after-free", "thpool.c:381"), ("livelock", "thpool_wait hangs"), ("livelock", "thpool_add_work hangs")],
        ..library(
            "cthreadpool",
            binary("cthreadpool-dev", "0.0+git20201207"),
            "usr/include/cthreadpool/thpool.h -- -Iusr/include/cthreadpool usr/share/cthreadpool/thpool.c",
        )
    },
    library(
        "leveldb",
        debian("leveldb", "1.23"),
        "include/leveldb/cache.h --class Cache -- -Iinclude -I. -DLEVELDB_PLATFORM_POSIX util/cache.cc util/hash.cc",
    ),
    Library {
        settings: &[r#""rehash|reserve|size|empty|load_factor" = "not-atomic""#],
        ..library("libcuckoo", binary("libcuckoo-dev", "0.3.1"), "usr/include/libcuckoo/cuckoohash_map.hh")
    },
    Library {
        build: "configure -DENABLE_{PULL,PUSH,COMPRESSION,TESTING}=OFF -DUSE_THIRDPARTY_LIBRARIES=OFF; build all",
        ..library("prometheus-cpp", debian("prometheus-cpp", "1.0.1"), "out")
    },
    Library {
        real: &[("assert", "readerwriterqueue.h:351"), ("assert", "readerwriterqueue.h:416"), ("assert", "readerwriterqueue.h:467")],
        settings: &[
            r#""*enqueue|*emplace" = { thread = "producer" }"#,
            r#""*dequeue*|peek|pop" = { thread = "consumer" }"#,
            r#""size_approx|max_capacity" = "not-atomic""#,
        ],
        ..library("readerwriterqueue", binary("libreaderwriterqueue-dev", "1.0.6"), "usr/include/readerwriterqueue/readerwriterqueue.h")
    },
    library("thread-pool", binary("libthread-pool-dev", "4.0.0"), "usr/include/thread_pool/thread_pool.hpp"),
    Library {
        settings: &[r#""*_weak" = "not-atomic""#],
        ..library("xenium", binary("libxenium-dev", "0.0.2"), "usr/include/xenium/vyukov_bounded_queue.hpp -- -Iusr/include")
    },
];
