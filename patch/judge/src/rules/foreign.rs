//! Foreign code: no callback, virtual call, destructor of a client's type, use of its stream, wait or join newly runs under a mutex, at any
//! depth.
//!
//! A client's code may call back in, block, or take a mutex of its own. The one exception is the bug in which a callback outlives its
//! cancellation: there the callback may run under a recursive mutex of its own object.
//!
//! Not seen: the destructors of what a `std::function` has captured.

use std::collections::BTreeSet;
use std::rc::Rc;

use crate::compared::Compared;
use crate::flow::pointer::{Name, Pointer, Root};
use crate::flow::site::{Act, Foreign, Site};
use crate::mutexes::{Under, is_process_wide};
use crate::streams::is_standard;
use crate::verdict::{Refusal, Rule};
use crate::version::Version;
use crate::witness::Side;

/// What tells one piece of foreign code from another in both builds, wherever the patch moves it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Identity {
    /// By the field or global that leads to the code, and for a virtual function by its slot.
    Through(Name, Option<i64>),
    /// By the function that calls it, with what it calls.
    In(Rc<str>, String),
}

pub(super) fn check(compared: &Compared<'_>) -> Option<Refusal> {
    let (before, after) = (&compared.before, &compared.after);
    let known = before.nested_by(|under| identity(&before.version, under));
    // A patch may give the function around a wait another name.
    let is_wait = |under: &Under| matches!(under.reached.act, Act::Wait(_) | Act::Join);
    let waits = before.nested_by(|under| before.unchanged(under.reached.frame()).filter(|_| is_wait(under)));
    let polymorphic = after.version.code.polymorphic();
    let fault = |under: &Under| {
        let (what, identity) = (described(compared, &polymorphic, under)?, identity(&after.version, under)?);
        // A hook of the whole process, such as an allocator, cannot call back in if it runs under some mutex already.
        let is_global = |at: &Pointer| matches!(at.root, Root::Global(_)) && at.hops.len() == 2 && !at.hops[0].is_computed;
        let is_hook = through(under).is_some_and(is_global) && !matches!(under.reached.act, Act::Foreign { kind: Foreign::Stream, .. });
        let is_known = (is_hook && known.has(&identity))
            || known.excuse(&identity, under)
            || after.unchanged(under.reached.frame()).is_some_and(|line| waits.excuse(&line, under));
        (!is_known && !guards_cancellation(compared, under)).then(|| {
            let message = format!("holds {} over {what}", compared.told(under.mutex.as_ref()));
            Refusal::new(Rule::ForeignCode, message).at(after.version.lines(&under.reached.stack))
        })
    };
    after.nested.iter().find_map(fault)
}

fn through(under: &Under) -> Option<&Pointer> {
    if let Act::Foreign { through, .. } = &under.reached.act { through.as_ref() } else { None }
}

fn identity(version: &Version<'_>, under: &Under) -> Option<Identity> {
    let function = &version.code.functions[under.reached.frame().function];
    let within = |what: String| Some(Identity::In(function.name().into(), what));
    match &under.reached.act {
        Act::Wait(call) => within(call.to_string()),
        Act::Join => within(String::new()),
        Act::Foreign { kind: Foreign::Method(_), .. } => within("()".to_owned()),
        Act::Foreign { kind: Foreign::Stream, through } => {
            through.as_ref().and_then(|at| Some(Identity::Through(at.names().next_back()?, None))).or_else(|| within("a stream".to_owned()))
        }
        Act::Foreign { kind, through } => {
            let slot = through.as_ref().filter(|_| *kind == Foreign::Callback).and_then(|at| at.hops.iter().rev().nth(1));
            let slot = slot.map(|hop| if hop.fields.is_empty() { hop.bytes } else { 0 });
            through.as_ref().and_then(|at| Some(Identity::Through(at.names().next_back()?, slot))).or_else(|| within(format!("{slot:?}")))
        }
        _ => None,
    }
}

/// What runs there, if it is foreign.
fn described(compared: &Compared<'_>, polymorphic: &BTreeSet<&str>, under: &Under) -> Option<String> {
    let code = &compared.after.version.code;
    let from = through(under).and_then(|at| at.names().next_back()).map(|name| name.told(code));
    let [called, held] = [" through ", " in "].map(|word| from.as_ref().map(|from| format!("{word}{from}")).unwrap_or_default());
    // A local object is the function's own, and a temporary is mostly one that was moved from.
    let is_stored = from.is_some() && through(under).is_some_and(|at| !at.is_private());
    let is_open = |ty: &str| {
        polymorphic.contains(ty) || under.reached.stack.iter().any(|frame| code.functions[frame.function].has_template_argument(ty))
    };
    let is_class =
        |ty: &str| polymorphic.contains(ty) || code.functions.iter().any(|function| function.is_project && function.outline.scope == ty);
    // A lambda that the patch wraps around its own statements is no client's.
    let is_old = |ty: &str| compared.before.version.code.functions.iter().any(|function| function.outline.scope == ty);
    match &under.reached.act {
        Act::Join => Some("the join of a thread".to_owned()),
        Act::Wait(call) => Some(format!(
            "a wait in {}",
            code.symbols.get(call).map_or(&**call, |symbol| symbol.readable.split('(').next().unwrap_or_default())
        )),
        Act::Foreign { kind: Foreign::Callback, .. } => Some(format!("a callback or virtual call{called}")),
        Act::Foreign { kind: Foreign::Stream, through } if !through.as_ref().is_some_and(is_holders_stream) => {
            Some(format!("input or output on a stream{held} that the caller may have supplied, and that can run its code"))
        }
        Act::Foreign { kind: Foreign::Method(ty), .. } if is_old(ty) => {
            Some("a call into a type that the caller passes as a template argument".to_owned())
        }
        Act::Foreign { kind: Foreign::Destructor, .. } if is_stored => Some(format!("the destructor of a client's object{held}")),
        Act::Foreign { kind: Foreign::Release(Some(ty)), .. } if is_stored && is_open(ty) && is_class(ty) => {
            Some(format!("the destructor of a {ty}{held}"))
        }
        _ => None,
    }
}

/// Whether the holder of the mutex passes down a standard stream, or a stream object of its own.
fn is_holders_stream(stream: &Pointer) -> bool {
    match &stream.root {
        Root::Global(name) => stream.hops.len() == 1 || is_standard(name),
        _ => stream.hops.len() == 1 && stream.is_private(),
    }
}

/// Whether the mutex is recursive and of one object, and the failure is between this callback and code outside it. If the original's caller
/// takes that mutex itself, it has chosen to run the callback without it.
fn guards_cancellation(compared: &Compared<'_>, under: &Under) -> bool {
    let (before, after) = (&compared.before.version, &compared.after.version);
    let is_callback = |act: &Act| matches!(act, Act::Foreign { kind: Foreign::Callback | Foreign::Method(_), .. });
    let Some(caller) = compared.earlier(under.reached.frame().function).filter(|_| is_callback(&under.reached.act)) else { return false };
    let calls: Vec<_> = before.own_sites(caller).filter(|site| is_callback(&site.act)).map(|site| before.spot(&site.stack[0])).collect();
    // The load of the function pointer has the position of the call, and so is no caller.
    let is_below = |side: &Side| side.stack.iter().rev().skip(1).any(|spot| calls.contains(spot));
    let is_inside = compared.witness.conflicts.iter().any(|[one, other]| is_below(one) != is_below(other));
    let takes = |site: &Site| matches!(&site.act, Act::Acquire { hold, .. } if compared.guards.name(&hold.mutex) == under.mutex);
    let is_inside = is_inside && !before.facts[caller].sites.iter().any(takes);
    is_inside && !is_process_wide(&under.hold.mutex) && after.is_recursive(&compared.guards, &under.hold)
}
