//! The part of a build that properties add: events in the units, the properties' C code, and the monitor runtime.
//!
//! A monitored program stores its property files and their compiled C code, so `check` needs neither them nor the headers they include.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::Path;

use capture::{CaptureError, Relink, Unit};
use model::external::{self, Attribute};
use model::pass::{Hooks, Transformed};
use model::plan::Plan;
use model::weave::{Found, Order};
use model::wire::{self, Kind};
use monitors::specification::{Mode, Threads};
use properties::{Compiled, File};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::runtime::Runtime;
use super::units;
use crate::base::error::Failure;
use crate::base::input::scratch;
use crate::project::linked::Linked;
use crate::project::plan_text;

const KIND: Kind = Kind { tag: *b"PROP", version: 1 };

#[derive(Serialize, Deserialize)]
struct Stored {
    /// Names and texts.
    files: Vec<(String, String)>,
    reports_only: bool,
    bitcode: ByteBuf,
}

/// Compiled properties.
pub(crate) struct Monitors {
    stored: Stored,
    pub(crate) compiled: Compiled,
}

/// The units of a program with its events in them.
pub(crate) struct Woven<'m> {
    monitors: &'m Monitors,
    units: Vec<Transformed>,
    code: Transformed,
    pub(crate) found: Found,
}

impl Monitors {
    /// Compiles property files; `flags` are for their C code.
    pub(crate) fn compile(files: Vec<File>, mode: Mode, flags: &[&OsStr]) -> Result<Self, Failure> {
        let (compiled, scratch) = (properties::compile(&files, mode)?, scratch()?);
        let flags = [&["-w", "-fno-caret-diagnostics", "-ferror-limit=5"].map(OsStr::new), flags].concat();
        let bitcode = capture::c_to_bitcode(&compiled.code, &flags, scratch.path()).map_err(|error| match error {
            CaptureError::ToolFailed { stderr, .. } => Failure::usage(
                format!("the C code of a property does not compile:\n{}", stderr.trim_end()),
                "declare what it uses in a `code { .. }` block; -I and -D are passed to the compiler",
            ),
            other => other.into(),
        })?;
        let files = files.into_iter().map(|file| (file.name, file.text)).collect();
        Ok(Self { stored: Stored { files, reports_only: mode == Mode::Report, bitcode: bitcode.into() }, compiled })
    }

    /// Those that a program or library was built with.
    pub(crate) fn of(linked: &Linked) -> Result<Option<Self>, Failure> {
        let Some(bytes) = &linked.capture.properties else { return Ok(None) };
        let stored: Stored = wire::unframe(KIND, bytes).ok().and_then(|body| postcard::from_bytes(body).ok()).ok_or_else(|| {
            Failure::usage(
                format!("{}: its properties are damaged or of another version", linked.path.display()),
                "run `atomfix enforce` again",
            )
        })?;
        let files: Vec<File> = stored.files.iter().cloned().map(|(name, text)| File { name, text }).collect();
        let compiled = properties::compile(&files, if stored.reports_only { Mode::Report } else { Mode::Enforce })?;
        Ok(Some(Self { stored, compiled }))
    }

    /// What exploring them leaves out, if anything.
    pub(crate) fn caveat(&self) -> Option<String> {
        let mut triggers = self.compiled.specification.triggers.iter().filter(|_| !self.stored.reports_only);
        let place = &triggers.find(|trigger| matches!(trigger.blocked, Some(Threads::Named(_) | Threads::Performer(_))))?.declared;
        Some(format!("{place}: an event with `thread_blocked` is explored only at points where all other threads are blocked"))
    }

    /// What [`Self::of`] reads.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        wire::frame(KIND, &postcard::to_vec(&self.stored).expect("properties have a binary form"))
    }

    /// Puts events into the units of a program, together with a plan's locks and the hooks that `neighbors` get as well.
    pub(crate) fn weave(
        &self,
        linked: &Linked,
        plan: Option<&Plan>,
        hooks: Option<Hooks>,
        neighbors: &[&Unit],
    ) -> Result<Woven<'_>, Failure> {
        let bitcode = |unit: &Unit| ByteBuf::from(&*unit.bitcode);
        let answer = units::weave(&Order {
            pointcuts: self.compiled.declarations.iter().map(|declaration| declaration.pointcut.clone()).collect(),
            plan: plan.map(plan_text),
            hooks,
            units: linked.capture.units.iter().map(bitcode).collect(),
            code: self.stored.bitcode.clone(),
            neighbors: neighbors.iter().copied().map(bitcode).collect(),
        })?;
        let units = answer
            .units
            .into_iter()
            .zip(&linked.capture.units)
            .map(|(done, unit)| done.map_err(|error| units::in_unit(error, &unit.origin)));
        Ok(Woven { monitors: self, units: units.collect::<Result<_, _>>()?, code: answer.code?, found: answer.found })
    }
}

impl Woven<'_> {
    /// Adds the monitors to a link that has the same plan and hooks.
    pub(crate) fn add_to(self, link: &mut Relink, scratch: &Path) -> Result<(), Failure> {
        for (bitcode, woven) in link.bitcode.iter_mut().zip(self.units).filter(|(_, woven)| woven.operations > 0) {
            *bitcode = Some(woven.bitcode);
        }
        link.extra_bitcode.push(("the C code of the properties".to_owned(), self.code.bitcode));
        link.archives.push(Runtime::Monitor.unpack(scratch)?);
        let specification = &self.monitors.compiled.specification;
        let is_parametric = specification.properties.iter().any(|property| !property.parameters.is_empty());
        let bytes = postcard::to_vec(specification).expect("properties have a binary form");
        let bytes: String = bytes.iter().map(|byte| format!("\\{byte:03o}")).collect();
        let mut text = format!("static const char specification[] = \"{bytes}\";\n{}", include_str!("support/monitors.c"));
        for (function, bytes) in deallocators(&self.found.imports).filter(|_| is_parametric) {
            text += &format!("FREES({function}, {bytes})\n");
            link.link_args.push(format!("--wrap={function}"));
        }
        let object = scratch.join("monitors.o");
        capture::compile_c(&text, &["-c".as_ref()], &object)?;
        link.link_args.push(object.display().to_string());
        Ok(())
    }
}

/// The imported functions that end an object's life, each with the C expression for its length.
fn deallocators(imports: &BTreeSet<String>) -> impl Iterator<Item = (&str, &'static str)> {
    imports.iter().filter_map(|function| {
        let is_sized = external::has(function, Attribute::FreesSized);
        (is_sized || external::gives_back(function)).then_some((&**function, if is_sized { "size" } else { "malloc_usable_size(block)" }))
    })
}
