; Counts accesses that have no hooks. `locals.rs` links this into a module and calls it in their place.
;
; It is assembly so that the count never lies in a register or on the stack, where the gate would take it for progress in a spin loop.

@__atomfix_gate_skipped = external global i64

define void @__atomfix_inline_skip(i64 %accesses) alwaysinline nounwind {
  call void asm sideeffect "addq $1, $0", "=*m,er,*m,~{flags}"(ptr elementtype(i64) @__atomfix_gate_skipped, i64 %accesses, ptr elementtype(i64) @__atomfix_gate_skipped) #0
  ret void
}

attributes #0 = { nounwind willreturn memory(argmem: readwrite) "call-inline-cost"="0" }
