//! A library and its test as text, and the traces that the gate would record of them.
//!
//! ```text
//! peek: if o.8; read *o.8           a function of the library; `callback` is the test's
//! make peek(o) fill(out) start(x)   a test: calls with the last object made, a buffer on the stack, or a global
//! post(o) ~work(o)                  `~` marks a turn of the library's own thread
//! ```
//! Places: `x` a global, `o.8` a field of the argument, `*P` the block that P points to.
//!
//! | Statement | Meaning |
//! |---|---|
//! | `read P`, `write P`, `set P N`, `add P` | a load; a store of a new value, or of N; a load and a store |
//! | `if P`, `unless P` | a load, and perhaps a jump to the next `end` or the return |
//! | `missing P`, `follow P` | `unless P` and `read *P` by the value that was loaded before |
//! | `point P x` | stores the address of a global |
//! | `lock P`, `unlock P`, `init P` | of a mutex |
//! | `spin P`, `unspin P` | of a lock made of an atomic |
//! | `make`, `drop` | allocates the object that the call returns; frees the argument |
//! | `new P`, `free P` | allocates a block for P; frees that |
//! | `call F`, `back` | calls with the same argument; calls `callback` through a pointer |

use std::collections::BTreeMap;

use inference::overlap::boundary::Objects;
use inference::overlap::code::{Code, Naming};
use inference::overlap::footprint::Call;
use inference::overlap::trace::Run;
use model::event::{EventKind, Range};
use model::ids::{SiteKey, ThreadId, fnv1a};
use model::overlap::{CallId, Mark, Pair};
use model::pair::Rw;
use model::program::NodeKind;
use model::trace::{Operation, Record};

use crate::support::{key_of, parse, site};

const STATICS: Range = Range { address: 1 << 32, length: 1 << 31 };
const HEAP: u64 = 2 << 32;
const STACK: u64 = 4 << 32;
/// The size of every object.
const SIZE: u32 = 64;
const WORKER: ThreadId = ThreadId(2);

pub(super) struct Subject {
    pub(super) code: Code,
    /// The words of each statement, which is one node.
    functions: BTreeMap<String, Vec<Vec<String>>>,
    /// The test's calls, each with its argument.
    calls: Vec<(String, String)>,
}

#[derive(Default)]
struct Machine {
    records: Vec<Record>,
    thread: u32,
    memory: BTreeMap<u64, u64>,
    blocks: u64,
    /// Freed blocks are used again.
    free: Vec<u64>,
    made: u64,
    argument: u64,
}

impl Subject {
    pub(super) fn new(library: &str, test: &str) -> Self {
        let calls = test.split(' ').map(|call| call.trim_end_matches(')').split_once('(').unwrap_or((call, "")));
        let calls = Vec::from_iter(calls.map(|(function, argument)| (function.to_owned(), argument.to_owned())));
        let main =
            format!("main: {}", Vec::from_iter(calls.iter().map(|call| format!("call {}", call.0.trim_start_matches('~')))).join("; "));
        let lines = library.lines().chain([&*main]).map(|line| line.trim().split_once(": ").expect("a function"));
        let functions = BTreeMap::from_iter(lines.map(|(name, body)| (name.to_owned(), statements(body))));
        let mut program = parse(&String::from_iter(functions.iter().map(|(name, body)| format!("fn {name}\n{}", nodes(body))))).program;
        program.taken.retain(|name| name == "callback");
        let own = ["main", "callback"].map(key_of);
        for function in &mut program.functions {
            function.module = if own.contains(&function.key) { "test.c" } else { "lib.c" }.to_owned();
            for node in &mut function.nodes {
                node.source.0.iter_mut().for_each(|position| position.file.clone_from(&function.module));
                if let NodeKind::Access(access) = &mut node.kind {
                    access.bytes = Some(8);
                }
            }
        }
        let objects =
            Objects { modules: ["test.c".to_owned()].into(), functions: own.into(), has_shared_library: true, has_archive: false };
        let code = Code::of(program, &objects, vec![["lib.c".to_owned()].into()], Naming { readable: str::to_owned, plain: str::to_owned });
        Self { code, functions, calls }
    }

    /// The whole test.
    pub(super) fn survey(&self) -> Run {
        Run::read(&self.code, &self.run(self.calls.len()).0.records)
    }

    /// The two calls of a pair, in both serial orders.
    pub(super) fn controls(&self, pair: &Pair) -> [[Call; 2]; 2] {
        let calls = [pair.at, pair.repeated].map(|call| (0..self.calls.len()).find(|&n| self.id(n) == call).expect("a call"));
        let [own, other] = calls.map(|call| self.run(call + 1).1);
        [[0, 1], [1, 0]].map(|order| {
            let mut machine = Machine { records: Vec::new(), free: Vec::new(), ..self.run(calls[0]).0 };
            let is_copied = !pair.arguments.is_empty() || pair.blocks.iter().any(|block| block.address == other);
            let other = if is_copied { machine.copy(other) } else { pair.object.map_or(other, |_| own) };
            for thread in order {
                machine.thread = thread;
                machine.call(self, calls[thread as usize], [own, other][thread as usize]);
            }
            let mut calls = Run::read(&self.code, &machine.records).calls;
            calls.sort_by_key(|call| call.thread);
            calls.try_into().expect("two calls")
        })
    }

    fn id(&self, n: usize) -> CallId {
        let turn = CallId::of_turn(WORKER, u32::try_from(n).expect("a short test"));
        if self.calls[n].0.starts_with('~') { turn } else { CallId { site: site_of("main", n), number: 1 } }
    }

    /// The state after so many calls, and the argument of the last.
    fn run(&self, calls: usize) -> (Machine, u64) {
        let (mut machine, mut argument) = (Machine::default(), 0);
        machine.mark(Mark::Statics(STATICS));
        for (n, (_, word)) in self.calls.iter().enumerate().take(calls) {
            argument = match word.as_str() {
                "" => 0,
                "o" => machine.made,
                "out" => STACK,
                global => machine.address(global),
            };
            machine.thread = if self.id(n).is_turn() { WORKER.0 } else { 0 };
            machine.call(self, n, argument);
        }
        (machine, argument)
    }
}

fn statements(body: &str) -> Vec<Vec<String>> {
    let mut found = Vec::new();
    for statement in body.split("; ") {
        let words = Vec::from_iter(statement.split(' '));
        found.extend(words.get(1).and_then(|place| place.strip_prefix('*')).map(|pointer| vec!["read", pointer]));
        match words[..] {
            ["add", place] => found.extend([vec!["read", place], vec!["write", place]]),
            ["free", place] => found.extend([vec!["read", place], words]),
            _ => found.push(words),
        }
    }
    found.into_iter().map(|words| words.into_iter().map(str::to_owned).collect()).collect()
}

/// A function in the text form of `support`.
fn nodes(body: &[Vec<String>]) -> String {
    let node = |(n, words): (usize, &Vec<String>)| {
        let (operand, next) = (words.get(1).map_or("", String::as_str), n + 2);
        let what = match words[0].as_str() {
            "if" | "unless" => return format!("{}: read {operand} -> {next} {}\n", n + 1, end_after(body, n) + 1),
            "missing" => return format!("{}: - -> {next} {}\n", n + 1, end_after(body, n) + 1),
            "set" | "new" | "point" => format!("write {operand}"),
            "spin" | "unspin" => format!("atomic {operand}"),
            "free" | "drop" => format!("free *{operand}"),
            "follow" => format!("read *{operand}"),
            "make" => "call malloc".to_owned(),
            "back" => "icall callback".to_owned(),
            "end" => "-".to_owned(),
            _ => words.join(" "),
        };
        format!("{}: {what} -> {next}\n", n + 1)
    };
    String::from_iter(body.iter().enumerate().map(node)) + &format!("{}: return\n", body.len() + 1)
}

fn end_after(body: &[Vec<String>], from: usize) -> usize {
    (from..body.len()).find(|&n| body[n][0] == "end").unwrap_or(body.len())
}

fn site_of(function: &str, statement: usize) -> SiteKey {
    site(function, u32::try_from(statement + 1).expect("a short function"))
}

fn object(address: u64) -> Range {
    Range { address, length: SIZE }
}

impl Machine {
    fn call(&mut self, subject: &Subject, n: usize, argument: u64) {
        let (call @ CallId { site, .. }, function) = (subject.id(n), subject.calls[n].0.trim_start_matches('~'));
        self.mark(Mark::Begins { call, stack: STACK << self.thread });
        let mut memory = object(argument);
        // A caller does not know the size of the library's variable, so the gate looks it up.
        if STATICS.overlaps(memory) {
            self.mark(Mark::Statics(memory));
            memory.length = 0;
        }
        if argument != 0 && !call.is_turn() {
            self.mark(Mark::Argument { operand: 1, memory, is_value: false });
        }
        self.argument = argument;
        self.execute(subject, function);
        self.mark(Mark::Returns {
            site,
            gives_object: subject.functions[function].iter().any(|words| words[0] == "make") && self.argument != 0,
        });
    }

    fn execute(&mut self, subject: &Subject, function: &str) {
        let (body, mut next) = (subject.functions.get(function).map_or(&[][..], Vec::as_slice), 0);
        while let Some(words) = body.get(next) {
            let (site, verb, operand) = (site_of(function, next), words[0].as_str(), words.get(1).map_or("callback", String::as_str));
            let word = Range { address: self.address(operand), length: 8 };
            let (old, plain) = (self.load(word.address), |rw| EventKind::Access { rw, atomic: false });
            next = if (verb == "if" && old == 0) || (matches!(verb, "unless" | "missing") && old != 0) {
                end_after(body, next)
            } else {
                next + 1
            };
            if matches!(verb, "call" | "back" | "make" | "drop" | "free" | "lock" | "unlock" | "init") {
                self.records.push(Record::Call(ThreadId(self.thread), site));
            }
            match verb {
                "read" | "if" | "unless" => self.operate(site, plain(Rw::Read), word, old),
                "write" => self.operate(site, plain(Rw::Write), word, old + 1),
                "set" => self.operate(site, plain(Rw::Write), word, words[2].parse().expect("a number")),
                "follow" => self.operate(site, plain(Rw::Read), Range { address: old, ..word }, self.load(old)),
                "point" => self.operate(site, plain(Rw::Write), word, self.address(&words[2])),
                "spin" => self.operate(site, EventKind::Access { rw: Rw::Update, atomic: true }, word, 1),
                "unspin" => self.operate(site, EventKind::Access { rw: Rw::Write, atomic: true }, word, 0),
                "lock" => self.operate(site, EventKind::Lock, word, 0),
                "unlock" => self.operate(site, EventKind::Unlock, word, 0),
                "init" => self.mark(Mark::Manages(word.address)),
                "make" => [self.made, self.argument] = [self.allocate(); 2],
                "new" => {
                    let block = self.allocate();
                    self.operate(site, plain(Rw::Write), word, block);
                }
                "free" => self.release(site, old),
                "drop" => {
                    let block = std::mem::take(&mut self.argument);
                    self.release(site, block);
                }
                "call" | "back" => self.execute(subject, operand),
                _ => assert!(matches!(verb, "end" | "missing"), "not a statement: {verb}"),
            }
        }
    }

    fn address(&self, place: &str) -> u64 {
        match (place.strip_prefix('*'), place.strip_prefix("o.")) {
            (Some(pointer), _) => self.load(self.address(pointer)),
            (_, Some(offset)) => self.argument + offset.parse::<u64>().expect("an offset"),
            _ => STATICS.address + fnv1a(place.as_bytes()) % u64::from(STATICS.length / SIZE) * u64::from(SIZE),
        }
    }

    fn load(&self, address: u64) -> u64 {
        self.memory.get(&address).copied().unwrap_or(0)
    }

    fn operate(&mut self, site: SiteKey, kind: EventKind, range: Range, operand: u64) {
        let value = self.memory.insert(range.address, operand).unwrap_or(0);
        self.records.push(Record::Done(Operation {
            value,
            operand,
            ..Operation::new(ThreadId(self.thread), kind.code(), Some(site), Some(range))
        }));
    }

    /// Only the first thread gets a block again, and only one that it has freed itself.
    fn allocate(&mut self) -> u64 {
        self.blocks += 1;
        let new = HEAP + self.blocks * u64::from(SIZE);
        let block = self.free.pop_if(|_| self.thread == 0).unwrap_or(new);
        self.memory.retain(|&address, _| !object(block).overlaps(Range { address, length: 1 }));
        self.mark(Mark::Allocates(object(block)));
        block
    }

    fn release(&mut self, site: SiteKey, block: u64) {
        if block != 0 {
            self.operate(site, EventKind::Access { rw: Rw::Write, atomic: false }, object(block), 0);
            self.mark(Mark::Frees(object(block)));
            self.free.extend((self.thread == 0).then_some(block));
        }
    }

    fn copy(&mut self, from: u64) -> u64 {
        let to = self.allocate();
        (0..u64::from(SIZE)).for_each(|offset| _ = self.memory.insert(to + offset, self.load(from + offset)));
        to
    }

    fn mark(&mut self, mark: Mark) {
        self.records.push(Record::Mark(ThreadId(self.thread), mark));
    }
}
