//! Reads the request for overlapped calls from the program's last argument.

use core::ffi::c_char;

use model::overlap::{ARGUMENT, Request};

use crate::engine::host::control;
use crate::engine::runtime::instance::{Engine, Main};
use crate::sys::given;

/// Before any execution: reads the request, if there is one.
pub(crate) fn read(engine: &Engine) {
    if let Some((_, text)) = find(engine.main.get(), ARGUMENT) {
        let unknown = || control::unable("this atomfix cannot read its request for overlapped calls", "run `atomfix test --overlap` again");
        engine.overlap.get_or_init(|| Request::read(text).unwrap_or_else(unknown));
    }
}

/// In a fiber: the program's `main` without it, or without the name of a recording.
pub(crate) fn removed(engine: &Engine) -> Main {
    let main = engine.main.get();
    let Some((place, _)) = find(main, ARGUMENT).or_else(|| find(main, traffic::recording::ARGUMENT)) else { return main };
    given::store(place, 0_usize);
    Main { count: main.count - 1, ..main }
}

/// The last argument with its place, if it begins so.
pub(crate) fn find(main: Main, start: &str) -> Option<(usize, &'static str)> {
    let place = main.arguments.wrapping_add(usize::try_from(main.count).ok()?.checked_sub(1)?).expose_provenance();
    let text = given::text(given::load::<*const c_char>(place)?)?.to_str().ok()?;
    text.starts_with(start).then_some((place, text))
}
