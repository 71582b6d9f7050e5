//! Replays a schedule in gdb, and stops at the critical step, in the source of the thread that takes it.
//!
//! The schedule has already been replayed once, so this run starts with what the engine learned then. The program's threads are fibers on
//! one OS thread, so gdb shows only the running one. The replay's timeline shows where the others are.

use std::process::Command;

use driver::Failure;
use driver::replay::Replayed;
use explorer::runner::process::debug;

/// Goes up from our own function to the frame of the program, if that still runs.
const SELECT: &str = "python exec(\"f = gdb.selected_inferior().pid and gdb.selected_frame()\\nwhile f and f.older() and (not f.find_sal().symtab or any(part in f.find_sal().symtab.fullname() for part in ('runtime-rt/', '/rustc/', '/library/'))): f = f.older()\\nf.select() if f else print('atomfix: the program left the schedule under gdb; replay it without --gdb')\")";
const SAY: &str = "printf \"\\nstopped after step %lu of the schedule, where t%u goes on:\\n\", $rsi, $rdi";

/// Runs gdb until its user leaves it.
pub(crate) fn run(replayed: &Replayed) -> Result<(), Failure> {
    let command = |variables: &[(&'static str, String)]| {
        let mut command = Command::new("gdb");
        command.args(["-q", "-nx"]);
        let mut say = |text: &str| {
            command.arg("-ex").arg(text);
        };
        for text in ["set confirm off", "set pagination off", "set debuginfod enabled off", "set startup-with-shell off"] {
            say(text);
        }
        for (name, value) in variables {
            say(&format!("set environment {name} {value}"));
        }
        // gdb reads expressions in the program's language, and ours are C.
        for text in ["handle SIGSYS SIGXCPU nostop noprint pass", "set language c", "tbreak *__atomfix_stop", "run", SAY] {
            say(text);
        }
        for text in ["set language auto", SELECT, "frame"] {
            say(text);
        }
        command.arg("--args").arg(&replayed.process.path).args(&replayed.process.arguments);
        command
    };
    match debug(&replayed.debug, replayed.process.surroundings.clone(), command) {
        Ok(_) => Ok(()),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            Err(Failure::toolchain("gdb: not found", "install it: sudo apt-get install -y gdb"))
        }
        Err(error) => Err(Failure::toolchain(format!("gdb: cannot start: {error}"), "check that it runs by itself")),
    }
}
