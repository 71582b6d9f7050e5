//! Source files that a patch adds to a program. No build system is asked: as from an archive, a unit is linked if it defines a missing symbol.

use std::collections::BTreeSet;
use std::path::Path;

use object::{Object, ObjectSymbol};

use crate::open::{Capture, Unit};
use crate::toolchain::{self, Tool};
use crate::{CaptureError, arguments, command, files};

/// The global symbols of some objects.
#[derive(Default)]
struct Symbols {
    /// Without the weak ones, which each user of an inline function has.
    defined: BTreeSet<String>,
    undefined: BTreeSet<String>,
}

impl Symbols {
    fn of<'u>(units: impl IntoIterator<Item = &'u Unit>, scratch: &Path) -> Result<Self, CaptureError> {
        let (mut symbols, object) = (Self::default(), scratch.join("symbols.o"));
        for unit in units {
            command::compile(&toolchain::find(Tool::Clang)?, &unit.command, &unit.bitcode, &unit.origin, &object)?;
            symbols.add(&files::read(&object)?);
        }
        Ok(symbols)
    }

    fn add(&mut self, object: &[u8]) {
        let Ok(file) = object::File::parse(object) else { return };
        for symbol in file.symbols().filter(|symbol| symbol.is_global() && !symbol.is_weak()) {
            let set = if symbol.is_undefined() { &mut self.undefined } else { &mut self.defined };
            set.extend(symbol.name().map(str::to_owned));
        }
    }
}

impl Unit {
    /// A unit with the same flags and no bitcode yet, if `source` is a source file of the same language. Its origin is `source`.
    #[must_use]
    pub fn sibling(&self, source: &str) -> Option<Self> {
        let (module, mut command) = (Path::new(source).file_name()?.to_str()?.to_owned(), self.command.clone());
        command.iter_mut().skip_while(|argument| *argument != "-main-file-name").nth(1)?.clone_from(&module);
        let is_alike = arguments::is_compiled(source.as_ref(), None) && source.ends_with(".c") == self.module.ends_with(".c");
        is_alike.then(|| Self { origin: source.to_owned(), module, bitcode: Vec::new(), command })
    }
}

impl Capture {
    /// Appends those `offered` units that define what its edited units newly use or no longer define. The inner error has the origins of
    /// two that would each do.
    pub fn add_needed(&mut self, original: &Self, offered: &[Unit], scratch: &Path) -> Result<Result<(), [String; 2]>, CaptureError> {
        let edited = original.units.iter().zip(&self.units).filter(|(old, new)| old.bitcode != new.bitcode);
        let before = Symbols::of(edited.clone().map(|(old, _)| old), scratch)?;
        let (after, mut whole) = (Symbols::of(edited.map(|(_, new)| new), scratch)?, Symbols::default());
        original.pieces().for_each(|piece| whole.add(&piece.content));
        let mut defined = &(&whole.defined - &before.defined) | &after.defined;
        let mut wanted = &(&after.undefined - &whole.undefined) | &before.defined;
        let symbols = offered.iter().map(|unit| Symbols::of([unit], scratch)).collect::<Result<Vec<_>, _>>()?;
        loop {
            // One that defines something again, such as `main`, belongs to another program.
            let mut fit =
                offered.iter().zip(&symbols).filter(|(_, own)| !own.defined.is_disjoint(&wanted) && own.defined.is_disjoint(&defined));
            let Some((unit, own)) = fit.next() else { return Ok(Ok(())) };
            if let Some((rival, _)) = fit.find(|(_, other)| !other.defined.is_disjoint(&own.defined)) {
                return Ok(Err([unit.origin.clone(), rival.origin.clone()]));
            }
            defined.extend(own.defined.iter().cloned());
            wanted.extend(&own.undefined - &whole.undefined);
            self.units.push(unit.clone());
        }
    }

    /// How many of its units come from the inputs of the first link.
    pub(super) fn recorded_units(&self) -> usize {
        self.pieces().map(|piece| piece.units.end).max().unwrap_or_default()
    }
}
