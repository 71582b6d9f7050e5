//! Drops the sections of the runtime that a program does not reach, whether or not its own link collects garbage.

use std::collections::{BTreeMap, BTreeSet};

use object::LittleEndian as LE;
use object::elf;

use super::elf::Object;

/// Keeps what these symbols, constructors and destructors reach. Linkers drop the unwind information of an excluded section with it.
pub(super) fn prune(runtime: &mut Object, wanted: &BTreeSet<String>) {
    let mut references: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    runtime.references().into_iter().for_each(|reference| references.entry(reference.section).or_default().push(reference.symbol));
    let is_optional = |section: usize| {
        matches!(runtime.sections[section].sh_type.get(LE), elf::SHT_PROGBITS | elf::SHT_NOBITS)
            && runtime.has(section, elf::SHF_ALLOC)
            && !runtime.has(section, elf::SHF_GROUP)
            && !runtime.is_unwind_table(section)
    };
    let mut dead: BTreeSet<usize> = (0..runtime.sections.len()).filter(|&section| is_optional(section)).collect();
    let mut todo: Vec<usize> = runtime.exports().filter(|(_, name)| wanted.contains(*name)).map(|(symbol, _)| symbol).collect();
    for (&section, symbols) in references.iter().filter(|(section, _)| !dead.contains(section)) {
        let is_code = |symbol: usize| runtime.section_of(symbol).is_some_and(|section| runtime.has(section, elf::SHF_EXECINSTR));
        todo.extend(symbols.iter().filter(|&&symbol| !(runtime.is_unwind_table(section) && is_code(symbol))));
    }
    let mut used = BTreeSet::new();
    while let Some(symbol) = todo.pop() {
        used.insert(symbol);
        if let Some(section) = runtime.section_of(symbol).filter(|section| dead.remove(section)) {
            todo.extend(references.get(&section).into_iter().flatten());
        }
    }
    // An import that nothing uses would still become a dynamic symbol.
    let unused = runtime.hidden_import("__atomfix_unused", elf::STB_WEAK);
    for symbol in runtime.globals().filter(|symbol| !used.contains(symbol)).collect::<Vec<_>>() {
        if runtime.section_of(symbol).is_none_or(|section| dead.contains(&section)) {
            runtime.symbols[symbol] = unused;
        }
    }
    for (index, section) in runtime.sections.iter_mut().enumerate() {
        if dead.contains(&index) {
            section.sh_flags.set(LE, section.sh_flags.get(LE) | elf::SHF_EXCLUDE);
        } else if section.sh_type.get(LE) == elf::SHT_RELA && dead.contains(&(section.sh_info.get(LE) as usize)) {
            section.sh_type.set(LE, elf::SHT_NULL);
            section.sh_size.set(LE, 0);
        }
    }
}
