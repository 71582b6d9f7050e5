//! The programs that are mutated: parts of Debian's source packages, each linked with tests in `clients/mutation/`.
//!
//! Lists are words for the shell, relative to the package's source tree. Assertions are on.

use crate::source::{Source, debian};

/// One executable.
#[derive(Clone, Copy, Debug)]
pub(super) struct Subject {
    pub name: &'static str,
    pub package: Source,
    /// A shell command that prepares the tree.
    pub prepare: &'static str,
    /// The `atomfix` command that compiles it.
    pub driver: &'static str,
    pub flags: &'static str,
    /// Files whose critical sections are mutated.
    pub mutated: &'static str,
    /// Other files that are compiled by atomfix.
    pub sources: &'static str,
    /// Files that are compiled without bitcode: the tests, so that no lock around a whole test can pass for a repair, and, to save
    /// time, code that does not use the state under the mutated locks.
    pub plain: &'static str,
    pub libraries: &'static str,
    /// The arguments of each test; `{tree}` stands for the source tree.
    pub tests: &'static [&'static str],
    /// The schedules within which a test must fail.
    pub schedules: u64,
}

const LEVELDB_CACHE: Subject = Subject {
    name: "leveldb-cache",
    package: debian("leveldb", "1.23"),
    prepare: "",
    driver: "c++",
    flags: "-std=c++14 -fno-exceptions -DLEVELDB_PLATFORM_POSIX -I. -Iinclude",
    mutated: "util/cache.cc",
    sources: "util/hash.cc",
    plain: "mutation/leveldb-cache.cc",
    libraries: "",
    tests: &["lookup", "insert", "erase", "prune", "id"],
    schedules: 1000,
};

const MEMCACHED_CACHE: Subject = Subject {
    name: "memcached-cache",
    package: debian("memcached", "1.6.18"),
    prepare: "",
    driver: "cc",
    flags: "-I. -include stddef.h -include stdint.h",
    mutated: "cache.c",
    sources: "",
    plain: "mutation/memcached-cache.c",
    libraries: "",
    tests: &[""],
    schedules: 1000,
};

const ZSTD_POOL: Subject = Subject {
    name: "zstd-pool",
    package: debian("libzstd", "1.5.4"),
    prepare: "",
    driver: "cc",
    flags: "-DZSTD_MULTITHREAD -DDEBUGLEVEL=1 -DZSTD_NO_INLINE -DZSTD_DISABLE_ASM -DZSTDMT_JOBSIZE_MIN=1024 -Ilib -Ilib/common",
    mutated: "lib/common/pool.c",
    sources: "lib/common/{threading,zstd_common,error_private}.c",
    plain: "mutation/zstd-pool.c",
    libraries: "",
    tests: &["add", "try", "resize"],
    schedules: 1000,
};

pub(super) const SUBJECTS: [Subject; 8] = [
    LEVELDB_CACHE,
    Subject {
        name: "leveldb-memenv",
        mutated: "helpers/memenv/memenv.cc",
        sources: "",
        plain: "mutation/leveldb-memenv.cc util/{env,status}.cc",
        tests: &["read", "rewrite", "remove", "rename", "create", "append"],
        ..LEVELDB_CACHE
    },
    Subject {
        name: "leveldb-db",
        mutated: "db/db_impl.cc",
        sources: "db/{version_set,memtable,write_batch}.cc util/arena.cc",
        plain: "mutation/leveldb-db.cc db/{builder,db_iter,dbformat,filename,log_reader,log_writer,table_cache,version_edit}.cc \
                table/!(*_test).cc util/!(*_test|testutil|env_windows|arena|histogram|bloom).cc helpers/memenv/memenv.cc",
        tests: &["write", "snapshot", "scan", "compact"],
        schedules: 300,
        ..LEVELDB_CACHE
    },
    MEMCACHED_CACHE,
    Subject {
        name: "memcached-items",
        prepare: "./configure --disable-extstore && sed -i 's/^int main (/int memcached_main (/' memcached.c",
        flags: "-DHAVE_CONFIG_H -I.",
        mutated: "items.c slabs.c thread.c stats_prefix.c",
        sources: "memcached.c assoc.c util.c itoa_ljust.c",
        plain: "mutation/memcached-items.c {hash,jenkins_hash,murmur3_hash,daemon,cache,bipbuffer,base64}.c \
                {logger,crawler,slab_automove,authfile,restart}.c proto_{text,bin}.c",
        libraries: "-levent",
        tests: &["get", "set", "replace", "delete", "delete-twice", "increment", "prefix"],
        schedules: 300,
        ..MEMCACHED_CACHE
    },
    ZSTD_POOL,
    Subject {
        name: "zstd-compress",
        mutated: "lib/compress/zstdmt_compress.c",
        sources: "lib/common/{pool,threading,zstd_common}.c",
        plain: "mutation/zstd-compress.c lib/common/!(pool|threading|zstd_common).c lib/compress/!(zstdmt_compress).c lib/decompress/*.c",
        tests: &[""],
        schedules: 300,
        ..ZSTD_POOL
    },
    Subject {
        name: "pbzip2",
        package: debian("pbzip2", "1.1.13"),
        prepare: "head -c 200001 /dev/zero >input && for word in one two three; do echo $word | bzip2 -1; done >words.bz2",
        driver: "c++",
        flags: "-I. -Wno-reserved-user-defined-literal -D_FILE_OFFSET_BITS=64",
        mutated: "pbzip2.cpp",
        sources: "BZ2StreamScanner.cpp ErrorContext.cpp",
        plain: "",
        libraries: "-lbz2",
        tests: &["-p2 -1 -b1 -c {tree}/input", "-p2 -d -c {tree}/words.bz2"],
        schedules: 100,
    },
];
