//! Feeds the reader that the variable `READER` names. Checksums are recomputed, or they would keep every change from the code behind them.
#![no_main]

use std::sync::LazyLock;
use std::{env, fs};

use model::ids::fnv1a;
use model::plan::Plan;
use model::wire::{self, Kind};
use object::{Object, ObjectSection};

static READER: LazyLock<String> = LazyLock::new(|| env::var("READER").expect("run.sh sets READER"));
/// A program built with `atomfix cc`.
static PROGRAM: LazyLock<String> = LazyLock::new(|| env::var("PROGRAM").expect("run.sh sets PROGRAM"));

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| match READER.as_str() {
    "link-record" => open_with(".debug.atomfix.link", bytes, b' '),
    "bitcode" => open_with(".debug.atombc", bytes, 0),
    "profile" => drop(profiler::stored::decode(&reframed(bytes)).map(|profile| profiler::stored::encode(&profile))),
    "plan" => drop(toml::from_slice::<Plan>(bytes).map(|plan| plan.predicted_overhead())),
    "schedule" => {
        let body = String::from_utf8_lossy(bytes);
        if let Ok(schedule) = model::schedule::parse(&format!("{body}checksum {:016x}\n", fnv1a(body.as_bytes()))) {
            assert_eq!(model::schedule::parse(&schedule.to_string()).map(|again| again.len()).ok(), Some(schedule.len()));
        }
    }
    "checkpoint" => drop(explorer::parts::file::from_bytes(&reframed(bytes))),
    "property" => {
        let file = properties::File { name: "fuzz.prop".to_owned(), text: String::from_utf8_lossy(bytes).into_owned() };
        drop(properties::compile(&[file], Default::default()));
    }
    "reports" => drop(profiler::reports::reports(&String::from_utf8_lossy(bytes))),
    "collisions" => {
        if let Ok(log) = model::collision::read(&String::from_utf8_lossy(bytes)) {
            let again = model::collision::read(&log.text()).expect("the latest version");
            assert!(again.collisions.keys().eq(log.collisions.keys()));
        }
    }
    other => panic!("there is no reader {other}"),
});

fn reframed(bytes: &[u8]) -> Vec<u8> {
    let Some((header, body)) = bytes.split_first_chunk::<32>() else { return bytes.to_vec() };
    let words = header.as_chunks().0;
    wire::frame(Kind { tag: words[2], version: u32::from_le_bytes(words[3]) }, body)
}

/// Opens a copy of the program in which one section has this content.
fn open_with(section: &str, content: &[u8], padding: u8) {
    let mut program = fs::read(&*PROGRAM).expect("a program");
    let file = object::File::parse(&*program).expect("an ELF file");
    let (start, length) = file.section_by_name(section).and_then(|section| section.file_range()).expect("the section");
    let padded = content.iter().copied().chain(std::iter::repeat(padding));
    program[start as usize..][..length as usize].iter_mut().zip(padded).for_each(|(old, new)| *old = new);
    let copy = format!("{}{section}", *PROGRAM);
    fs::write(&copy, program).expect("a writable folder");
    drop(capture::open(copy.as_ref()));
}
