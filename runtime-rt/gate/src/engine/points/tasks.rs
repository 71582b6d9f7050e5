//! Turns an async runtime's choices into steps: whether an operation on a tokio resource, such as a channel, yields or stalls; which ready
//! task runs; and which branch `select!` tries first.
//!
//! Option 0 is always what tokio would do. The others stay within its documented behavior: a task's cooperative scheduling budget may run
//! out at any resource, and ready tasks may run in any order. As in tokio, an exhausted budget stays exhausted until the poll returns. It
//! is never forced to run out after code has seen that some is left.
//!
//! Tracking starts only once the program is known to use tasks ([`Habit::Tasks`]).

use explorer::protocol::detail::{Dropped, TaskAct, TaskStep};
use explorer::protocol::message::Message;
use explorer::protocol::page::{LISTS_TASKS, OTHER_TASKS, SAMPLED_TASKS};
use model::ids::SiteKey;
use model::tasks::Notice;

use crate::engine::host::control;
use crate::engine::runtime::habits::{self, Habit};
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::Ask;
use crate::gate::branches::Branch;
use crate::gate::tasks::{Poll, Task, Wait, Wakers};
use crate::sys::given::place;

/// One of so many tasks at the front of a queue runs next.
const MOST_READY: u64 = 16;

/// In a fiber: does what a notice calls for. Returns the hook's result.
pub(crate) fn notice(engine: &Engine, notice: Notice, first: u64, second: u64) -> u64 {
    if !engine.points.habits.has(Habit::Tasks) {
        look_for_tasks(engine, notice);
        return second;
    }
    if engine.search.asked.get() & LISTS_TASKS != 0 {
        tell_dropped(engine, notice, first, second);
    }
    match notice {
        Notice::Poll | Notice::PollRoot => poll(engine, notice, first, second),
        Notice::Resource => resource(engine, first),
        Notice::Select => return select(engine, first, second),
        Notice::Pop | Notice::PopLocal => pop(engine, notice, Queue(first)),
        Notice::Call | Notice::Body | Notice::Suspend | Notice::Await | Notice::Request | Notice::Acquire | Notice::Release => {
            follow_wait(engine, notice, first, second);
        }
        _ => follow(engine, notice, first),
    }
    0
}

fn look_for_tasks(engine: &Engine, notice: Notice) {
    let mut tasks = engine.tasks.borrow_mut();
    match notice {
        Notice::PollRoot => tasks.has_runtime = true,
        Notice::Body if !tasks.has_runtime => control::note_bit(OTHER_TASKS),
        Notice::Spawn | Notice::Select | Notice::Join | Notice::PollSet
            if !engine.search.is_replay.get() && (tasks.has_runtime || notice == Notice::Spawn) =>
        {
            drop(tasks);
            habits::show(engine, Habit::Tasks);
        }
        _ => {}
    }
}

/// The notices that are no steps.
fn follow(engine: &Engine, notice: Notice, word: u64) {
    let (me, tasks) = (engine.current(), &mut *engine.tasks.borrow_mut());
    match notice {
        Notice::Spawn => tasks.add(me, word, None),
        Notice::End => tasks.end(me, word),
        Notice::EndRoot => tasks.end_root(me),
        Notice::PollSet | Notice::Probe => {
            let polls = &mut tasks.runner(me).polls;
            let is_open = |outer: Poll| notice == Notice::PollSet && outer.wakers.include(word);
            let inner = polls.last().map(|&outer| Poll { wakers: if is_open(outer) { Wakers::Any } else { Wakers::None }, ..outer });
            polls.extend(inner);
        }
        Notice::Leave => {
            let runner = tasks.runner(me);
            runner.polls.pop();
            runner.call = runner.call.filter(|_| !runner.polls.is_empty());
        }
        Notice::Budget => tasks.runner(me).budget = Some(word),
        Notice::Observe => {
            let runner = tasks.runner(me);
            runner.granted = runner.granted.into_iter().chain(runner.budget.and_then(left)).min();
        }
        Notice::Yield => tasks.runner(me).is_settling |= tasks.polled(me).is_some_and(|task| task.root_of.is_some()),
        Notice::Wake | Notice::Turn => tasks.runner(me).has_woken = notice == Notice::Wake,
        Notice::Popped => tasks.runner(me).hidden.take().into_iter().for_each(|length| Queue(word).set_length(length)),
        _ => {}
    }
}

/// The notices that say where a task waits, and for what.
fn follow_wait(engine: &Engine, notice: Notice, word: u64, more: u64) {
    let (me, tasks) = (engine.current(), &mut *engine.tasks.borrow_mut());
    match (notice, more) {
        (Notice::Call, _) => tasks.runner(me).call = Some(SiteKey(word)),
        (Notice::Request, 0) => drop(tasks.locks.remove(&word)),
        (Notice::Request, _) => _ = tasks.locks.entry(word).or_default(),
        (Notice::Acquire, 0) => tasks.acquire(me, word),
        (Notice::Release, _) => tasks.release(me, word),
        _ => {}
    }
    // SAFETY: a `JoinHandle` is the address of its task.
    let joined = (notice == Notice::Await).then(|| unsafe { place::<u64>(word).read() }).filter(|task| tasks.live.contains_key(task));
    let Some(Task { wait, .. }) = tasks.polled(me) else { return };
    match (notice, more) {
        // An `async` body goes on, so what has suspended before may have been dropped.
        (Notice::Call, 1) | (Notice::Body, _) => *wait = Wait { is_forced: wait.is_forced, ..Wait::default() },
        // The innermost body suspends first.
        (Notice::Suspend, _) => wait.site = wait.site.or(Some(SiteKey(word))),
        (Notice::Await, _) => wait.task = joined.or(wait.task),
        (Notice::Acquire, 1..) => wait.lock = Some(word),
        _ => {}
    }
}

/// After a step: tells what the polled task has done, if a replay asks for that.
fn tell(engine: &Engine, act: TaskAct) {
    if engine.search.asked.get() & LISTS_TASKS != 0
        && let Some(task) = engine.tasks.borrow_mut().polled(engine.current()).map(|task| task.id.0)
    {
        engine.aside(|| control::remark(Message::Task(TaskStep { step: engine.recorder.borrow().length(), task, act })));
    }
}

/// Tells which futures the polled task gives up at this notice.
fn tell_dropped(engine: &Engine, notice: Notice, first: u64, second: u64) {
    let mut tasks = engine.tasks.borrow_mut();
    let Some(Task { id, branches, .. }) = tasks.polled(engine.current()) else { return };
    for Branch { poll, by, suspended, .. } in branches.follow(notice, first, second) {
        let dropped =
            Dropped { step: engine.recorder.borrow().length(), task: id.0, is_timeout: notice == Notice::Elapsed, poll, by, suspended };
        engine.aside(|| control::remark(Message::Dropped(dropped)));
    }
}

impl Wakers {
    fn include(self, context: u64) -> bool {
        self == Self::Any || self == Self::Own(context)
    }
}

/// A step with so many options. Returns the one that was taken.
fn choose(engine: &Engine, site: Option<SiteKey>, options: u64) -> u64 {
    control::note_bit(SAMPLED_TASKS);
    engine.with_current(|fiber| fiber.circle.borrow_mut().progress());
    let taken = engine.point_at(site, Ask::Choose { options: u32::try_from(options).unwrap_or(u32::MAX) });
    if options > 1 {
        // Another option may end a loop that this one repeats.
        engine.liveness.rounds.disturb();
    }
    u64::try_from(taken).unwrap_or(0)
}

/// A poll begins. That is a step, so that a schedule shows which task runs.
fn poll(engine: &Engine, notice: Notice, future: u64, context: u64) {
    let (me, mut tasks) = (engine.current(), engine.tasks.borrow_mut());
    let outer = tasks.runner(me).polls.last().copied();
    if let Some(outer) = outer.filter(|outer| notice == Notice::PollRoot && outer.wakers == Wakers::Own(context)) {
        // A `block_on` that waits for the scheduler polls its future within another.
        return tasks.runner(me).polls.push(outer);
    }
    if notice == Notice::PollRoot {
        tasks.runner(me).is_settling = false;
        if !tasks.live.contains_key(&future) {
            tasks.add(me, future, Some(me));
        }
    }
    let address = if notice == Notice::PollRoot { future } else { tasks.around(future).unwrap_or(future) };
    tasks.runner(me).polls.push(Poll { task: address, wakers: Wakers::Own(context) });
    let Some(task) = tasks.polled(me) else { return };
    let (wait, origin) = (core::mem::take(&mut task.wait), task.origin);
    let runner = tasks.runner(me);
    // The operation at which it was made to yield goes ahead, so that each task makes progress.
    (runner.granted, runner.call) = (runner.budget.and_then(left).filter(|_| wait.is_forced), None);
    drop(tasks);
    choose(engine, wait.site.or(origin), 1);
    tell(engine, TaskAct::Runs { context });
}

/// What is left of the budget at this address, which is an `Option<u8>`. `None` if the task is unconstrained.
fn left(budget: u64) -> Option<u8> {
    // SAFETY: the address is that of the running thread's budget.
    let [is_some, left] = unsafe { place::<[u8; 2]>(budget).read() };
    (is_some == 1).then_some(left)
}

fn resource(engine: &Engine, context: u64) {
    let (me, mut tasks) = (engine.current(), engine.tasks.borrow_mut());
    let runner = tasks.runner(me);
    let is_open = !runner.is_settling && runner.polls.last().is_some_and(|poll| poll.wakers.include(context));
    let Some((budget, left)) = runner.budget.and_then(|budget| Some((budget, left(budget)?))) else { return };
    if left == 0 || runner.granted.is_some_and(|granted| granted <= left) {
        return;
    }
    runner.granted = Some(left);
    let site = runner.call;
    drop(tasks);
    if !is_open {
        return;
    }
    let may_stall = engine.tasks.borrow().has_timers && engine.model.borrow().stall_of_task().is_some();
    let act = match choose(engine, site, 2 + u64::from(may_stall)) {
        0 => TaskAct::Proceeds,
        1 => TaskAct::Yields,
        _ => TaskAct::Stalls,
    };
    tell(engine, act);
    if act == TaskAct::Stalls {
        engine.model.borrow_mut().stall_task();
    }
    if act != TaskAct::Proceeds {
        // SAFETY: as in `left`.
        unsafe { place::<[u8; 2]>(budget).write([1, 0]) };
        engine.tasks.borrow_mut().polled(me).into_iter().for_each(|task| task.wait = Wait { site, is_forced: true, ..task.wait });
    }
}

/// Options count from tokio's own draw, which keeps a loop around `select!` fair in the default schedule.
fn select(engine: &Engine, branches: u64, drawn: u64) -> u64 {
    let site = engine.tasks.borrow_mut().runner(engine.current()).call;
    let branch = (drawn + choose(engine, site, branches)) % branches.max(1);
    tell(engine, TaskAct::Selects { branch });
    branch
}

/// Brings the task that is to run to the front. The last option of a runtime is to look first at what is ready outside its queue, as it does
/// every few tasks.
fn pop(engine: &Engine, notice: Notice, queue: Queue) {
    let (me, mut tasks) = (engine.current(), engine.tasks.borrow_mut());
    if !queue.is_plausible() {
        control::unable(
            "tokio's queue of tasks does not have the layout that atomfix knows",
            "build with a version of Rust that `atomfix doctor` accepts",
        );
    }
    let ready = queue.length().min(MOST_READY);
    // At shutdown the queue has tasks that have ended, and must be drained.
    let are_live = (0..ready).all(|at| tasks.live.contains_key(&queue.get(at)));
    let runner = tasks.runner(me);
    let may_pass = notice == Notice::Pop && runner.has_woken && !core::mem::take(&mut runner.has_passed) && ready > 0;
    let options = ready + u64::from(may_pass);
    if !are_live || runner.is_settling || options < 2 {
        return;
    }
    drop(tasks);
    match choose(engine, None, options) {
        chosen if chosen < ready => queue.bring_to_front(chosen),
        _ => {
            let mut tasks = engine.tasks.borrow_mut();
            let runner = tasks.runner(me);
            (runner.has_passed, runner.hidden) = (true, Some(queue.length()));
            queue.set_length(0);
        }
    }
}

/// The address of a `VecDeque` of pointers to tasks, which the running thread has borrowed.
#[derive(Clone, Copy)]
struct Queue(u64);

impl Queue {
    /// Its capacity, buffer, head and length.
    fn words(self) -> [u64; 4] {
        // SAFETY: it is a `VecDeque`.
        unsafe { place::<[u64; 4]>(self.0).read() }
    }

    /// The passes know only the place of its length. No other order of its words meets this, once it has a buffer.
    fn is_plausible(self) -> bool {
        let [capacity, buffer, head, length] = self.words();
        length == 0 || (head < capacity && length <= capacity && capacity < buffer)
    }

    fn length(self) -> u64 {
        self.words()[3]
    }

    fn set_length(self, length: u64) {
        // SAFETY: as above. Its own length is back before it is used for anything but one `pop_front`.
        unsafe { place::<u64>(self.0 + u64::from(model::tasks::QUEUE_LENGTH_OFFSET)).write(length) };
    }

    fn slot(self, at: u64) -> *mut u64 {
        let [capacity, buffer, head, _] = self.words();
        place(buffer + (head + at) % capacity * 8)
    }

    /// `at` is less than its length.
    fn get(self, at: u64) -> u64 {
        // SAFETY: the slot holds an element.
        unsafe { self.slot(at).read() }
    }

    fn bring_to_front(self, at: u64) {
        for at in (0..at).rev() {
            // SAFETY: both slots hold elements.
            unsafe { self.slot(at).swap(self.slot(at + 1)) };
        }
    }
}
