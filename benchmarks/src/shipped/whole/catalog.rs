//! The programs, and the bugs that are planted by hand.

use anyhow::{Result, ensure};

use crate::shipped::catalog::{Package, VISIBLE};
use crate::shipped::tree::{Tree, Variant};
use crate::source::debian;

pub(super) struct Program {
    /// Its tests are its load, with few operations.
    pub(super) package: Package,
    /// A change of one line that has nothing to do with threads.
    pub(super) edit: Edit,
    /// Bugs that the mutation of critical sections does not give.
    pub(super) bugs: &'static [Edit],
}

/// Replacements in one of the package's mutated files.
pub(super) struct Edit {
    pub(super) name: &'static str,
    file: &'static str,
    texts: &'static [[&'static str; 2]],
}

impl Edit {
    pub(super) fn variant(&self, tree: &Tree<'_>, folder: &str) -> Result<Variant> {
        let mut text = tree.read(self.file)?;
        for [old, new] in self.texts {
            ensure!(text.contains(old), "{}: Debian's source no longer has `{old}`", self.file);
            text = text.replacen(old, new, 1);
        }
        tree.variant(&format!("{folder}/{}", self.name), &[(self.file, text)])
    }
}

/// Bug 25520 of Apache: the buffer of the access log has no lock.
const UNLOCKED_LOG: Edit = Edit {
    name: "25520",
    file: "modules/loggers/mod_log_config.c",
    texts: &[["APR_ANYLOCK_LOCK(&buf->mutex)", "APR_SUCCESS"], ["APR_ANYLOCK_UNLOCK(&buf->mutex);", ""]],
};

/// Bug 44402: a thread reads the link of a pool again after it has published the pool. It took 500 threads ten minutes to hit that window.
/// So the heavy load keeps a thread there for 2 ms now and then, as preemption would. Under the light load, the window is as narrow as it was.
const RECYCLED_POOL: Edit = Edit {
    name: "44402",
    file: "server/mpm_fdqueue.c",
    texts: &[
        ["new_recycle, next) == next)", "new_recycle, next) == (be_preempted(), new_recycle->next))"],
        [
            "void ap_queue_info_push_pool(",
            r#"static void be_preempted(void) { if (!getenv("LIGHT") && apr_time_now() % 64 == 0)
                for (apr_time_t end = apr_time_now() + 2000; apr_time_now() < end;); } void ap_queue_info_push_pool("#,
        ],
    ],
};

/// Critical sections of a form that the mutation does not recognize, and an atomic update that became a plain one.
const HTTPD_BUGS: [Edit; 5] = [
    UNLOCKED_LOG,
    RECYCLED_POOL,
    Edit {
        name: "unlocked-push",
        file: "server/mpm_fdqueue.c",
        texts: &[
            ["(rv = apr_thread_mutex_lock(queue->one_big_mutex)) != APR_SUCCESS", "(rv = APR_SUCCESS) != APR_SUCCESS"],
            ["apr_thread_mutex_unlock(queue->one_big_mutex);", ""],
            ["return apr_thread_mutex_unlock(queue->one_big_mutex);", "return APR_SUCCESS;"],
        ],
    },
    Edit {
        name: "unlocked-keep-alive",
        file: "server/mpm/event/event.c",
        texts: &[[
            "apr_thread_mutex_lock(timeout_mutex);\n        wakeup = TO_QUEUE_APPEND(cs->sc->ka_q, cs);",
            "wakeup = TO_QUEUE_APPEND(cs->sc->ka_q, cs);\n        apr_thread_mutex_lock(timeout_mutex);",
        ]],
    },
    Edit {
        name: "plain-push",
        file: "server/mpm_fdqueue.c",
        texts: &[["apr_atomic_casptr((void *)&queue_info->recycled_pools,", "(queue_info->recycled_pools = new_recycle,"]],
    },
];

/// Redis has few mutexes. Its counters are atomic, and these updates become a load and a store.
const REDIS_BUGS: [Edit; 3] = [
    Edit {
        name: "split-input-bytes",
        file: "src/networking.c",
        texts: &[["atomicIncr(server.stat_net_input_bytes, nread);", "server.stat_net_input_bytes = server.stat_net_input_bytes + nread;"]],
    },
    Edit {
        name: "split-pending-objects",
        file: "src/lazyfree.c",
        texts: &[["atomicIncr(lazyfree_objects,1);", "lazyfree_objects = lazyfree_objects + 1;"]],
    },
    Edit {
        name: "unlocked-delete",
        file: "src/bio.c",
        texts: &[[
            "pthread_mutex_lock(&bio_mutex[type]);\n        listDelNode(bio_jobs[type],ln);",
            "listDelNode(bio_jobs[type],ln);\n        pthread_mutex_lock(&bio_mutex[type]);",
        ]],
    },
];

/// A reader gives up its reference to the table before it has the mutex again.
const EARLY_RELEASE: Edit = Edit {
    name: "early-release",
    file: "db/db_impl.cc",
    texts: &[
        ["  mem->Unref();\n  if (imm != nullptr) imm->Unref();\n  current", "  if (imm != nullptr) imm->Unref();\n  current"],
        ["have_stat_update = true;\n    }\n", "have_stat_update = true;\n    }\n    mem->Unref();\n"],
    ],
};

/// The last one takes eight minutes for each of its builds, so it runs only on request.
pub(super) const PROGRAMS: [Program; 5] = [
    Program {
        package: Package {
            name: "whole-httpd",
            source: debian("apache2", "2.4"),
            mutated: "server/mpm/event/event.c server/mpm_fdqueue.c modules/loggers/mod_log_config.c",
            // APR's libtool names gcc. The load runs the server as its own user, who may be root.
            configure: r#"sed "s|^CC=.*|CC='$CC'|" "$(apr-1-config --apr-libtool)" >own-libtool; chmod +x own-libtool
                ./configure --with-mpm=event --enable-modules=none --with-{apr,apr-util}=/usr CFLAGS='-O2 -g -w -DBIG_SECURITY_HOLE -DBUILD_DATETIME=__DATE__' \
                    --enable-{unixd,authz-core,authz-host,log-config,mime,dir,alias,headers,rewrite,setenvif,status}=static
                sed -i "s|^LIBTOOL = .*|LIBTOOL = $PWD/own-libtool --silent|" build/config_vars.mk"#,
            build: "make -j$CMAKE_BUILD_PARALLEL_LEVEL",
            shipped: "httpd",
            tests: r#"cd "$(mktemp -d -p "$TEST_TMPDIR")"; LIGHT=1 "$OLDPWD/../load" "$OLDPWD/httpd""#,
            recorded: "./httpd --swap",
            load: "clang-22 $LOADS/../servers/httpd.c",
        },
        edit: Edit { name: "edit", file: "modules/loggers/mod_log_config.c", texts: &[["return \"-\";", "return NULL;"]] },
        bugs: &HTTPD_BUGS,
    },
    Program {
        package: Package {
            name: "whole-redis",
            source: debian("redis", "7.0.15"),
            mutated: "src/bio.c src/lazyfree.c src/networking.c",
            configure: ":",
            build: r#"make -j$CMAKE_BUILD_PARALLEL_LEVEL -C src redis-server CC="$CC" CFLAGS=-w USE_SYSTEMD=no USE_{SYSTEM_,}JEMALLOC=yes"#,
            shipped: "src/redis-server",
            tests: r#"cd "$(mktemp -d -p "$TEST_TMPDIR")"; LIGHT=1 "$OLDPWD/../load" "$OLDPWD/src/redis-server""#,
            recorded: "src/redis-server --swap",
            load: "clang-22 $LOADS/../servers/redis.c",
        },
        edit: Edit { name: "edit", file: "src/networking.c", texts: &[["MAX_ACCEPTS_PER_CALL 1000", "MAX_ACCEPTS_PER_CALL 900"]] },
        bugs: &REDIS_BUGS,
    },
    Program {
        package: Package {
            name: "whole-memcached",
            tests: r#"cd "$(mktemp -d -p "$TEST_TMPDIR")"; LIGHT=1 "$OLDPWD/../load" "$OLDPWD/memcached""#,
            ..VISIBLE[1]
        },
        edit: Edit { name: "edit", file: "memcached.c", texts: &[["settings.backlog = 1024;", "settings.backlog = 1000;"]] },
        bugs: &[],
    },
    Program {
        package: Package {
            name: "whole-leveldb",
            configure: "configure -DBUILD_SHARED_LIBS=ON -DLEVELDB_BUILD_{BENCHMARKS,TESTS}=OFF",
            build: "build leveldb",
            tests: r#"cd "$(mktemp -d -p "$TEST_TMPDIR")"; LIGHT=1 LD_LIBRARY_PATH=$OLDPWD/out exec "$OLDPWD/../load""#,
            recorded: "out/libleveldb.so.1d",
            ..VISIBLE[2]
        },
        edit: Edit { name: "edit", file: "db/db_impl.cc", texts: &[["kNumNonTableCacheFiles = 10;", "kNumNonTableCacheFiles = 12;"]] },
        bugs: &[EARLY_RELEASE],
    },
    Program {
        package: Package {
            name: "whole-mariadb",
            source: debian("mariadb", "10.11"),
            mutated: "sql/sql_connect.cc",
            configure: r#"configure -DWITH_{WSREP,UNIT_TESTS,MARIABACKUP}=OFF -DWITHOUT_DYNAMIC_PLUGINS=ON -DWITH_{SSL,PCRE,LIBFMT,ZLIB}=system -DWITH_SYSTEMD=no \
                -DCMAKE_DISABLE_FIND_PACKAGE_GSSAPI=ON \
                -DPLUGIN_{ARCHIVE,AUTH_GSSAPI,BLACKHOLE,COLUMNSTORE,CONNECT,FEDERATED{,X},MROONGA,OQGRAPH,ROCKSDB,S3,SPHINX,SPIDER,PERFSCHEMA,PARTITION}=NO"#,
            build: "build mariadbd",
            shipped: "out/sql/mariadbd",
            tests: r#"cd "$(mktemp -d -p "$TEST_TMPDIR")"; LIGHT=1 "$OLDPWD/../load" "$OLDPWD/out/sql/mariadbd""#,
            recorded: "out/sql/mariadbd --swap",
            load: "clang-22 $LOADS/../servers/mariadb.c",
        },
        edit: Edit { name: "edit", file: "sql/sql_connect.cc", texts: &[["max_connections,", "max_connections + 1,"]] },
        bugs: &[],
    },
];
