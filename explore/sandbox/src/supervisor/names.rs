//! The table of system calls that name files: which arguments do so, and what the call does to each file.

#![expect(non_upper_case_globals, reason = "the names of system calls")]

use libc::*;

/// Numbers that the crate `libc` lacks.
const SYS_setxattrat: i64 = 463;
const SYS_removexattrat: i64 = 466;
const SYS_file_setattr: i64 = 469;

/// The calls that could get past the supervisor. They are new enough that programs do without them.
pub(super) const ABSENT: [i64; 7] =
    [SYS_io_uring_setup, SYS_pidfd_send_signal, SYS_openat2, SYS_open_by_handle_at, SYS_setxattrat, SYS_removexattrat, SYS_file_setattr];

/// What a call does to a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Use {
    /// It reads its status, runs it, or enters it.
    Look,
    /// With these flags.
    Open(i32),
    /// It changes its mode, owner, times or attributes.
    Status,
    /// It makes it, and fails if it exists.
    Make,
    Unlink,
    /// It removes it as a folder, or puts another file in its place.
    Replace,
    /// It gives it another name.
    Move,
}

/// A file that a call names.
#[derive(Clone, Copy, Debug)]
pub(super) struct Name {
    /// The descriptor at which a relative path begins. With an empty path, it is the file itself.
    pub(super) start: i32,
    /// The argument with the path.
    pub(super) path: Option<usize>,
    /// Whether a symbolic link at the path's end is followed.
    pub(super) follows: bool,
    pub(super) usage: Use,
}

impl Use {
    pub(super) fn changes(self) -> bool {
        match self {
            Self::Look => false,
            Self::Open(flags) => flags & O_PATH == 0 && flags & (O_ACCMODE | O_CREAT | O_TRUNC) != O_RDONLY,
            _ => true,
        }
    }
}

/// The calls that name files.
pub(super) fn numbers() -> impl Iterator<Item = i64> {
    (0..=SYS_file_setattr).filter(|&number| !of(number, |_| 0).is_empty())
}

/// `int` gives the value of an argument.
pub(super) fn of(number: i64, int: impl Fn(usize) -> i32) -> Vec<Name> {
    use Use::{Look, Make, Move, Open, Replace, Status, Unlink};
    let plain = |path, usage, follows| Name { start: AT_FDCWD, path: Some(path), follows, usage };
    let at = |path: usize, usage, follows| Name { start: int(path - 1), ..plain(path, usage, follows) };
    let follows = |flags| int(flags) & AT_SYMLINK_NOFOLLOW == 0;
    let opens_target = |flags: i32| flags & O_NOFOLLOW == 0 && flags & (O_CREAT | O_EXCL) != O_CREAT | O_EXCL;
    let one = match number {
        SYS_open => plain(0, Open(int(1)), opens_target(int(1))),
        SYS_openat => at(1, Open(int(2)), opens_target(int(2))),
        SYS_creat => plain(0, Open(O_WRONLY | O_CREAT | O_TRUNC), true),
        SYS_truncate => plain(0, Open(O_WRONLY), true),

        SYS_stat | SYS_access | SYS_statfs | SYS_chdir | SYS_execve | SYS_getxattr | SYS_listxattr => plain(0, Look, true),
        SYS_lstat | SYS_readlink | SYS_lgetxattr | SYS_llistxattr => plain(0, Look, false),
        SYS_newfstatat | SYS_faccessat2 => at(1, Look, follows(3)),
        SYS_statx => at(1, Look, follows(2)),
        SYS_execveat => at(1, Look, follows(4)),
        SYS_faccessat => at(1, Look, true),
        SYS_readlinkat => at(1, Look, false),
        SYS_inotify_add_watch => plain(1, Look, int(2).cast_unsigned() & IN_DONT_FOLLOW == 0),

        SYS_chmod | SYS_chown | SYS_utime | SYS_utimes | SYS_setxattr | SYS_removexattr => plain(0, Status, true),
        SYS_lchown | SYS_lsetxattr | SYS_lremovexattr => plain(0, Status, false),
        SYS_fchmodat | SYS_futimesat => at(1, Status, true),
        SYS_fchmodat2 | SYS_utimensat => at(1, Status, follows(3)),
        SYS_fchownat => at(1, Status, follows(4)),
        SYS_fchmod | SYS_fchown | SYS_fsetxattr | SYS_fremovexattr => Name { start: int(0), path: None, follows: true, usage: Status },

        SYS_mkdir | SYS_mknod => plain(0, Make, false),
        SYS_mkdirat | SYS_mknodat => at(1, Make, false),
        SYS_symlink => plain(1, Make, false),
        SYS_symlinkat => at(2, Make, false),
        SYS_unlink => plain(0, Unlink, false),
        SYS_rmdir => plain(0, Replace, false),
        SYS_unlinkat => at(1, if int(2) & AT_REMOVEDIR == 0 { Unlink } else { Replace }, false),

        SYS_link => return vec![plain(0, Status, false), plain(1, Make, false)],
        SYS_linkat => return vec![at(1, Status, int(4) & AT_SYMLINK_FOLLOW != 0), at(3, Make, false)],
        SYS_rename => return vec![plain(0, Move, false), plain(1, Replace, false)],
        SYS_renameat2 if int(4).cast_unsigned() & RENAME_EXCHANGE != 0 => return vec![at(1, Move, false), at(3, Move, false)],
        SYS_renameat | SYS_renameat2 => return vec![at(1, Move, false), at(3, Replace, false)],
        _ => return Vec::new(),
    };
    vec![one]
}
