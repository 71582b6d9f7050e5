//! Inserts hooks into tokio and the workspace's async code, which report task events such as spawns and polls to the gate (`model::tasks`).
//!
//! tokio's functions are found by their source file and name, in the versions that were tested. If a hook that another depends on cannot be
//! placed, tokio gets no task hooks, and results say that its tasks are not explored. The hooks are inserted after sites are numbered, so
//! schedules without tasks do not change.

use std::cell::RefCell;
use std::collections::HashMap;

use model::site::Position;
use model::tasks::{GATE_TASK, Notice, QUEUE_LENGTH_OFFSET, TOKIO_VERSIONS};

use crate::PassError;
use crate::extract::{Act, Body, Target};
use crate::instrument::behind;
use crate::llvm::{Block, Builder, Function, Instruction, Module, Opcode, Value, source_of};

const TASK: &str = "runtime/task/core.rs";
const CURRENT_THREAD: &str = "runtime/scheduler/current_thread/mod.rs";
const PARK: &str = "runtime/park.rs";
const SEMAPHORE: &str = "sync/batch_semaphore.rs";
const DEFER: &str = "runtime/scheduler/defer.rs";
const SELECT: &str = "macros/select.rs";
const TIMEOUT: &str = "time/timeout.rs";
/// The scheduler of the tasks that are closures on a thread of their own.
const BLOCKING: &str = "blocking::schedule::BlockingSchedule";

/// Whose a function is. A file is named from its crate's `src`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Origin<'p> {
    Workspace,
    Tokio(&'p str),
    Futures(&'p str),
    Other,
}

impl<'p> Origin<'p> {
    fn of(path: &'p str) -> Self {
        if model::rust::is_in_workspace(path) {
            return Self::Workspace;
        }
        let Some((folder, file)) = path.rsplit_once("/src/") else { return Self::Other };
        let package = folder.rsplit('/').next().unwrap_or_default();
        let minor = package.strip_prefix("tokio-1.").and_then(|rest| rest.split('.').next()?.parse().ok());
        match minor {
            Some(minor) if (TOKIO_VERSIONS[0]..=TOKIO_VERSIONS[1]).contains(&minor) => Self::Tokio(file),
            _ if package.starts_with("futures-util-0.3.") => Self::Futures(file),
            _ => Self::Other,
        }
    }
}

/// A function's name without its type arguments.
fn plain(position: &Position) -> &str {
    position.function.split('<').next().unwrap_or_default()
}

fn is_async_body(position: &Position) -> bool {
    model::rust::is_async_body(&position.function)
}

/// Where each function of Rust is defined.
struct Places<'m>(HashMap<Function<'m>, Position>);

/// Inserts the notices of a module that gets the gate's hooks.
pub(crate) fn announce_tasks<'m>(module: Module<'m>, bodies: &[Body<'m>]) -> Result<(), PassError> {
    let of_rust = || bodies.iter().filter(|body| body.refused.is_none() && body.function.name().starts_with("_R"));
    let places = Places(of_rust().map(|body| (body.function, body.function.position())).collect());
    let is_poll = |body: &Body<'m>| Origin::of(&places.0[&body.function].file) == Origin::Tokio(PARK);
    let knows_queues = of_rust().any(|body| reads_length_of_queue(body.function, &places.0[&body.function]));
    let walk = |has_tokio: bool, survey: Option<&RefCell<Vec<Notice>>>| {
        for body in of_rust() {
            let position = &places.0[&body.function];
            let origin = Origin::of(&position.file);
            if origin == Origin::Other {
                continue;
            }
            let notices = Notices { body, places: &places, survey, builder: Builder::new(module, body.function) };
            if origin == Origin::Workspace && is_async_body(position) {
                notices.at_entry(Notice::Body, &[]);
            }
            match origin {
                _ if !has_tokio => {}
                Origin::Workspace => notices.in_workspace(position),
                Origin::Tokio(file) if !position.function.contains(BLOCKING) => {
                    notices.in_tokio(file, plain(position));
                    notices.at_calls_in_tokio(file, plain(position), knows_queues)?;
                }
                Origin::Futures(file) => notices.in_futures(file, plain(position)),
                _ => {}
            }
        }
        Ok::<(), PassError>(())
    };
    let (has_tokio, found) = (of_rust().any(is_poll), RefCell::default());
    walk(has_tokio, Some(&found))?;
    walk(has_tokio && is_whole(&found.take()), None)
}

/// Whether each of these notices has those that tokio always gives with it. A program has only the functions that it uses.
fn is_whole(found: &[Notice]) -> bool {
    use Notice::{Acquire, Await, Budget, End, EndRoot, Poll, PollRoot, Pop, Resource, Spawn, Turn};
    let needs = [(Spawn, Poll), (Poll, End), (End, Spawn), (PollRoot, EndRoot), (EndRoot, PollRoot), (PollRoot, Budget)];
    let more = [(Acquire, Resource), (Await, Resource)];
    // `Runtime::block_on` has the code of both schedulers.
    let has_queue = found.contains(&Pop) || !(found.contains(&Turn) && found.contains(&PollRoot));
    has_queue && needs.iter().chain(&more).all(|(given, needed)| !found.contains(given) || found.contains(needed))
}

/// Whether this is `VecDeque::len`, and finds the length where the gate will look for it.
fn reads_length_of_queue(function: Function<'_>, position: &Position) -> bool {
    let is_length = |field: Instruction<'_>| Value::from(field).operand(1).and_then(Value::as_integer) == Some(QUEUE_LENGTH_OFFSET.into());
    super::sources::Item("alloc/src/collections/vec_deque/mod.rs", "len").is(position)
        && function.instructions().filter(|instruction| instruction.opcode() == Opcode::LLVMGetElementPtr).any(is_length)
}

/// Whether the last access of a block makes an `async` body suspend. Its last store before it returns is that of its state, where 0 to 2
/// stand for new, done and panicked.
fn suspends(store: Instruction<'_>) -> bool {
    let is_return = |exit: Instruction<'_>| exit.opcode() == Opcode::LLVMRet;
    let only_returns = |block: &Block<'_>| {
        block.terminator().is_some_and(is_return) && block.instructions().all(|instruction| instruction.opcode() != Opcode::LLVMStore)
    };
    let state = Value::from(store).operand(0).and_then(Value::as_integer).filter(|_| store.opcode() == Opcode::LLVMStore);
    let leads_out = |exit: Instruction<'_>| is_return(exit) || matches!(&exit.successors()[..], [next] if only_returns(next));
    state.is_some_and(|state| !(0..=2).contains(&state)) && store.block().terminator().is_some_and(leads_out)
}

/// Whether an instruction of `select!` is `disabled |= mask`, which follows each poll that was ready.
fn disables_branch(store: Instruction<'_>) -> bool {
    let stored = || Value::from(store).operand(0).and_then(Value::as_instruction);
    store.opcode() == Opcode::LLVMStore && stored().is_some_and(|mask| mask.opcode() == Opcode::LLVMOr)
}

/// Inserts notices into one body.
struct Notices<'a, 'm> {
    body: &'a Body<'m>,
    places: &'a Places<'m>,
    /// If given, notices are only added to this, and the body stays as it is.
    survey: Option<&'a RefCell<Vec<Notice>>>,
    builder: Builder<'m>,
}

impl<'m> Notices<'_, 'm> {
    fn in_workspace(&self, position: &Position) {
        let is_async = self.builder.u64(is_async_body(position).into());
        for point in &self.body.points {
            let (Act::Call(call), Some(site)) = (&point.act, point.site) else { continue };
            let leaves = match call.target {
                Target::Defined(callee) => self.places.0.get(&callee).is_some_and(|at| Origin::of(&at.file) != Origin::Workspace),
                Target::Indirect => true,
                _ => false,
            };
            if leaves && self.is_in_workspace(call.instruction) {
                self.before(call.instruction, Notice::Call, &[self.builder.u64(site.0), is_async]);
            }
        }
        for block in self.body.points.chunk_by(|one, other| one.block == other.block).filter(|_| is_async_body(position)) {
            let last =
                block.iter().rev().find_map(|point| if let Act::Access(touch) = &point.act { Some((touch, point.site?)) } else { None });
            if let Some((store, site)) = last.filter(|(store, _)| suspends(store.instruction) && self.is_in_workspace(store.instruction)) {
                self.before(store.instruction, Notice::Suspend, &[self.builder.u64(site.0)]);
            }
        }
    }

    /// What was inlined into a function of the workspace is not.
    fn is_in_workspace(&self, instruction: Instruction<'m>) -> bool {
        source_of(Some(instruction), self.body.function).0.first().is_some_and(|at| at.line != 0 && model::rust::is_in_workspace(&at.file))
    }

    fn in_tokio(&self, file: &str, name: &str) {
        let parameters = self.body.function.parameters();
        let (first, last) = (parameters.get(..1).unwrap_or_default(), &parameters[parameters.len().saturating_sub(1)..]);
        let is_budgets = file == "task/coop/mod.rs";
        match (file, name) {
            (TASK, "new") if self.body.function.result_type().is_plain_pointer() => self.at_returns(Notice::Spawn, &[], true),
            (TASK, "store_output") => self.at_entry(Notice::End, first),
            (CURRENT_THREAD | PARK, "block_on") => self.at_returns(Notice::EndRoot, &[], false),
            (CURRENT_THREAD, "wake_by_ref") | (DEFER, "defer") => self.at_entry(Notice::Wake, &[]),
            (DEFER, "wake") => self.at_entry(Notice::Turn, &[]),
            ("future/maybe_done.rs", "poll") => self.at_entry(Notice::Join, &[]),
            ("runtime/task/join.rs", "poll") => self.at_entry(Notice::Await, &parameters[parameters.len().saturating_sub(2)..]),
            (SEMAPHORE, "poll_acquire") => self.at_returns(Notice::Acquire, first, true),
            (SEMAPHORE, "add_permits_locked") => self.at_entry(Notice::Release, first),
            (TIMEOUT, "poll") => self.at_entry(Notice::Resource, last),
            ("time/error.rs", "new") => self.at_entry(Notice::Elapsed, &[]),
            (SELECT, _) => {
                for store in Vec::from_iter(self.body.function.instructions().filter(|&store| disables_branch(store))) {
                    self.before(store, Notice::Ready, &[]);
                }
                self.at_returns(Notice::Selected, &[], false);
            }
            (_, "poll_proceed" | "poll_budget_available") if is_budgets => self.at_entry(Notice::Resource, last),
            (_, "has_budget_remaining") if is_budgets => self.at_entry(Notice::Observe, &[]),
            (_, "{closure#0}") if is_budgets && parameters.len() == 2 && self.is_within("with_budget") => {
                self.at_entry(Notice::Budget, last);
            }
            ("macros/support.rs", "thread_rng_n") => {
                for (exit, drawn) in self.returns().filter_map(|exit| Some((exit, Value::from(exit).operand(0)?))) {
                    if let ([branches], Some(32)) = (&parameters[..], drawn.ty().integer_bits()) {
                        self.before(exit, Notice::Select, &[*branches, drawn]).into_iter().for_each(|chosen| exit.set_operand(0, chosen));
                    }
                }
            }
            _ => {}
        }
    }

    fn at_calls_in_tokio(&self, file: &str, name: &str, knows_queues: bool) -> Result<(), PassError> {
        for point in &self.body.points {
            let Act::Call(call) = &point.act else { continue };
            let Target::Defined(callee) = call.target else { continue };
            let Some(called) = self.places.0.get(&callee) else { continue };
            let (call, arguments) = (call.instruction, call.instruction.arguments());
            let polls = (plain(called) == "poll" || is_async_body(called)) && arguments.len() >= 2;
            if let Some(site) = point.site.filter(|_| polls && matches!((file, name), (SELECT, _) | (TIMEOUT, "poll")))
                && let [.., own, _context] = self.body.function.parameters()[..]
                && self.before(call, Notice::Branch, &[own, self.builder.u64(self.body.key.0)]).is_some()
            {
                let is_timer = matches!(Origin::of(&called.file), Origin::Tokio("time/sleep.rs" | "time/interval.rs"));
                self.before(behind(call)?, Notice::Polled, &[site.0, is_timer.into()].map(|word| self.builder.u64(word)));
            }
            let is_lock = self.builder.u64(matches!(file, "sync/mutex.rs" | "sync/rwlock.rs").into());
            let request: Vec<Value<'m>> = arguments.iter().rev().nth(1).copied().into_iter().chain([is_lock]).collect();
            let (notice, after, words) = match (file, plain(called)) {
                (TASK, _) if polls => (Notice::Poll, Some(Notice::Leave), &arguments[arguments.len() - 2..]),
                (CURRENT_THREAD | PARK, _) if polls => (Notice::PollRoot, Some(Notice::Leave), &arguments[arguments.len() - 2..]),
                (CURRENT_THREAD, "pop_front") if knows_queues && name == "next_local_task" => {
                    (Notice::Pop, Some(Notice::Popped), &arguments[..])
                }
                ("task/local.rs", "pop_front") if knows_queues && self.is_within("task_pop_front") => {
                    (Notice::PopLocal, None, &arguments[..])
                }
                (_, "acquire") if Origin::of(&called.file) == Origin::Tokio(SEMAPHORE) => (Notice::Request, None, &request[..]),
                (SELECT, "next") => (Notice::NextBranch, None, &[][..]),
                ("task/yield_now.rs", "defer") => (Notice::Yield, None, &[][..]),
                _ => continue,
            };
            if let Some((_, after)) = self.before(call, notice, words).zip(after) {
                self.before(behind(call)?, after, words);
            }
        }
        Ok(())
    }

    fn in_futures(&self, file: &str, name: &str) {
        let parameters = self.body.function.parameters();
        let notice = match (file, name) {
            ("future/maybe_done.rs" | "future/try_maybe_done.rs", "poll") => return self.at_entry(Notice::Join, &[]),
            ("stream/futures_unordered/mod.rs", "poll_next") => Notice::PollSet,
            ("async_await/poll.rs" | "future/poll_immediate.rs" | "stream/poll_immediate.rs", "poll" | "poll_next") => Notice::Probe,
            _ => return,
        };
        if let Some(context) = parameters.last().filter(|context| context.ty().is_plain_pointer()) {
            self.at_entry(notice, &[*context]);
            self.at_returns(Notice::Leave, &[], false);
        }
    }

    /// Whether the function lies within one of this name, which only its linkage name tells.
    fn is_within(&self, outer: &str) -> bool {
        self.body.function.name().contains(&format!("{}{outer}", outer.len()))
    }

    fn returns(&self) -> impl Iterator<Item = Instruction<'m>> {
        self.body.function.blocks().filter_map(|block| block.terminator()).filter(|exit| exit.opcode() == Opcode::LLVMRet)
    }

    fn at_entry(&self, notice: Notice, words: &[Value<'m>]) {
        if let Some(first) = self.body.function.instructions().find(|instruction| instruction.opcode() != Opcode::LLVMAlloca) {
            self.before(first, notice, words);
        }
    }

    fn at_returns(&self, notice: Notice, words: &[Value<'m>], with_result: bool) {
        for exit in self.returns() {
            let result = Value::from(exit).operand(0).filter(|_| with_result);
            self.before(exit, notice, &[words, result.as_slice()].concat());
        }
    }

    /// The hook's result; `None` if there are too many words, or one is neither a pointer nor an integer.
    fn before(&self, instruction: Instruction<'m>, notice: Notice, words: &[Value<'m>]) -> Option<Value<'m>> {
        let fits = |word: &Value<'m>| word.ty().is_plain_pointer() || word.ty().integer_bits().is_some_and(|bits| bits <= 64);
        let is_possible = words.len() <= 2 && words.iter().all(fits);
        self.survey.iter().filter(|_| is_possible).for_each(|found| found.borrow_mut().push(notice));
        (is_possible && self.survey.is_none()).then(|| {
            self.builder.before(instruction);
            let word = |at: usize| words.get(at).map_or_else(|| self.builder.u64(0), |word| self.builder.word(*word));
            self.builder.hook(&GATE_TASK, &[self.builder.u32(notice as u32), word(0), word(1)])
        })
    }
}

#[cfg(test)]
mod tests;
