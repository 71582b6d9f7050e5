//! The packages that get planted bugs: the files that are mutated, and those of their own tests that run.

use crate::source::{Source, debian};

pub(super) struct Package {
    pub(super) name: &'static str,
    pub(super) source: Source,
    /// The files whose critical sections are mutated.
    pub(super) mutated: &'static str,
    /// A script that follows the `PRELUDE`. It builds with `$CC`, `$CXX` and their flags, and calls `list` for each test.
    pub(super) build: &'static str,
}

/// `list NAME COMMAND...` adds a test to the folder `listed`, which CTest and `atomfix test` both run.
pub(super) const PRELUDE: &str = r#"export CMAKE_BUILD_PARALLEL_LEVEL=${CMAKE_BUILD_PARALLEL_LEVEL:-2}
clang-22 -O1 -fPIC -c "$SELECTOR" -o selector.o
export CFLAGS="-g -w $FLAGS" CXXFLAGS="-g -w $FLAGS" LDFLAGS="$PWD/selector.o $FLAGS"
configure() { test -e out/build.ninja || cmake -G Ninja -B out -DCMAKE_BUILD_TYPE=Debug "$@"; }
build() { cmake --build out --target "$@"; }
mkdir -p listed; : >listed/CTestTestfile.cmake
list() { echo "add_test($1 $PWD/${*:2})" >>listed/CTestTestfile.cmake; }"#;

pub(super) const PACKAGES: [Package; 5] = [
    Package {
        name: "nng",
        source: debian("nng", "1.5.2"),
        mutated: "src/core/aio.c src/core/dialer.c src/core/listener.c src/core/pipe.c src/core/reap.c src/core/socket.c src/core/taskq.c
            src/sp/protocol/pipeline0/pull.c src/sp/protocol/pipeline0/push.c src/sp/transport/inproc/inproc.c",
        build: "configure; build {push,pull}_test
            for test in push pull; do list $test out/src/sp/protocol/pipeline0/${test}_test; done",
    },
    Package {
        name: "libuv",
        source: debian("libuv1", "1.44.2"),
        mutated: "src/threadpool.c src/uv-common.c src/unix/thread.c",
        build: "configure; build uv_run_tests_a
            for test in threadpool_queue_work_simple threadpool_cancel_{work,single,random} metrics_idle_time_thread; do
                list $test out/uv_run_tests_a $test $test
            done",
    },
    Package {
        name: "zstd",
        source: debian("libzstd", "1.5.4"),
        mutated: "lib/common/pool.c",
        build: "make -C tests poolTests; list pool tests/poolTests",
    },
    Package {
        name: "leveldb",
        source: debian("leveldb", "1.23"),
        mutated: "db/db_impl.cc util/cache.cc util/env_posix.cc",
        build: "configure -DLEVELDB_BUILD_BENCHMARKS=OFF -DBUILD_SHARED_LIBS=OFF; build {env,issue200,recovery}_test
            list env out/env_test --gtest_filter=EnvTest.Run*:EnvTest.StartThread
            for test in issue200 recovery; do list $test out/${test}_test; done",
    },
    Package {
        name: "zeromq",
        source: debian("zeromq3", "4.3.4"),
        mutated: "src/ctx.cpp src/mailbox.cpp src/socket_base.cpp",
        build: "configure -DBUILD_STATIC=OFF -DENABLE_DRAFTS=OFF -DENABLE_CURVE=OFF -DWITH_DOCS=OFF -DENABLE_PRECOMPILED=OFF
            tests='pair_inproc ctx_destroy inproc_connect'
            build $(printf 'test_%s ' $tests); for test in $tests; do list $test out/bin/test_$test; done",
    },
];
