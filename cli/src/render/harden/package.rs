//! The output of `atomfix export`, and of `atomfix harden --project`.

use std::path::{Path, PathBuf};

use driver::package::{Exported, Installed, InstalledFile};
use driver::wording::{counted, pasted};
use model::plan::Class;
use serde_json::{Value, json};

use crate::render::Detail;
use crate::render::infer::lock_title;
use crate::render::paths::relative;
use crate::render::test::{plain, some_of};

pub(crate) fn show_export(build: &Path, output: &Path, exported: &Exported) {
    println!("{}: {}, in {} KiB", output.display(), counted(exported.processes, "profiled process"), exported.bytes.div_ceil(1024));
    if let Some(first) = exported.absolute.first() {
        let files = counted(exported.absolute.len(), "source file");
        println!("{}", plain(&format!("note: the static functions of {files}, such as {first}, match only a build at the same path")));
        println!("  help: compile with -ffile-prefix-map=\"$PWD\"=. at the top of the sources, and profile again");
    }
    println!("Next: install into a folder DIR, then atomfix harden --project {} --profile {} DIR", pasted(build), pasted(output));
}

pub(crate) fn show_installed(done: &Installed, detail: Detail) {
    for file in &done.files {
        println!("{}", plain(&format!("{}: {}", file.path.display(), outcome(file))));
        if let Some(plan) = &file.plan {
            let precautions = plan.of_class(Class::Precaution).filter(|_| detail == Detail::Full);
            plan.of_class(Class::Repair).chain(precautions).for_each(|lock| println!("  {}", plain(&lock_title(lock))));
        }
        file.lost.iter().for_each(|what| println!("{}", plain(&format!("  changed, and no longer protected: {what}"))));
    }
    let others = [
        ("hardened before", &done.hardened_before),
        ("not hardened, since a static library gets its locks in each program that links it", &done.archives),
        ("not hardened, since it is linked with -static", &done.static_programs),
        ("left alone, since this build has not linked it with `atomfix cc`", &done.foreign),
    ];
    for (why, paths) in others.into_iter().filter(|(_, paths)| !paths.is_empty()) {
        println!("{}", plain(&format!("{why}: {}", some_of(names(paths).iter().map(String::as_str), detail))));
    }
    if let Some(file) = done.files.iter().find_map(|file| file.unstripped.as_ref()) {
        println!("Next: atomfix report {} -o report.html", relative(&pasted(file)));
    }
}

fn outcome(file: &InstalledFile) -> String {
    match &file.plan {
        None => "not hardened, since no profile has any of its code".to_owned(),
        Some(_) if file.unstripped.is_none() => "needs no lock, as far as the profile shows".to_owned(),
        Some(plan) => {
            let [repairs, precautions] =
                [Class::Repair, Class::Precaution].map(|class| counted(plan.of_class(class).count(), &class.to_string()));
            format!("{repairs}, {precautions}")
        }
    }
}

fn names(paths: &[PathBuf]) -> Vec<String> {
    paths.iter().map(|path| path.display().to_string()).collect()
}

pub(crate) fn json(done: &Installed) -> Value {
    let file = |file: &InstalledFile| {
        let count = |class| file.plan.as_ref().map_or(0, |plan| plan.of_class(class).count());
        json!({
            "path": file.path.to_string_lossy(),
            "profiled": file.plan.is_some(),
            "repairs": count(Class::Repair),
            "precautions": count(Class::Precaution),
            "unstripped": file.unstripped.as_ref().map(|path| path.to_string_lossy()),
            "lost": file.lost,
        })
    };
    let files: Value = done.files.iter().map(file).collect();
    json!({ "files": files, "archives": names(&done.archives), "static_programs": names(&done.static_programs),
        "hardened_before": names(&done.hardened_before), "foreign": names(&done.foreign) })
}
