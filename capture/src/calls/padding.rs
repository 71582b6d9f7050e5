//! Keeps the program's variables at their offsets within cache lines.
//!
//! The lock runtime's data comes before the program's, and moves it. A lock and a table that had a line each may then share one, which
//! slows the program down even with every injected lock off. The program's data ends each section, so the ends show how far it has moved.

use std::path::Path;

use crate::open::{DATA_SECTIONS, DataEnds};
use crate::{CaptureError, command};

const LINE: u64 = 64;

/// The linker's arguments that move the program's data from where it has `moved` back to the offsets of the `original`. They go between
/// the runtime and the program's inputs. There are none if nothing has to move.
pub(crate) fn padding(original: DataEnds, moved: DataEnds, folder: &Path) -> Result<Vec<String>, CaptureError> {
    let (mut text, mut arguments) = (String::new(), Vec::new());
    for ((name, kind), ends) in DATA_SECTIONS.into_iter().zip(original.0.into_iter().zip(moved.0)) {
        let (Some(original), Some(moved)) = ends else { continue };
        let (bytes, symbol) = (original.wrapping_sub(moved) % LINE, format!("__atomfix_{name}_padding"));
        if bytes > 0 {
            let lines =
                format!(r#".pushsection .{name},\"aw\",@{kind}; .globl {symbol}; .hidden {symbol}; {symbol}: .zero {bytes}; .popsection"#);
            text.push_str(&format!("__asm__(\"{lines}\");\n"));
            arguments.extend(["-u".to_owned(), symbol]);
        }
    }
    if !arguments.is_empty() {
        let object = folder.join("padding.o");
        command::compile_c(&text, &["-c".as_ref()], &object)?;
        arguments.push(object.display().to_string());
    }
    Ok(arguments)
}
