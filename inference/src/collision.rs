//! Reads the *collisions* that hardened programs log: data races that a thread saw while it held a precaution.
//!
//! ```text
//! atomfix: 4711: collision lock3 version=1 region=9f3c0a1b2c3d4e5f function=0123456789abcdef node=12 access=write (shelf.top)
//! ```
//!
//! Other output may lie between such lines, and before and after one. The fields end at the lock's name, so a line that is cut off before
//! that is damaged: its last number may be incomplete. Unknown fields are skipped, and so is the lock's number, which holds for one build.

use std::collections::BTreeMap;

use model::ids::{FunctionKey, NodeId};

/// The latest version that can be read.
pub const VERSION: u32 = 1;

/// What every line of the lock runtime begins with, before the number of its process.
const START: &str = "atomfix: ";

/// The other party is not known, except that it writes the memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Collision {
    /// The function that held the lock.
    pub region: FunctionKey,
    /// That of the plain access that another thread raced with: the region's, or one that it calls.
    pub function: FunctionKey,
    pub node: NodeId,
    /// Whether the lock is by object, and the other thread had not locked the same one. So it does not prevent the race.
    pub is_across_objects: bool,
}

/// What a log says about a collision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The name of the lock, for people.
    pub lock: String,
    pub writes: bool,
    /// Each process logs it once.
    pub lines: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Log {
    pub collisions: BTreeMap<Collision, Entry>,
    /// The lines, from 1, that begin a collision and lack a part of it.
    pub damaged: Vec<usize>,
    /// Whether a hardened program wrote any of it.
    pub is_of_runtime: bool,
}

/// A line that a later release wrote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaterVersion {
    pub line: usize,
    pub version: u32,
}

impl Log {
    pub fn add(&mut self, collision: Collision, entry: Entry) {
        self.collisions.entry(collision).and_modify(|known| known.lines += entry.lines).or_insert(entry);
    }

    /// Each collision once, in the latest version.
    #[must_use]
    pub fn text(&self) -> String {
        let line = |(Collision { region, function, node, is_across_objects }, Entry { lock, writes, .. }): (&Collision, &Entry)| {
            let place = format!("region={:016x} function={:016x} node={}", region.0, function.0, node.0);
            let (access, objects) = (if *writes { "write" } else { "read" }, if *is_across_objects { " objects=separate" } else { "" });
            format!("{START}0: collision version={VERSION} {place} access={access}{objects} ({lock})\n")
        };
        self.collisions.iter().map(line).collect()
    }
}

pub fn read(text: &str) -> Result<Log, LaterVersion> {
    let mut log = Log::default();
    for (line, text) in (1..).zip(text.lines()).filter(|(_, text)| text.contains(START.trim_end())) {
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        // After a line that is cut off, the next one begins in the middle.
        for message in text.split(START).skip(1).filter_map(after_process) {
            log.is_of_runtime = true;
            let (kind, rest) = message.split_once(' ').unwrap_or((message, ""));
            if kind != "collision" {
                continue;
            }
            let (fields, name) = rest.split_once('(').map_or((rest, None), |(fields, name)| (fields, Some(name)));
            let fields = BTreeMap::from_iter(fields.split(' ').filter_map(|field| field.split_once('=')));
            match (fields.get("version").and_then(|version| version.parse().ok()), name.and_then(|name| collision(&fields, name))) {
                (Some(version), _) if version > VERSION => return Err(LaterVersion { line, version }),
                (Some(VERSION), Some((collision, entry))) => log.add(collision, entry),
                _ => log.damaged.push(line),
            }
        }
    }
    Ok(log)
}

fn after_process(text: &str) -> Option<&str> {
    text.split_once(": ").filter(|(process, _)| process.parse::<u32>().is_ok()).map(|(_, message)| message)
}

fn collision(fields: &BTreeMap<&str, &str>, name: &str) -> Option<(Collision, Entry)> {
    let key = |field: &str| format!("f{}", fields.get(field)?).parse().ok();
    let (node, is_across_objects) = (NodeId(fields.get("node")?.parse().ok()?), fields.get("objects") == Some(&"separate"));
    let collision = Collision { region: key("region")?, function: key("function")?, node, is_across_objects };
    let writes = ["read", "write"].iter().position(|access| fields.get("access") == Some(access))? == 1;
    let mut depth = 1;
    let is_inside = |letter: &char| {
        depth += i64::from(*letter == '(') - i64::from(*letter == ')');
        depth > 0
    };
    let lock: String = name.chars().take_while(is_inside).filter(|letter| !letter.is_control()).collect();
    Some((collision, Entry { lock: lock.trim().to_owned(), writes, lines: 1 }))
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOLDEN: &str = include_str!("../tests/golden/collisions-1.log");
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
}
