//! The suites of `explored_suites`: how each is built, and the failures in it that were examined.
//!
//! Only some test programs of the larger suites are built, chosen by topic. libuv and libevent have runners of their own that fork for each
//! test, so their tests are listed for CTest, each with the runner's arguments to run it in place.

use crate::source::{Source, debian};

pub(super) struct Suite {
    pub(super) name: &'static str,
    pub(super) package: Source,
    /// A script that follows the `PRELUDE`.
    pub(super) build: &'static str,
    /// The build directory.
    pub(super) target: &'static str,
    /// Its `--timeout`.
    pub(super) seconds: u32,
    /// The summaries of failures that are real bugs, or their beginnings (benchmarks/trials.md).
    examined: &'static [&'static str],
}

impl Suite {
    pub(super) fn is_examined(&self, summary: &str) -> bool {
        self.examined.iter().any(|part| summary.starts_with(part))
    }
}

pub(super) const PRELUDE: &str = r#"export CC="$ATOMFIX cc" CXX="$ATOMFIX c++" CMAKE_BUILD_PARALLEL_LEVEL=${CMAKE_BUILD_PARALLEL_LEVEL:-2}
configure() { cmake -G Ninja -B out -DCMAKE_BUILD_TYPE=Debug "$@"; }
build() { cmake --build out --target "$@"; }"#;

pub(super) const SUITES: [Suite; 11] = [
    Suite {
        name: "nng",
        package: debian("nng", "1.5.2"),
        build: "configure; build {aio,sock,reconnect,pair0,pub,sub,push,pull,req,rep,bug1247,pair1,survey,respond}_test",
        target: "out",
        seconds: 220,
        examined: &[
            "use-after-free at src/core/listener.c",
            "use-after-free at src/core/list.c:147",
            "use-after-free at src/platform/posix/posix_thread.c:93",
            "use-after-free at src/sp/protocol/reqrep0/req.c:620",
            "use-after-free at src/sp/protocol/reqrep0/req.c:623",
            "lost-wake-up at src/platform/posix/posix_thread.c:121:12, if a thread stalls for 90 ms across t0's sleep at src/core/aio_test.c:242",
            "misuse at src/platform/posix/posix_thread.c:84",
            "deadlock-condition at src/platform/posix/posix_thread.c:121:12, if a thread stalls for 1.0 s across t11's timeout",
        ],
    },
    Suite {
        name: "libuv",
        package: debian("libuv1", "1.44.2"),
        build: r#"configure; build uv_run_tests_a; mkdir listed
            topics='thread|async|barrier|condvar|semaphore|embed|eintr|fs_(poll|file|scandir|readdir|fstat|access|chmod|.*utime|read|mk)|signal_mul'
            for test in $(UV_RUN_AS_ROOT=1 out/uv_run_tests_a --list | grep -E "$topics" | grep -v fork_ | cut -d' ' -f1); do
                echo "add_test($test $PWD/out/uv_run_tests_a $test $test)"
                echo "set_tests_properties($test PROPERTIES WORKING_DIRECTORY $PWD ENVIRONMENT UV_RUN_AS_ROOT=1 SKIP_RETURN_CODE 7)"
            done >listed/CTestTestfile.cmake"#,
        target: "listed",
        seconds: 60,
        examined: &[],
    },
    Suite {
        name: "libevent",
        package: debian("libevent", "2.1.12"),
        build: r#"configure -DEVENT__DISABLE_OPENSSL=ON -DEVENT__LIBRARY_TYPE=STATIC; build regress; mkdir listed
            for test in thread/{basic,conditions_simple,no_events} main/{del_wait,del_notify}; do
                echo "add_test($test $PWD/out/bin/regress --no-fork $test)"
            done >listed/CTestTestfile.cmake"#,
        target: "listed",
        seconds: 15,
        examined: &[],
    },
    Suite {
        name: "zeromq",
        package: debian("zeromq3", "4.3.4"),
        build: "configure -DBUILD_STATIC=OFF -DENABLE_DRAFTS=OFF -DENABLE_CURVE=OFF -DWITH_DOCS=OFF -DENABLE_PRECOMPILED=OFF
            build test_{pair_{inproc,tcp,ipc},reqrep_tcp,ctx_destroy,disconnect_inproc,timeo,proxy_terminate}",
        target: "out",
        seconds: 30,
        examined: &[],
    },
    Suite {
        name: "czmq",
        package: debian("czmq", "4.2.1"),
        build: "configure -DCZMQ_BUILD_STATIC=OFF -DENABLE_DRAFTS=OFF; build czmq_selftest copy-selftest-ro make-selftest-rw",
        target: "out",
        seconds: 40,
        examined: &["misuse at src/zsys.c:1839"],
    },
    Suite {
        name: "leveldb",
        package: debian("leveldb", "1.23"),
        build: "configure -DLEVELDB_BUILD_BENCHMARKS=OFF; build {env,issue200,recovery}_test",
        target: "out",
        seconds: 30,
        examined: &[],
    },
    Suite {
        name: "blosc",
        package: debian("c-blosc", "1.21.3"),
        build: "configure -DBUILD_STATIC=OFF -DDEACTIVATE_{AVX2,LZ4,ZLIB,ZSTD,SYMBOLS_CHECK}=ON -DBUILD_{FUZZERS,BENCHMARKS}=OFF
            build test_{api,maxout,nolock,noinit,nthreads}",
        target: "out",
        seconds: 20,
        examined: &[],
    },
    Suite {
        name: "fstrm",
        package: debian("fstrm", "0.6.1"),
        build: "autoreconf -fi; ./configure --disable-programs --disable-static CFLAGS=-g; make t/test_{control,writer_hello,file_hello}",
        target: ".",
        seconds: 10,
        examined: &[],
    },
    Suite {
        name: "abseil",
        package: debian("abseil", "20220623.1"),
        build: "configure -DBUILD_TESTING=ON -DABSL_{BUILD_TESTING,USE_EXTERNAL_GOOGLETEST,FIND_GOOGLETEST}=ON
            build absl_{notification,barrier,blocking_counter}_test",
        target: "out",
        seconds: 15,
        examined: &[],
    },
    Suite {
        name: "spdlog",
        package: debian("spdlog", "1.10.0"),
        build: "configure -DSPDLOG_FMT_EXTERNAL=ON -DSPDLOG_BUILD_EXAMPLE=OFF; build spdlog
            $CXX -g -Iinclude -DSPDLOG_{COMPILED_LIB,FMT_EXTERNAL} tests/{main,utils,test_{async,mpmc_q,backtrace,errors}}.cpp \\
                out/libspdlogd.a -lfmt -pthread -o out/utests",
        target: "out/utests",
        seconds: 30,
        examined: &[],
    },
    Suite {
        name: "benchmark",
        package: debian("benchmark", "1.7.1"),
        build: "configure -DGIT_VERSION=1.7.1 -DCMAKE_CXX_FLAGS=-Wno-c2y-extensions \\
                -DBENCHMARK_ENABLE_{GTEST_TESTS,WERROR,ASSEMBLY_TESTS}=OFF
            build {benchmark_setup_teardown,fixture,skip_with_error,internal_threading}_test",
        target: "out",
        seconds: 20,
        examined: &[],
    },
];
