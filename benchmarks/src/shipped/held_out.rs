//! The packages that show whether work on atomfix carries over to other programs. Once their failures have guided that work, replace them.

use super::catalog::Package;
use crate::source::debian;

pub(super) const HELD_OUT: [Package; 5] = [
    Package {
        name: "apr-util",
        source: debian("apr-util", "1.6.3"),
        mutated: "misc/apr_reslist.c misc/apr_thread_pool.c misc/apr_rmm.c",
        // The rules and the libtool that come with apr name the compiler that built it.
        configure: r#"./configure --with-apr=$(command -v apr-1-config) --without-{pgsql,sqlite2,sqlite3,odbc}
            sed "s|^CC=.*|CC='$CC'|" $(apr-1-config --apr-libtool) >libtool
            sed -i "s|^CC=.*|CC=$CC|; s|^LIBTOOL=.*|LIBTOOL=bash $PWD/libtool --tag=CC --tag=disable-static|" build/rules.mk"#,
        build: "make -j$CMAKE_BUILD_PARALLEL_LEVEL; make -j$CMAKE_BUILD_PARALLEL_LEVEL -C test testall",
        shipped: ".libs/libaprutil-1.so.0",
        tests: "cd test; ./testall test{reslist,rmm}",
        recorded: "--project .",
        load: "clang-22 $LOADS/apr-util.c -Iinclude .libs/libaprutil-1.so $(apr-1-config --includes --link-ld)",
    },
    Package {
        name: "nanomsg",
        source: debian("nanomsg", "1.1.5"),
        mutated: "src/core/global.c src/transports/inproc/ins.c",
        configure: "configure -DNN_{ENABLE_DOC,TOOLS}=OFF",
        build: "build inproc inproc_shutdown pair pipeline block term",
        shipped: "out/libnanomsg.so.5",
        tests: "for test in inproc inproc_shutdown pair pipeline block term; do out/$test; done",
        recorded: "--project out",
        load: "clang-22 $LOADS/nanomsg.c -Isrc out/libnanomsg.so",
    },
    Package {
        name: "libgc",
        source: debian("libgc", "8.2.2"),
        mutated: "malloc.c finalize.c",
        configure: "configure -Dbuild_tests=ON -Dbuild_cord=OFF",
        build: "build {threadleak,middle}test {threadkey,subthreadcreate,initsecondarythread,disclaim}_test",
        shipped: "out/libgc.so.1",
        tests: "for test in {threadleak,middle}test {threadkey,subthreadcreate,initsecondarythread,disclaim}_test; do out/$test; done",
        recorded: "--project out",
        load: "clang-22 $LOADS/libgc.c -Iinclude out/libgc.so",
    },
    Package {
        name: "wayland",
        source: debian("wayland", "1.21.0"),
        mutated: "src/wayland-client.c",
        configure: "meson setup out --buildtype debugoptimized -D{documentation,dtd_validation}=false -Dc_args=-w",
        build: "ninja -j$CMAKE_BUILD_PARALLEL_LEVEL -C out tests/{display,queue}-test",
        shipped: "out/src/libwayland-client.so.0",
        tests: "export XDG_RUNTIME_DIR=$TEST_TMPDIR; out/tests/queue-test
            for test in errors cancel_read read_eagain read_after_error; do out/tests/display-test threading_${test}_tst; done",
        recorded: "--project out",
        load: "clang-22 $LOADS/wayland.c -Isrc -Iout/src out/src/libwayland-{client,server}.so -Wl,-rpath,$PWD/out/src",
    },
    Package {
        name: "prometheus-cpp",
        source: debian("prometheus-cpp", "1.0.1"),
        mutated: "core/src/family.cc core/src/registry.cc core/src/histogram.cc core/src/summary.cc",
        // To build faster, the tests are one translation unit, and use the machine's GoogleTest.
        configure: "sed -i 's/googlemock-3rdparty/GTest/' CMakeLists.txt
            sed -i -E '/_test.cc/{/family|registry|histogram|summary/!d}; 1i set(CMAKE_UNITY_BUILD ON)' core/tests/CMakeLists.txt
            configure -DBUILD_SHARED_LIBS=ON -DENABLE_{PULL,PUSH}=OFF",
        build: "build prometheus_core_test",
        shipped: "out/lib/libprometheus-cpp-core.so.1.0",
        tests: "out/bin/prometheus_core_test",
        recorded: "--project out",
        load: "clang++-22 $LOADS/prometheus-cpp.cc -Icore/include -Iout/core/include out/lib/libprometheus-cpp-core.so",
    },
];
