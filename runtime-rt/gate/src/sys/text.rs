//! Finds the address ranges of the program's own code, and of the libraries whose synchronization is modeled: the C and C++ libraries.

use core::ffi::{CStr, c_int, c_void};
use core::ptr::{null, null_mut};
use core::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

use super::given;

/// Whether code was mapped since the last [`look`], and whether that has found any that [`is_foreign`].
static IS_STALE: AtomicBool = AtomicBool::new(false);
static HAS_FOREIGN: AtomicBool = AtomicBool::new(false);

/// The first is the program itself, and empty for a prebuilt host. Empty ones begin and end at 0.
static KNOWN: [Code; 16] = [const { Code { begin: AtomicU64::new(0), end: AtomicU64::new(0) } }; 16];

/// The code of the program's instrumented libraries.
static OWN: [Code; 64] = [const { Code { begin: AtomicU64::new(0), end: AtomicU64::new(0) } }; 64];

/// Memory that never changes, of all objects: their code, and what they are only to read.
static CONSTANT: [Code; 256] = [const { Code { begin: AtomicU64::new(0), end: AtomicU64::new(0) } }; 256];

/// The C library's zero-initialized data.
static LIBC_BSS: Code = Code { begin: AtomicU64::new(0), end: AtomicU64::new(0) };

struct Code {
    begin: AtomicU64,
    end: AtomicU64,
}

impl Code {
    /// Makes it a segment of an object, from this offset on.
    fn set(&self, object: &libc::dl_phdr_info, segment: &libc::Elf64_Phdr, offset: u64) {
        let begin = object.dlpi_addr.wrapping_add(segment.p_vaddr);
        self.begin.store(begin + offset, Relaxed);
        self.end.store(begin.saturating_add(segment.p_memsz), Relaxed);
    }

    fn contains(&self, address: u64) -> bool {
        (self.begin.load(Relaxed)..self.end.load(Relaxed)).contains(&address)
    }
}

/// Libraries that synchronize only by what is interposed, or for words that the program's own code looks at.
const LIBRARIES: [&[u8]; 11] = [
    b"libc.so",
    b"libm.so",
    b"libpthread.so",
    b"librt.so",
    b"libdl.so",
    b"libresolv.so",
    b"libstdc++.so",
    b"libc++.so",
    b"libc++abi.so",
    b"libgcc_s.so",
    b"ld-linux",
];

/// The program has mapped code.
pub(crate) fn note_mapping() {
    IS_STALE.store(true, Relaxed);
}

#[inline]
pub(crate) fn is_stale() -> bool {
    IS_STALE.load(Relaxed)
}

pub(crate) fn has_foreign() -> bool {
    HAS_FOREIGN.load(Relaxed)
}

/// Whether the gate was preloaded into a prebuilt program.
pub(crate) fn is_hosted() -> bool {
    KNOWN[0].end.load(Relaxed) == 0
}

/// Whether a host has loaded an instrumented library besides the gate.
pub(crate) fn has_guest() -> bool {
    OWN[1].end.load(Relaxed) != 0
}

/// Whether an object is a library's file, and neither instrumented nor known.
pub(crate) fn is_prebuilt_library(object: &libc::dl_phdr_info) -> bool {
    path(object).contains(&b'/') && !is_known(file_name(object)) && !is_instrumented(object)
}

fn is_instrumented(object: &libc::dl_phdr_info) -> bool {
    path(object).rsplit(|&byte| byte == b'/').nth(1).is_some_and(|folder| folder.ends_with(model::abi::LIBRARY_FOLDER.as_bytes()))
}

/// Looks where code is.
pub(crate) fn look() {
    IS_STALE.store(false, Relaxed);
    CONSTANT.iter().for_each(|constant| constant.end.store(0, Relaxed));
    let (mut at, mut constants) = (0, 0);
    each_object(&mut |object| look_at(object, &mut at, &mut constants));
    if OWN[0].contains(look as *const () as u64) {
        KNOWN[0].end.store(0, Relaxed);
        HAS_FOREIGN.store(true, Relaxed);
    }
}

/// Shows each loaded object to `look`. The first is the program itself.
pub(crate) fn each_object(mut look: &mut dyn FnMut(&libc::dl_phdr_info)) {
    unsafe extern "C" fn show(object: *mut libc::dl_phdr_info, _: usize, look: *mut c_void) -> c_int {
        // SAFETY: `each_object` passes its closure, and does not use it meanwhile.
        let look = unsafe { &mut *look.cast::<&mut dyn FnMut(&libc::dl_phdr_info)>() };
        // SAFETY: the dynamic linker passes a valid object.
        look(unsafe { &*object });
        0
    }
    // SAFETY: the callback keeps to its type.
    unsafe { libc::dl_iterate_phdr(Some(show), (&raw mut look).cast()) };
}

pub(crate) fn headers(object: &libc::dl_phdr_info) -> &[libc::Elf64_Phdr] {
    // SAFETY: the dynamic linker says how many headers there are.
    unsafe { core::slice::from_raw_parts(object.dlpi_phdr, usize::from(object.dlpi_phnum)) }
}

fn look_at(object: &libc::dl_phdr_info, at: &mut usize, constants: &mut usize) {
    let headers = headers(object);
    for header in headers.iter().filter(|header| header.p_type == libc::PT_LOAD && header.p_flags & libc::PF_W == 0) {
        if let Some(constant) = CONSTANT.get(*constants) {
            constant.set(object, header, 0);
            *constants += 1;
        }
    }
    let name = file_name(object);
    let is_own = is_instrumented(object);
    HAS_FOREIGN.fetch_or(is_prebuilt_library(object), Relaxed);
    if *at > 0 && !is_known(name) && !is_own {
        return;
    }
    let data = headers.iter().rfind(|header| header.p_type == libc::PT_LOAD && header.p_memsz > header.p_filesz);
    if let Some(data) = data.filter(|_| name.starts_with(b"libc.so")) {
        LIBC_BSS.set(object, data, data.p_filesz);
    }
    let code = headers.iter().find(|header| header.p_type == libc::PT_LOAD && header.p_flags & libc::PF_X != 0);
    let is_same = |own: &Code| code.is_some_and(|code| own.contains(object.dlpi_addr.wrapping_add(code.p_vaddr)));
    let vacant = if is_own { OWN.iter().find(|own| own.end.load(Relaxed) == 0 || is_same(own)) } else { KNOWN.get(*at) };
    if let (Some(known), Some(code)) = (vacant, code) {
        known.set(object, code, 0);
        *at += usize::from(!is_own);
    }
}

/// Empty for the program itself.
pub(crate) fn path(object: &libc::dl_phdr_info) -> &[u8] {
    given::text(object.dlpi_name).unwrap_or_default().to_bytes()
}

fn file_name(object: &libc::dl_phdr_info) -> &[u8] {
    let path = path(object);
    path.rsplit(|&byte| byte == b'/').next().unwrap_or(path)
}

/// The addresses of the C library's zero-initialized data; empty if it was not found.
pub(crate) fn libc_bss() -> core::ops::Range<u64> {
    LIBC_BSS.begin.load(Relaxed)..LIBC_BSS.end.load(Relaxed)
}

/// Whether a library's file has the name of one of those.
pub(crate) fn is_known(name: &[u8]) -> bool {
    LIBRARIES.iter().any(|library| name.starts_with(library))
}

/// Addresses among which all of the program's code lies.
pub(crate) fn code_span() -> core::ops::Range<u64> {
    let all = || OWN.iter().take_while(|own| own.end.load(Relaxed) != 0).chain(&KNOWN[..1]);
    all().map(|code| code.begin.load(Relaxed)).min().unwrap_or(0)..all().map(|code| code.end.load(Relaxed)).max().unwrap_or(0)
}

/// Whether this is an address of the program's code.
#[inline]
pub(crate) fn is_code(word: u64) -> bool {
    KNOWN[0].contains(word) || OWN.iter().take_while(|own| own.end.load(Relaxed) != 0).any(|own| own.contains(word))
}

/// Whether what is there never changes, or is no memory at all: small numbers are handed on as pointers.
pub(crate) fn is_constant(address: u64) -> bool {
    const FIRST: u64 = 1 << 16;
    address < FIRST || CONSTANT.iter().take_while(|object| object.end.load(Relaxed) != 0).any(|object| object.contains(address))
}

/// Where a stub of the linker's leads that jumps to what a table says; any other address itself.
pub(crate) fn behind_stub(address: u64) -> u64 {
    const LANDING: [u8; 4] = [0xf3, 0x0f, 0x1e, 0xfa];
    const BOUNDED: u8 = 0xf2;
    let slot = |at: usize| {
        let code = [super::guarded::word(at)?.to_le_bytes(), super::guarded::word(at + 8)?.to_le_bytes()].concat();
        let landing = if code.starts_with(&LANDING) { LANDING.len() } else { 0 };
        let begin = landing + usize::from(code[landing] == BOUNDED);
        let &[0xff, 0x25, a, b, c, d] = &code[begin..begin + 6] else { return None };
        let distance = isize::try_from(i32::from_le_bytes([a, b, c, d])).ok()?;
        super::guarded::word(at.wrapping_add(begin + 6).wrapping_add_signed(distance))
    };
    let at = usize::try_from(address).ok().filter(|_| is_code(address));
    at.and_then(slot).unwrap_or(address)
}

/// The function at an address: its name, if its library shows it, and the library's file.
pub(crate) fn symbol<'a>(address: u64) -> (Option<&'a str>, Option<&'a str>) {
    let mut found = libc::Dl_info { dli_fname: null(), dli_fbase: null_mut(), dli_sname: null(), dli_saddr: null_mut() };
    // SAFETY: looks an address up, whatever it is.
    if unsafe { libc::dladdr(given::place(address), &raw mut found) } == 0 {
        return (None, None);
    }
    let text = |text| given::text(text)?.to_str().ok();
    let name = text(found.dli_sname).filter(|_| found.dli_saddr.addr() as u64 == address);
    (name, text(found.dli_fname).and_then(|path| path.rsplit('/').next()))
}

/// Where the object or function of this name is, if any library has it.
pub(crate) fn address(name: &CStr) -> Option<u64> {
    // SAFETY: looks a name up.
    let found = unsafe { libc::dlsym(libc::RTLD_DEFAULT, name.as_ptr()) };
    (!found.is_null()).then(|| found.expose_provenance() as u64)
}

/// Whether code there is a library's that may have threads meet in ways of its own.
pub(crate) fn is_foreign(address: u64) -> bool {
    !is_code(address) && !KNOWN.iter().any(|code| code.contains(address))
}
