//! The packages whose results may guide work on atomfix. The others are in `held_out`.

use crate::source::{Source, debian};

pub(super) struct Package {
    pub(super) name: &'static str,
    pub(super) source: Source,
    /// The files whose critical sections are mutated.
    pub(super) mutated: &'static str,
    /// A script that follows the `PRELUDE`, and runs once in a fresh tree.
    pub(super) configure: &'static str,
    /// A script that follows the `PRELUDE`, and brings the shipped file and the tests up to date.
    pub(super) build: &'static str,
    /// The program, or the library under its soname.
    pub(super) shipped: &'static str,
    /// A script that runs a part of the package's own tests.
    pub(super) tests: &'static str,
    /// The arguments of `atomfix profile` that say what to record.
    pub(super) recorded: &'static str,
    /// The command that compiles the load, from `$LOADS` and without atomfix. Empty if there is none.
    pub(super) load: &'static str,
}

/// `RelWithDebInfo` is `-O2 -g -DNDEBUG`.
pub(super) const PRELUDE: &str = r#"export CC="$ATOMFIX cc" CXX="$ATOMFIX c++" CMAKE_BUILD_PARALLEL_LEVEL=${CMAKE_BUILD_PARALLEL_LEVEL:-2}
configure() { cmake -G Ninja -B out -DCMAKE_BUILD_TYPE=RelWithDebInfo -DCMAKE_C{,XX}_FLAGS=-w "$@"; }
build() { cmake --build out --target "$@"; }"#;

pub(super) const VISIBLE: [Package; 12] = [
    Package {
        name: "libuv",
        source: debian("libuv1", "1.44.2"),
        mutated: "src/threadpool.c",
        configure: "configure",
        build: "build uv_run_tests",
        shipped: "out/libuv.so.1",
        tests:
            "for test in threadpool_{queue_work_simple,multiple_event_loops,cancel_{work,single,random,fs}} fs_{file_async,async_dir}; do
                    UV_RUN_AS_ROOT=1 out/uv_run_tests $test $test
                done",
        recorded: "--project out",
        load: "clang-22 $LOADS/libuv.c -Iinclude out/libuv.so.1",
    },
    Package {
        name: "memcached",
        source: debian("memcached", "1.6.18"),
        mutated: "items.c slabs.c thread.c memcached.c cache.c proto_text.c",
        // The suite starts `memcached-debug`, with an option that only that build has.
        configure: "./configure --disable-coverage CFLAGS='-O2 -g -w'; cc timedrun.c -o timedrun
                    ln -s memcached memcached-debug; sed -i 's/-o relaxed_privileges//' t/lib/MemcachedTest.pm",
        build: "make -j$CMAKE_BUILD_PARALLEL_LEVEL memcached ACLOCAL=: AUTOCONF=: AUTOMAKE=: AUTOHEADER=:",
        shipped: "memcached",
        tests: "prove -j 4 t/{cas,dash-M,flags,getset,incrdecr,lru,multiversioning,noreply,stats}.t",
        recorded: "./memcached --swap",
        load: "clang-22 $LOADS/memcached.c",
    },
    Package {
        name: "leveldb",
        source: debian("leveldb", "1.23"),
        mutated: "db/db_impl.cc util/cache.cc util/env_posix.cc",
        // Upstream builds `db_test` only with the static library, because the shared one hides its internals.
        // `MultiThreaded` would run for ten seconds with each of four sets of options.
        configure: r#"sed -i 's/kTestSeconds \* 1000/100/' db/db_test.cc
            sed -i '/-fvisibility=hidden/d; s/^  if(NOT BUILD_SHARED_LIBS)/if(TRUE)/' CMakeLists.txt
            configure -DBUILD_SHARED_LIBS=ON -DLEVELDB_BUILD_BENCHMARKS=OFF"#,
        build: "build db_test",
        shipped: "out/libleveldb.so.1d",
        tests: "BENCHMARK_FILTER=none out/db_test \
                --gtest_filter='*.MultiThreaded:*.GetFrom*:*.GetSnapshot:*.GetMemUsage:*.IterMulti:*.Snapshot:*.MinorCompactionsHappen'",
        recorded: "--project out",
        load: "clang++-22 $LOADS/leveldb.cc -Iinclude out/libleveldb.so.1d",
    },
    Package {
        name: "libevent",
        source: debian("libevent", "2.1.12"),
        mutated: "buffer.c event.c",
        // Debian's patches add tests of functions that the library would hide.
        configure: "sed -i 's/-fvisibility=hidden/-fvisibility=default/' CMakeLists.txt
            configure -DEVENT__DISABLE_OPENSSL=ON -DEVENT__LIBRARY_TYPE=SHARED",
        build: "build regress",
        shipped: "out/lib/libevent_core-2.1.so.7",
        tests: "out/bin/regress thread/{basic,conditions_simple} main/del_{wait,notify} evbuffer/..",
        recorded: "--project out",
        load: "clang-22 $LOADS/libevent.c -Iinclude -Iout/include out/lib/libevent_{core,pthreads}.so -Wl,-rpath,$PWD/out/lib",
    },
    Package {
        name: "nng",
        source: debian("nng", "1.5.2"),
        mutated: "src/core/aio.c src/core/socket.c src/core/taskq.c src/core/pipe.c src/sp/transport/inproc/inproc.c
            src/sp/protocol/pipeline0/pull.c src/sp/protocol/pipeline0/push.c src/sp/protocol/reqrep0/req.c src/sp/protocol/reqrep0/rep.c",
        // Upstream links its tests with a second, static build of the library.
        configure: "configure -DBUILD_SHARED_LIBS=ON -DNNG_{TESTS,TOOLS,ENABLE_NNGCAT}=OFF",
        build: r#"build nng
            for test in pipeline0/{push,pull} reqrep0/rep; do
                $CC -O2 -g -w -Iinclude -Isrc -Isrc/testing -DNNG_PLATFORM_POSIX src/sp/protocol/${test}_test.c src/testing/{marry,util}.c \
                    out/libnng.so -pthread -Wl,-rpath,'$ORIGIN' -o out/${test#*/}_test
            done"#,
        shipped: "out/libnng.so.1",
        tests: "for test in push pull rep; do out/${test}_test; done",
        recorded: "--project out",
        load: "clang-22 $LOADS/nng.c -Iinclude out/libnng.so",
    },
    Package {
        name: "zeromq",
        source: debian("zeromq3", "4.3.4"),
        mutated: "src/ctx.cpp src/mailbox.cpp",
        configure: "configure -DBUILD_STATIC=OFF -DENABLE_{DRAFTS,CURVE,PRECOMPILED,WS}=OFF -DWITH_{DOCS,PERF_TOOL}=OFF",
        build: "build test_{pair_inproc,reqrep_inproc,ctx_destroy,inproc_connect}",
        shipped: "out/lib/libzmq.so.5",
        tests: "for test in pair_inproc reqrep_inproc ctx_destroy inproc_connect; do out/bin/test_$test; done",
        recorded: "--project out",
        load: "clang-22 $LOADS/zeromq.c -Iinclude out/lib/libzmq.so",
    },
    Package {
        name: "apr",
        source: debian("apr", "1.7.2"),
        mutated: "memory/unix/apr_pools.c file_io/unix/readwrite.c",
        // Debian's patches change the sources of `configure`.
        configure: "./buildconf; ./configure --disable-static CFLAGS='-O2 -g -w'",
        build: "make -j$CMAKE_BUILD_PARALLEL_LEVEL; make -j$CMAKE_BUILD_PARALLEL_LEVEL -C test testall",
        shipped: ".libs/libapr-1.so.0",
        tests: "cd test; ./testall test{pools,thread,cond,dir,file}",
        recorded: "--project .",
        load: "clang-22 $LOADS/apr.c -Iinclude .libs/libapr-1.so",
    },
    Package {
        name: "htslib",
        source: debian("htslib", "1.16"),
        mutated: "thread_pool.c bgzf.c",
        configure: "autoreconf -i; ./configure --with-external-htscodecs --disable-{bz2,lzma,libcurl} --without-libdeflate CFLAGS='-O2 -g -w'",
        // Upstream links its tests with the static library.
        build: "make -j$CMAKE_BUILD_PARALLEL_LEVEL libhts.so test/test_bgzf.o
            $CC test/test_bgzf.o libhts.so -lz -pthread -Wl,-rpath,'$ORIGIN/..' -o test/test_bgzf",
        shipped: "libhts.so.3",
        tests: "test/test_bgzf test/bgziptest.txt",
        recorded: "--project .",
        load: "clang-22 $LOADS/htslib.c -I. libhts.so",
    },
    Package {
        name: "log4cplus",
        source: debian("log4cplus", "2.0.8"),
        mutated: "src/hierarchy.cxx src/appender.cxx src/appenderattachableimpl.cxx",
        configure: "configure -DWITH_UNIT_TESTS=OFF -DLOG4CPLUS_BUILD_LOGGINGSERVER=OFF",
        build: "build {thread,appender,hierarchy,filter}_test",
        shipped: "out/src/liblog4cplus-2.0.so.3",
        tests: "cd out/bin; for test in thread appender hierarchy filter; do ./${test}_test; done",
        recorded: "--project out",
        load: "clang++-22 $LOADS/log4cplus.cc -Iinclude -Iout/include out/src/liblog4cplus-2.0.so",
    },
    Package {
        name: "glog",
        source: debian("google-glog", "0.6.0"),
        mutated: "src/logging.cc src/vlog_is_on.cc",
        // Upstream links its tests with a static library, because the shared one hides its internals.
        // Clang would remove an allocation that a test expects, and one of Debian's patches breaks the expected output.
        // One test allows a timer half a millisecond, which a busy machine exceeds.
        configure: r"sed -i '/CMAKE_.*VISIBILITY/d; s/_GLOG_TEST_LIBS glogtest/_GLOG_TEST_LIBS glog/' CMakeLists.txt
            sed -i 's/ new int;/ operator new(1);/; s/_TOL_NS = 500000;/_TOL_NS = 500000000;/' src/logging_unittest.cc
            sed -i -E 's/(__[A-Z]+)__ .__ENOENT_NUM/\1__ [\1_NUM/' src/logging_unittest.err
            configure -DWITH_{GFLAGS,GTEST,UNWIND}=OFF",
        build: "build logging_unittest",
        shipped: "out/libglog.so.1",
        tests: "out/logging_unittest",
        recorded: "--project out",
        load: "clang++-22 $LOADS/glog.cc -Isrc -Iout out/libglog.so.1",
    },
    Package {
        name: "librdkafka",
        source: debian("librdkafka", "2.0.2"),
        mutated: "src/rdkafka_queue.c src/rdkafka_partition.c",
        // Upstream builds all its tests into one runner. With weak declarations it links with a few of them.
        configure: "sed -i 's/extern int main_##NAME/__attribute__((weak)) &/' tests/test.c
            sed -i -E '/^ +[0-9]{4}-/{/ (0009|0074|0121)-/!d}; /testcpp.cpp/d; s/PUBLIC rdkafka[+]+/PUBLIC rdkafka/' tests/CMakeLists.txt
            configure -DWITH_{ZLIB,CURL,ZSTD,SSL,SASL}=OFF -DENABLE_LZ4_EXT=OFF -DRDKAFKA_BUILD_EXAMPLES=OFF",
        build: "build test-runner",
        shipped: "out/src/librdkafka.so.1",
        tests: "cd $TEST_TMPDIR; for test in 0009 0074 0121; do TESTS=$test $OLDPWD/out/tests/test-runner -l -Q; done",
        recorded: "--project out",
        load: "clang-22 $LOADS/librdkafka.c -Isrc out/src/librdkafka.so.1",
    },
    Package {
        name: "liburcu",
        source: debian("liburcu", "0.13.2"),
        mutated: "src/urcu.c src/urcu-call-rcu-impl.h",
        // Each stress test would run for ten seconds.
        configure: "sed -i 's/sleep(10)/usleep(500000)/' tests/regression/rcutorture.h
            autoreconf -fi; ./configure --disable-static CFLAGS='-O2 -g -w'",
        build: "make -j$CMAKE_BUILD_PARALLEL_LEVEL -C src liburcu.la; make -C tests/utils
            make -C tests/regression rcutorture_urcu_membarrier",
        shipped: "src/.libs/liburcu.so.8",
        tests: "for worker in global percpu perthread; do tests/regression/rcutorture_urcu_membarrier 2 stress 1 callrcu_$worker; done",
        recorded: "--project .",
        load: "clang-22 $LOADS/liburcu.c -Iinclude src/.libs/liburcu{,-common}.so -Wl,-rpath,$PWD/src/.libs",
    },
];

/// Packages whose threads come from OpenMP or GLib. They get no bugs and no load, only their own tests.
pub(super) const CORRECT: [Package; 2] = [
    Package {
        name: "libb2",
        source: debian("libb2", "0.98.1"),
        mutated: "",
        configure: "autoreconf -fi; ./configure --disable-static --disable-native --enable-openmp CFLAGS='-O2 -g -w'",
        build: "make -j$CMAKE_BUILD_PARALLEL_LEVEL check TESTS=",
        shipped: "src/.libs/libb2.so.1",
        tests: "for test in blake2{b,s}p-test; do src/$test; done",
        recorded: "--project src",
        load: "",
    },
    Package {
        name: "gobject",
        source: debian("glib2.0", "2.74.6"),
        mutated: "",
        configure: "meson setup out --buildtype debugoptimized -D{selinux,libmount,nls,libelf}=disabled -Dc_args=-w",
        build: "ninja -C out gobject/tests/{threadtests,dynamictests,binding,properties}",
        shipped: "out/gobject/libgobject-2.0.so.0",
        tests: "for test in threadtests dynamictests binding properties; do out/gobject/tests/$test; done",
        recorded: "out/gobject/libgobject-2.0.so.0",
        load: "",
    },
];
