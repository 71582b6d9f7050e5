//! Real atomicity bugs in Debian's source packages. `benchmarks/README.md` describes each, and names its fix.

use super::catalog::Package;
use crate::source::{Form, debian};

pub(super) const BUGS: [Package; 6] = [
    Package {
        name: "cracklib",
        source: debian("cracklib2", "2.9.6").in_form(Form::Tarball),
        mutated: "",
        configure: "./configure --disable-{static,nls} --without-{python,zlib} --with-default-dict=$PWD/words \
                        CFLAGS='-O2 -g -w -std=gnu89 -Wno-int-conversion'",
        build: "make -C lib; make -C util; sh util/cracklib-format dicts/cracklib-small | util/cracklib-packer words",
        shipped: "lib/.libs/libcrack.so.2",
        tests: "util/cracklib-check <test-data",
        recorded: "--project .",
        load: "clang-22 $LOADS/real/cracklib.c -Ilib lib/.libs/libcrack.so",
    },
    Package {
        name: "hunspell",
        source: debian("hunspell", "1.7.1"),
        mutated: "",
        configure: "./configure --disable-{static,nls} CXXFLAGS='-O2 -g -w'",
        build: "export MAKEFLAGS=-j$CMAKE_BUILD_PARALLEL_LEVEL; make -C src/hunspell; make -C src/parsers libparsers.a
                make -C src/tools hunspell",
        shipped: "src/hunspell/.libs/libhunspell-1.7.so.0",
        tests: "cd tests; for test in utf8 allcaps_utf; do ./test.sh $test.dic; done",
        recorded: "--project .",
        load: "clang++-22 $LOADS/real/hunspell.cc -Isrc/hunspell src/hunspell/.libs/libhunspell-1.7.so",
    },
    Package {
        name: "libical",
        source: debian("libical3", "3.0.16").in_form(Form::Tarball),
        mutated: "",
        configure: "configure -DSHARED_ONLY=ON -D{WITH_CXX_BINDINGS,ICAL_GLIB,ICAL_BUILD_DOCS}=OFF \
                        -DCMAKE_DISABLE_FIND_PACKAGE_{ICU,BerkeleyDB}=ON",
        build: "build icaltm_test",
        shipped: "out/lib/libical.so.3",
        tests: "ctest --test-dir out --no-tests=error -R icaltm_test",
        recorded: "--project out",
        load: "clang-22 $LOADS/real/libical.c -I{.,out}/src{,/libical} out/lib/libical.so",
    },
    Package {
        name: "mbedtls",
        source: debian("mbedtls", "2.28.3"),
        mutated: "",
        // Debian's rules turn the library's mutexes on in the same way.
        configure: "for option in C PTHREAD; do scripts/config.py set MBEDTLS_THREADING_$option; done
                configure -DUSE_SHARED_MBEDTLS_LIBRARY=ON -D{USE_STATIC_MBEDTLS_LIBRARY,ENABLE_PROGRAMS}=OFF",
        build: "build test_suite_psa_crypto_slot_management",
        shipped: "out/library/libmbedcrypto.so.7",
        tests: "cd out/tests; ./test_suite_psa_crypto_slot_management",
        recorded: "--project out",
        load: "clang-22 $LOADS/real/mbedtls.c -Iinclude out/library/libmbedcrypto.so",
    },
    Package {
        name: "muparser",
        source: debian("muparser", "2.3.3"),
        mutated: "",
        configure: "configure -DENABLE_OPENMP=OFF",
        build: "build example2",
        shipped: "out/libmuparser.so.2",
        // No test calls the C interface, but this example does.
        tests: r"printf '%s\n' a+b 'list exprvar' 'sin(a)' 'list exprvar' 'list var' 'list const' | out/example2",
        recorded: "--project out",
        load: "clang-22 $LOADS/real/muparser.c -Iinclude out/libmuparser.so",
    },
    Package {
        name: "rtrlib",
        source: debian("librtr", "0.8.0"),
        mutated: "",
        // Upstream links its tests with a second, static build, because the shared one hides its internals.
        configure: "sed -i /C_VISIBILITY_PRESET/d CMakeLists.txt; sed -i s/rtrlib_static/rtrlib/ tests/CMakeLists.txt
                configure -DRTRLIB_TRANSPORT_SSH=OFF -DUNIT_TESTING=OFF",
        build: "build test_pfx",
        shipped: "out/librtr.so.0",
        tests: "out/tests/test_pfx",
        recorded: "--project out",
        load: "clang-22 $LOADS/real/rtrlib.c -I. -Iout out/librtr.so",
    },
];
