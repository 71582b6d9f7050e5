//! Decides which file a system call gets in a sandbox without overlays: the real one to read, and its [copy](super::copies) to change.
//!
//! The kernel still makes each call, so errors and locks are as usual. Landlock refuses any change to a real file that gets past this.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use rustix::fs::{Access, access};

use super::caller::{Caller, PROCEED, Replacement, Verdict, error};
use super::copies::{Content, Copies};
use super::names::{Name, Use};
use crate::sys::seccomp::Reply;

/// As in the kernel.
const MOST_LINKS: u32 = 40;

/// Where a path leads.
pub(super) struct Found {
    /// As the program is to see it, without symbolic links.
    pub(super) path: PathBuf,
    /// Whether the kernel would come there too.
    is_direct: bool,
}

/// For a call with these names.
pub(super) fn judge(copies: &mut Copies, caller: Caller, names: &[Name]) -> io::Result<Verdict> {
    let mut replacements = Vec::new();
    for name in names {
        let given = name.path.map(|argument| caller.path(argument)).transpose()?.unwrap_or_default();
        let Some(argument) = name.path.filter(|_| !given.as_os_str().is_empty()) else {
            let is_old = |file: &Path| !copies.is_real(file) && has_name(&caller.link(name.start));
            if name.usage == Use::Status && is_old(&caller.opened(name.start)?) {
                return Err(error(libc::EROFS));
            }
            continue;
        };
        let found = resolve(copies, &caller, name, &given)?;
        if [libc::SYS_readlink, libc::SYS_readlinkat].contains(&caller.call.number)
            && let Some(target) = fs::read_link(&found.path).ok().filter(|_| found.path.starts_with("/proc"))
            && let Some(original) = copies.original_of(&target)
        {
            let mut bytes = original.into_os_string().into_vec();
            bytes.truncate(usize::try_from(caller.call.int(argument + 2)).unwrap_or(0));
            return answer(&caller, argument + 1, &bytes);
        }
        if let Some(file) = redirected(copies, &found, name.usage)? {
            let end: &[u8] = if given.as_os_str().as_encoded_bytes().ends_with(b"/") { b"/\0" } else { b"\0" };
            replacements.push(Replacement { argument, bytes: [file.as_os_str().as_encoded_bytes(), end].concat(), length: None });
        }
    }
    Ok(if replacements.is_empty() { PROCEED } else { Verdict::Redirect(caller, replacements) })
}

/// For `getcwd`.
pub(super) fn name_folder(copies: &Copies, caller: &Caller) -> io::Result<Verdict> {
    let Some(original) = copies.original_of(&caller.opened(libc::AT_FDCWD)?) else { return Ok(PROCEED) };
    let bytes = [original.as_os_str().as_encoded_bytes(), &[0]].concat();
    if bytes.len() as u64 > caller.call.arguments[1] { Err(error(libc::ERANGE)) } else { answer(caller, 0, &bytes) }
}

fn answer(caller: &Caller, buffer: usize, bytes: &[u8]) -> io::Result<Verdict> {
    caller.write(caller.call.arguments[buffer], bytes)?;
    Ok(Verdict::Reply(Reply::Return(i64::try_from(bytes.len()).unwrap_or(0))))
}

/// Whether a link of `/proc` leads to a file that is in some folder, and not to a pipe or a file in memory.
fn has_name(link: &Path) -> bool {
    fs::read_link(link).is_ok_and(|target| target.is_absolute()) && fs::metadata(link).is_ok_and(|file| file.nlink() > 0)
}

/// Follows a path as the kernel does, but through the copies.
pub(super) fn resolve(copies: &Copies, caller: &Caller, name: &Name, given: &Path) -> io::Result<Found> {
    let parts = |path: &Path| Vec::from_iter(path.iter().rev().map(OsString::from));
    let follows = name.follows || (given.as_os_str().as_encoded_bytes().ends_with(b"/") && matches!(name.usage, Use::Look | Use::Open(_)));
    let start = if given.is_absolute() { PathBuf::new() } else { caller.opened(name.start)? };
    let (mut found, mut rest, mut links) = (Found { path: start, is_direct: true }, parts(given), 0);
    loop {
        if let Some(original) = copies.original_of(&found.path) {
            found = Found { path: original, is_direct: false };
        }
        found.is_direct &= !copies.is_taken(&found.path);
        let Some(part) = rest.pop() else { return Ok(found) };
        match part.to_str() {
            Some(".") => continue,
            Some("..") => {
                found.path.pop();
                continue;
            }
            // Those would be the supervisor.
            Some("self" | "thread-self") if found.path == Path::new("/proc") => found.path.push(caller.call.thread.to_string()),
            _ => found.path.push(part),
        }
        if (rest.is_empty() && !follows) || copies.original_of(&found.path).is_some() {
            continue;
        }
        let file = copies.current(&found.path);
        match fs::symlink_metadata(&file) {
            Ok(status) if status.is_symlink() => {
                // The kernel reopens the file of a descriptor, whatever has become of its name.
                if file.starts_with("/proc") && rest.is_empty() && (name.usage != Use::Status || !has_name(&file)) {
                    return Ok(found);
                }
                links += 1;
                if links > MOST_LINKS {
                    return Err(error(libc::ELOOP));
                }
                rest.extend(parts(&fs::read_link(&file)?));
                found.is_direct &= file == found.path;
                found.path.pop();
            }
            Ok(status) if !rest.is_empty() && !status.is_dir() => return Err(error(libc::ENOTDIR)),
            Err(missing) if !rest.is_empty() => return Err(missing),
            _ => {}
        }
    }
}

/// Makes the copy that a use needs. Returns the path that the call is to get, unless that is its own.
pub(super) fn redirected(copies: &mut Copies, Found { path, is_direct }: &Found, usage: Use) -> io::Result<Option<PathBuf>> {
    let (real, copy) = (Ok((!is_direct).then(|| path.clone())), Ok(Some(copies.copy_of(path))));
    if copies.is_taken(path) {
        copies.is_dirty |= usage.changes();
        return copy;
    }
    if copies.is_real(path) {
        return if usage.changes() && path.starts_with("/proc/sys") { Err(error(libc::EROFS)) } else { real };
    }
    let kind = fs::symlink_metadata(path).ok().map(|status| status.file_type());
    let may_change = |path: &Path| access(path, Access::WRITE_OK);
    let may_change_folder = || may_change(path.parent().unwrap_or(path));
    match (usage, kind) {
        (Use::Look, _) | (Use::Make, Some(_)) => return real,
        (Use::Status | Use::Unlink | Use::Move, None) => return Err(error(libc::ENOENT)),
        (Use::Open(flags), None) if flags & libc::O_CREAT == 0 => return real,
        (_, None) => may_change_folder()?,
        (Use::Open(flags), _) if flags & libc::O_PATH != 0 || flags & (libc::O_CREAT | libc::O_EXCL) == libc::O_CREAT | libc::O_EXCL => {
            return real;
        }
        // `O_TMPFILE` is the one way to open a folder for writing.
        (Use::Open(_) | Use::Status, Some(kind)) if kind.is_dir() && usage.changes() => return copies.scaffold(path).and(copy),
        (Use::Open(_), Some(kind)) if kind.is_dir() && copies.has_taken_in(path) => return copies.list(path).and(copy),
        // To read a named pipe takes its data from others.
        (Use::Open(_), Some(kind)) if kind.is_fifo() => {}
        (Use::Open(_), Some(kind)) if kind.is_file() && usage.changes() => may_change(path)?,
        (Use::Open(_), _) => return real,
        // The call fails then, so the folder's files are not needed.
        (Use::Unlink | Use::Replace, Some(kind)) if kind.is_dir() && copies.list(path)? => return copy,
        (Use::Unlink | Use::Replace | Use::Move, _) => may_change_folder()?,
        (Use::Status, _) => {}
    }
    let drops_content = usage == Use::Unlink || matches!(usage, Use::Open(flags) if flags & libc::O_TRUNC != 0);
    copies.take(path, if drops_content { Content::None } else { Content::Whole }).and(copy)
}
