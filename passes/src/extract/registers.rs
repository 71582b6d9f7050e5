//! Whether inline assembly keeps values in registers from one statement to the next, behind the compiler's back.
//!
//! snapraid's parity functions load `%xmm0` in one statement, add to it in others and store it in a last one. That works as long as the
//! compiler puts nothing between them that uses the register; our calls do. Such a function is left alone.
//!
//! A register is suspect if a statement uses it without declaring it, or if it is a vector register that several statements use and
//! clobber. Each may use it only as scratch, but proving that would need the semantics of every instruction. Not detected: values kept
//! across functions, and general registers that are declared as clobbered.

use std::collections::{BTreeMap, BTreeSet};

/// One statement: its text and its constraints, as LLVM has them.
pub(super) struct Statement {
    pub(super) text: String,
    pub(super) constraints: String,
}

/// A register under one name for all its parts; `v0` stands for `xmm0`, `ymm0` and `zmm0`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Register(String);

/// How a statement declares a register.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Declared {
    Operand,
    Clobbered,
}

/// Whether the statements of one function may do so.
pub(super) fn keeps_values(statements: impl IntoIterator<Item = Statement>) -> bool {
    let mut clobbered = BTreeSet::new();
    statements.into_iter().any(|statement| {
        let declared = declared(&statement.constraints);
        let named: BTreeSet<Register> = words(&statement.text).filter_map(register).collect();
        named.into_iter().any(|register| match declared.get(&register) {
            None => true,
            Some(Declared::Clobbered) if register.0.starts_with('v') => !clobbered.insert(register),
            Some(_) => false,
        })
    })
}

/// What constraints say of registers: `={ax},{xmm1},~{xmm0}`.
fn declared(constraints: &str) -> BTreeMap<Register, Declared> {
    let mut declared = BTreeMap::new();
    for constraint in constraints.split(',') {
        let how = if constraint.starts_with('~') { Declared::Clobbered } else { Declared::Operand };
        for register in words(constraint).filter_map(register) {
            let known = declared.entry(register).or_insert(how);
            *known = if how == Declared::Operand { how } else { *known };
        }
    }
    declared
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_ascii_alphanumeric())
}

/// The register of this name. Not those that point to code, the stack and its frames: assembly may read them at any time.
fn register(word: &str) -> Option<Register> {
    let word = word.to_ascii_lowercase();
    let numbered = |prefix: &str, suffixes: &[char]| {
        let number = word.strip_prefix(prefix)?.trim_end_matches(suffixes);
        (!number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit())).then_some(number)
    };
    for (prefix, class) in [("xmm", "v"), ("ymm", "v"), ("zmm", "v"), ("mm", "mm"), ("k", "k")] {
        if let Some(number) = numbered(prefix, &[]) {
            return Some(Register(format!("{class}{number}")));
        }
    }
    if let Some(number) = numbered("r", &['b', 'w', 'd']) {
        return Some(Register(format!("r{number}")));
    }
    let general = match word.strip_prefix(['r', 'e']).unwrap_or(&word) {
        "ax" | "al" | "ah" => "ax",
        "bx" | "bl" | "bh" => "bx",
        "cx" | "cl" | "ch" => "cx",
        "dx" | "dl" | "dh" => "dx",
        "si" | "sil" => "si",
        "di" | "dil" => "di",
        _ => return None,
    };
    Some(Register(general.to_owned()))
}

#[cfg(test)]
mod tests;
