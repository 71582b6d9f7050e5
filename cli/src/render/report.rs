//! The output of `atomfix report`.

use driver::report::{Options, Reported};
use driver::wording::{counted, pasted};

use super::Detail;
use super::check::{say, show_rest};

/// Locks that a patch leaves out, in the brief form.
const SHOWN: usize = 8;

pub(crate) fn show(options: &Options, reported: &Reported, detail: Detail) {
    let output = options.output.display();
    let Some(patch) = &reported.patch else { return println!("wrote {output}") };
    let empty = if patch.diff.is_empty() { " is empty" } else { "" };
    println!("{output}{empty}: {} of {} written as mutexes", patch.patched, counted(patch.patched + patch.left_out.len(), "lock"));
    patch.left_out.iter().take(detail.room(SHOWN)).for_each(|why| say(&format!("  not patched: {why}\n")));
    show_rest(patch.left_out.len().saturating_sub(detail.room(SHOWN)), "more lock");
    if !patch.diff.is_empty() {
        let is_here = std::env::current_dir().is_ok_and(|here| here == reported.root);
        let folder = if is_here { String::new() } else { format!(" -d {}", pasted(&reported.root)) };
        println!("Next: patch -p1{folder} < {}, rebuild, and run `atomfix check`: a mutex is never revoked", pasted(&options.output));
    }
}
