//! A relocatable x86-64 object whose symbols, relocations and section headers can be changed.
//!
//! Nothing is renumbered or moved, so what is not understood stays valid: the tables that grow are written anew at the end of the file.

use std::collections::BTreeSet;
use std::ops::Range;

use object::LittleEndian as LE;
use object::elf::{self, FileHeader64, Rela64, SectionHeader64, Sym64};
use object::pod::{self, Pod};
use object::read::elf::FileHeader;

/// An object in memory.
#[derive(Clone)]
pub(super) struct Object {
    content: Vec<u8>,
    pub(super) sections: Vec<SectionHeader64<LE>>,
    pub(super) symbols: Vec<Sym64<LE>>,
    /// The names of the symbols.
    names: Vec<u8>,
}

/// One relocation of a section that is loaded.
#[derive(Clone, Copy)]
pub(super) struct Reference {
    /// The section that it changes.
    pub(super) section: usize,
    pub(super) symbol: usize,
    /// Where it is in the file.
    at: usize,
    pub(super) form: Form,
}

/// What a relocation does with its symbol.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// Calls it, or jumps to it.
    Call,
    /// The same through the global offset table, as with `-fno-plt`.
    CallThroughTable,
    /// Loads its address from that table.
    Load,
    Other,
}

impl Object {
    /// `None` if it is anything else, or has no symbols.
    pub(super) fn parse(content: &[u8]) -> Option<Self> {
        let header = FileHeader64::<LE>::parse(content).ok()?;
        if header.e_type(LE) != elf::ET_REL || header.e_machine(LE) != elf::EM_X86_64 {
            return None;
        }
        let sections = header.section_headers(LE, content).ok()?.to_vec();
        let table = sections.iter().find(|section| section.sh_type.get(LE) == elf::SHT_SYMTAB)?;
        let (symbols, names) = (items(content, table).to_vec(), items(content, sections.get(table.sh_link.get(LE) as usize)?).to_vec());
        Some(Self { content: content.to_vec(), sections, symbols, names })
    }

    /// A symbol's name; empty if it is not text.
    pub(super) fn name(&self, symbol: usize) -> &str {
        let rest = self.symbols.get(symbol).and_then(|symbol| self.names.get(symbol.st_name.get(LE) as usize..)).unwrap_or_default();
        rest.split(|&byte| byte == 0).next().and_then(|name| str::from_utf8(name).ok()).unwrap_or_default()
    }

    /// The section that defines a symbol, if it is one of the first 65,280.
    pub(super) fn section_of(&self, symbol: usize) -> Option<usize> {
        self.symbols.get(symbol)?.st_shndx.get(LE).index().map(usize::from)
    }

    /// The symbols that are not local.
    pub(super) fn globals(&self) -> impl Iterator<Item = usize> {
        (0..self.symbols.len()).filter(|&symbol| self.symbols[symbol].st_bind() != elf::STB_LOCAL)
    }

    /// The symbols that it takes from others, with their names.
    pub(super) fn imports(&self) -> impl Iterator<Item = (usize, &str)> {
        self.globals().filter(|&symbol| self.is_undefined(symbol)).map(|symbol| (symbol, self.name(symbol)))
    }

    /// Those that it defines for others.
    pub(super) fn exports(&self) -> impl Iterator<Item = (usize, &str)> {
        self.globals().filter(|&symbol| !self.is_undefined(symbol)).map(|symbol| (symbol, self.name(symbol)))
    }

    fn is_undefined(&self, symbol: usize) -> bool {
        self.symbols[symbol].st_shndx.get(LE) == elf::SHN_UNDEF
    }

    /// Whether a section has all of these flags.
    pub(super) fn has(&self, section: usize, flags: elf::SectionFlags) -> bool {
        self.sections.get(section).is_some_and(|section| section.sh_flags.get(LE).contains(flags))
    }

    /// Whether a section is `.eh_frame`, which not every assembler gives a type of its own.
    pub(super) fn is_unwind_table(&self, section: usize) -> bool {
        let table = FileHeader64::<LE>::parse(&*self.content).and_then(|header| header.sections(LE, &*self.content));
        table.and_then(|table| table.section_name(LE, &self.sections[section])).is_ok_and(|name| name == b".eh_frame")
    }

    pub(super) fn references(&self) -> Vec<Reference> {
        let mut found = Vec::new();
        for table in self.sections.iter().filter(|table| table.sh_type.get(LE) == elf::SHT_RELA) {
            let section = table.sh_info.get(LE) as usize;
            if !self.has(section, elf::SHF_ALLOC) {
                continue;
            }
            let code: &[u8] = if self.has(section, elf::SHF_EXECINSTR) { items(&self.content, &self.sections[section]) } else { &[] };
            for (index, entry) in items::<Rela64<LE>>(&self.content, table).iter().enumerate() {
                let before = usize::try_from(entry.r_offset.get(LE)).ok().and_then(|offset| code.get(..offset));
                let form = match (entry.r_type(LE, false), before) {
                    (elf::R_X86_64_PLT32, Some([_, ..])) => Form::Call,
                    (elf::R_X86_64_GOTPCREL | elf::R_X86_64_GOTPCRELX, Some([.., 0xff, 0x15 | 0x25])) => Form::CallThroughTable,
                    (elf::R_X86_64_GOTPCREL | elf::R_X86_64_REX_GOTPCRELX, Some([.., 0x8b, _])) => Form::Load,
                    _ => Form::Other,
                };
                let at = range(table).start + index * size_of::<Rela64<LE>>();
                found.push(Reference { section, symbol: entry.r_sym(LE, false) as usize, at, form });
            }
        }
        found
    }

    /// An undefined symbol that only this link can define. It is not yet in the table.
    pub(super) fn hidden_import(&mut self, name: &str, binding: elf::SymbolBind) -> Sym64<LE> {
        let mut symbol = Sym64::<LE> { st_info: binding | elf::STT_NOTYPE, st_other: elf::STV_HIDDEN.into(), ..Sym64::default() };
        symbol.st_name.set(LE, u32::try_from(self.names.len()).expect("names of less than 4 GiB"));
        self.names.extend(name.bytes().chain([0]));
        symbol
    }

    /// Imports another symbol in the place of one, if it has that.
    pub(super) fn rename_import(&mut self, old: &str, new: &str) {
        let found = self.imports().find_map(|(symbol, name)| (name == old).then_some(symbol));
        if let Some(symbol) = found {
            self.symbols[symbol].st_name = self.hidden_import(new, elf::STB_GLOBAL).st_name;
        }
    }

    /// Takes a prefix off the names of the imports that have it, unless the rest is one of `except`.
    pub(super) fn shorten_imports(&mut self, prefix: &str, except: &BTreeSet<String>) {
        let is_due = |name: &str| name.strip_prefix(prefix).is_some_and(|rest| !except.contains(rest));
        let length = u32::try_from(prefix.len()).expect("a short prefix");
        for symbol in self.imports().filter_map(|(symbol, name)| is_due(name).then_some(symbol)).collect::<Vec<_>>() {
            let name = &mut self.symbols[symbol].st_name;
            name.set(LE, name.get(LE) + length);
        }
    }

    /// Hides the symbols whose names have a prefix.
    pub(super) fn hide(&mut self, prefix: &str) {
        for symbol in self.globals().filter(|&symbol| self.name(symbol).starts_with(prefix)).collect::<Vec<_>>() {
            self.symbols[symbol].st_other = elf::STV_HIDDEN.into();
        }
    }

    /// Points a relocation at another symbol.
    pub(super) fn retarget(&mut self, reference: Reference, symbol: usize) {
        let (entry, _) = pod::from_bytes_mut::<Rela64<LE>>(&mut self.content[reference.at..]).expect("it was read there");
        entry.set_r_info(LE, false, u32::try_from(symbol).expect("an index of a symbol"), entry.r_type(LE, false));
    }

    /// The file, with all changes.
    pub(super) fn into_bytes(self) -> Vec<u8> {
        let Self { mut content, mut sections, symbols, names } = self;
        let of_type = |kind| sections.iter().position(|section| section.sh_type.get(LE) == kind);
        let table = of_type(elf::SHT_SYMTAB).expect("it was parsed");
        // With very many sections, each symbol also has a word in this table.
        let extended = of_type(elf::SHT_SYMTAB_SHNDX).map(|index| {
            let mut words: Vec<u8> = items(&content, &sections[index]).to_vec();
            words.resize(symbols.len() * size_of::<u32>(), 0);
            (index, words)
        });
        let tables = [(table, pod::bytes_of_slice(&symbols).to_vec()), (sections[table].sh_link.get(LE) as usize, names)];
        for (index, bytes) in tables.into_iter().chain(extended) {
            content.resize(content.len().next_multiple_of(size_of::<u64>()), 0);
            sections[index].sh_offset.set(LE, content.len() as u64);
            sections[index].sh_size.set(LE, bytes.len() as u64);
            content.extend(bytes);
        }
        let start = FileHeader64::<LE>::parse(&*content).ok().and_then(|header| usize::try_from(header.e_shoff(LE)).ok());
        let headers = pod::bytes_of_slice(&sections);
        content[start.expect("it was parsed")..][..headers.len()].copy_from_slice(headers);
        content
    }
}

fn range(section: &SectionHeader64<LE>) -> Range<usize> {
    let [start, size] = [section.sh_offset, section.sh_size].map(|number| usize::try_from(number.get(LE)).unwrap_or(usize::MAX));
    start..start.saturating_add(size)
}

/// What a section holds; nothing if it does not lie in the file.
fn items<'c, T: Pod>(content: &'c [u8], section: &SectionHeader64<LE>) -> &'c [T] {
    content.get(range(section)).and_then(|bytes| pod::slice_from_all_bytes(bytes).ok()).unwrap_or_default()
}
