//! The hooks around a wrapped call (`passes/src/llvm/overlap.cpp`).

use model::ids::ThreadId;
use model::overlap::Request;

use crate::engine::host::control;
use crate::engine::overlap::site::Site;
use crate::engine::overlap::{pair, survey, workers};
use crate::engine::runtime::fiber::Routine;
use crate::engine::runtime::instance::{Engine, running};
use crate::interpose::{export, threads};
use crate::sys::frame::{PUSHED, framed};

fn spawn(engine: &Engine, routine: Routine) -> ThreadId {
    let mut identity = 0;
    threads::start(engine, &raw mut identity, core::ptr::null(), routine);
    threads::owner(engine, identity).unwrap_or_else(|| control::broken("a new thread has no number"))
}

framed! {
    __atomfix_overlap_begin -> begin(&'static Site, usize, u64, u64)
}

extern "C" fn begin(site: &'static Site, operands: usize, _: u64, _: u64, frame: usize) -> u64 {
    match running().and_then(|engine| Some((engine, engine.overlap.get()?))) {
        Some((engine, _)) if workers::are_followed(engine) => workers::begin(engine, site, (operands, frame + PUSHED), spawn),
        Some((engine, Request::Survey { .. })) => survey::begin(engine, site, (operands, frame + PUSHED)),
        Some((engine, Request::Pair(request))) => pair::begin(engine, request, site, (operands, frame + PUSHED), spawn),
        None => 0,
    }
}

export! {
    fn __atomfix_overlap_end(site: &Site, token: u64, result: u64) {
        match running().and_then(|engine| Some((engine, engine.overlap.get()?))) {
            Some((engine, _)) if workers::are_followed(engine) => workers::end(engine, site, token, result),
            Some((engine, Request::Survey { .. })) => survey::end(engine, site, token, result),
            Some((engine, Request::Pair(request))) => pair::end(engine, request, site, (token, result), spawn),
            None => {}
        }
    }
}
