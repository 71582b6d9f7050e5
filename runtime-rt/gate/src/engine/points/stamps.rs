//! Reads and writes the stamps (`gate::stamp`) of the objects that a request is about.

use model::event::Range;
use model::ids::ThreadId;

use crate::engine::runtime::instance::Engine;
use crate::engine::runtime::lifetimes::MARK;
use crate::gate::ask::Ask;
use crate::gate::stamp::Stamp;
use crate::sys::given::place;

/// The objects whose memory the operation touches in the C library too. Not a `once` whose routine threw: that is noticed late, when it
/// may be gone.
#[inline]
fn objects(engine: &Engine, me: ThreadId) -> [Option<Range>; 2] {
    match engine.model.borrow().threads[me.index()].request.ask {
        Ask::OnceEnter { once, .. } | Ask::OnceLeave { once } => [Some(once), None],
        Ask::Orphan { lock } => [Some(lock), None],
        ask => ask.objects(),
    }
}

/// In a fiber, before a request: forgets the state of objects that were overwritten.
#[inline]
pub(crate) fn verify(engine: &Engine, me: ThreadId) {
    objects(engine, me).into_iter().flatten().for_each(|object| verify_object(engine, object));
}

/// The same, of one object.
#[inline]
pub(crate) fn verify_object(engine: &Engine, object: Range) {
    let Some(Stamp { address, word }) = stamp(engine, object) else { return };
    let found = read(address);
    // A destroyed object stays what it is, so that its use is reported.
    if found != word && found != MARK {
        let objects = &mut engine.model.borrow_mut().objects;
        if let Some(new) = objects.id(object).and_then(|id| objects.get(id).successor(found)) {
            objects.replace(object, new);
        }
    }
}

/// In a fiber, in the step that performed a request: leaves the new state in the objects' memory.
#[inline]
pub(crate) fn renew(engine: &Engine, me: ThreadId) {
    objects(engine, me).into_iter().flatten().for_each(|object| renew_object(engine, object));
}

/// The same, of one object.
#[inline]
pub(crate) fn renew_object(engine: &Engine, object: Range) {
    // The model is not borrowed here: the restore driver takes a fault at the first write to a page.
    if let Some(Stamp { address, word }) = stamp(engine, object).filter(|stamp| read(stamp.address) != stamp.word) {
        // SAFETY: a word of an object that the program has just passed, and that the C library would write to.
        unsafe { place::<u32>(address).write_unaligned(word) };
    }
}

#[inline]
fn stamp(engine: &Engine, object: Range) -> Option<Stamp> {
    let objects = &engine.model.borrow().objects;
    objects.get(objects.id(object)?).stamp()
}

fn read(address: u64) -> u32 {
    // SAFETY: a word of an object that the program has just passed.
    unsafe { place::<u32>(address).read_unaligned() }
}
