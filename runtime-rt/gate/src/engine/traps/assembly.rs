//! Assembly that cannot be controlled: it is named in the result.

use explorer::protocol::page::Note;
use model::abi::{ASSEMBLY_NUMBERS, ASSEMBLY_UNSEEN};
use model::ids::SiteKey;

use super::signals;
use crate::engine::host::control;
use crate::engine::runtime::instance::Engine;

impl Engine {
    /// In a fiber: assembly is about to run that cannot be controlled. The site stands for its source position, which `atomfix` knows.
    pub(crate) fn name_assembly(&self, what: u32, site: SiteKey) {
        if self.liveness.hangs.get() {
            signals::end_hanging(self);
        }
        self.with_current(|fiber| fiber.last_site.set(Some(site)));
        if what != ASSEMBLY_NUMBERS && !self.model.borrow().is_last() {
            control::note(Note::Assembly);
        }
        let ran = self.suspend();
        if self.traps.assembly.borrow_mut().insert(site) {
            let what = match what {
                ASSEMBLY_NUMBERS => "a hardware random number differs between executions:",
                ASSEMBLY_UNSEEN => "assembly accesses memory without a memory operand:",
                _ => "assembly synchronizes without a memory operand:",
            };
            control::remark(alloc::format!("{what} {site}"));
        }
        self.go_on(ran);
    }
}
