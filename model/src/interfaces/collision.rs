//! Reads the *collisions* that hardened programs log: two threads met at a precaution. In a log of version 0.7, they had a data race.
//!
//! ```text
//! atomfix: 4711: collision lock3 version=1 region=9f3c0a1b2c3d4e5f function=0123456789abcdef node=12 access=write (shelf.top)
//! ```
//!
//! Other output may lie between such lines, and before and after one. The fields end at the lock's name, so a line that is cut off before
//! that is damaged: its last number may be incomplete. Unknown fields are skipped, and so is the lock's number, which holds for one build.

use std::collections::BTreeMap;

use crate::base::ids::{FunctionKey, NodeId};

/// The latest version that can be read.
pub const VERSION: u32 = 1;

/// What every line of the lock runtime begins with, before the number of its process.
const START: &str = "atomfix: ";

/// The other party is not known. One of the two writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Collision {
    /// The function that held the lock.
    pub region: FunctionKey,
    /// That of the access: the region's, or one that it calls.
    pub function: FunctionKey,
    /// The access.
    pub node: NodeId,
    /// Whether the lock is by object, and the other thread had not locked the same one. So it does not prevent the race.
    pub is_across_objects: bool,
}

/// What a log says about a collision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The name of the lock, for people.
    pub lock: String,
    /// Whether the access writes.
    pub writes: bool,
    /// Each process logs it once.
    pub lines: usize,
}

/// What hardened programs have written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Log {
    /// Each once.
    pub collisions: BTreeMap<Collision, Entry>,
    /// The lines, from 1, that begin a collision and lack a part of it.
    pub damaged: Vec<usize>,
    /// Whether a hardened program wrote any of it.
    pub is_of_runtime: bool,
}

/// A line that a later release wrote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaterVersion {
    /// From 1.
    pub line: usize,
    /// That of its format.
    pub version: u32,
}

impl Log {
    /// Adds the lines of one collision.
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

/// The collisions in a text.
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
mod tests;
