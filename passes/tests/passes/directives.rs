//! What a file of `rules` says of itself, for the passes' own tests and for those of the plugin. Not here: running its checks.

use std::collections::BTreeMap;

use model::ids::{FunctionKey, LockId, NodeId};
use model::pair::{Atomicity, Rw};
use model::plan::{Class, Key, LISTING_SCHEMA, Lock, LockedAccess, Mechanism, Operation, PAPER_SCHEMA, PLAN_SCHEMA, Pair, Plan};
use passes::extract::extract;

/// The rest of each line that begins with a word.
pub(crate) fn directives<'a>(text: &'a str, word: &'a str) -> impl Iterator<Item = &'a str> {
    text.lines().filter_map(move |line| line.trim_start_matches(['/', ';', ' ']).strip_prefix(word)).map(str::trim)
}

/// The plan that a file's `PLAN:`, `LOCK:`, `ACCESS:` and `ENDINGS:` lines say.
pub(crate) fn plan(text: &str, bitcode: &[u8]) -> Plan {
    let module = extract(bitcode).expect("extracts");
    let key = |name: &str| module.functions.iter().find(|function| function.name == name).expect("the function").key;
    let mut locks: BTreeMap<u32, Vec<Operation>> = BTreeMap::new();
    for line in directives(text, "PLAN:") {
        let (head, action) = line.split_once(": ").expect("PLAN: lockN FUNCTION PLACE: ACTION");
        let mut words = head.splitn(3, ' ');
        let mut word = || words.next().expect("PLAN: lockN FUNCTION PLACE: ACTION");
        let lock: u32 = word().trim_start_matches("lock").parse().expect("a lock's number");
        let function: FunctionKey = key(word());
        let at = word().parse().expect("a place");
        let action = action.parse().expect("an action");
        locks.entry(lock).or_default().push(Operation { function, at, action, source: String::new() });
    }
    let lock = |(id, operations)| Lock { variable: format!("v{id}"), operations, ..Lock::empty(LockId(id), Key::Type) };
    let endings = directives(text, "ENDINGS:").flat_map(str::split_whitespace).map(str::to_owned).collect();
    let locks = locks.into_iter().map(lock).collect();
    let mut plan = Plan { schema: PAPER_SCHEMA, endings, locks, ..Plan::default() };
    for line in directives(text, "LOCK:").chain(directives(text, "ACCESS:")) {
        plan.schema = LISTING_SCHEMA;
        let words: Vec<&str> = line.split(' ').collect();
        let lock = plan.locks.iter_mut().find(|lock| lock.id.to_string() == words[0]).expect("a lock with operations");
        match words[1..] {
            ["object"] => lock.by = Key::Object,
            ["mutex"] => lock.by = Key::Mutex,
            ["resumes"] => lock.resumes = true,
            [function, node, rw] => lock.accesses.push(LockedAccess {
                function: key(function),
                node: NodeId(node.trim_start_matches('n').parse().expect("a node")),
                rw: if rw == "read" { Rw::Read } else { Rw::Write },
            }),
            _ => panic!("unknown directive: {line}"),
        }
    }
    plan
}

/// The same of schema 3, with what its `PRECAUTION: lockN` and `ATOMIC: lockN FUNCTION HEAD TAIL` lines say.
#[allow(dead_code, reason = "the plugin's tests share this file, and have no such plans")]
pub(crate) fn hardening(text: &str, bitcode: &[u8]) -> Plan {
    let (module, mut plan) = (extract(bitcode).expect("extracts"), plan(text, bitcode));
    let number = |word: &str| word.trim_start_matches(char::is_alphabetic).parse().expect("a number");
    plan.schema = PLAN_SCHEMA;
    for lock in directives(text, "PRECAUTION:") {
        plan.locks[number(lock) as usize].class = Class::Precaution;
    }
    for line in directives(text, "ATOMIC:") {
        let [lock, name, head, tail] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("unknown directive: {line}") };
        let function = module.functions.iter().find(|function| function.name == name).expect("the function").key;
        let (head, tail, from, to) = (NodeId(number(head)), NodeId(number(tail)), String::new(), String::new());
        let pair = Pair {
            function,
            head,
            tail,
            atomicity: Atomicity::Exclusive,
            seen: 1,
            near: 0,
            threads: 1,
            runs: 1,
            from,
            to,
            except: None,
            tier: model::plan::Tier::Certified,
            risk: None,
            ends_at: Vec::new(),
        };
        plan.locks[number(lock) as usize].mechanism = Mechanism::Atomic;
        plan.locks[number(lock) as usize].pairs.push(pair);
    }
    plan
}
