//! Reads an instruction's source position from debug information, with the chain of calls through which it was inlined.

use inkwell::llvm_sys::debuginfo;
use model::rust;
use model::site::{Position, Source};

use super::handles::{Function, Instruction};
use super::shim;

/// The crates of a Rust program are compiled in folders of their own. Only the paths of the first stay relative.
fn path(raw: &shim::Position, function: Function<'_>) -> String {
    let file = raw.file.to_text().unwrap_or_default();
    let is_foreign = |folder: &String| llvm!(shim::atomfix_first_folder(function.raw)).to_text().as_ref() != Some(folder);
    match (rust::is_source(&file) && !file.starts_with('/')).then(|| raw.folder.to_text()).flatten().filter(is_foreign) {
        // The rest of this folder's name is the compiler's commit.
        Some(folder) if folder.starts_with("/rustc/") => format!("/rustc/{file}"),
        Some(folder) => format!("{folder}/{file}"),
        None => file,
    }
}

fn position(raw: &shim::Position, function: Function<'_>) -> Position {
    Position { file: path(raw, function), line: raw.line, column: raw.column, function: raw.function.to_text().unwrap_or_default() }
}

/// An instruction's own position, then the calls through which it was inlined. Empty without a debug location.
pub(crate) fn inlining_chain(instruction: Instruction<'_>) -> Vec<Position> {
    let mut location = llvm!(debuginfo::LLVMInstructionGetDebugLoc(instruction.raw));
    let mut chain = Vec::new();
    while !location.is_null() {
        let mut raw = shim::Position::default();
        location = llvm!(shim::atomfix_position(location, &raw mut raw));
        chain.push(position(&raw, instruction.function()));
    }
    chain
}

/// Where an instruction stands in the source: that chain, from the user's first frame on where Rust's standard library was inlined. Without
/// a debug location, only the function is known.
pub(crate) fn source_of(instruction: Option<Instruction<'_>>, function: Function<'_>) -> Source {
    let mut chain = instruction.map(inlining_chain).unwrap_or_default();
    chain.drain(..chain.iter().position(|position| !rust::is_library_file(&position.file)).unwrap_or(0));
    if chain.is_empty() {
        let mut raw = shim::Position::default();
        let known = llvm!(shim::atomfix_function_position(function.raw, &raw mut raw)) != 0;
        let name = function.name();
        chain.push(Position { function: raw.function.to_text().filter(|_| known).unwrap_or(name), ..Position::default() });
    }
    Source(chain)
}

impl Function<'_> {
    /// Where it is defined.
    pub(crate) fn position(self) -> Position {
        let mut raw = shim::Position::default();
        match llvm!(shim::atomfix_function_position(self.raw, &raw mut raw)) {
            0 => Position { function: self.name(), ..Position::default() },
            _ => position(&raw, self),
        }
    }
}

impl Instruction<'_> {
    /// Whether it has a debug location.
    pub(crate) fn has_location(self) -> bool {
        !llvm!(debuginfo::LLVMInstructionGetDebugLoc(self.raw)).is_null()
    }

    /// Whether it has one that names a line.
    pub(crate) fn has_line(self) -> bool {
        let location = llvm!(debuginfo::LLVMInstructionGetDebugLoc(self.raw));
        !location.is_null() && llvm!(debuginfo::LLVMDILocationGetLine(location)) != 0
    }
}
