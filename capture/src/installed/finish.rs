//! Makes a file of a build fit to be shipped: without bitcode, link record or paths of the build, and with a build ID of its own content.

use std::fs;
use std::path::Path;

use object::{Object, ObjectSection};

use crate::bitcode::{BITCODE_SECTION, CLANG_SECTION, COMMAND_SECTION};
use crate::files::{read, store};
use crate::link_arguments::scripts;
use crate::record::{HARDENED_SECTION, LASTING_SECTION, LINK_SECTION, OBJECTS_SECTION};
use crate::relink::embedded;
use crate::{CaptureError, command, section, toolchain};

const OWN_SECTIONS: [&str; 7] =
    [LINK_SECTION, OBJECTS_SECTION, BITCODE_SECTION, CLANG_SECTION, COMMAND_SECTION, embedded::SECTION, scripts::SECTION];
const BUILD_ID: &str = ".note.gnu.build-id";
/// The bytes of a note before the ID.
const NOTE_HEADER: usize = 16;

/// Writes the shipped form of a program, a library or an archive. It is stripped if the file `like` is.
pub fn finish(file: &Path, like: &Path, output: &Path) -> Result<(), CaptureError> {
    let has = |content: &[u8], name: &str| object::File::parse(content).ok().map(|file| file.section_by_name(name).is_some());
    let (own, model) = (read(file)?, read(like)?);
    let mut objcopy = toolchain::command(&toolchain::find_named("llvm-objcopy")?);
    objcopy.args(OWN_SECTIONS.into_iter().flat_map(|name| ["-R".to_owned(), name.to_owned(), "-R".to_owned(), section::strippable(name)]));
    objcopy.args((has(&model, ".debug_info") == Some(false)).then_some("--strip-debug"));
    objcopy.args((has(&model, ".symtab") == Some(false)).then_some("--strip-all-gnu"));
    // The hash of the certificate depends on the paths of the build.
    let mark = output.with_added_extension("mark");
    if has(&own, HARDENED_SECTION) == Some(true) {
        store(&mark, b"-")?;
        for name in [HARDENED_SECTION, LASTING_SECTION] {
            let mut update = std::ffi::OsString::from(format!("--update-section={name}="));
            update.push(&mark);
            objcopy.arg(update);
        }
    }
    let done = command::run(objcopy.arg(file).arg(output), "llvm-objcopy", &like.display().to_string());
    let _ = fs::remove_file(&mark);
    done?;
    let mut content = read(output)?;
    let Some(place) = place_of_build_id(&content) else { return Ok(()) };
    content[place.clone()].fill(0);
    let mut hash = blake3::Hasher::new().update(&content).finalize_xof();
    hash.fill(&mut content[place]);
    store(output, &content)
}

fn place_of_build_id(content: &[u8]) -> Option<std::ops::Range<usize>> {
    let (start, length) = object::File::parse(content).ok()?.section_by_name(BUILD_ID)?.file_range()?;
    let (start, length) = (usize::try_from(start).ok()?, usize::try_from(length).ok()?);
    Some(start + NOTE_HEADER..start + length).filter(|place| content.get(place.clone()).is_some())
}

/// Whether a file is a static library with objects of `atomfix cc`.
#[must_use]
pub fn is_own_archive(path: &Path) -> bool {
    let mut magic = [0; 8];
    let is_archive = fs::File::open(path).and_then(|mut file| std::io::Read::read_exact(&mut file, &mut magic)).is_ok();
    let has_bitcode = |content: &[u8]| object::File::parse(content).is_ok_and(|file| file.section_by_name(BITCODE_SECTION).is_some());
    let members = || crate::members::read(path, &fs::read(path).ok()?).ok();
    is_archive && magic == object::archive::MAGIC && members().is_some_and(|all| all.iter().any(|member| has_bitcode(&member.content)))
}
