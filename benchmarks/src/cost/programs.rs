//! The measured programs: Debian's source packages, unmodified, built with `-O2 -g`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::real::session::shell;
use crate::real::{Environment, source};

/// A program and its workload. In arguments, `{threads}`, `{size}` and `{port}` are numbers, and `{text}` is a file of `size` MiB.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Program {
    pub name: &'static str,
    package: (&'static str, &'static str),
    /// A bash script that builds `executable` by `$CC` and `$CXX`.
    build: &'static str,
    executable: &'static str,
    pub arguments: &'static str,
    /// The size that is profiled.
    pub size: u64,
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
        arguments: "--benchmarks=fillrandom,readrandom --threads={threads} --num={size} --write_buffer_size={size}00 --db=bench.db",
        size: 4000,
        kind: Kind::Batch,
    },
    Program {
        name: "memcached",
        package: ("memcached", "1.6.18"),
        build: "./configure --disable-coverage; make memcached ACLOCAL=: AUTOCONF=: AUTOMAKE=: AUTOHEADER=:",
        executable: "memcached",
        arguments: "-u root -A -t {threads} -l 127.0.0.1 -U 0 -p {port}",
        size: 8000,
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
        kind: Kind::Batch,
    },
    Program {
        name: "redis",
        package: ("redis", "7.0.15"),
        build: "make -C src redis-server MALLOC=libc USE_SYSTEMD=no CC=\"$CC\"",
        executable: "src/redis-server",
        arguments: "--bind 127.0.0.1 --port {port} --io-threads {threads} --io-threads-do-reads yes",
        size: 10_000,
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
        kind: Kind::Filter,
    },
    Program {
        name: "zstd",
        package: ("libzstd", "1.5.4"),
        build: "make -C programs zstd-compress HAVE_ZLIB=0 HAVE_LZMA=0 HAVE_LZ4=0 CFLAGS=\"$CFLAGS -DZSTD_MULTITHREAD -pthread\"",
        executable: "programs/zstd-compress",
        arguments: "-q -T{threads} --block-size=1M -c {text}",
        size: 6,
        kind: Kind::Filter,
    },
    Program {
        name: "pbzip2",
        package: ("pbzip2", "1.1.13"),
        build: "CXXFLAGS=\"$CFLAGS -Wno-reserved-user-defined-literal\" make pbzip2 CXX=\"$CXX\"",
        executable: "pbzip2",
        arguments: "-p{threads} -b2 -c {text}",
        size: 1,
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

    /// Its executable, built unless an earlier run built it by the same script.
    pub(crate) fn build(&self, environment: &Environment, compiler: Compiler) -> Result<PathBuf> {
        let (suffix, compilers) = match compiler {
            Compiler::Atomfix => ("", r#"CC="$ATOMFIX cc" CXX="$ATOMFIX c++""#),
            Compiler::ThreadSanitizer => ("-tsan", "CC='clang-22 -fsanitize=thread' CXX='clang++-22 -fsanitize=thread'"),
        };
        let folder = environment.work.join(format!("cost-{}{suffix}", self.name));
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
