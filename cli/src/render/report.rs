//! The output of `atomfix report`, and of `atomfix fix --patch`.

use std::path::Path;

use driver::report::{Options, Reported};
use driver::wording::{counted, pasted};

use super::Detail;
use super::check::{say, show_rest};

/// Lines of a patch in the brief form.
const SHOWN: usize = 60;

pub(crate) fn show(options: &Options, reported: &Reported, detail: Detail) {
    match &reported.patch {
        Some(_) => show_patch(&options.output, reported, detail),
        None => println!("wrote {}", options.output.display()),
    }
}

pub(crate) fn show_patch(output: &Path, reported: &Reported, detail: Detail) {
    let Some(patch) = &reported.patch else { return };
    let (name, bugs) = (output.display(), patch.patched + patch.left_out.len());
    let printable = |line: &str| line.replace(|c: char| c.is_control() && c != '\t', "");
    patch.diff.lines().take(detail.room(SHOWN)).for_each(|line| println!("{}", printable(line)));
    show_rest(patch.diff.lines().count().saturating_sub(detail.room(SHOWN)), "more line");
    match (bugs, patch.patched) {
        (0, _) => println!("{}: exploration finds no failure to patch; `atomfix check --races` looks for data races", unwritten(output)),
        (_, 0) => println!("{}: no patch was verified", unwritten(output)),
        (_, patched) => println!("\n{name}: verified patches for {patched} of {}", counted(bugs, "bug")),
    }
    patch.left_out.iter().for_each(|why| say(&format!("  not patched: {why}\n")));
    if patch.patched > 0 {
        let is_here = std::env::current_dir().is_ok_and(|here| here == reported.root);
        let folder = if is_here { String::new() } else { format!(" -d {}", pasted(&reported.root)) };
        println!("Next: review it, then patch -p1{folder} < {}", pasted(output));
    }
}

/// What has become of a file for which there was no patch.
pub(crate) fn unwritten(output: &Path) -> String {
    format!("{} is {}", output.display(), if output.metadata().is_ok_and(|file| file.len() > 0) { "unchanged" } else { "empty" })
}
