//! Sanitizer runtimes that cannot share a process with ours, since both replace the allocator, threads, stack frames or start-up code.

use capture::Capture;

use super::runtime::Runtime::{self, Gate, Record};
use crate::base::error::Failure;

/// The stem of clang's library, the value of `-fsanitize`, the sanitizer's name, and the runtimes that it breaks.
const CONFLICTS: [(&str, &str, &str, &[Runtime]); 6] = [
    ("asan", "address", "AddressSanitizer", &[Record, Gate]),
    ("hwasan", "hwaddress", "HWAddressSanitizer", &[Record, Gate]),
    ("tsan", "thread", "ThreadSanitizer", &[Record, Gate]),
    ("msan", "memory", "MemorySanitizer", &[Record, Gate]),
    ("lsan", "leak", "LeakSanitizer", &[Gate]),
    ("ubsan_standalone", "undefined", "UndefinedBehaviorSanitizer", &[Record]),
];

/// Refuses a program that was linked with a sanitizer that breaks `runtime`.
pub(super) fn refuse_conflict(capture: &Capture, runtime: Runtime) -> Result<(), Failure> {
    for (stem, flag, name, breaks) in CONFLICTS {
        let library = format!("libclang_rt.{stem}");
        if breaks.contains(&runtime) && capture.record.arguments.iter().any(|argument| argument.contains(&library)) {
            let done = if runtime == Gate { "explored" } else { "profiled" };
            let what = format!("a program built with {name} cannot be {done}: the two runtimes conflict");
            return Err(Failure::usage(what, format!("build it without -fsanitize={flag}")));
        }
    }
    Ok(())
}
