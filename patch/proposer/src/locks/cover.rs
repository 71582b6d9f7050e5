//! Chooses the statements that must hold a mutex.
//!
//! For each access, the lock goes in the innermost function on its call stack that can name the mutex and is never called with it held. If
//! there is none, the patch leaves that access out and says so in its commit message. Exploration decides whether the patch still suffices.

use std::collections::BTreeSet;

use model::program::Access;

use super::callers::{self, Called};
use super::idiom::{self, Operation};
use super::mutex::{Mutex, holding_frame};
use super::setup::Setup;
use super::uses::Uses;
use super::waiters::Waiters;
use super::written::statements;
use super::{section, split};
use crate::draft::{Case, Draft, MOST_NAMED, Siblings, function_of, listed};
use crate::evidence::code::{Code, Point, awaits_condition, awaits_thread, pauses};
use crate::evidence::suspect::{Region, Suspect};
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;
use crate::syntax::tree::LOOPS;

/// What is locked besides the regions.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// Nothing.
    Regions,
    /// In place of the regions: every use of their variables in the source. What foreign code needs of them is copied.
    Uses,
    /// The accesses that conflict with them without a common mutex.
    Races,
    /// The same, each with all of its function.
    Functions,
    /// All accesses that conflict with them.
    Conflicts,
}

/// An access that fits no frame, and why.
type Skipped = (Point, &'static str);

/// Code that must run under the mutex.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Need {
    is_region: bool,
    /// The code itself, and then the calls that lead to it.
    frames: Vec<Region>,
}

struct Cover<'c, 'a> {
    case: &'c Case<'a>,
    code: &'a Code<'a>,
    mutex: &'c Mutex<'a>,
    /// The functions that may run under the mutex already.
    inside: BTreeSet<usize>,
    uses: Uses<'c, 'a>,
    is_recursive: bool,
}

/// A patch that holds a mutex, or why there is none.
pub(crate) fn cover<'a>(case: &Case<'a>, mutex: &Mutex<'a>, extent: Extent) -> Result<Draft<'a>, String> {
    let (code, observed) = (case.code, case.observed);
    let setup = Setup::of(case, mutex);
    let (inside, is_recursive) = (inside(case, mutex), setup.is_recursive());
    let waiters = Waiters::of(code, &setup.variable.map_or_else(Vec::new, |variable| statements(code, variable)));
    let mut cover = Cover { case, code, mutex, uses: Uses::of(case, mutex, &inside), inside: inside.functions, is_recursive };
    if extent == Extent::Uses {
        return cover.all_uses(&waiters);
    }
    let needs = cover.needs(extent);
    let (mut runs, skipped) = loop {
        let (runs, skipped) = cover.place(&needs, extent)?;
        let points: Vec<Point> = runs.iter().flat_map(|&run| code.points(run)).collect();
        let covered: BTreeSet<Point> = points.iter().copied().collect();
        let called = observed
            .accesses
            .iter()
            .filter_map(|access| Some(&access.stack[access.stack.iter().position(|at| covered.contains(at))? + 1..]));
        let deeper: BTreeSet<usize> = called.flatten().map(|&(f, _)| f).chain(code.reached(&points)).collect();
        let nested: Vec<usize> = points.iter().map(|&(f, _)| f).filter(|f| deeper.contains(f) && !cover.inside.contains(f)).collect();
        if nested.is_empty() {
            break (runs, skipped);
        }
        cover.inside.extend(nested);
    };
    let (mut edits, mut moved) = (Edits::default(), Vec::new());
    for run in &mut runs {
        moved.extend(setup.precede(&mutex.at(code, *run).map(|idiom| idiom.mutex).unwrap_or_default(), run, &mut edits)?);
    }
    let mut sections = Vec::new();
    for &run in &runs {
        waiters.allow(code, run)?;
        let place = || code.points(run).first().map_or_else(|| function_of(run.first), |&point| code.place(point));
        let reader = mutex.for_reading().filter(|_| cover.only_reads(run));
        let held = section::hold(code, reader.as_ref().unwrap_or(mutex), run, &runs, &mut edits).ok_or_else(|| {
            format!("{}: a macro jumps out of the critical section, or the mutex is only used under a condition", place())
        })?;
        sections.push(held);
        cover.avoid_relocking(run, &mut edits)?;
    }
    let (name, functions) = (mutex.name(), listed(runs.iter().map(|run| function_of(run.first))));
    let grows = |run: &Run<'a>| {
        mutex.at(code, *run).is_some_and(|idiom| run.descendants().into_iter().any(|item| idiom.operation(code, item).is_some()))
    };
    let widens = runs.iter().all(grows);
    let title = if widens { format!("Widen the critical section of {name} in {functions}") } else { format!("Hold {name} in {functions}") };
    let why = format!("With {name} held around these accesses, one thread finishes its own before the other begins.");
    let mut draft = Draft {
        siblings: cover.uses.guard(&sections, widens, extent == Extent::Functions, &waiters),
        runs,
        is_in_owner: mutex.is_of_owner,
        ..Draft::new(title, why, edits)
    };
    let calls = listed(moved.iter().map(|call| call.text().trim_end_matches(';')));
    draft.sentences.extend((!moved.is_empty()).then(|| format!("{calls} now comes first, since it may initialize the mutex.")));
    draft.sentences.extend(cover.cautions(&draft.runs, &skipped));
    Ok(draft)
}

/// The functions that are called under a mutex: in the source, or in an execution.
fn inside<'a>(case: &Case<'a>, mutex: &Mutex<'a>) -> Called<'a> {
    let mut found = callers::called_under(case.code, mutex);
    for access in &case.observed.accesses {
        for taken in access.held.iter().map(|&n| &case.observed.acquisitions[n]).filter(|taken| Some(taken.mutex) == mutex.observed) {
            found.functions.extend(access.stack.iter().skip(holding_frame(&taken.stack, &access.stack) + 1).map(|&(f, _)| f));
        }
    }
    found
}

impl<'a> Cover<'_, 'a> {
    fn all_uses(&self, waiters: &Waiters<'a>) -> Result<Draft<'a>, String> {
        let (Siblings { mended, edits, left }, name) = (self.uses.guard(&[], false, false, waiters), self.mutex.name());
        if mended.is_empty() || !left.is_empty() {
            return Err(format!(
                "{name} cannot be held around the uses of the data in {}",
                if left.is_empty() { "its owner".into() } else { listed(left) }
            ));
        }
        let why = format!("Every use of the data now holds {name}. Callbacks and virtual calls get a copy, and run without it.");
        let title = format!("Hold {name} in {}", listed(mended.iter().copied().map(function_of)));
        Ok(Draft { siblings: Siblings { mended, ..Siblings::default() }, ..Draft::new(title, why, edits) })
    }

    fn needs(&self, extent: Extent) -> BTreeSet<Need> {
        let Case { observed, suspect, spared, .. } = self.case;
        let is_wanted = |is_locked: bool| extent == Extent::Conflicts || (extent != Extent::Regions && !is_locked);
        let is_wake_up = Suspect::of_lost_wake_up(observed).as_ref() == Some(suspect);
        let frames = |stack: &[Point]| stack.iter().rev().copied().map(Region::at).collect::<Vec<_>>();
        let (mut needs, mut unseen) = (BTreeSet::new(), suspect.regions.clone());
        let sides = suspect.conflicts(observed).into_iter().flat_map(|conflict| conflict.accesses.map(|n| (n, conflict.is_locked)));
        let sides = sides.filter(|(n, _)| !spared.contains(n));
        // No other thread has an object while it is made.
        unseen.retain(|region| observed.accesses.is_empty() || !self.code.is_constructor(region.head.0));
        for (access, is_locked) in sides.collect::<BTreeSet<_>>().into_iter().map(|(n, is_locked)| (&observed.accesses[n], is_locked)) {
            let held = access.held.iter().map(|&n| &observed.acquisitions[n]).filter(|taken| Some(taken.mutex) == self.mutex.observed);
            let held: Vec<&[Point]> = held.map(|taken| &taken.stack[..]).collect();
            for (region, depth) in suspect.regions.iter().filter_map(|region| Some((*region, region.depth(&access.stack)?))) {
                unseen.remove(&region);
                if !held.iter().any(|taken| self.is_held_throughout(region, depth, taken, &access.stack)) {
                    needs.insert(Need { is_region: true, frames: [vec![region], frames(&access.stack[..depth])].concat() });
                }
            }
            let is_apart = suspect.regions.iter().all(|region| region.depth(&access.stack).is_none());
            let is_harmless = is_wake_up && extent == Extent::Races && access.is_atomic && !self.notifies(&access.stack);
            if held.is_empty() && is_wanted(is_locked) && is_apart && !is_harmless {
                needs.insert(Need { is_region: false, frames: frames(&access.stack) });
            }
        }
        needs.extend(unseen.into_iter().map(|region| Need { is_region: true, frames: vec![region] }));
        needs
    }

    /// Whether a function on a stack notifies a thread that waits under the mutex.
    fn notifies(&self, stack: &[Point]) -> bool {
        let observed = self.case.observed;
        let shares =
            |one: &[Point], other: &[Point]| one.iter().rev().take(2).any(|own| other.iter().rev().take(2).any(|at| at.0 == own.0));
        let waiting = || observed.acquisitions.iter().filter(|taken| taken.waits && Some(taken.mutex) == self.mutex.observed);
        let is_under =
            |wait: &[Point]| waiting().any(|taken| taken.stack.iter().rev().take(2).any(|own| wait.last().is_some_and(|at| at.0 == own.0)));
        observed.notifications.iter().any(|[notification, wait]| shares(notification, stack) && is_under(wait))
    }

    fn is_held_throughout(&self, region: Region, depth: usize, taken: &[Point], access: &[Point]) -> bool {
        let frame = holding_frame(taken, access);
        let is_unbroken = || {
            let (run, lock) = (region.run(self.code)?, self.code.token(taken[frame])?);
            let idiom = self.mutex.at(self.code, run).unwrap_or_else(|| self.mutex.idiom.clone());
            Some(lock.start() < run.first.start() && run.descendants().into_iter().all(|item| idiom.operation(self.code, item).is_none()))
        };
        frame < depth || (region.head == region.tail && !region.iterates) || (frame == depth && is_unbroken() == Some(true))
    }

    /// The statements for all needs, and the accesses that fit nowhere.
    fn place(&self, needs: &BTreeSet<Need>, extent: Extent) -> Result<(Vec<Run<'a>>, Vec<Skipped>), String> {
        let (mut runs, mut skipped) = (Vec::<Run<'a>>::new(), Vec::new());
        let mut placed = BTreeSet::new();
        for need in needs {
            if placed.contains(&need.frames[0]) {
                continue;
            }
            let is_single = need.frames[0].head == need.frames[0].tail;
            match self.fit(need) {
                Ok((run, frame)) => {
                    placed.extend((frame == 0).then_some(need.frames[0]));
                    let is_outermost = frame + 1 == need.frames.len();
                    let whole = run.first.function().and_then(Run::body).filter(|_| extent == Extent::Functions && !is_outermost);
                    let run = self.with_neighbors(whole.filter(|&whole| !self.code.may(whole, pauses)).unwrap_or(run));
                    self.add(&mut runs, if extent == Extent::Races { self.uses.around(run) } else { run }, is_outermost);
                }
                Err(why) if need.is_region && (!is_single || needs.len() == 1) => {
                    return Err(format!("{}: {why}", self.code.place(need.frames[0].head)));
                }
                Err(why) => skipped.push((need.frames[0].head, why)),
            }
        }
        runs.sort_by_key(|run| (&run.file().path, run.first.start()));
        Ok((runs, skipped))
    }

    /// The statements for a need, and which of its frames they are in.
    fn fit(&self, need: &Need) -> Result<(Run<'a>, usize), &'static str> {
        let mut reasons = Vec::new();
        let is_callers_job = |frames: &[Region]| {
            self.leaves_to_caller(frames[0].head.0, frames[1].head.0)
                && self.statements(frames[1]).is_ok_and(|run| frames[0].run(self.code).is_some_and(|own| own.file() == run.file()))
        };
        for (n, frame) in need.frames.iter().enumerate().skip(need.frames.windows(2).take_while(|frames| is_callers_job(frames)).count()) {
            match self.statements(*frame) {
                Ok(run) if self.code.may(run, awaits_thread) || (self.mutex.observed.is_none() && self.code.may(run, awaits_condition)) => {
                    return Err("the statements wait for another thread");
                }
                Ok(run) if frame.head == frame.tail && self.polls(run, frame.head) => {
                    return Err("a loop waits for the variable to change");
                }
                Ok(run) if need.frames.get(n + 1).is_some_and(|&caller| self.belongs_in(caller, run)) => {
                    reasons.push("the guard belongs in its caller");
                }
                Ok(run) => return Ok((run, n)),
                Err(why) => reasons.push(why),
            }
        }
        Err(reasons[0])
    }

    /// Whether a function is local to its file and has one caller, while the mutex's sections all leave the data to such functions.
    fn leaves_to_caller(&self, f: usize, caller: usize) -> bool {
        let (code, takers) = (self.code, self.mutex.acquisitions(self.code));
        let has_data =
            |function: Item<'a>| self.case.variables.iter().any(|(variable, _)| Run::from(function).mentions(variable.name.text()));
        let is_local = |f: usize| code.program.functions[f].local;
        is_local(f)
            && code.definition(f).is_some_and(has_data)
            && code.callers(f).eq([caller])
            && self.inside.iter().any(|&other| is_local(other) && code.definition(other).is_some_and(has_data))
            && !takers.is_empty()
            && !takers.into_iter().filter_map(Item::function).any(has_data)
    }

    fn belongs_in(&self, caller: Region, run: Run<'a>) -> bool {
        self.statements(caller).is_ok_and(|outer| callers::belongs_in_public_caller(self.code, self.mutex, run, outer))
    }

    fn statements(&self, frame: Region) -> Result<Run<'a>, &'static str> {
        if model::rust::is_source(&self.code.position(frame.head).ok_or("there is no source position; build with -g")?.file) {
            return Err("locks are not patched into Rust; by hand, hold one guard across the lines below, or make them one atomic update");
        }
        self.code.token(frame.head).ok_or("the file is missing, newer than the program, or a system header")?;
        let run = frame.run(self.code).ok_or("the code is in an initializer, or parses only after preprocessing")?;
        let is_constexpr = run.first.definition().is_some_and(|function| function.has_specifier("constexpr"));
        match () {
            () if run.file().is_generated() => Err("the file is generated; edit its generator or template"),
            () if is_constexpr => Err("a constexpr function cannot lock"),
            () if self.inside.contains(&frame.head.0) && !self.is_recursive => Err("the function is also called under the mutex"),
            () => self.mutex.at(self.code, run).map(|_| run).ok_or("the mutex cannot be named there"),
        }
    }

    /// Whether a reader's lock will do: no trace has a conflicting write in some statements, and their other paths can have none.
    fn only_reads(&self, run: Run<'a>) -> bool {
        let (observed, points) = (self.case.observed, self.code.points(run));
        let mut accesses = observed.conflicts.iter().flat_map(|conflict| conflict.accesses).map(|n| &observed.accesses[n]);
        (run.first.is_const() || !self.code.may_write(run))
            && !accesses.any(|access| access.writes && access.stack.iter().any(|at| points.contains(at)))
    }

    /// Whether an access is in the condition of a loop that only another thread can end.
    fn polls(&self, run: Run<'a>, access: Point) -> bool {
        let places = |point: Point| self.code.program.functions[point.0].node(point.1).accesses();
        let changes = |point: Point| {
            places(point).iter().any(|other: &Access| other.rw.writes() && places(access).iter().any(|own| own.place == other.place))
        };
        let is_open_loop = LOOPS[..3].contains(&run.first.kind()) && run.first.field("update").is_none();
        let is_call = self.code.call(access).is_some();
        let is_idle = || self.code.may(run, pauses) || run.first.field("body").is_some_and(|body| self.code.points(body.into()).is_empty());
        let is_changed = || {
            let own = self.code.points(run);
            self.code.reached(&own).into_iter().flat_map(|f| self.code.nodes(f)).chain(own).any(changes)
        };
        is_open_loop && (is_idle() || (!is_call && !is_changed()))
    }

    /// With the critical sections that end just before it or begin just after it.
    fn with_neighbors(&self, run: Run<'a>) -> Run<'a> {
        let Some(idiom) = self.mutex.at(self.code, run).filter(|_| !run.is_bare()) else { return run };
        let is = |item: &Item<'a>, operations: &[Operation]| {
            idiom.operation(self.code, *item).is_some_and(|own| operations.contains(&own)) || idiom.is_guarded_block(self.code, *item)
        };
        let has_operation = run.descendants().into_iter().any(|item| idiom.operation(self.code, item).is_some());
        let before = run.first.previous().filter(|item| is(item, &[Operation::Unlock]));
        let after = run.rest().map(|rest| rest.first).filter(|item| is(item, &[Operation::Lock, Operation::Guard]));
        before.into_iter().chain(after).filter(|_| !has_operation).fold(run, |run, item| run.joined(&item.bytes()).unwrap_or(run))
    }

    /// Two runs of a function become one if they overlap, or if nothing between them waits, calls back, takes the mutex or ends another's
    /// section.
    fn add(&self, runs: &mut Vec<Run<'a>>, run: Run<'a>, is_outermost: bool) {
        let operations = |run: Run<'a>| {
            let idiom = self.mutex.at(self.code, run)?;
            Some(run.descendants().into_iter().filter(|item| idiom.operation(self.code, *item).is_some()).count())
        };
        let joined = |other: &Run<'a>| {
            let both = run.joined(&other.bytes()).filter(|_| other.first.function() == run.first.function())?;
            let adds_loop = is_outermost && both.loops() > run.loops() + other.loops();
            let adds_callback = self.code.callback(both).is_some() && [run, *other].iter().all(|&one| self.code.callback(one).is_none());
            let is_tight =
                !adds_loop && !adds_callback && !self.code.may(both, pauses) && operations(both)? == operations(run)? + operations(*other)?;
            (run.overlaps(*other) || (is_tight && !self.crosses_section(both))).then_some(both)
        };
        match runs.iter().enumerate().filter(|(_, other)| other.file() == run.file()).find_map(|(n, other)| Some((n, joined(other)?))) {
            Some((n, both)) => {
                runs.remove(n);
                self.add(runs, both, is_outermost);
            }
            None => runs.push(run),
        }
    }

    /// Whether some statements have only one end of another mutex's section.
    fn crosses_section(&self, run: Run<'a>) -> bool {
        let own = self.mutex.at(self.code, run);
        let others =
            run.statements().into_iter().filter(|item| own.as_ref().is_none_or(|idiom| idiom.operation(self.code, *item).is_none()));
        let operations: Vec<Operation> =
            others.filter_map(|item| idiom::operation(self.code, item)).filter(|own| *own != Operation::Guard).collect();
        operations.first() == Some(&Operation::Unlock) || operations.last() == Some(&Operation::Lock)
    }

    /// Redirects the calls in a new section that would take its mutex again.
    fn avoid_relocking(&self, run: Run<'a>, edits: &mut Edits<'a>) -> Result<(), String> {
        let (code, mutex) = (self.code, self.mutex);
        let Some(idiom) = mutex.at(code, run).filter(|_| !self.is_recursive) else {
            return Ok(());
        };
        let takers: BTreeSet<usize> =
            mutex.acquisitions(code).into_iter().flat_map(|lock| code.points(lock.into())).map(|(f, _)| f).collect();
        let taken = || self.case.observed.acquisitions.iter().filter(|taken| Some(taken.mutex) == mutex.observed);
        for point in code.points(run) {
            let is_operation =
                code.token(point).is_some_and(|token| token.ancestors().any(|item| idiom.operation(self.code, item).is_some()));
            if !is_operation && (taken().any(|taken| taken.stack.contains(&point)) || !code.reached(&[point]).is_disjoint(&takers)) {
                let why = || format!("{}: the call takes {} itself", code.place(point), mutex.name());
                let mut redirect = || {
                    let callee = code.nodes(code.callee(point)?).find_map(|point| code.token(point)?.definition())?;
                    split::call_unlocked(code, &mutex.at(code, Run::body(callee)?)?, code.token(point)?, callee, edits)
                };
                redirect().ok_or_else(why)?;
            }
        }
        Ok(())
    }

    /// What a reviewer should look at.
    fn cautions(&self, runs: &[Run<'a>], skipped: &[Skipped]) -> Vec<String> {
        let Case { code, observed, .. } = self.case;
        let places = |points: &[Point]| listed(points.iter().take(MOST_NAMED).map(|&point| code.place(point)));
        let callbacks: Vec<Point> = runs.iter().filter_map(|&run| code.callback(run)).collect();
        let outermost: BTreeSet<Point> = observed.accesses.iter().filter_map(|access| access.stack.first().copied()).collect();
        let is_work = |run: &&Run<'a>| {
            run.loops() > 0 && code.points(**run).iter().any(|point| code.callee(*point).is_some() && outermost.contains(point))
        };
        let unlocked = listed(skipped.iter().take(MOST_NAMED).map(|&(point, why)| format!("{} ({why})", code.place(point))));
        let spared: Vec<Point> = self.case.spared.iter().filter_map(|&n| observed.accesses[n].stack.last().copied()).collect();
        [
            (!skipped.is_empty()).then(|| {
                format!("The same data is still used without the mutex at {unlocked}: check that this is safe while another thread is in these sections.")
            }),
            (!spared.is_empty()).then(|| format!("No explored schedule needs the mutex around the atomic update at {}.", places(&spared))),
            (!callbacks.is_empty())
                .then(|| format!("The mutex is held during the indirect call at {}, which must not take it again.", places(&callbacks))),
            runs.iter()
                .find(is_work)
                .map(|run| format!("It is held over a whole loop of {}, which costs parallelism.", function_of(run.first))),
        ]
        .into_iter()
        .flatten()
        .collect()
    }
}
