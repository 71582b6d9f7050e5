//! Tests of what inline assembly is taken for.

use super::*;

#[test]
fn instructions_tell_what_assembly_is_for() {
    for (text, expected) in [
        ("", Purpose::Plain),
        ("pause", Purpose::Plain),
        ("mfence", Purpose::Plain),
        ("movl $1, $0 # unlocked", Purpose::Plain),
        ("lock; xaddl $0, $1", Purpose::Synchronizes),
        ("LOCK CMPXCHGQ $2, $1\n\tsete $0", Purpose::Synchronizes),
        ("xchgb $0, $1", Purpose::Synchronizes),
        ("lock; addl $$0,0(%rsp)", Purpose::Plain),
        ("lock\n\torl $$0, (%rsp)", Purpose::Plain),
        ("lock; addl $0,0(%rsp)", Purpose::Synchronizes),
        ("lock; addl $$0,0(%rsp); xchgb $0, $1", Purpose::Synchronizes),
        ("lock addl $$1, counter(%rip)", Purpose::Synchronizes),
        ("rep movsb", Purpose::Touches),
        ("cld\n\trep\n\tstosq", Purpose::Touches),
        ("movsb", Purpose::Touches),
        ("movsd $1, $0", Purpose::Plain),
        ("movslq $1, $0", Purpose::Plain),
        ("movl 8($1), $0", Purpose::Touches),
        ("movq (%rax), $0", Purpose::Touches),
        ("movq 8(%rsp), $0", Purpose::Plain),
        ("prefetcht0 ($0)", Purpose::Plain),
        ("leaq ($0,$1), $2", Purpose::Plain),
        ("lock; incl ($0)", Purpose::Synchronizes),
        ("rdrandq $0", Purpose::DrawsNumbers),
    ] {
        assert_eq!(purpose_of(text), expected, "{text}");
    }
}
