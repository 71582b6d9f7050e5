//! The measured programs: Debian's source packages, unmodified, built with `-O2 -g`.

use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::journal::once;
use crate::session::{Environment, chosen};
use crate::source::{Form, Source, debian};

/// A program and its workload. In arguments, `{threads}`, `{size}` and `{port}` are numbers, `{each}` is one thread's
/// share of `size`, `{text}` is a file of `size` MiB, and `{tree}` is the folder of the build.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Program {
    pub name: &'static str,
    package: Source,
    /// A bash script that builds `executable` by `$CC` and `$CXX`, and any input for the two `$SIZES`.
    build: &'static str,
    executable: &'static str,
    pub arguments: &'static str,
    /// The size of a test.
    pub size: u64,
    /// The size that is timed: one to three seconds on two cores.
    pub load: u64,
    /// A bash script that profiles it under the project's own tests, with `$SEED`. Without one, the workload is profiled at the size of a test.
    pub suite: Option<&'static str>,
    pub kind: Kind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Judged by its exit status.
    Batch,
    /// Also judged by its output, which does not depend on the schedule.
    Filter,
    /// Judged by its exit status. It creates this file, which must not exist before.
    Creator { file: &'static str },
    /// Listens on loopback, is loaded by a client command, and ends on a request.
    Server { client: &'static str, shutdown: &'static str },
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Compiler {
    Atomfix,
    ThreadSanitizer,
}

/// Three are built as upstream released them. Not every mirror has Debian's patches of lbzip2 and ag, and those of minimap2 need SIMDe.
pub(crate) const PROGRAMS: [Program; 15] = [
    Program {
        name: "leveldb",
        package: debian("leveldb", "1.23"),
        build: "for file in {db,table,util}/!(*_test|env_windows|leveldbutil|c|repair|dumpfile).cc benchmarks/db_bench.cc; do
                    $CXX $CFLAGS -std=c++14 -fno-exceptions -DNDEBUG -DLEVELDB_PLATFORM_POSIX -I. -Iinclude -c $file
                done
                $CXX *.o -pthread -o db_bench",
        executable: "db_bench",
        arguments: "--benchmarks=fillrandom,readrandom --threads={threads} --num={each} --write_buffer_size={each}00 --db=bench.db",
        size: 8000,
        load: 100_000,
        // `MultiThreaded` alone takes 40 seconds. The test program would also run microbenchmarks.
        suite: Some(
            r#"test -e db_test || "$ATOMFIX" c++ -O2 -g -std=c++14 -fno-exceptions -DNDEBUG -DLEVELDB_PLATFORM_POSIX -I. -Iinclude db/db_test.cc \
                   !(db_bench).o -lgmock -lgtest -lbenchmark -pthread -o db_test
               mkdir -p scratch; export TEST_TMPDIR="$PWD/scratch/" BENCHMARK_FILTER=none
               "$ATOMFIX" profile --project . --seed $SEED --runs 1 -- ./db_test --gtest_filter='*.Get*:*.Iter*:*.Recover*:*.Snapshot:*.M*'"#,
        ),
        kind: Kind::Batch,
    },
    Program {
        name: "memcached",
        package: debian("memcached", "1.6.18"),
        build: "./configure --disable-coverage; make memcached ACLOCAL=: AUTOCONF=: AUTOMAKE=: AUTOHEADER=:",
        executable: "memcached",
        arguments: "-u root -A -t {threads} -l 127.0.0.1 -U 0 -p {port}",
        size: 8000,
        load: 300_000,
        // The suite starts `memcached-debug`, with an option that only that build has. These tests use Unix sockets.
        suite: Some(
            r#"cc timedrun.c -o timedrun; ln -sf memcached memcached-debug; sed -i 's/-o relaxed_privileges//' t/lib/MemcachedTest.pm
             "$ATOMFIX" profile ./memcached --seed $SEED --swap -- prove -j 4 \
                 t/{cas,dash-M,flags,flush-all,getset,incrdecr,issue_140,issue_42,lru,multiversioning,noreply,stats,touch}.t"#,
        ),
        kind: Kind::Server { client: "memcaslap -s 127.0.0.1:{port} -T 2 -c 16 -x {size}", shutdown: "shutdown\r\n" },
    },
    Program {
        name: "sqlite",
        package: debian("sqlite3", "3.40.1"),
        build: "CC=cc CFLAGS= ./configure --disable-tcl --disable-readline; make sqlite3.c
                $CC $CFLAGS -I. -c sqlite3.c \"$CLIENTS/sqlite-load.c\"; $CC sqlite3.o sqlite-load.o -pthread -lm -o load",
        executable: "load",
        arguments: "{threads} {size}",
        size: 4000,
        load: 100_000,
        suite: None,
        kind: Kind::Batch,
    },
    Program {
        name: "redis",
        package: debian("redis", "7.0.15"),
        build: "make -C src redis-server MALLOC=libc USE_SYSTEMD=no CC=\"$CC\"",
        executable: "src/redis-server",
        arguments: "--bind 127.0.0.1 --port {port} --io-threads {threads} --io-threads-do-reads yes",
        size: 10_000,
        load: 200_000,
        suite: None,
        kind: Kind::Server {
            client: "redis-benchmark -h 127.0.0.1 -p {port} -q -t set,get -c 32 -P 16 -r {size} -n {size}",
            shutdown: "shutdown nosave\r\n",
        },
    },
    Program {
        name: "x264",
        package: debian("x264", "0.164"),
        build: "./configure --bit-depth=8 --chroma-format=420 --enable-pic --disable-{opencl,avs,swscale,lavf,ffms,gpac,lsmash}; make x264",
        executable: "x264",
        arguments: "--quiet --threads {threads} --demuxer raw --input-res 256x256 -o - {text}",
        size: 1,
        load: 10,
        suite: None,
        kind: Kind::Filter,
    },
    Program {
        name: "xz",
        package: debian("xz-utils", "5.4.1"),
        build: "./configure --disable-{shared,nls,doc}
                for part in liblzma xz; do make -C src/$part ACLOCAL=: AUTOCONF=: AUTOMAKE=: AUTOHEADER=:; done",
        executable: "src/xz/xz",
        arguments: "-1 -T{threads} --block-size=256KiB -c {text}",
        size: 1,
        load: 64,
        suite: None,
        kind: Kind::Filter,
    },
    Program {
        name: "zstd",
        package: debian("libzstd", "1.5.4"),
        build: "make -C programs zstd HAVE_ZLIB=0 HAVE_LZMA=0 HAVE_LZ4=0 ZSTD_LEGACY_SUPPORT=0 CFLAGS=\"$CFLAGS\"",
        executable: "programs/zstd",
        arguments: "-q -T{threads} --block-size=1M -c {text}",
        size: 6,
        load: 128,
        suite: Some(
            r#"make -C tests datagen CC=cc
             "$ATOMFIX" profile programs/zstd --seed $SEED --swap -- python3 tests/cli-tests/run.py compression/{adapt,basic,multi-threaded}.sh"#,
        ),
        kind: Kind::Filter,
    },
    Program {
        name: "pbzip2",
        package: debian("pbzip2", "1.1.13"),
        build: "CXXFLAGS=\"$CFLAGS -Wno-reserved-user-defined-literal\" make pbzip2 CXX=\"$CXX\"",
        executable: "pbzip2",
        arguments: "-p{threads} -b2 -c {text}",
        size: 1,
        load: 80,
        suite: None,
        kind: Kind::Filter,
    },
    Program {
        name: "lbzip2",
        package: debian("lbzip2", "2.5").in_form(Form::Tarball),
        // Its copy of gnulib recognizes glibc by a macro that glibc has dropped.
        build: r#"CC=cc ./configure CPPFLAGS=-D_IO_ftrylockfile; make CC="$CC""#,
        executable: "src/lbzip2",
        arguments: "-n{threads} -2 -c {text}",
        size: 1,
        load: 96,
        suite: None,
        kind: Kind::Filter,
    },
    Program {
        name: "zpaq",
        package: debian("zpaq", "7.15"),
        build: r#"make zpaq CXX="$CXX" CXXFLAGS="$CFLAGS""#,
        executable: "zpaq",
        arguments: "add out.zpaq {text} -method 20 -threads {threads}",
        size: 2,
        load: 32,
        suite: None,
        kind: Kind::Creator { file: "out.zpaq" },
    },
    Program {
        name: "mksquashfs",
        package: debian("squashfs-tools", "4.5.1"),
        build: "make -C squashfs-tools mksquashfs",
        executable: "squashfs-tools/mksquashfs",
        arguments: "{text} out.sqfs -noappend -quiet -no-progress -mem 64M -processors {threads}",
        size: 1,
        load: 64,
        suite: None,
        kind: Kind::Batch,
    },
    Program {
        name: "minimap2",
        package: debian("minimap2", "2.24").in_form(Form::Tarball),
        build: r#"make minimap2 sse2only=1
                for size in $SIZES; do yes "$(head -n 30 test/MT-orang.fa)" | head -n $((30 * size)) >reads-$size.fa; done"#,
        executable: "minimap2",
        arguments: "-t {threads} -K 200k -c {tree}/test/MT-human.fa {tree}/reads-{size}.fa",
        size: 4,
        load: 18_000,
        suite: None,
        kind: Kind::Filter,
    },
    Program {
        name: "mktorrent",
        package: debian("mktorrent", "1.1"),
        build: "make USE_PTHREADS=1 USE_LARGE_FILES=1; for size in $SIZES; do truncate -s ${size}M zeros-$size; done",
        executable: "mktorrent",
        arguments: "-t {threads} -d -o out.torrent {tree}/zeros-{size}",
        size: 1,
        load: 2400,
        suite: None,
        kind: Kind::Creator { file: "out.torrent" },
    },
    Program {
        name: "ag",
        package: debian("silversearcher-ag", "2.2.0").in_form(Form::Tarball),
        build: r#"autoreconf -fi; CC=cc ./configure; make CC="$CC"
                for size in $SIZES; do mkdir files-$size; seq ${size}0000 | split -a 4 -l 10000 - files-$size/; done"#,
        executable: "ag",
        arguments: "--workers {threads} --count ([0-9]+)[0-9]*([0-9]+)[0-9]*\\2\\1\\2 {tree}/files-{size}",
        size: 4,
        load: 400,
        suite: None,
        kind: Kind::Batch,
    },
    Program {
        name: "blosc",
        package: debian("c-blosc", "1.21.3"),
        build: r#"$CC $CFLAGS -DSHUFFLE_SSE2_ENABLED -Iblosc blosc/!(*avx2).c "$CLIENTS/blosc-load.c" -pthread -o load"#,
        executable: "load",
        arguments: "{threads} {size}",
        size: 2,
        load: 8000,
        suite: None,
        kind: Kind::Batch,
    },
];

/// The ten that are quickest to build and profile. Their loads take at least two seconds.
pub(super) const QUICK: [&str; 10] = ["memcached", "xz", "zpaq", "minimap2", "mksquashfs", "lbzip2", "pbzip2", "ag", "blosc", "mktorrent"];

impl Program {
    pub(crate) fn named(name: &str) -> Result<&'static Self> {
        Ok(chosen(&PROGRAMS, &[name.to_owned()], |program| program.name)?[0])
    }

    /// The top of its source tree, in which it is built.
    pub(crate) fn folder(&self, work: &Path, compiler: Compiler) -> PathBuf {
        work.join(match compiler {
            Compiler::Atomfix => format!("cost-{}", self.name),
            Compiler::ThreadSanitizer => format!("cost-{}-tsan", self.name),
        })
    }

    /// Its executable, built unless an earlier run built it by the same script.
    pub(crate) fn build(&self, environment: &Environment, compiler: Compiler) -> Result<PathBuf> {
        let compilers = match compiler {
            Compiler::Atomfix => r#"CC="$ATOMFIX cc" CXX="$ATOMFIX c++""#,
            Compiler::ThreadSanitizer => "CC='clang-22 -fsanitize=thread' CXX='clang++-22 -fsanitize=thread'",
        };
        let folder = self.folder(&environment.work, compiler);
        let script =
            format!("export {compilers} CFLAGS='-O2 -g'\n{}", self.build.replace("$SIZES", &format!("{} {}", self.size, self.load)));
        once(&folder.join("built-by.sh"), &script, || self.package.build(environment, &folder, &script))?;
        Ok(folder.join(self.executable))
    }
}
