//! memcached: a server, judged by its own test suite and by load from memaslap.
//!
//! The suite starts `memcached-debug`, which its Makefile builds from the same sources with assertions on. What people run is `memcached`, which
//! is taken through the chain as well, with the suite told to start that one; tests that need the debug server's commands fail with the
//! original too, and do not count.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child as Process, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};

use super::chain::{Chain, Options};
use super::latency::{self, Latency};
use crate::child::Child;
use crate::measure::{Cost, median};
use crate::session::{Environment, LIMIT, Problems};
use crate::source;
use crate::source::debian;
use crate::table::Table;

/// Tests that the server is profiled under: a quarter of the suite, several connections and threads among them. None has keys that live for
/// seconds only, which a busy machine outlives.
const TAUGHT: &[&str] = &[
    "t/00-startup.t",
    "t/cas.t",
    "t/dash-M.t",
    "t/flags.t",
    "t/flush-all.t",
    "t/getset.t",
    "t/incrdecr.t",
    "t/issue_140.t",
    "t/issue_42.t",
    "t/lru.t",
    "t/noreply.t",
    "t/stats.t",
    "t/unixsocket.t",
];

/// What the short form runs instead of the whole suite.
const SHORT: &[&str] = &["t/cas.t", "t/flags.t", "t/getset.t", "t/incrdecr.t", "t/issue_42.t", "t/noreply.t"];

/// So often the tests are profiled in the long form. What ran less than 64 times is not known to meet nobody, and costs locks.
const LESSONS: u64 = 4;

/// Which of the two servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Make {
    Debug,
    Production,
}

impl Make {
    fn server(self) -> &'static str {
        match self {
            Self::Debug => "memcached-debug",
            Self::Production => "memcached",
        }
    }
}

/// Takes a server through the chain.
pub(super) fn run(environment: &Environment, &Options { short, rounds, .. }: &Options, which: Make) -> Result<Problems> {
    let original = build(environment, which)?;
    let folder = original.parent().context("a program lies in a folder")?;
    if which == Make::Production {
        redirect_suite(folder)?;
    }
    let (taught, lessons, tests) = if short { (SHORT, 1, SHORT) } else { (TAUGHT, LESSONS, &["t"][..]) };
    // The short form tests that the chain works, and no bug is known that experiments could show.
    let arguments = [short.then_some("--no-experiments").as_slice(), &["--swap", "--", "prove"], taught].concat();
    for seed in 1..=lessons {
        environment.profile(&original, seed, &arguments)?;
    }
    let (title, time) = match which {
        Make::Debug => ("memcached 1.6.18", "600s"),
        Make::Production => ("memcached 1.6.18, production build", "60s"),
    };
    let (time, operations) = if short { ("5s", "50000") } else { (time, "500000") };
    let mut chain = Chain::harden(environment, title, original.clone())?;
    chain.verify("the suite passes as far as it passes with the original", suite(which, folder, tests, &chain.hardened)?);
    chain.verify(&format!("{time} of load from 4 threads, without an error, a hang or growth"), soak(&chain.hardened, time)?);
    chain.measure(rounds, &[(&format!("{operations} operations from 4 threads"), &|build| load_cost(build, operations))])?;

    let round =
        |_| [&original, &chain.hardened].into_iter().map(|build| latency::measure(&Server::start(build, "")?.address, 5_000)).collect();
    let latencies: Vec<Vec<Latency>> = (0..rounds).map(round).collect::<Result<_>>()?;
    let mut table = Table::new(["one request", "p50 µs", "p99 µs"]);
    for (build, name) in ["original", "hardened"].into_iter().enumerate() {
        let cell = |of: fn(Latency) -> Duration| {
            format!("{:.0}", median(latencies.iter().map(|round| of(round[build]))).unwrap_or_default().as_secs_f64() * 1e6)
        };
        table.row([name, &cell(|latency| latency.half), &cell(|latency| latency.most)]);
    }
    println!("{table}");
    Ok(chain.problems)
}

/// Has the suite start the production server.
fn redirect_suite(folder: &Path) -> Result<()> {
    let found = Child::new("grep", LIMIT).within(folder).args(["-rlE", "memcached-debug|relaxed_privileges", "t"]).succeed()?;
    for file in found.stdout.lines().map(|name| folder.join(name)) {
        let text = fs::read_to_string(&file).with_context(|| file.display().to_string())?;
        // The option lets the debug server do what its tests need.
        let text = text.replace("memcached-debug", Make::Production.server()).replace("relaxed_privileges", "no_drop_privileges");
        fs::write(&file, text).with_context(|| file.display().to_string())?;
    }
    Ok(())
}

/// Builds a server and what its suite needs, as its Makefile does.
pub(crate) fn build(environment: &Environment, which: Make) -> Result<PathBuf> {
    let folder = environment.work.join(if which == Make::Debug { "memcached" } else { "memcached-production" });
    make(environment, &folder, &format!("{} sizes testapp timedrun", which.server()))?;
    Ok(folder.join(which.server()))
}

/// Makes these targets in a fresh tree.
pub(super) fn make(environment: &Environment, folder: &Path, targets: &str) -> Result<()> {
    let script = format!(
        r#"./configure CC="$ATOMFIX cc" CFLAGS='-O2 -g' --disable-coverage; make -j2 {targets} ACLOCAL=: AUTOCONF=: AUTOMAKE=: AUTOHEADER=:"#
    );
    debian("memcached", "1.6.18").build(environment, folder, &script)
}

/// Why the suite fails with the hardened server where it passes with the original, if it does.
fn suite(which: Make, folder: &Path, tests: &[&str], hardened: &Path) -> Result<Option<String>> {
    let (with_original, copy) = (failing(folder, tests)?, PathBuf::from(format!("{}-hardened", folder.display())));
    source::copy(folder, &copy)?;
    fs::copy(hardened, copy.join(which.server()))?;
    let with_hardened = failing(&copy, tests)?;
    let new: Vec<_> = with_hardened.difference(&with_original).cloned().collect();
    Ok((!new.is_empty()).then(|| format!("new failures: {}", new.join(", "))))
}

/// The tests that fail, by name.
fn failing(folder: &Path, tests: &[&str]) -> Result<BTreeSet<String>> {
    let end = Child::new("prove", LIMIT).within(folder).args(["-j", "4"]).args(tests).run()?;
    ensure!(!end.timed_out(), "`{}` ran into its time limit", end.shown);
    Ok(failures(&end.stdout))
}

/// Lines of prove's summary: `t/getset.t    (Wstat: 0 Tests: 5 Failed: 1)`.
fn failures(output: &str) -> BTreeSet<String> {
    output.lines().filter(|line| line.contains("(Wstat:")).filter_map(|line| line.split_whitespace().next().map(str::to_owned)).collect()
}

/// Why the server did not stand a time of load, if it did not.
fn soak(program: &Path, time: &str) -> Result<Option<String>> {
    let mut server = Server::start(program, "")?;
    let warm = server.load(&["-x", "100000"], LIMIT)?;
    let before = server.memory()?;
    let load = server.load(&["-t", time, "-v", "0.02"], LIMIT)?;
    if let Some(problem) = warm.or(load) {
        return Ok(Some(problem));
    }
    if let Some(status) = server.process.try_wait()? {
        return Ok(Some(format!("the server ended with {status}")));
    }
    // The load fills the cache, whose bound is 64 MiB; what is beyond that would be a leak.
    let after = server.memory()?;
    Ok((after > before + (80 << 20)).then(|| format!("it grew from {} to {} MiB", before >> 20, after >> 20)))
}

fn load_cost(program: &Path, operations: &str) -> Result<Cost> {
    let server = Server::start(program, "")?;
    let start = Instant::now();
    if let Some(problem) = server.load(&["-x", operations], LIMIT)? {
        bail!("{}: {problem}", program.display());
    }
    Ok(Cost { wall: start.elapsed(), cpu: server.time()?, memory: server.memory()? })
}

/// Starts a server with these `ATOMFIX_OPTIONS`, puts a short load on it and tells it to end: what went wrong, if anything did.
pub(crate) fn serve_once(program: &Path, options: &str, limit: Duration) -> Result<Option<String>> {
    let mut server = match Server::start(program, options) {
        Ok(server) => server,
        Err(error) => return Ok(Some(format!("{error:#}"))),
    };
    let problem = server.load(&["-x", "4000", "-v", "0.1"], limit)?;
    if let Some(status) = server.process.try_wait()? {
        return Ok(Some(format!("the server ended with {status}")));
    }
    if problem.is_some() {
        return Ok(problem);
    }
    Child::new("kill", limit).arg(server.process.id().to_string()).succeed()?;
    let start = Instant::now();
    while start.elapsed() < limit {
        if let Some(status) = server.process.try_wait()? {
            return Ok((!status.success()).then(|| format!("the server ended with {status}")));
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    Ok(Some("the server does not end".to_owned()))
}

/// A running server, ended with its owner.
struct Server {
    process: Process,
    address: String,
}

impl Server {
    fn start(program: &Path, options: &str) -> Result<Self> {
        // The server picks the port and tells it once it listens. A port that we had probed could live on in another thread's child.
        let folder = tempfile::tempdir()?;
        fs::set_permissions(&folder, fs::Permissions::from_mode(0o733))?;
        let ports = folder.path().join("ports");
        let mut command = Command::new(program);
        command.env("ATOMFIX_OPTIONS", options).env("MEMCACHED_PORT_FILENAME", &ports);
        command.args(["-u", "nobody", "-t", "4", "-m", "64", "-l", "127.0.0.1", "-U", "0", "-p", "-1"]);
        let process = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let process = process.with_context(|| format!("cannot start {}", program.display()))?;
        let (mut server, start) = (Self { process, address: String::new() }, Instant::now());
        while !ports.exists() {
            if let Some(status) = server.process.try_wait()? {
                bail!("the server ended with {status} before it listened");
            }
            ensure!(start.elapsed() <= Duration::from_secs(10), "{} does not listen after 10 s", program.display());
            std::thread::sleep(Duration::from_millis(20));
        }
        let told = fs::read_to_string(&ports)?;
        server.address = format!("127.0.0.1:{}", told.split_whitespace().last().context("the server names no port")?);
        Ok(server)
    }

    /// Why a load of it failed, if it did.
    fn load(&self, extent: &[&str], limit: Duration) -> Result<Option<String>> {
        let tool = Child::new("memcaslap", limit).args(["-s", &self.address, "-T", "4", "-c", "64"]).args(extent);
        let end = tool.run()?;
        let said = format!("{}{}", end.stdout, end.stderr);
        let bad = said.lines().find(|line| is_complaint(line));
        if end.timed_out() {
            return Ok(Some("it hangs".to_owned()));
        }
        Ok(match (end.status.success(), bad) {
            (_, Some(line)) => Some(line.trim().to_owned()),
            (false, None) => Some(format!("{}: {}", end.status, end.stderr.trim())),
            (true, None) => None,
        })
    }

    /// The processor time of its threads so far, which last as long as it does.
    fn time(&self) -> Result<Duration> {
        let mut nanoseconds = 0;
        for task in fs::read_dir(format!("/proc/{}/task", self.process.id())).with_context(|| "the server is gone")? {
            let text =
                fs::read_to_string(task?.path().join("schedstat")).with_context(|| "the kernel keeps no statistics of scheduling")?;
            nanoseconds += text.split_whitespace().next().and_then(|word| word.parse::<u64>().ok()).context("no processor time")?;
        }
        Ok(Duration::from_nanos(nanoseconds))
    }

    fn memory(&self) -> Result<u64> {
        let path = format!("/proc/{}/status", self.process.id());
        let text = fs::read_to_string(&path).with_context(|| "the server is gone")?;
        let kib =
            text.lines().find_map(|line| line.strip_prefix("VmRSS:")).and_then(|rest| rest.split_whitespace().next()?.parse::<u64>().ok());
        Ok(kib.context("no resident set size")? << 10)
    }
}

/// Whether a line of the load tool tells of an error; its summary counts failed verifications, none included.
fn is_complaint(line: &str) -> bool {
    let line = line.trim().to_lowercase();
    match line.strip_prefix("verify_failed:") {
        Some(count) => count.trim() != "0",
        None => ["error", "failed", "unknown", "refused"].iter().any(|word| line.contains(word)),
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // A server that is already gone needs no ending.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_real_complaints_of_the_load_tool_count() {
        assert!(is_complaint("verify_failed: 3") && is_complaint("connect error"));
        assert!(!is_complaint("verify_failed: 0") && !is_complaint("get_misses: 12"));
    }

    #[test]
    fn failing_tests_are_read_from_the_summary() {
        let output = "t/cas.t .. ok\nTest Summary Report\n-----\nt/lru.t   (Wstat: 256 Tests: 3 Failed: 1)\n  Failed test:  2\n";
        assert_eq!(failures(output), BTreeSet::from(["t/lru.t".to_owned()]));
        assert!(failures("All tests successful.\n").is_empty());
    }
}
