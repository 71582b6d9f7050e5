//! The records and globals of a whole program, from its debug information. A unit often uses a type that only another unit describes.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::names::plain;
use crate::llvm::{Module, Type, Value};

/// Identifies a record in all units.
type Key = String;

#[derive(Default)]
pub(crate) struct Layouts {
    records: BTreeMap<Key, Record>,
    /// The instances of a template share a name.
    named: BTreeMap<String, BTreeSet<Key>>,
    /// By symbol, and for a static variable by source file.
    globals: BTreeMap<(String, Option<String>), Content>,
}

#[derive(Default)]
pub(crate) struct Record {
    /// Its own, and those of its typedefs.
    pub(crate) names: BTreeSet<String>,
    /// The name by which LLVM knows it, and the file that declares it.
    pub(crate) spelled: String,
    pub(crate) file: String,
    pub(crate) bytes: u64,
    pub(crate) members: Vec<Member>,
}

pub(crate) struct Member {
    /// Empty for an anonymous member; `None` for a base class.
    pub(crate) name: Option<String>,
    pub(crate) bytes: Range<u64>,
    /// The one that the source asks for; 0 for none.
    pub(crate) alignment: u64,
    pub(crate) content: Content,
}

/// The record, if any, that a member or global is, or is an array of.
pub(crate) struct Content {
    pub(crate) key: Key,
    pub(crate) is_array: bool,
}

impl Layouts {
    pub(crate) fn of(module: Module<'_>) -> Self {
        let mut layouts = Self::default();
        let number = |text: &str| text.parse().unwrap_or(u64::MAX);
        let content = |key: &str, array: &str| Content { key: key.to_owned(), is_array: array == "1" };
        for line in module.layouts().lines() {
            match line.split('\t').collect::<Vec<_>>()[..] {
                ["record", key, bytes] => layouts.entry(key).bytes = number(bytes),
                ["file", key, file] => file.clone_into(&mut layouts.entry(key).file),
                ["spelled", key, name] => layouts.entry(key).spelled = plain(name),
                ["aligned", key, bytes] => {
                    layouts.entry(key).members.last_mut().into_iter().for_each(|last| last.alignment = number(bytes))
                }
                ["name", key, name] => {
                    layouts.entry(key).names.insert(plain(name));
                    layouts.named.entry(plain(name)).or_default().insert(key.to_owned());
                }
                [kind, key, name, start, end, inner, array] => {
                    let name = (kind == "member").then(|| name.to_owned());
                    let bytes = number(start)..number(end);
                    layouts.entry(key).members.push(Member { name, bytes, alignment: 0, content: content(inner, array) });
                }
                [kind, symbol, inner, array] => {
                    layouts.globals.insert((symbol.to_owned(), (kind == "static").then(|| module.source_name())), content(inner, array));
                }
                _ => {}
            }
        }
        layouts
    }

    fn entry(&mut self, key: &str) -> &mut Record {
        self.records.entry(key.to_owned()).or_default()
    }

    pub(crate) fn extend(&mut self, other: Self) {
        for (key, Record { names, bytes, members, .. }) in other.records {
            let record = self.entry(&key);
            record.names.extend(names);
            if bytes > 0 {
                (record.bytes, record.members) = (bytes, members);
            }
        }
        other.named.into_iter().for_each(|(name, keys)| self.named.entry(name).or_default().extend(keys));
        self.globals.extend(other.globals);
    }

    pub(crate) fn inside(&self, content: &Content) -> Option<&Record> {
        self.records.get(&content.key).filter(|record| record.bytes > 0)
    }

    pub(crate) fn global(&self, module: Module<'_>, global: Value<'_>) -> Option<&Content> {
        self.globals.get(&(global.name(), global.is_local().then(|| module.source_name())))
    }

    /// The records whose members are known, with their keys.
    pub(crate) fn described(&self) -> impl Iterator<Item = (&str, &Record)> {
        self.records.iter().filter(|(_, record)| record.bytes > 0).map(|(key, record)| (key.as_str(), record))
    }

    /// The record of this name, if there is just one.
    pub(crate) fn only(&self, name: &str) -> Option<&Record> {
        self.records.get(self.named.get(&plain(name)).filter(|keys| keys.len() == 1)?.first()?)
    }

    /// The one record without a name that is laid out as an LLVM type. Debug information lacks a `typedef` that no variable uses.
    pub(crate) fn nameless_like<'m>(&self, module: Module<'m>, ty: Type<'m>) -> Option<&Record> {
        let offsets = (0..ty.field_count()).map(|field| module.field_offset(ty, field).cast_unsigned());
        let nameless = self.records.values().filter(|record| record.spelled.is_empty() && record.bytes == module.store_size(ty));
        let mut fitting = nameless.filter(|record| record.members.iter().map(|member| member.bytes.start).eq(offsets.clone()));
        fitting.next().filter(|_| fitting.next().is_none())
    }

    /// The record of this name that is laid out most like an LLVM type.
    pub(crate) fn like<'m>(&self, module: Module<'m>, name: &str, ty: Type<'m>) -> Option<&Record> {
        let offsets: Vec<u64> = (0..ty.field_count()).map(|field| module.field_offset(ty, field).cast_unsigned()).collect();
        let misplaced = |record: &Record| record.members.iter().filter(|member| !offsets.contains(&member.bytes.start)).count();
        let candidates = self.named.get(&plain(name))?.iter().filter_map(|key| self.records.get(key));
        candidates.filter(|record| record.bytes == module.store_size(ty)).min_by_key(|record| misplaced(record))
    }
}
