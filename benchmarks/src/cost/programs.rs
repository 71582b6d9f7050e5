//! The measured programs: Debian's source packages, unmodified, built with `-O2 -g`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::real::session::shell;
use crate::real::{Environment, source};

/// A program and its workload. In arguments, `{threads}`, `{size}` and `{port}` are numbers, `{each}` is one thread's
/// share of `size`, and `{text}` is a file of `size` MiB.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Program {
    pub name: &'static str,
    package: (&'static str, &'static str),
    /// A bash script that builds `executable` by `$CC` and `$CXX`.
    build: &'static str,
    executable: &'static str,
    pub arguments: &'static str,
    /// The size of a test.
    pub size: u64,
    /// The size that is timed: about a second on two cores.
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
    /// Listens on loopback, is loaded by a client command, and ends on a request.
    Server { client: &'static str, shutdown: &'static str },
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Compiler {
    Atomfix,
    ThreadSanitizer,
}

pub(crate) const PROGRAMS: [Program; 8] = [
    Program {
        name: "leveldb",
        package: ("leveldb", "1.23"),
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
        package: ("memcached", "1.6.18"),
        build: "./configure --disable-coverage; make memcached ACLOCAL=: AUTOCONF=: AUTOMAKE=: AUTOHEADER=:",
        executable: "memcached",
        arguments: "-u root -A -t {threads} -l 127.0.0.1 -U 0 -p {port}",
        size: 8000,
        load: 80_000,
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
        package: ("sqlite3", "3.40.1"),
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
        package: ("redis", "7.0.15"),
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
        package: ("x264", "0.164"),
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
        package: ("xz-utils", "5.4.1"),
        build: "./configure --disable-{shared,nls,doc}
                for part in liblzma xz; do make -C src/$part ACLOCAL=: AUTOCONF=: AUTOMAKE=: AUTOHEADER=:; done",
        executable: "src/xz/xz",
        arguments: "-1 -T{threads} --block-size=256KiB -c {text}",
        size: 1,
        load: 12,
        suite: None,
        kind: Kind::Filter,
    },
    Program {
        name: "zstd",
        package: ("libzstd", "1.5.4"),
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
        package: ("pbzip2", "1.1.13"),
        build: "CXXFLAGS=\"$CFLAGS -Wno-reserved-user-defined-literal\" make pbzip2 CXX=\"$CXX\"",
        executable: "pbzip2",
        arguments: "-p{threads} -b2 -c {text}",
        size: 1,
        load: 12,
        suite: None,
        kind: Kind::Filter,
    },
];

impl Program {
    pub(crate) fn named(name: &str) -> Result<&'static Self> {
        let known = || PROGRAMS.map(|program| program.name).join(", ");
        PROGRAMS
            .iter()
            .find(|program| program.name == name)
            .with_context(|| format!("there is no program '{name}'; choose from {}", known()))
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
        let script = format!("export {compilers} CFLAGS='-O2 -g'\n{}", self.build);
        let stamp = folder.join("built-by.sh");
        if !fs::read_to_string(&stamp).is_ok_and(|earlier| earlier == script) {
            source::copy(&source::fetch(&environment.work, self.package.0, self.package.1)?, &folder)?;
            shell(environment, &folder, &script)
                .env("CLIENTS", Path::new(env!("CARGO_MANIFEST_DIR")).join("clients"))
                .run()?
                .succeeded()?;
            fs::write(stamp, script)?;
        }
        Ok(folder.join(self.executable))
    }
}
