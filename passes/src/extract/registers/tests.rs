//! Tests of registers.

use super::*;

fn check(statements: &[(&str, &str)], expected: bool) {
    let all = statements.iter().map(|(text, constraints)| Statement { text: (*text).into(), constraints: (*constraints).into() });
    assert_eq!(keeps_values(all), expected, "{statements:?}");
}

#[test]
fn registers_that_are_named_and_not_declared_keep_values() {
    check(&[("movdqa $0,%xmm0", "*m,~{dirflag},~{fpsr},~{flags}")], true);
    check(&[("mov %r12d, $0", "=r")], true);
    check(&[("mov rcx, rax", "={ax}")], true);
}

#[test]
fn declared_registers_do_not() {
    check(&[("cpuid", "={ax},={bx},={cx},={dx},0"), ("lock; cmpxchgq $2,$1", "={ax},=*m,q,*m,0,~{memory}")], false);
    check(&[("shl %cl, $0", "=r,{cx},0"), ("movl %eax, $0", "=m,~{rax}"), ("movl %eax, $0", "=m,~{rax}")], false);
    check(&[("movdqu $0, %ymm3; movdqu %xmm3, $1", "*m,=*m,~{xmm3}")], false);
    check(&[("movq %rsp, $0", "=r"), ("movq %fs:0, $0", "=r"), ("pause", "~{memory}"), ("", "")], false);
}

#[test]
fn vector_registers_that_several_statements_clobber_may() {
    check(&[("movdqa $0,%xmm1", "*m,~{xmm1}"), ("movdqa %xmm1,$0", "=*m,~{xmm1}")], true);
    check(&[("movdqa $0,%xmm1", "*m,~{xmm1}"), ("movdqa %xmm2,$0", "=*m,~{xmm2}")], false);
}
