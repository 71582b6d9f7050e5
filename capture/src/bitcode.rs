//! The sections with bitcode and with commands, and how they are split where several objects were joined.
//!
//! Clang names them `.llvmbc` and `.llvmcmd`; the driver renames them (see there why). All names are read.
//! Joined sections follow each other without a gap. A unit of bitcode is the magic `BC C0 DE` and then top-level blocks
//! (LLVM's "Bitstream Format"): 2 bits `ENTER_SUBBLOCK` (1), the block's number as VBR8, its abbreviation width as VBR4,
//! alignment to 32 bits, and its length in 32-bit words. The magic itself does not begin as a block does, so the walk
//! cannot run past a unit. A command is a list of arguments, each ended by a zero byte, that begins with `-cc1`.

use super::arguments::unsanitized;
use super::section::{self, BITCODE_SECTION, CLANG_SECTION, COMMAND_SECTION};

/// How a unit of bitcode begins.
pub(super) const MAGIC: &[u8] = b"BC\xc0\xde";
const ENTER_SUBBLOCK: u32 = 1;

/// The units in a file, with or without the renamed section.
pub(super) fn units_of<'a>(file: &object::File<'a>) -> Result<Vec<&'a [u8]>, String> {
    let sections = [BITCODE_SECTION, CLANG_SECTION].into_iter().flat_map(|name| section::all(file, name));
    Ok(sections.map(units).collect::<Result<Vec<_>, _>>()?.concat())
}

/// The commands in a file.
pub(super) fn commands_of(file: &object::File<'_>) -> Vec<Vec<String>> {
    section::all(file, COMMAND_SECTION).into_iter().flat_map(commands).collect()
}

/// The units in a section.
pub(super) fn units(section: &[u8]) -> Result<Vec<&[u8]>, String> {
    let mut units = Vec::new();
    let mut start = 0;
    while start < section.len() {
        // A linker may fill up to the alignment of the next object's section.
        if section[start] == 0 {
            start += 1;
            continue;
        }
        let end = unit_end(section, start).ok_or_else(|| format!("its bitcode is damaged near offset {start} of its section"))?;
        units.push(&section[start..end]);
        start = end;
    }
    Ok(units)
}

/// Whether the assembly in some bitcode may have an `.incbin` or an `.include`, in either case.
///
/// LLVM writes module-level and inline assembly without an abbreviation. Each letter then takes two VBR6 groups, and starts at any bit.
pub(super) fn may_read_files(bitcode: &[u8]) -> bool {
    let packed = |text: &[u8]| text.iter().rfold(0, |bits, &letter| bits << 12 | u64::from(letter >> 5) << 6 | u64::from(32 | letter & 31));
    let (lower, upper) = (packed(b".inc"), packed(b".INC"));
    let mask = ((1 << 48) - 1) ^ lower ^ upper;
    let mut words = bitcode.windows(8).filter_map(|bytes| Some(u64::from_le_bytes(bytes.try_into().ok()?)));
    words.any(|word| (0..8).any(|shift| (word >> shift) & mask == upper))
}

/// Where the unit that starts at `start` ends.
fn unit_end(section: &[u8], start: usize) -> Option<usize> {
    if !section[start..].starts_with(MAGIC) {
        return None;
    }
    let mut at = start + MAGIC.len();
    while let Some(head) = section.get(at..at + 8) {
        let first = u32::from_le_bytes(head[..4].try_into().ok()?);
        if first & 0b11 != ENTER_SUBBLOCK {
            break;
        }
        // Top-level block numbers and widths fit the first word: 2 bits, one VBR8 group, one VBR4 group.
        let words = u32::from_le_bytes(head[4..].try_into().ok()?);
        at = at.checked_add(8)?.checked_add(usize::try_from(words).ok()?.checked_mul(4)?)?;
        if at > section.len() {
            return None;
        }
    }
    (at > start + MAGIC.len()).then_some(at)
}

/// The commands in a section.
fn commands(section: &[u8]) -> Vec<Vec<String>> {
    let mut commands: Vec<Vec<String>> = Vec::new();
    for argument in section.split(|byte| *byte == 0) {
        let argument = String::from_utf8_lossy(argument).into_owned();
        if argument == "-cc1" {
            commands.push(Vec::new());
        } else if let Some(command) = commands.last_mut() {
            command.push(argument);
        }
    }
    for command in &mut commands {
        // What follows the last zero byte, and filling between sections.
        while command.last().is_some_and(String::is_empty) {
            command.pop();
        }
        unsanitized::forget(command);
    }
    commands
}

#[cfg(test)]
mod tests;
