//! Builds the C++ shims and the plugin's registration (`src/llvm/*.cpp`) against the LLVM that inkwell links.

use std::path::PathBuf;
use std::process::Command;

fn main() {
    let sources = ["copies", "fields", "linking", "loops", "overlap", "shim", "plugin"].map(|name| format!("src/llvm/{name}.cpp"));
    sources.iter().for_each(|source| println!("cargo:rerun-if-changed={source}"));
    // As one file, since reading LLVM's headers takes most of the time.
    let whole = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets OUT_DIR")).join("whole.cpp");
    std::fs::write(&whole, sources.map(|source| format!("#include \"{source}\"\n")).concat()).expect("OUT_DIR can be written");
    println!("cargo:rerun-if-env-changed=LLVM_SYS_221_PREFIX");
    let prefix = std::env::var_os("LLVM_SYS_221_PREFIX").map_or_else(|| PathBuf::from("/usr/lib/llvm-22"), PathBuf::from);
    let config = prefix.join("bin/llvm-config");
    let output = Command::new(&config).arg("--includedir").output();
    let include = match output {
        Ok(output) if output.status.success() => String::from_utf8_lossy(&output.stdout).trim().to_owned(),
        _ => panic!("{} does not run: install llvm-22-dev, or set LLVM_SYS_221_PREFIX", config.display()),
    };
    cc::Build::new()
        .cpp(true)
        .std("c++17")
        .file(whole)
        .include(".")
        .flag(format!("-isystem{include}"))
        .flag("-fno-exceptions")
        .flag("-fno-rtti")
        .define("_GNU_SOURCE", None)
        .define("__STDC_CONSTANT_MACROS", None)
        .define("__STDC_FORMAT_MACROS", None)
        .define("__STDC_LIMIT_MACROS", None)
        .opt_level(1)
        .compile("atomfix_llvm_shim");
}
