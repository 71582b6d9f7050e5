//! What hardened code runs before it calls a hook. The archives' build takes the `ways` from the compiler as LLVM IR, and the passes inline
//! them. So they are the hooks' own short ways (`protocol::short`), with the layout of the very runtime that is linked.
//!
//! They may name statics and functions of this crate, but no constant data. A closure may stay a call, since the crate is optimized for size.

mod memo;
mod ways;
