//! Models a call of an uninstrumented function as one access to the object behind each pointer argument.
//!
//! If the function is unknown and the object is shared, the result names the function, since accesses through nested pointers are not
//! tracked. `outsiders` identifies the callee, and `formats` interprets format strings. Using a stream accesses its state (`streams`).
//!
//! Not handled: iterators and other objects that only point to the data. Of an object of unknown size that is neither a heap block nor a
//! variable of the program, only the first few words count.

use alloc::format;
use alloc::vec::Vec;

use explorer::protocol::page::Note;
use model::event::Range;
use model::external::handed::{Callee, ENTRY_OF_LIST, Handed, Handing, Object};
use model::external::kept::Kept;
use model::ids::SiteKey;
use model::pair::Rw;

use super::formats::{self, Width};
use super::reading::{GUARDED, MOST, SOME, rest};
use super::{buffers, environment, static_results, variables};
use crate::engine::host::control;
use crate::engine::process::outsiders::text_at;
use crate::engine::process::printed;
use crate::engine::process::streams::{Standard, state_of};
use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::engine::runtime::{habits, heap};
use crate::sys::guarded::aligned;
use crate::sys::text;

/// What functions keep is no memory that anybody could name: behind this.
const KEPT: u64 = 1 << 63;
/// `std::basic_ios`, with all that a stream is formatted by.
const STREAM_STATE: u32 = 264;
/// `std::basic_streambuf`: what the program's own code looks at of a stream's buffer.
const BUFFER: u32 = 64;

/// `struct msghdr`, and where in it its list and the number of that's entries are.
const MESSAGE: u32 = 56;
const LIST_OF_MESSAGE: u64 = 16;
/// `struct mmsghdr`, which begins with one.
const ONE_OF_MESSAGES: u64 = 64;

/// One access that a call stands for.
pub(crate) struct Touch {
    pub(crate) range: Range,
    pub(crate) rw: Rw,
    /// Whether the library may guard the object, or not all of this is known: no data race comes of that.
    pub(crate) guarded: bool,
}

impl Touch {
    fn of(address: u64, bytes: u32, rw: Rw) -> Self {
        Self { range: Range { address, length: bytes.min(MOST) }, rw, guarded: false }
    }
}

/// What a call does that is handed this pointer, one access after the other. Others may come between them, so each is looked up in its turn.
pub(crate) fn each_access(engine: &Engine, address: u64, handing: Handing, callee: u64, mut access: impl FnMut(Touch)) {
    let rw = handing.rw;
    match handing.object {
        Object::Kept if Kept::from_abi(handing.argument).is_some_and(Kept::is_drawn) => draw(engine, handing.argument),
        Object::Kept => {
            let ranges = [kept(handing.argument)].into_iter().chain(variables::that_show(handing.argument));
            ranges.for_each(|range| access(Touch { range, rw, guarded: true }));
            if handing.argument == Kept::Environment as u8 {
                environment::look(engine);
            }
        }
        Object::Input | Object::Output => {
            let stream = engine.libraries.streams.of_c(handing.object).filter(|stream| standard(engine, *stream) != Some(Standard::Output));
            if let Some(stream) = stream {
                access(Touch { guarded: true, ..Touch::of(stream, GUARDED, rw) });
            }
        }
        Object::Formatted | Object::FormattedWide => {
            each_told(formats::of_argument((callee, width(handing.object)), rw, handing.argument, (address, handing.bytes)), access);
        }
        Object::Arguments | Object::ArgumentsWide => each_told(formats::of_list((callee, width(handing.object)), rw, address), access),
        Object::TextBehind | Object::Behind => {
            let is_fixed = has_fixed_numbers(engine);
            let found = aligned(address).filter(|found| *found != 0 && !text::is_constant(*found));
            if let Some(found) = found {
                let bytes = if handing.object == Object::TextBehind { formats::text(found, MOST) } else { rest(found) };
                access(Touch { guarded: true, ..Touch::of(found, bytes, rw) });
            } else if is_fixed {
                engine.with_current(Fiber::skip_number);
            }
        }
        _ => each_access_by(engine, address, handing, callee, access),
    }
}

/// The same, of an object that is handed itself.
fn each_access_by(engine: &Engine, address: u64, handing: Handing, callee: u64, mut access: impl FnMut(Touch)) {
    if !heap::owns(address) && text::is_constant(address) {
        return;
    }
    let rw = match handed_by(engine, handing, callee) {
        Handed::Nothing => return,
        // It may look at nothing, so that what was freed is no more than a number to it.
        Handed::Anything if engine.shadow.borrow_mut().is_freed(address) => return,
        Handed::Pointed if handing.callee == Callee::Pointer && engine.libraries.outsiders.only_reads_at(handing, callee) => Rw::Read,
        Handed::Pointed | Handed::Anything => handing.rw,
    };
    let standard = standard(engine, address);
    // Nobody reads what is put out; how it is formatted is read.
    if standard == Some(Standard::Output) && handing.object != Object::Stream {
        return;
    }
    let guarded = !handing.certain || standard.is_some();
    let mut access = |touch: Touch| access(Touch { guarded: touch.guarded || guarded, ..touch });
    let object = || Touch::of(address, if handing.bytes > 0 { handing.bytes } else { rest(address) }, rw);
    match handing.object {
        Object::Memory => access(object()),
        Object::Given => {
            let object = object();
            engine.libraries.streams.given.borrow_mut().push(object.range);
            access(object);
        }
        Object::Guarded => {
            access(Touch { guarded: true, ..Touch::of(address, GUARDED, rw) });
            let given = buffers::given_to(&engine.libraries.streams.given.borrow(), address);
            for (range, rw) in given {
                access(Touch { range, rw, guarded: true });
            }
        }
        Object::Stream => {
            let rw = if standard == Some(Standard::Output) { Rw::Read } else { rw };
            access(state_of(address).map_or_else(|| Touch::of(address, SOME, rw), |state| Touch::of(state, STREAM_STATE, rw)));
            // Its buffer may be that of another stream, and what is in it is found by the program's own code.
            let buffer = state_of(address).and_then(|state| engine.libraries.streams.buffer_of(state));
            if let Some(buffer) = buffer.filter(|_| rw.writes()) {
                access(Touch { guarded: true, ..Touch::of(buffer, BUFFER, rw) });
            }
        }
        Object::Text => {
            if let Some(text) = text_of(engine, address, rw) {
                access(text);
            }
            access(object());
        }
        Object::Holder => {
            access(object());
            if let Some(held) = aligned(address).filter(|held| heap::owns(*held)) {
                access(Touch { guarded: true, ..Touch::of(held, rest(held), rw) });
            }
        }
        Object::List => each_of_list(address, handing.bytes, rw, access),
        Object::Message => {
            for at in 0..(handing.bytes / ENTRY_OF_LIST).max(1) {
                let address = address + u64::from(at) * ONE_OF_MESSAGES;
                access(Touch::of(address, MESSAGE, Rw::Update));
                if let Some((list, count)) = aligned(address + LIST_OF_MESSAGE).zip(aligned(address + LIST_OF_MESSAGE + 8)) {
                    each_of_list(list, u32::try_from(count).unwrap_or(u32::MAX).saturating_mul(ENTRY_OF_LIST), rw, &mut access);
                }
            }
        }
        _ => {}
    }
}

fn standard(engine: &Engine, address: u64) -> Option<Standard> {
    engine.libraries.streams.standard(address, || engine.aside(|| [1, 2].into_iter().all(printed::is_kept)))
}

/// What a callee does with what it is handed.
pub(crate) fn handed_by(engine: &Engine, handing: Handing, callee: u64) -> Handed {
    let outsiders = &engine.libraries.outsiders;
    // A failed look-up allocates its message. Only one execution makes it, and must have the addresses of the others.
    let look_up = || engine.aside(|| heap::apart(|| outsiders.look_up(handing, callee)));
    if handing.callee == Callee::Known { Handed::Pointed } else { outsiders.known(callee).unwrap_or_else(look_up) }
}

/// The accesses to what a format tells of, but to what never changes.
fn each_told(told: Vec<formats::Told>, access: impl FnMut(Touch)) {
    let touched = told.into_iter().filter(|told| !text::is_constant(told.address));
    touched.map(|told| Touch { guarded: told.guessed, ..Touch::of(told.address, told.bytes, told.rw) }).for_each(access);
}

/// The access to a string's text, where that is not in the string itself.
fn text_of(engine: &Engine, string: u64, rw: Rw) -> Option<Touch> {
    let (text, length) = aligned(string).zip(aligned(string + 8)).filter(|&(text, _)| text != string + 16 && heap::owns(text))?;
    let length = u32::try_from(length).ok().filter(|&length| length < MOST);
    if !has_fixed_numbers(engine) {
        return length.map(|length| Touch::of(text, length + 1, rw));
    }
    // A string that is being made has its text, but not yet a length.
    let block = heap::rest_of_block(text).map(|rest| rest.length);
    Some(Touch::of(text, length.map(|length| length + 1).into_iter().chain(block).min().unwrap_or(1), rw))
}

/// Whether the numbers of accesses must not depend on uninitialized memory. The engine leaves other values on a stack in a replay.
fn has_fixed_numbers(engine: &Engine) -> bool {
    if !engine.search.is_replay.get() {
        habits::learn(engine, Habit::FixedNumbers);
    }
    engine.points.habits.has(Habit::FixedNumbers)
}

/// The accesses to a list's entries, and to what they name.
fn each_of_list(list: u64, bytes: u32, rw: Rw, mut access: impl FnMut(Touch)) {
    for at in 0..bytes.min(MOST) / ENTRY_OF_LIST {
        let entry = list + u64::from(at * ENTRY_OF_LIST);
        access(Touch::of(entry, ENTRY_OF_LIST, Rw::Read));
        if let Some((address, length)) = aligned(entry).zip(aligned(entry + 8)).filter(|(_, length)| *length > 0) {
            access(Touch::of(address, u32::try_from(length).unwrap_or(MOST), rw));
        }
    }
}

fn width(object: Object) -> Width {
    if matches!(object, Object::FormattedWide | Object::ArgumentsWide) { Width::Wide } else { Width::Bytes }
}

/// If `range` stands for libc state whose result buffer threads share: the memory that the call's step writes instead.
pub(crate) fn shared_result(engine: &Engine, handing: Handing, range: Range) -> Option<Range> {
    let has_result = range == kept(handing.argument) && Kept::from_abi(handing.argument).is_some_and(Kept::has_static_result);
    if has_result { static_results::overwrite(engine) } else { None }
}

/// What is kept, as memory that no access is to.
fn kept(number: u8) -> Range {
    nowhere(number.into())
}

/// One thing that is no memory.
pub(crate) fn nowhere(number: u64) -> Range {
    Range { address: KEPT | number << 6, length: SOME }
}

/// The thread draws a random number. Nearly always it does not matter which one that is, so who draws first is not explored, but said.
fn draw(engine: &Engine, generator: u8) {
    if engine.shadow.borrow_mut().touch(engine.current(), kept(generator), Rw::Update) {
        control::note(Note::Draws);
    }
}

/// Whether threads share what this call stands for although they do not meet there.
pub(crate) fn is_for_all(handing: Handing) -> bool {
    handing.object == Object::Kept && Kept::from_abi(handing.argument).is_some_and(|kept| kept.is_for_all(handing.rw))
}

/// Names a function of which nothing is known, and to which memory was handed that threads share; or one that answers in memory of its own.
pub(crate) fn name(engine: &Engine, handing: Handing, callee: u64, site: SiteKey) {
    let kept = (handing.object == Object::Kept).then(|| Kept::from_abi(handing.argument)).flatten();
    // Who is called is known from here on, also where only what is kept is looked at.
    let handed = handed_by(engine, handing, callee);
    if kept.map_or(handed != Handed::Anything, Kept::is_all_seen) {
        return;
    }
    control::note(Note::Handed);
    let ran = engine.suspend();
    engine.libraries.outsiders.name(callee, |name| match kept {
        Some(Kept::Locale) => format!("`{}` affects other library functions, which is not modeled: {site}", text_at(callee)),
        Some(Kept::Heap) => format!("`{}` reports on libc's heap, which exploration replaces: {site}", text_at(callee)),
        Some(_) => format!("`{}` returns shared static storage, which is tracked only in part: {site}", text_at(callee)),
        None => format!("shared memory is passed to uninstrumented code, {name}: {site}"),
    });
    engine.go_on(ran);
}
