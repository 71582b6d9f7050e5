//! Adapts the search over a server's overlapping requests (`traffic::search`) to the strategy interface. When the server responds in a new
//! way, this asks `atomfix` over a socket to check the responses with the real test.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::ffi::CString;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use explorer::interface::strategy::{Choice, Counts, Ending, Pick, Point, Step, Strategy};
use explorer::protocol::page::Word;
use explorer::protocol::setup::Setup;
use model::report::Coverage;
use traffic::dialog::{ENV_FOLDER, ENV_SAME_ANSWERS, Purpose, SOCKET, Verdict};
use traffic::plan::{Plan, Window};
use traffic::search::{Judges, Novelty, Search};

use super::strategies::replays;
use crate::engine::drivers::answers;
use crate::engine::execution::run::Ended;
use crate::engine::host::control;
use crate::engine::process::expected::variable;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::engine::serving::turns::is_overlapped;
use crate::sys::{call, file, poll, socket};

/// The test may take so much longer than the search itself. Beyond that, new answers are only counted.
const HEAD_START: u64 = 10_000_000_000;

/// With more, a new thread takes the number and the stack of one that has ended, since each stack makes a fork slower.
const FEW_CLIENTS: usize = 16;

#[derive(Default)]
pub(super) struct Judge {
    line: Option<i32>,
    /// By the digest of the answers; without one, for all answers of the window.
    verdicts: BTreeMap<(Window, Option<u32>), u8>,
    began: u64,
    waited: u64,
}

struct Windows<'e> {
    engine: &'e Engine,
    counts: Counts,
    most: u64,
}

impl Judge {
    /// Before the server starts, since it may give up its rights.
    pub(super) fn open(engine: &Engine, setup: &Setup) -> Self {
        let Some(recording) = engine.served.recording.get() else { return Self::default() };
        // The path of a socket has a low limit.
        let folder = variable(ENV_FOLDER).and_then(|folder| file::open(&CString::new(folder).ok()?, libc::O_PATH, 0).ok());
        let line = folder.and_then(|folder| call::duplicate(socket::connect(&format!("/proc/self/fd/{}/{SOCKET}", folder.0)).ok()?.0).ok());
        let own = Self { line, began: call::monotonic_time(), ..Self::default() };
        let plan = |words: &[u32]| Plan::from_words(words, recording.events.len());
        let failed = String::from_utf8(own.listen()).unwrap_or_default();
        let suspects = failed.lines().filter_map(|line| Some(plan(&Vec::from_iter(line.split(' ').flat_map(str::parse)))?.window));
        let judges = if variable(ENV_SAME_ANSWERS).is_some() { Judges::TestAndSerialOrders } else { Judges::Test };
        engine.served.search.replace(Some(Search::new(recording, judges, setup.strategy.seed, suspects.collect())));
        engine.served.plan.set(setup.replay.iter().flatten().next().and_then(|first| plan(&first.picks)).unwrap_or_default());
        if recording.clients.len() > FEW_CLIENTS {
            engine.points.habits.add(Habit::ReusesThreads);
        }
        own
    }

    /// The next message; empty if the search is to stop.
    fn listen(&self) -> Vec<u8> {
        let mut message = Vec::new();
        while let Some(line) = self.line.filter(|_| message.last() != Some(&0) && control::get(Word::Stop) == 0) {
            match poll::is_ready(line, libc::POLLIN).then(|| socket::receive(line)).flatten() {
                Some(piece) if piece.is_empty() => break,
                Some(piece) => message.extend(piece),
                None => {
                    // Without a step, `atomfix` would take the execution for hung.
                    control::add(Word::Steps, 1);
                    call::pause_for(1000);
                }
            }
        }
        message.pop();
        message
    }

    fn ask(&mut self, engine: &Engine, purpose: Purpose) -> u8 {
        let (begin, transcript) = (call::monotonic_time(), &engine.served.player.borrow().clients.transcript);
        self.line.into_iter().for_each(|line| call::write(line, format!("{}{transcript}\0", char::from(purpose as u8)).as_bytes()));
        let verdict = self.listen().pop().unwrap_or(Verdict::Unknown as u8);
        self.waited += call::monotonic_time() - begin;
        verdict
    }

    /// How an execution has ended once its answers are judged.
    pub(super) fn conclude(&mut self, engine: &Engine, setup: &Setup, ended: Ended) -> Ended {
        if !engine.serves() || matches!(ended, Ended::NeedLenders | Ended::Learnt) {
            return ended;
        }
        if replays(setup) || setup.strategy.executions == Some(1) {
            self.ask(engine, Purpose::Show);
            return ended;
        }
        let (plan, answers) = (engine.served.plan.get(), engine.served.answers.get().filter(|_| ended == Ended::Passed));
        let wrong = answers.map(|own| own.all);
        let is_wrong = match with_search(engine, |search| search.end(answers)) {
            Novelty::None => false,
            Novelty::BothFirst => true,
            Novelty::ForTest => self.is_rejected(engine, plan.window, wrong),
        };
        if !is_wrong {
            return ended;
        }
        engine.served.plan.set(Plan { wrong, ..plan });
        answers::judged(engine, ended)
    }

    fn is_rejected(&mut self, engine: &Engine, window: Window, digest: Option<u32>) -> bool {
        let known = [None, digest].into_iter().find_map(|key| self.verdicts.get(&(window, key)).copied());
        let has_time =
            self.waited * 2 < call::monotonic_time() - self.began + HEAD_START || with_search(engine, |search| search.is_suspect());
        // 0 stands for no verdict yet.
        let verdict = known.filter(|&known| known != 0).unwrap_or_else(|| if has_time { self.ask(engine, Purpose::Judge) } else { 0 });
        if control::get(Word::Stop) == 0 {
            let before = self.unjudged();
            self.verdicts.insert((window, digest.filter(|_| verdict != Verdict::Impossible as u8)), verdict);
            if let Some(line) = self.line.filter(|_| self.unjudged() != before) {
                call::write(line, format!("{}{}\0", char::from(Purpose::Unjudged as u8), self.unjudged()).as_bytes());
            }
        }
        verdict == Verdict::Rejected as u8
    }

    /// The new sets of answers that have no verdict.
    fn unjudged(&self) -> usize {
        self.verdicts.values().filter(|&&verdict| verdict == 0 || verdict == Verdict::Unknown as u8).count()
    }
}

fn with_search<T>(engine: &Engine, work: impl FnOnce(&mut Search<'static>) -> T) -> T {
    work(engine.served.search.borrow_mut().as_mut().unwrap_or_else(|| control::broken("a server has no search")))
}

pub(super) fn strategy<'e>(engine: &'e Engine, setup: &Setup) -> Box<dyn Strategy + 'e> {
    Box::new(Windows { engine, counts: Counts::default(), most: setup.strategy.executions.unwrap_or(u64::MAX) })
}

impl Strategy for Windows<'_> {
    fn begin(&mut self) -> bool {
        // A search that is to show a failure to be gone gets all windows that have failed on top.
        self.most = self.most.saturating_add((self.most > 1 && with_search(self.engine, |search| search.is_retrying())).into());
        self.counts.executions() < self.most
            && with_search(self.engine, Search::begin).map(|plan| self.engine.served.plan.set(plan)).is_some()
    }

    fn choose(&mut self, point: &Point<'_>) -> Choice {
        match is_overlapped(self.engine) {
            true => with_search(self.engine, |search| search.choose(point)),
            false => point.enabled.first().map_or(Choice::Abandon, Choice::Run),
        }
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        with_search(self.engine, |search| search.pick(pick))
    }

    fn executed(&mut self, step: &Step) {
        let player = self.engine.served.player.borrow();
        with_search(self.engine, |search| {
            if player.opened.is_some() { search.executed_within(step) } else { search.executed_for(player.request, step) }
        });
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.counts.add(ending.outcome);
    }

    fn counts(&self) -> Counts {
        self.counts
    }

    fn coverage(&self) -> Coverage {
        Coverage::Sampled(self.counts.schedules)
    }
}
