//! What a function may do, by the call graph of the bitcode. An indirect call may reach every function of its type whose address is taken.

use std::collections::{BTreeMap, BTreeSet};

use model::external::{SyncOp, plain};
use model::program::{Callee, Function, NodeKind, Program};

/// The functions of the C and C++ libraries that generated calls must not reach, by what they touch. A final `*` stands for any rest.
#[rustfmt::skip]
const HAZARDS: [(&str, &[&str]); 3] = [
    ("a process", &[
        "fork", "_Fork", "vfork", "clone", "forkpty", "daemon", "system", "popen", "execl", "execle", "execlp", "execv", "execve", "execveat",
        "execvp", "execvpe", "fexecve", "posix_spawn", "posix_spawnp", "kill", "killpg", "sigqueue", "ptrace", "reboot", "wordexp",
    ]),
    ("the network", &[
        "socket", "connect", "bind", "listen", "sendto", "sendmsg", "sendmmsg", "getaddrinfo", "getaddrinfo_a", "getnameinfo", "gethostbyname*",
        "gethostbyaddr*", "res_query", "res_search", "syslog", "vsyslog",
    ]),
    ("a removal of files", &[
        "unlink", "unlinkat", "remove", "rmdir", "rename", "renameat", "renameat2", "truncate", "truncate64", "shm_unlink", "sem_unlink",
        "mq_unlink", "_ZNSt10filesystem6remove*", "_ZNSt10filesystem10remove_all*", "_ZNSt10filesystem6rename*",
        "_ZNSt10filesystem11resize_file*",
    ]),
];
#[rustfmt::skip]
const OPENS: &[&str] = &[
    "open", "open64", "openat", "openat64", "creat", "creat64", "fopen", "fopen64", "freopen", "mkdir", "mkdirat", "mkstemp*", "mkfifo",
    "_ZNSt13basic_filebuf*", "_ZNSt14basic_ofstream*", "_ZNSt13basic_fstream*", "_ZNSt10filesystem*",
];
const INITIALIZES: &[&str] =
    &["pthread_mutex_init", "pthread_rwlock_init", "pthread_spin_init", "pthread_cond_init", "sem_init", "mtx_init", "cnd_init"];

/// What a function may do, itself or by its callees.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    /// What it may touch that generated calls must not, and by which function.
    pub hazard: Option<(&'static str, String)>,
    /// Whether it may create a file.
    pub opens_files: bool,
    /// Whether it may wait for a lock.
    pub locks: bool,
    /// Whether it tries a lock and never waits for one, so that it may fail just because another call runs.
    pub only_tries: bool,
    /// Whether it may use a lock, a semaphore, a thread, or an atomic outside the reference counts of the C++ library.
    pub synchronizes: bool,
    /// Whether it may start a thread.
    pub starts_threads: bool,
    /// Whether it may initialize a lock, a condition or a semaphore.
    pub initializes: bool,
    /// The linkage names of the functions that it reaches by direct calls.
    pub callees: BTreeSet<String>,
}

/// A program's calls.
pub struct CallGraph<'a> {
    by_name: BTreeMap<String, &'a Function>,
    taken: BTreeMap<&'a str, Vec<&'a Function>>,
}

impl<'a> CallGraph<'a> {
    /// No indirect call of the library reaches the functions whose name starts with `own`.
    #[must_use]
    pub fn of(program: &'a Program, own: &str) -> Self {
        let by_name: BTreeMap<_, _> = program.functions.iter().map(|function| (function.call_name(), function)).collect();
        let mut taken = BTreeMap::<_, Vec<_>>::new();
        for function in program.taken.iter().filter(|name| !name.starts_with(own)).filter_map(|name| by_name.get(name)) {
            taken.entry(function.signature.as_str()).or_default().push(*function);
        }
        Self { by_name, taken }
    }

    /// Whether a function with this linkage name has bitcode.
    #[must_use]
    pub fn defines(&self, symbol: &str) -> bool {
        self.by_name
            .range(symbol.to_owned()..)
            .take_while(|(name, _)| name.starts_with(symbol))
            .any(|(_, function)| function.name == symbol)
    }

    /// What the function with this name may do. Indirect calls count only for containment, where no path may be missed.
    #[must_use]
    pub fn reach(&self, name: &str) -> Reach {
        let mut reach = Reach::default();
        let mut tries = false;
        for function in self.closure(name, |_| &[]) {
            reach.callees.insert(function.name.clone());
            let counts_references = ["_Sp_counted", "__gnu_cxx"].iter().any(|part| function.name.contains(part));
            for node in &function.nodes {
                reach.synchronizes |= !counts_references && node.accesses().iter().any(|access| access.atomic);
                let NodeKind::Call(call) = &node.kind else { continue };
                let sync = call.sync.as_ref().map(|(operation, _)| *operation);
                reach.synchronizes |= sync.is_some();
                reach.locks |= matches!(sync, Some(SyncOp::Lock | SyncOp::ReadLock));
                reach.starts_threads |= sync == Some(SyncOp::Create);
                tries |= matches!(sync, Some(SyncOp::TryLock | SyncOp::TryReadLock));
                reach.initializes |= matches!(&call.callee, Callee::Direct(callee) if is_among(INITIALIZES, callee));
            }
        }
        reach.only_tries = tries && !reach.locks;
        let all = self.closure(name, |signature| self.taken.get(signature).map_or(&[], Vec::as_slice));
        for callee in all.iter().flat_map(|function| callees(function)) {
            let Callee::Direct(callee) = callee else { continue };
            if !self.by_name.contains_key(callee) {
                reach.opens_files |= is_among(OPENS, callee);
                let hazard = HAZARDS.iter().find(|(_, names)| is_among(names, callee));
                reach.hazard = reach.hazard.or_else(|| hazard.map(|(what, _)| (*what, callee.clone())));
            }
        }
        reach
    }

    fn closure<'s>(&'s self, name: &str, targets: impl Fn(&str) -> &'s [&'a Function]) -> Vec<&'a Function> {
        let mut found: Vec<&Function> = self.by_name.get(name).copied().into_iter().collect();
        let (mut seen, mut next) = (found.iter().map(|function| function.key).collect::<BTreeSet<_>>(), 0);
        while let Some(function) = found.get(next).copied() {
            next += 1;
            for callee in callees(function) {
                let called: Vec<&Function> = match callee {
                    Callee::Direct(name) => self.by_name.get(name).copied().into_iter().collect(),
                    Callee::OneOf(names) => names.iter().filter_map(|name| self.by_name.get(name).copied()).collect(),
                    Callee::Indirect(signature) => targets(signature).to_vec(),
                    Callee::Assembly => Vec::new(),
                };
                found.extend(called.into_iter().filter(|function| seen.insert(function.key)));
            }
        }
        found
    }
}

fn callees(function: &Function) -> impl Iterator<Item = &Callee> {
    function.nodes.iter().filter_map(|node| if let NodeKind::Call(call) = &node.kind { Some(&call.callee) } else { None })
}

fn is_among(names: &[&str], symbol: &str) -> bool {
    let symbol = plain(symbol);
    names.iter().any(|name| name.strip_suffix('*').map_or(*name == symbol, |start| symbol.starts_with(start)))
}
