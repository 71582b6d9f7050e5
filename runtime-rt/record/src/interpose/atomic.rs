//! Recognizes a prebuilt function that wraps an atomic instruction on its first argument, as `apr_atomic_casptr` and `g_atomic_int_add` do.
//!
//! Only the first bytes of its machine code are searched, without decoding them. A false match can only add order at one address.
//! Not handled: wrappers that were compiled without optimization, and calls from an executable that is not position-independent.

use crate::memory::shadow::Address;
use crate::sys;

/// Functions are aligned to so many bytes, so the next one is not searched.
const ALIGNMENT: usize = 16;
const LOCK: u8 = 0xf0;
const XCHG: u8 = 0x87;

pub(super) fn is_wrapper(function: Address) -> bool {
    has_atomic(&sys::peek(function.0, ALIGNMENT - function.0 % ALIGNMENT).to_le_bytes())
}

fn has_atomic(code: &[u8]) -> bool {
    let is_first_argument = |modrm: u8| modrm & 0xc7 == 7;
    (0..code.len()).any(|start| {
        let locked = match code[start..] {
            [XCHG, modrm, ..] => return is_first_argument(modrm),
            [LOCK, 0x40..=0x4f, ref rest @ ..] | [LOCK, ref rest @ ..] => rest,
            _ => return false,
        };
        // `cmpxchg` and `xadd`; then `add`, `or`, `and`, `sub` and `xor` of a register or a constant, and `inc` or `dec`.
        matches!(*locked, [0x0f, 0xb1 | 0xc1, modrm, ..] | [0x01 | 0x09 | 0x21 | 0x29 | 0x31 | 0x81 | 0x83 | 0xff, modrm, ..] if is_first_argument(modrm))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_locked_update_of_the_first_argument_counts() {
        // `lock cmpxchg [rdi], rsi`, `lock xadd [rdi], eax`, `lock add dword [rdi], 1` and `xchg [rdi], esi`.
        let atomic: [&[u8]; 4] =
            [b"\x48\x89\xd0\xf0\x48\x0f\xb1\x37\xc3", b"\x89\xf0\xf0\x0f\xc1\x07\xc3", b"\xf0\x83\x07\x01\xc3", b"\x87\x37\xc3"];
        // `add dword [rdi], 1`; `mov eax, esi` before a store; and `lock add dword [rsi], 1`.
        let other: [&[u8]; 3] = [b"\x83\x07\x01\xc3", b"\x89\xf0\x89\x07\xc3", b"\xf0\x83\x06\x01\xc3"];
        assert_eq!((atomic.map(has_atomic), other.map(has_atomic)), ([true; 4], [false; 3]));
    }
}
