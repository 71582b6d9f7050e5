//! The text of LLVM 23 means the same to LLVM 22.

use super::*;

#[test]
fn a_constant_keeps_its_bits() {
    for (name, width, constant, bits) in [
        ("float", 32, "1.000000e-01", u128::from(0.1f32.to_bits())),
        ("double", 64, "1.000000e-01", 0.1f64.to_bits().into()),
        ("float", 32, "1.401300e-45", 1),
        ("float", 32, "-0.000000e+00", 0x8000_0000),
        ("float", 32, "f0x7F7FFFFF", f32::MAX.to_bits().into()),
        ("float", 32, "-snan(0x123)", 0xff80_0123),
        ("float", 32, "+nan(0x5)", 0x7fc0_0005),
        ("half", 16, "+qnan", 0x7e00),
        ("double", 64, "-inf", f64::NEG_INFINITY.to_bits().into()),
        ("fp128", 128, "1.000000e+00", 0x3fff << 112),
    ] {
        let module = |constant: &str| format!("@x = global <2 x {name}> splat ({name} {constant}), align 32\n");
        let respelled = respell(&module(constant));
        assert_eq!(respelled, module(&format!("bitcast (i{width} {bits} to {name})")));
        assemble(&respelled).expect("LLVM 22 reads it");
    }
}

#[test]
fn strings_names_and_integers_stay_as_they_are() {
    for line in [r#"@s = constant [18 x i8] c"a float 1.0e+00 is", align 1"#, "  %float = call float @f(float %double.1, i32 -1, i64 10)"] {
        assert_eq!(respell(line), line);
    }
}

#[test]
fn a_constant_has_the_type_that_was_named_last() {
    let respelled = respell("  %x = call double @f(float 2.000000e+00)\n");
    assert_eq!(respelled, format!("  %x = call double @f(float bitcast (i32 {} to float))\n", 2f32.to_bits()));
}

#[test]
fn assembly_and_memory_effects_get_their_old_spelling() {
    let newer =
        "module asm(target_cpu: \"x86-64\")\n    \"nop\"\n    \"ret\"\nattributes #0 = { memory(readwrite, target_mem: read) uwtable }\n";
    assert_eq!(respell(newer), "module asm \"nop\"\nmodule asm \"ret\"\nattributes #0 = { memory(readwrite) uwtable }\n");
}

#[test]
fn a_call_loses_its_history_and_nothing_else() {
    assert_eq!(respell("  call void @f(), !dbg !3, !inline_history !41, !noalias !5\n"), "  call void @f(), !dbg !3, !noalias !5\n");
}
