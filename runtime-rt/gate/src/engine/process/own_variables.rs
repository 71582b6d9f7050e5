//! Where the program's own variables begin and end, as the symbol table of its file says it (System V ABI, 4.19).
//!
//! It is read when it is first asked for. Not handled: files that were stripped.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::cell::RefCell;
use core::ffi::CStr;

use object::elf::{ET_EXEC, FileHeader64, SHT_SYMTAB, STT_OBJECT, SectionHeader64, Sym64};
use object::{LittleEndian as LE, Pod, pod};

use crate::sys::{call, given, text};

/// What is known of them.
#[derive(Default)]
pub(crate) struct OwnVariables {
    program: RefCell<Option<Vec<Extent>>>,
    /// By the address at which each is loaded.
    libraries: RefCell<BTreeMap<u64, Vec<Extent>>>,
}

/// The first byte of a variable, and one behind its last.
type Extent = (u64, u64);

impl OwnVariables {
    /// In the engine: how many bytes there are from here to the end of the variable.
    pub(crate) fn rest_of(&self, address: u64) -> Option<u32> {
        find(self.program.borrow_mut().get_or_insert_with(|| look().unwrap_or_default()), address)
    }

    /// The same for the variables of shared libraries too.
    pub(crate) fn rest_in_any_file(&self, address: u64) -> Option<u32> {
        let mut found = self.rest_of(address);
        text::each_object(&mut |object| {
            let (base, has_it) =
                (object.dlpi_addr, |own: &libc::Elf64_Phdr| address.wrapping_sub(object.dlpi_addr + own.p_vaddr) < own.p_memsz);
            if found.is_none() && text::headers(object).iter().any(has_it) {
                let read = || given::text(object.dlpi_name).and_then(|path| extents(path, |_| base)).unwrap_or_default();
                found = find(self.libraries.borrow_mut().entry(base).or_insert_with(read), address);
            }
        });
        found
    }

    /// Whether nobody is at work on it.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.program.try_borrow_mut().is_ok() && self.libraries.try_borrow_mut().is_ok()
    }
}

fn find(variables: &[Extent], address: u64) -> Option<u32> {
    let behind = variables.partition_point(|(begin, _)| *begin <= address);
    let (_, end) = *variables.get(behind.checked_sub(1)?)?;
    (address < end).then(|| u32::try_from(end - address).unwrap_or(u32::MAX))
}

/// Those of the program.
fn look() -> Option<Vec<Extent>> {
    // SAFETY: asks for what the kernel told the process.
    extents(c"/proc/self/exe", |header| unsafe { libc::getauxval(libc::AT_PHDR) }.wrapping_sub(header.e_phoff.get(LE)))
}

/// Those of a file that is loaded at this `base`, in ascending order.
fn extents(path: &CStr, base: impl FnOnce(&FileHeader64<LE>) -> u64) -> Option<Vec<Extent>> {
    let file = call::open(path).ok()?;
    let found = read(file);
    call::close(file);
    let (header, symbols) = found?;
    let bias = if header.e_type.get(LE) == ET_EXEC { 0 } else { base(&header) };
    let extent = |symbol: &Sym64<LE>| {
        let (begin, length) = (bias.wrapping_add(symbol.st_value.get(LE)), symbol.st_size.get(LE));
        (symbol.st_type() == STT_OBJECT && length > 0).then(|| (begin, begin.saturating_add(length)))
    };
    let mut all: Vec<Extent> = symbols.iter().filter_map(extent).collect();
    all.sort_unstable();
    Some(all)
}

/// The file's header and its table of symbols.
fn read(file: i32) -> Option<(FileHeader64<LE>, Vec<Sym64<LE>>)> {
    let header: FileHeader64<LE> = entries(file, 0, 1)?.pop()?;
    let sections: Vec<SectionHeader64<LE>> = entries(file, header.e_shoff.get(LE), header.e_shnum.get(LE).into())?;
    let table = sections.iter().find(|section| section.sh_type.get(LE) == SHT_SYMTAB)?;
    let count = usize::try_from(table.sh_size.get(LE)).ok()? / size_of::<Sym64<LE>>();
    Some((header, entries(file, table.sh_offset.get(LE), count)?))
}

/// Reads a table from a file.
fn entries<T: Pod>(file: i32, offset: u64, count: usize) -> Option<Vec<T>> {
    const MOST_BYTES: usize = 1 << 28;
    let mut bytes = alloc::vec![0; count.min(MOST_BYTES / size_of::<T>()) * size_of::<T>()];
    let mut done = 0;
    while done < bytes.len() {
        match call::read_at(file, &mut bytes[done..], usize::try_from(offset).ok()? + done) {
            Ok(more @ 1..) => done += more,
            _ => return None,
        }
    }
    pod::slice_from_all_bytes(&bytes).ok().map(<[T]>::to_vec)
}

#[cfg(test)]
mod tests {
    use super::*;

    static OWN: [u64; 33] = [7; 33];

    #[test]
    fn variables_of_this_program_are_found() {
        let variables = look().expect("a symbol table");
        let address = OWN.as_ptr().expose_provenance() as u64;
        assert_eq!((find(&variables, address), find(&variables, address + 260), find(&variables, 0)), (Some(264), Some(4), None));
    }
}
