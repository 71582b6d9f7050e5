//! The engine's one instance, and the switches between it and its fibers.
//!
//! Everything is in the engine's arena and accessed through cells: one OS thread, so no two parts run at a time. No cell
//! stays borrowed over a switch.

use alloc::boxed::Box;
use core::cell::{Cell, OnceCell, RefCell};
use core::sync::atomic::AtomicPtr;
use core::sync::atomic::Ordering::Relaxed;

use model::ids::ThreadId;

use super::fiber::{Fiber, Lender};
use super::groups::{Execution, Libraries, Points, RaceDetection, Search, Syscalls, Traps};
use super::memory::MemoryOrders;
use super::prebuilt::Prebuilt;
use super::served::Served;
use crate::engine::host::control;
use crate::engine::host::failure::Failed;
use crate::engine::kernel::timers::Timers;
use crate::engine::liveness::monitor::Monitor;
use crate::engine::record::coverage::Coverage;
use crate::engine::record::recorder::Recorder;
use crate::engine::undo::restorer::Restorer;
use crate::engine::unmodeled::unseen::Unseen;
use crate::gate::model::Model;
use crate::gate::shadow::Shadow;
use crate::gate::tasks::Tasks;
use crate::sys::switch::{StackPointer, TlsBase, set_tls_base, swap, tls_base};

/// Why a fiber went back to the engine.
pub(crate) enum Stop {
    /// It is at a scheduling point, or has ended.
    Point,
    /// The process ends with this status.
    Exited(i32),
    /// Something went wrong.
    Failed(Failed),
    /// There is no parked thread left to lend its stack.
    NeedLenders,
    /// The program has shown a habit that calls for other scheduling points.
    Learnt,
    /// The program does what the restore driver cannot undo.
    NeedFork(&'static str),
    /// It is at the end of the common prefix, and goes on within its step.
    Prefix,
}

/// How the program's `main` is called.
#[derive(Clone, Copy)]
pub(crate) struct Main {
    /// It.
    pub(crate) function: extern "C" fn(i32, *mut *mut libc::c_char, *mut *mut libc::c_char) -> i32,
    /// `argc`.
    pub(crate) count: i32,
    /// `argv`.
    pub(crate) arguments: *mut *mut libc::c_char,
    /// `envp`.
    pub(crate) environment: *mut *mut libc::c_char,
}

/// The engine.
pub(crate) struct Engine {
    /// The program.
    pub(crate) main: Cell<Main>,
    /// The initial thread's own TLS block and stack.
    pub(crate) initial: Cell<Lender>,
    /// Some address of the engine's own stack.
    pub(crate) own_stack: Cell<usize>,
    /// Where the engine stands while a fiber runs.
    home: Cell<StackPointer>,
    /// Who runs, or ran last.
    current: Cell<ThreadId>,
    /// Its fiber: null before the first.
    current_fiber: Cell<*const Fiber>,
    /// Whether a fiber runs: whether interposed functions are called by the program, not by the engine. In memory that is the
    /// process's own: children that the program forks would share the engine's.
    active: &'static Cell<bool>,
    /// Whose TLS block is in place.
    tls: Cell<TlsBase>,
    /// The alarm, and timers that are descriptors.
    pub(crate) timers: RefCell<Timers>,
    /// What is asked of the test's wrapped calls, if anything.
    pub(crate) overlap: OnceCell<model::overlap::Request>,
    /// Async tasks.
    pub(crate) tasks: RefCell<Tasks>,
    /// What the execution has done that is not modeled.
    pub(crate) unseen: Unseen,
    /// The state of the execution.
    pub(crate) model: RefCell<Model>,
    /// Which memory is shared.
    pub(crate) shadow: RefCell<Shadow>,
    /// What happened so far in it.
    pub(crate) recorder: RefCell<Recorder>,
    /// Which sites have run.
    pub(crate) coverage: Coverage,
    /// Whether it gets on.
    pub(crate) liveness: Monitor,
    /// What the restore driver puts back.
    pub(crate) restorer: Restorer,
    /// Why the fiber that ran last stopped, if not at a point.
    stop: RefCell<Option<Stop>>,
    /// What the model answers to the request of the fiber that runs next.
    reply: Cell<i32>,
    // The state of the layers above, by their folders.
    pub(crate) libraries: Libraries,
    pub(crate) points: Points,
    pub(crate) syscalls: Syscalls,
    pub(crate) traps: Traps,
    pub(crate) execution: Execution,
    pub(crate) races: RaceDetection,
    pub(crate) memory: MemoryOrders,
    pub(crate) search: Search,
    pub(crate) prebuilt: Prebuilt,
    pub(crate) served: Served,
}

static ENGINE: AtomicPtr<Engine> = AtomicPtr::new(core::ptr::null_mut());

/// The engine, when the caller is one of its fibers: `None` before `main`, without control, and in the engine itself. A thread that
/// started before `main` runs beside the fibers, but never with the TLS block of one.
#[inline]
pub(crate) fn running() -> Option<&'static Engine> {
    installed().filter(|engine| engine.active.get() && engine.tls.get() == tls_base())
}

/// The engine.
#[inline]
pub(crate) fn installed() -> Option<&'static Engine> {
    // SAFETY: set once, to a leaked box, or to null.
    unsafe { ENGINE.load(Relaxed).as_ref() }
}

/// Takes the engine away: a child that the program forks runs without control.
pub(crate) fn uninstall() {
    ENGINE.store(core::ptr::null_mut(), Relaxed);
}

impl Engine {
    /// Makes the engine and keeps it for ever.
    pub(crate) fn install(main: Main, initial: Lender, active: &'static Cell<bool>) {
        let engine = Box::leak(Box::new(Self {
            main: Cell::new(main),
            initial: Cell::new(initial),
            own_stack: Cell::new(0),
            home: Cell::new(StackPointer(0)),
            current: Cell::new(ThreadId(0)),
            current_fiber: Cell::new(core::ptr::null()),
            active,
            tls: Cell::new(initial.tls),
            timers: RefCell::default(),
            overlap: OnceCell::new(),
            tasks: RefCell::default(),
            unseen: Unseen::default(),
            model: RefCell::default(),
            shadow: RefCell::default(),
            recorder: RefCell::default(),
            coverage: Coverage::default(),
            restorer: Restorer::default(),
            stop: RefCell::default(),
            reply: Cell::new(0),
            liveness: Monitor::default(),
            libraries: Libraries::default(),
            points: Points::default(),
            syscalls: Syscalls::default(),
            traps: Traps::default(),
            execution: Execution::default(),
            races: RaceDetection::default(),
            memory: MemoryOrders::default(),
            search: Search::default(),
            prebuilt: Prebuilt::default(),
            served: Served::default(),
        }));
        ENGINE.store(engine, Relaxed);
    }

    /// Who runs.
    #[inline]
    pub(crate) fn current(&self) -> ThreadId {
        self.current.get()
    }

    /// Looks at the fiber that runs, or ran last.
    #[inline(always)]
    pub(crate) fn with_current<T>(&self, look: impl FnOnce(&Fiber) -> T) -> T {
        // SAFETY: a fiber has run, and fibers are boxed and kept for ever, in use or spare; nobody else looks at it now.
        look(unsafe { &*self.current_fiber.get() })
    }

    /// The byte that tells whether a fiber runs: 1 dispatches system calls to us, 0 lets them through.
    pub(crate) fn active_address(&self) -> usize {
        self.active.as_ptr().expose_provenance()
    }

    /// In a signal handler: what it does is the engine's doing. Whether a fiber ran.
    pub(crate) fn suspend(&self) -> bool {
        self.active.replace(false)
    }

    /// At the end of a signal handler: as it was.
    pub(crate) fn go_on(&self, ran: bool) {
        self.active.set(ran);
    }

    /// Does some work as the engine, whose system calls go straight to the kernel.
    #[inline]
    pub(crate) fn aside<T>(&self, work: impl FnOnce() -> T) -> T {
        let ran = self.suspend();
        let result = work();
        self.go_on(ran);
        result
    }

    /// In the engine: lets a fiber run until it comes back. `reply` is what its request is answered with.
    #[inline(always)]
    pub(crate) fn resume(&self, thread: ThreadId, reply: i32) -> Stop {
        let (stack, tls) = {
            let fibers = self.execution.fibers.borrow();
            let fiber = &*fibers[thread.index()];
            self.current_fiber.set(&raw const *fiber);
            (fiber.stack.get(), fiber.tls)
        };
        self.reply.set(reply);
        self.current.set(thread);
        self.put_in_place(tls);
        self.liveness.hangs.set(false);
        self.active.set(true);
        // SAFETY: the fiber stands there, and nobody else goes on from it.
        unsafe { swap(self.home.as_ptr(), stack) };
        self.active.set(false);
        self.with_current(Fiber::adopt_skipped);
        self.stop.take().unwrap_or(Stop::Point)
    }

    /// In the engine, after an execution: the initial thread again, with its TLS block, whose thread the kernel thinks we are.
    pub(crate) fn come_home(&self) {
        self.active.set(false);
        self.put_in_place(self.initial.get().tls);
        self.current.set(ThreadId(0));
    }

    #[inline]
    fn put_in_place(&self, tls: TlsBase) {
        if self.tls.replace(tls) != tls {
            // SAFETY: it is the block of a parked thread or of the initial one.
            unsafe { set_tls_base(tls) };
        }
    }

    /// In a fiber: goes to the engine, and comes back when the engine resumes it.
    #[inline(always)]
    pub(crate) fn leave(&self, stop: Stop) -> i32 {
        self.active.set(false);
        if !matches!(stop, Stop::Point) {
            *self.stop.borrow_mut() = Some(stop);
        }
        let own = self.with_current(|fiber| fiber.stack.as_ptr());
        // SAFETY: the engine stands at `home`, and the fiber is boxed: its cell does not move.
        unsafe { swap(own, self.home.get()) };
        self.reply.get()
    }

    /// In a fiber: goes to the engine for good.
    pub(crate) fn leave_for_good(&self, stop: Stop) -> ! {
        self.leave(stop);
        control::broken("a fiber that had ended was resumed")
    }

    /// In a fresh process that goes on with another one's work: the engine is here now.
    pub(crate) fn move_in(&'static self, main: Main, initial: Lender) {
        self.main.set(main);
        self.initial.set(initial);
        self.tls.set(initial.tls);
        ENGINE.store((&raw const *self).cast_mut(), Relaxed);
    }

    /// In the engine: lets the descriptors go off whose time has come.
    #[inline]
    pub(crate) fn fire_timers(&self) {
        // At each step, and hardly any program has one.
        if self.timers.borrow().has_descriptors() {
            self.timers.borrow_mut().fire(&self.model.borrow());
        }
    }
}
