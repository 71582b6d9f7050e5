//! Tests of `collision`.

use super::*;

const GOLDEN: &str = include_str!("../../../tests/golden/collisions-1.log");
const LINE: &str =
    "atomfix: 7: collision lock3 version=1 region=9f3c0a1b2c3d4e5f function=0123456789abcdef node=12 access=write (shelf.top)";

#[test]
fn version_1_is_read() {
    let entry = |(region, function, node), lock: &str, writes, lines| {
        let collision =
            Collision { region: FunctionKey(region), function: FunctionKey(function), node: NodeId(node), is_across_objects: false };
        (collision, Entry { lock: lock.to_owned(), writes, lines })
    };
    let collisions = BTreeMap::from([
        entry((0x9f3c_0a1b_2c3d_4e5f, 0x0123_4567_89ab_cdef, 12), "shelf.top", true, 2),
        entry((0xaa, 0xaa, 0), "what a.c:3 (f) uses", false, 1),
    ]);
    assert_eq!(read(GOLDEN), Ok(Log { collisions, damaged: Vec::new(), is_of_runtime: true }));
}

#[test]
fn what_is_written_is_read_back() {
    let log = read(&format!("{LINE}\n{}", LINE.replace(" (", " objects=separate ("))).expect("version 1");
    assert_eq!(Vec::from_iter(log.collisions.keys().map(|one| one.is_across_objects)), [false, true]);
    assert_eq!(read(&log.text()), Ok(log));
}

#[test]
fn prefixes_line_ends_and_unknown_fields_change_nothing() {
    for variant in [
        format!("Jan 04 10:00:00 host atomfix: {LINE}\r\n"),
        format!("{{\"MESSAGE\":\"{LINE}\",\"_COMM\":\"(app)\"}}"),
        format!("\x1b[31m{LINE}\x1b[0m"),
        LINE.replace(' ', "\u{a0} "),
        LINE.replace("node=", "thread=3 node="),
    ] {
        assert_eq!(read(&variant), read(LINE), "{variant}");
    }
}

#[test]
fn a_line_that_is_cut_off_is_counted_and_spoils_no_other() {
    let name = LINE.find('(').expect("a name");
    for end in LINE.find(" lock3").expect("a lock")..=name {
        for between in ["\n", ""] {
            let log = read(&format!("{}{between}{LINE}", &LINE[..end]));
            assert_eq!(log, read(LINE).map(|whole| Log { damaged: vec![1], ..whole }), "{}", &LINE[..end]);
        }
    }
    assert_eq!(read(&LINE[..name + 3]).map(|log| log.collisions.len()), Ok(1));
}

#[test]
fn a_later_version_is_an_error_whatever_its_fields() {
    assert_eq!(read(&format!("{LINE}\natomfix: 7: collision version=2 site=1")), Err(LaterVersion { line: 2, version: 2 }));
}
