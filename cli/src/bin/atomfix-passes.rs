//! The helper process that runs the LLVM passes. It is separate so that `atomfix` starts without loading LLVM, and survives its crashes.
//!
//! It reads one whole request, carries it out and writes the answer (`passes::serve`). With `--declarations SOURCE ARGUMENTS` it prints the
//! declarations that libclang finds in a unit, and with `--declarations` alone libclang's version. With `--api FILE` it answers that file's
//! query about a header. Users do not run it directly.
#![expect(clippy::print_stderr, clippy::print_stdout, reason = "what fails is said to the user of `atomfix`")]

use std::io::{Read, Write};
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    // For `atomfix doctor`: that it starts says that LLVM was found.
    if std::env::args_os().nth(1).is_some_and(|argument| argument == "--version") {
        println!("atomfix-passes {}", env!("CARGO_PKG_VERSION"));
        return ExitCode::SUCCESS;
    }
    let arguments: Vec<String> = std::env::args_os().skip(1).map(|argument| argument.to_string_lossy().into_owned()).collect();
    let answer = match arguments.split_first() {
        Some((job, rest)) if job == "--declarations" => declarations(rest).map_err(|error| error.to_string()),
        Some((job, [question])) if job == "--api" => api(question),
        _ => serve(),
    };
    match answer.and_then(|answer| std::io::stdout().write_all(&answer).map_err(|error| error.to_string())) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("atomfix-passes: {error}");
            ExitCode::FAILURE
        }
    }
}

fn serve() -> Result<Vec<u8>, String> {
    let mut order = Vec::new();
    std::io::stdin().read_to_end(&mut order).map_err(|error| error.to_string())?;
    passes::serve(&order).map_err(|error| error.to_string())
}

fn declarations(arguments: &[String]) -> Result<Vec<u8>, passes_clang::ClangError> {
    let Some((source, arguments)) = arguments.split_first() else { return passes_clang::version().map(String::into_bytes) };
    Ok(postcard::to_vec(&passes_clang::facts(source, arguments)?).expect("facts have a binary form"))
}

fn api(file: &str) -> Result<Vec<u8>, String> {
    let question = std::fs::read(file).map_err(|error| error.to_string())?;
    let answer = passes_clang::answer(&postcard::from_bytes(&question).map_err(|error| error.to_string())?);
    Ok(postcard::to_vec(&answer.map_err(|error| error.to_string())?).expect("an answer has a binary form"))
}
