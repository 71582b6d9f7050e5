//! The packages that show whether work on atomfix carries over to other programs. Once their failures have guided that work, replace them.

use super::catalog::Package;

pub(super) const HELD_OUT: [Package; 2] = [
    Package {
        name: "nng",
        source: ("nng", "1.5.2"),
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
        source: ("zeromq3", "4.3.4"),
        mutated: "src/ctx.cpp src/mailbox.cpp",
        configure: "configure -DBUILD_STATIC=OFF -DENABLE_{DRAFTS,CURVE,PRECOMPILED,WS}=OFF -DWITH_{DOCS,PERF_TOOL}=OFF",
        build: "build test_{pair_inproc,reqrep_inproc,ctx_destroy,inproc_connect}",
        shipped: "out/lib/libzmq.so.5",
        tests: "for test in pair_inproc reqrep_inproc ctx_destroy inproc_connect; do out/bin/test_$test; done",
        recorded: "--project out",
        load: "clang-22 $LOADS/zeromq.c -Iinclude out/lib/libzmq.so",
    },
];
