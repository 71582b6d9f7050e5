//! Makes a file of a build fit to be shipped: without bitcode, link record or paths of the build, and with a build ID of its own content.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

use object::read::elf::ElfFile64;
use object::{LittleEndian as LE, Object, ObjectSection};

use crate::arguments::ADDED_LINES;
use crate::files::{head, read, store};
use crate::record::{HARDENED_SECTION, LASTING_SECTION};
use crate::relink::edits;
use crate::{CaptureError, InputKind, bitcode, command, find, link_arguments, members, section, toolchain};

const BUILD_ID: &str = ".note.gnu.build-id";
/// The bytes of a note before the ID.
const NOTE_HEADER: usize = 16;

/// Writes the shipped form of a program, a library, an archive or an object, which is the installed file `like` or its hardened form.
///
/// It is stripped as `like` is, and of the line tables that the user did not ask for. Fails if it would lose another edit of `like`.
pub fn finish(file: &Path, like: &Path, output: &Path) -> Result<(), CaptureError> {
    let has = |content: &[u8], name: &str| object::File::parse(content).ok().map(|file| file.section_by_name(name).is_some());
    let (own, model) = (read(file)?, read(like)?);
    let mut removed = private_sections(file, &own);
    if let Some(part) = sealed(&model) {
        let is_finished = file == like && removed.is_empty();
        return if is_finished {
            store(output, &own)
        } else {
            Err(CaptureError::Edited { path: like.to_owned(), parts: vec![part.to_owned()] })
        };
    }
    let record = find::record_of(file);
    if let Some(hardened) = record.as_ref().and_then(|record| record.hardened.as_ref()) {
        removed.extend(edits::stripped_since(&hardened.original, like, file)?);
    }
    // LLVM's cannot read the relocations that GNU ld leaves in a static executable.
    let is_static = record.is_some_and(|record| record.is_static());
    let mut objcopy = toolchain::command(&if is_static { "objcopy".into() } else { toolchain::find_named("llvm-objcopy")? });
    objcopy.args(removed.iter().flat_map(|name| ["-R", name]));
    objcopy.args((!elf_files(like, &model).iter().any(|content| has_users_debug_information(content))).then_some("--strip-debug"));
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
    let done = command::run(objcopy.arg(file).arg(output), if is_static { "objcopy" } else { "llvm-objcopy" }, &like.display().to_string());
    let _ = fs::remove_file(&mark);
    done?;
    let mut content = read(output)?;
    // It has the mode of its input, which may be read-only.
    let writable = fs::metadata(output).and_then(|own| fs::set_permissions(output, fs::Permissions::from_mode(own.mode() | 0o200)));
    writable.map_err(|source| CaptureError::Write { path: output.to_owned(), source })?;
    if let Some(place) = place_of_build_id(&content) {
        content[place.clone()].fill(0);
        blake3::Hasher::new().update(&content).finalize_xof().fill(&mut content[place]);
    }
    store(output, &content)
}

/// The members of an archive, or else the file itself.
fn elf_files(path: &Path, content: &[u8]) -> Vec<Vec<u8>> {
    members::read(path, content).map_or_else(|_| vec![content.to_vec()], |all| all.into_iter().map(|member| member.content).collect())
}

fn private_sections(path: &Path, content: &[u8]) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for file in elf_files(path, content).iter().filter_map(|content| object::File::parse(&**content).ok()) {
        names.extend(file.sections().filter_map(|section| section.name().ok().filter(|name| section::is_private(name)).map(str::to_owned)));
    }
    names
}

/// Whether a file has debug information that `atomfix cc` has not added.
fn has_users_debug_information(content: &[u8]) -> bool {
    let Ok(file) = object::File::parse(content) else { return false };
    let commands = bitcode::commands_of(&file);
    let asks = |command: &Vec<String>| {
        command.iter().any(|argument| argument.starts_with("-debug-info-kind=")) && command.iter().all(|argument| argument != ADDED_LINES)
    };
    file.section_by_name(".debug_info").is_some() && (commands.is_empty() || commands.iter().any(asks))
}

/// What any rewriting of a file would break: its tie to separate debug information, from either end, or data that was appended.
fn sealed(content: &[u8]) -> Option<&'static str> {
    let file = ElfFile64::<LE>::parse(content).ok()?;
    let has_no_code = file.section_by_name(".text").is_some_and(|code| code.file_range().is_none());
    if has_no_code || file.section_by_name(".gnu_debuglink").is_some() {
        return Some("separate debug information");
    }
    edits::trailer(&file).map(|_| edits::TRAILER)
}

fn place_of_build_id(content: &[u8]) -> Option<std::ops::Range<usize>> {
    let (start, length) = object::File::parse(content).ok()?.section_by_name(BUILD_ID)?.file_range()?;
    let (start, length) = (usize::try_from(start).ok()?, usize::try_from(length).ok()?);
    Some(start + NOTE_HEADER..start + length).filter(|place| content.get(place.clone()).is_some())
}

/// Whether a file is an object of `atomfix cc`, or a static library with one.
#[must_use]
pub fn is_own_archive(path: &Path) -> bool {
    let is_static = |head: [u8; 64]| head.starts_with(&object::archive::MAGIC) || link_arguments::kind_of(&head) == InputKind::Object;
    head(path).is_some_and(is_static) && fs::read(path).is_ok_and(|content| !private_sections(path, &content).is_empty())
}
