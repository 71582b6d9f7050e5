//! Traces as words: `1:` names the thread; `Rx`, `Wx` access and `+l`, `-l` lock and unlock; `(` and `)` call and return.
//!
//! `@name` names the event before it. Thread 0 has already created `threads` others, and all variables are one atomic set.

use std::collections::BTreeMap;

use model::event::Range;
use model::ids::{SiteKey, ThreadId};
use model::trace::{Operation, Record};
use predictor::candidates::{Analysis, Code, Membership, Scope, analyze};
use predictor::execution::{Builder, EventId, Execution};

pub(crate) struct Trace {
    pub(crate) execution: Execution,
    pub(crate) code: Code,
    pub(crate) named: BTreeMap<String, EventId>,
    /// Each event as its thread and word.
    words: Vec<String>,
}

impl Trace {
    pub(crate) fn parse(threads: usize, text: &str) -> Self {
        let (mut builder, mut code, mut named, mut words) = (Builder::default(), Code::default(), BTreeMap::new(), Vec::new());
        let (mut thread, mut depths, mut positions) = (ThreadId(0), [0; 4], [0; 4]);
        for (number, word) in (1..).zip(std::iter::repeat_n("create", threads).chain(text.split_whitespace())) {
            let (site, depth) = (SiteKey(u64::from(number)), &mut depths[thread.index()]);
            let kind = match word.split_at(1) {
                (id, ":") => {
                    thread = ThreadId(id.parse().unwrap());
                    continue;
                }
                ("@", name) => {
                    named.insert(name.to_owned(), words.len() - 1);
                    continue;
                }
                ("(" | ")", _) => {
                    *depth = if word == "(" { *depth + 1 } else { *depth - 1 };
                    builder.add(if word == "(" { Record::Enter(thread, site) } else { Record::Return(thread, *depth) }).unwrap();
                    continue;
                }
                ("R", _) => "read",
                ("W", _) => "write",
                ("+", _) => "lock",
                ("-", _) => "unlock",
                _ => word,
            };
            positions[thread.index()] += 1;
            let range = (kind != word).then(|| Range { address: 8 * u64::from(word.as_bytes()[1]), length: 8 });
            let (kind, position) = (kind.parse().unwrap(), positions[thread.index()]);
            let operation =
                Operation { thread, kind, timed: false, position, site: Some(site), context: number, range, value: 0, operand: 0 };
            builder.add(Record::Done(operation)).unwrap();
            code.sets.insert(site, Membership::Global(0));
            words.push(format!("{}{word}", thread.0));
        }
        Self { execution: builder.finish(), code, named, words }
    }

    pub(crate) fn show(&self, events: &[EventId]) -> String {
        events.iter().map(|&at| self.words[at].as_str()).filter(|word| *word != "0create").collect::<Vec<_>>().join(" ")
    }

    pub(crate) fn analyze(&self, scope: Scope) -> Analysis {
        analyze(&self.execution, &self.code, scope)
    }

    /// Each as the number of its pattern and its events, sorted.
    pub(crate) fn candidates(&self, scope: Scope) -> Vec<String> {
        let mut all: Vec<_> =
            self.analyze(scope).candidates.iter().map(|one| format!("{}: {}", one.pattern as u8, self.show(&one.events))).collect();
        all.sort();
        all
    }
}
