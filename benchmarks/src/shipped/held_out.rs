//! The packages that show whether work on atomfix carries over to other programs. Once their failures have guided that work, replace them.

use super::catalog::Package;

pub(super) const HELD_OUT: [Package; 2] = [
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
