//! One run of one build. For a server, wall time is that of the client's load; processor time and memory are the server's alone.

use std::fs;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use model::abi::ENV_OPTIONS;

use super::programs::{Compiler, Kind, Program};
use crate::child::{Child, Finished};
use crate::real::corpus;
use crate::session::{Problems, remove};

const LIMIT: Duration = Duration::from_secs(300);

/// A program with an input and a number of threads.
#[derive(Clone, Copy, Debug)]
pub(super) struct Workload<'a> {
    pub program: &'a Program,
    pub work: &'a Path,
    pub threads: u32,
    pub size: u64,
}

/// Runs a program's profiling workload: the command that `profile --swap` is given where one command line is not enough.
pub fn drive(work: &Path, name: &str, executable: &Path) -> Result<Problems> {
    Workload::profiled(Program::named(name)?, work).run(executable, "").map(|_| Vec::new())
}

impl<'a> Workload<'a> {
    pub(super) fn profiled(program: &'a Program, work: &'a Path) -> Self {
        Self { program, work, threads: 2, size: program.size }
    }

    /// The words of a command, with its placeholders filled in.
    pub(super) fn words(&self, command: &str) -> Result<Vec<String>> {
        let threads = u64::from(self.threads);
        let numbers = [("{threads}", threads), ("{size}", self.size), ("{each}", self.size / threads)];
        let tree = self.program.folder(self.work, Compiler::Atomfix).display().to_string();
        let word = |word: &str| match word {
            "{text}" => Ok(corpus::file(self.work, self.size)?.display().to_string()),
            _ => Ok(numbers.iter().fold(word.replace("{tree}", &tree), |word, (name, number)| word.replace(name, &number.to_string()))),
        };
        command.split_whitespace().map(word).collect()
    }

    /// Runs it successfully, with these `ATOMFIX_OPTIONS`. Its output goes to `EXECUTABLE.out`.
    pub(super) fn run(&self, executable: &Path, options: &str) -> Result<Finished> {
        // The peak memory of our own child begins at this process's, which is more than most of the programs need.
        let peak = executable.with_added_extension("peak");
        let child = Child::new("time", LIMIT)
            .args(["--format=%M", "--output"])
            .args([&peak, executable])
            .within(executable.parent().context("a program lies in a folder")?)
            .stdout(&executable.with_added_extension("out"))
            .env(ENV_OPTIONS, options)
            .env("TSAN_OPTIONS", "report_bugs=0:atexit_sleep_ms=0");
        if let Kind::Creator { file } = self.program.kind {
            remove(&executable.with_file_name(file))?;
        }
        let end = match self.program.kind {
            Kind::Batch | Kind::Filter | Kind::Creator { .. } => child.args(self.words(self.program.arguments)?).succeed(),
            Kind::Server { client, shutdown } => self.serve(child, client, shutdown),
        }?;
        let kibibytes: u64 = fs::read_to_string(&peak)?.trim().parse().with_context(|| peak.display().to_string())?;
        Ok(Finished { peak_memory: kibibytes << 10, ..end })
    }

    fn serve(&self, server: Child, client: &str, shutdown: &str) -> Result<Finished> {
        let address = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?;
        let words = |command: &str| self.words(&command.replace("{port}", &address.port().to_string()));
        let (server, client) = (server.args(words(self.program.arguments)?), words(client)?);
        let server = thread::spawn(|| server.run());
        let mut load = Err(anyhow!("{} ended before it listened", self.program.name));
        while !server.is_finished() {
            if let Ok(mut control) = TcpStream::connect(address) {
                load = Child::new(&client[0], LIMIT).args(&client[1..]).run();
                // If the server is gone, its exit status says why.
                let _ = control.write_all(shutdown.as_bytes()).and_then(|()| control.read(&mut [0]));
                break;
            }
            thread::sleep(Duration::from_millis(5));
        }
        let served = server.join().map_err(|_| anyhow!("the thread that runs the server panicked"))??.succeeded()?;
        Ok(Finished { wall: load?.succeeded()?.wall, ..served })
    }
}
