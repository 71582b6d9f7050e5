//! Converts the bitcode of LLVM 23, which rustc has and Debian lacks, to that of LLVM 22.
//!
//! rustc's own LLVM prints a module, and ours parses the text. Three spellings have changed: of memory effects, of a module's assembly and
//! of floating-point constants. The history of inlined calls is dropped. Anything else that LLVM 22 does not know is a parse error.

use rustc_apfloat::Float;
use rustc_apfloat::ieee::{Double, Half, Quad, Single};
use serde_bytes::ByteBuf;

use crate::PassError;
use crate::llvm::{NewerLlvm, assemble};

/// A floating-point type: its name, its width, and what reads its constants.
type FloatType = (&'static str, usize, fn(&str) -> Option<u128>);
const FLOATS: [FloatType; 4] =
    [("half", 16, bits::<Half>), ("float", 32, bits::<Single>), ("double", 64, bits::<Double>), ("fp128", 128, bits::<Quad>)];

pub(crate) fn convert(newer: &NewerLlvm, bitcode: &[u8]) -> Result<ByteBuf, PassError> {
    Ok(assemble(&respell(&newer.disassemble(bitcode)?))?.into())
}

fn respell(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        match line {
            // x86 has no such memory.
            _ if line.starts_with("attributes #")
                && let Some((before, rest)) = line.split_once(", target_mem: ") =>
            {
                out.extend([before, rest.trim_start_matches(char::is_alphabetic)]);
            }
            _ if line.starts_with("module asm") && !line.ends_with("\"\n") => {}
            _ if line.starts_with("    \"") => out.extend(["module asm ", line.trim_start()]),
            // To LLVM 22 this is a use of each function that it names, which would then be kept.
            _ if line.starts_with("  ")
                && let Some((before, rest)) = line.split_once(", !inline_history !") =>
            {
                out += &respell(&[before, rest.trim_start_matches(char::is_numeric)].concat());
            }
            _ if FLOATS.iter().any(|(name, ..)| line.contains(name)) => respell_floats(line, &mut out),
            _ => out += line,
        }
    }
    out
}

/// A constant has the floating-point type that was named last before it.
fn respell_floats(line: &str, out: &mut String) {
    let (mut current, mut is_quoted) = (None, false);
    for word in line.split_inclusive([' ', '"']) {
        // Only the payload of a NaN has parentheses of its own.
        let payload_end = word.find("nan(").and_then(|_| Some(word.find(')')? + 1));
        let (token, rest) = word.split_at(payload_end.or_else(|| word.find([',', ')', '>', ']', ' ', '\n'])).unwrap_or(word.len()));
        let unquoted = if is_quoted { "" } else { token };
        current = FLOATS.iter().find(|(name, ..)| unquoted.rsplit(['(', '<', '[']).next() == Some(name)).or(current);
        match current.and_then(|(name, width, bits)| Some((name, width, bits(unquoted)?))) {
            Some((name, width, bits)) => *out += &format!("bitcast (i{width} {bits} to {name}){rest}"),
            None => *out += word,
        }
        is_quoted ^= word.ends_with('"');
    }
}

/// The bits of a floating-point constant. `None` for any other token.
fn bits<F: Float>(token: &str) -> Option<u128> {
    let hex = |digits: &str| u128::from_str_radix(digits, 16).ok();
    let size = token.strip_prefix(['+', '-']).unwrap_or(token);
    let value = match size {
        _ if let Some(digits) = token.strip_prefix("f0x") => return hex(digits),
        _ if let Some(payload) = size.strip_prefix("nan(0x") => F::qnan(Some(hex(payload.strip_suffix(')')?)?)),
        _ if let Some(payload) = size.strip_prefix("snan(0x") => F::snan(Some(hex(payload.strip_suffix(')')?)?)),
        "qnan" => F::NAN,
        "inf" => F::INFINITY,
        _ if size.starts_with(|first: char| first.is_ascii_digit()) && size.contains('.') => size.parse().ok()?,
        _ => return None,
    };
    Some(if token.starts_with('-') { -value } else { value }.to_bits())
}

#[cfg(test)]
mod tests;
