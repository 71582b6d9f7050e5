//! The packages that show whether work on atomfix carries over to other programs. Once their failures have guided that work, replace them.

use super::catalog::Package;

pub(super) const HELD_OUT: [Package; 3] = [
    Package {
        name: "glog",
        source: ("google-glog", "0.6.0"),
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
        source: ("librdkafka", "2.0.2"),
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
        source: ("liburcu", "0.13.2"),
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
