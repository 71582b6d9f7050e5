//! The packages that show whether work on atomfix carries over to other programs. Once their failures have guided that work, replace them.

use super::catalog::Package;

pub(super) const HELD_OUT: [Package; 3] = [
    Package {
        name: "apr",
        source: ("apr", "1.7.2"),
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
        source: ("htslib", "1.16"),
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
        source: ("log4cplus", "2.0.8"),
        mutated: "src/hierarchy.cxx src/appender.cxx src/appenderattachableimpl.cxx",
        configure: "configure -DWITH_UNIT_TESTS=OFF -DLOG4CPLUS_BUILD_LOGGINGSERVER=OFF",
        build: "build {thread,appender,hierarchy,filter}_test",
        shipped: "out/src/liblog4cplus-2.0.so.3",
        tests: "cd out/bin; for test in thread appender hierarchy filter; do ./${test}_test; done",
        recorded: "--project out",
        load: "clang++-22 $LOADS/log4cplus.cc -Iinclude -Iout/include out/src/liblog4cplus-2.0.so",
    },
];
