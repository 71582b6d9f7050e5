//! How a process was started, so that `atomfix` can start it again. It is noted only if `FOLDER.starts` exists beside the recordings, in a folder there that has
//! the recording's name.
//!
//! | entry | content |
//! |---|---|
//! | `cmdline`, `environ` | as in `/proc` |
//! | `exe`, `cwd` | symbolic links, as in `/proc` |
//! | `input` | the rest of standard input, unless that cannot be copied without disturbing the program |
//! | a number | the file that the argument with that index names; a folder if that file is too large |

use core::ffi::CStr;

use crate::sys::{self, bits};

/// So much is copied for one process. Larger inputs take too long to explore.
const MOST_BYTES: usize = 4 << 20;
/// How long the writer of a pipe has to finish.
const PATIENCE_MS: usize = 100;
const HERE: usize = libc::AT_FDCWD.cast_unsigned() as usize;

/// A descriptor of our own.
struct File(usize);

impl Drop for File {
    fn drop(&mut self) {
        call(libc::SYS_close, &[self.0]);
    }
}

/// Every pointer that this file passes is to a C string, or to a buffer of the size that the call uses.
fn call(number: libc::c_long, given: &[usize]) -> Option<usize> {
    let mut arguments = [0; 6];
    arguments.iter_mut().zip(given).for_each(|(to, from)| *to = *from);
    // SAFETY: as said above; and it closes only descriptors that it has opened.
    usize::try_from(unsafe { sys::call(number, arguments) }).ok()
}

fn text(text: &CStr) -> usize {
    text.as_ptr().expose_provenance()
}

fn open(folder: usize, name: &CStr, flags: i32) -> Option<File> {
    call(libc::SYS_openat, &[folder, text(name), bits(flags | libc::O_CLOEXEC | libc::O_NONBLOCK), 0o600]).map(File)
}

fn create(folder: &File, name: &CStr) -> Option<File> {
    open(folder.0, name, libc::O_WRONLY | libc::O_CREAT)
}

/// The type and the size of a file, or of the descriptor `folder` if the name is empty.
fn status(folder: usize, name: &CStr) -> Option<(libc::mode_t, usize)> {
    // SAFETY: a `stat` is only numbers.
    let mut status: libc::stat = unsafe { core::mem::zeroed() };
    let flags = if folder == HERE { 0 } else { libc::AT_EMPTY_PATH };
    call(libc::SYS_newfstatat, &[folder, text(name), (&raw mut status).expose_provenance(), bits(flags)])?;
    Some((status.st_mode & libc::S_IFMT, usize::try_from(status.st_size).ok()?))
}

/// Copies from an offset on, and leaves the file's own offset alone.
fn copy(from: usize, mut offset: usize, to: &File, buffer: &mut [u8]) -> Option<()> {
    let buffer = [buffer.as_mut_ptr().expose_provenance(), buffer.len()];
    while let length @ 1.. = call(libc::SYS_pread64, &[from, buffer[0], buffer[1], offset])? {
        offset += call(libc::SYS_write, &[to.0, buffer[0], length])?;
    }
    Some(())
}

/// Notes the start of this process. What cannot be noted is missing, and the process is then not started again.
pub(crate) fn note(starts: &CStr, name: &CStr) -> Option<()> {
    let starts = open(HERE, starts, libc::O_DIRECTORY)?;
    call(libc::SYS_mkdirat, &[starts.0, text(name), 0o700])?;
    let (folder, mut buffer) = (open(starts.0, name, libc::O_DIRECTORY)?, [0_u8; 4096]);
    for (link, name) in [(c"/proc/self/exe", c"exe"), (c"/proc/self/cwd", c"cwd")] {
        let length = call(libc::SYS_readlink, &[text(link), buffer.as_mut_ptr().expose_provenance(), buffer.len() - 1])?;
        buffer[length] = 0;
        call(libc::SYS_symlinkat, &[buffer.as_ptr().expose_provenance(), folder.0, text(name)])?;
    }
    for (path, name) in [(c"/proc/self/environ", c"environ"), (c"/proc/self/cmdline", c"cmdline")] {
        copy(open(HERE, path, libc::O_RDONLY)?.0, 0, &create(&folder, name)?, &mut buffer)?;
    }
    note_input(&folder, &mut buffer);
    note_files(&folder, &mut buffer)
}

fn note_input(folder: &File, buffer: &mut [u8]) -> Option<()> {
    match status(0, c"") {
        Some((libc::S_IFREG, size)) => {
            let offset =
                call(libc::SYS_lseek, &[0, 0, bits(libc::SEEK_CUR)]).filter(|offset| size.saturating_sub(*offset) <= MOST_BYTES)?;
            copy(0, offset, &create(folder, c"input")?, buffer)
        }
        Some((libc::S_IFIFO, _)) => {
            // It waits only for the writer's end. All the input then lies in the pipe, and `tee` reads it without taking it.
            let (mut wait, mut ends) = (libc::pollfd { fd: 0, events: 0, revents: 0 }, [0_u32; 2]);
            call(libc::SYS_poll, &[(&raw mut wait).expose_provenance(), 1, PATIENCE_MS]).filter(|&ended| ended > 0)?;
            call(libc::SYS_pipe2, &[ends.as_mut_ptr().expose_provenance(), bits(libc::O_CLOEXEC)])?;
            let [reader, writer] = ends.map(|end| File(end as usize));
            let (length, input) = (call(libc::SYS_tee, &[0, writer.0, MOST_BYTES])?, create(folder, c"input")?);
            (length > 0).then(|| call(libc::SYS_splice, &[reader.0, 0, input.0, 0, length])).map(drop)
        }
        Some((libc::S_IFSOCK, _)) => None,
        _ => create(folder, c"input").map(drop),
    }
}

fn note_files(folder: &File, buffer: &mut [u8]) -> Option<()> {
    let words = sys::file_in(folder.0, c"cmdline")?;
    let mut left = MOST_BYTES;
    for (index, word) in words.split_inclusive(|&byte| byte == 0).enumerate().skip(1) {
        let path = CStr::from_bytes_with_nul(word).ok()?;
        let Some((libc::S_IFREG, size)) = status(HERE, path) else { continue };
        let mut digits = [0; 8];
        digits[..7].iter_mut().rev().zip(0..).for_each(|(digit, power)| *digit = b"0123456789"[index / 10_usize.pow(power) % 10]);
        let name = CStr::from_bytes_with_nul(&digits).ok()?;
        match left.checked_sub(size).zip(open(HERE, path, libc::O_RDONLY)) {
            Some((rest, file)) => left = copy(file.0, 0, &create(folder, name)?, buffer).map(|()| rest)?,
            None => _ = call(libc::SYS_mkdirat, &[folder.0, text(name), 0o700])?,
        }
    }
    Some(())
}
