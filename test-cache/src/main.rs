//! `atomfix-test-cache TOOL ARGUMENTS` runs a build tool, or repeats what the same call did before. Tests have it as `ATOMFIX_LAUNCHER`.
//!
//! A run is traced, and its result is stored with the state of every file and variable that it used: its own code, and the files that it
//! looked for in vain, too. The result is used again only while all of these are the same. A run that fails is never stored.
//! ccache would do for few of these calls, since it handles neither links, nor `clang -cc1`, nor the passes.
//!
//! `ATOMFIX_TEST_CACHE` names the folder. Not seen: the clock (`__TIME__`), and a change of `PATH` that gives clang another linker.

mod call;
mod names;
mod store;
mod trace;

use std::io::{self, Write};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Command, Stdio};
use std::{env, process};

use call::Call;
use store::Run;
use trace::Trace;

fn main() -> io::Result<()> {
    let mut words = env::args_os().skip(1);
    let mut command = Command::new(words.next().ok_or(io::ErrorKind::InvalidInput)?);
    command.args(words).env_remove("ATOMFIX_LAUNCHER");
    let Some(call) = Call::of_this_process() else { return Err(command.exec()) };
    if let Some(run) = Run::find(&call).filter(|run| run.restore(&call.names).is_ok()) {
        return print(&run.stdout, &run.stderr);
    }
    let Some(trace) = Trace::attach(&mut command) else { return Err(command.exec()) };
    let output = command.stdin(Stdio::inherit()).output()?;
    if let Some(used) = trace.finish(&call.names).filter(|_| output.status.success()) {
        // A run that cannot be stored is made again next time.
        let _ = Run::of(used, &output, &call.names).and_then(|run| run.store(&call));
    }
    print(&output.stdout, &output.stderr)?;
    process::exit(output.status.code().unwrap_or(128 + output.status.signal().unwrap_or_default()))
}

fn print(stdout: &[u8], stderr: &[u8]) -> io::Result<()> {
    io::stderr().write_all(stderr)?;
    io::stdout().write_all(stdout)?;
    io::stdout().flush()
}
