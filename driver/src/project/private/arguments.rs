//! The arguments with which a program was last profiled, each ended by a zero byte. A patch is verified with them.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;

use crate::base::error::Failure;
use crate::project::Project;

pub(super) const FILE: &str = "arguments";

impl Project {
    pub(crate) fn store_arguments(&self, arguments: &[OsString]) -> Result<(), Failure> {
        self.store(&self.folder.join(FILE), &arguments.iter().flat_map(|word| [word.as_bytes(), &[0]].concat()).collect::<Vec<u8>>())
    }

    /// `None` if only a command ran the program, or if its profile is of a release that stored none.
    pub(crate) fn profiled_arguments(&self) -> Option<Vec<OsString>> {
        let bytes = std::fs::read(self.folder.join(FILE)).ok()?;
        bytes.split_inclusive(|&byte| byte == 0).map(|word| Some(OsStr::from_bytes(word.strip_suffix(&[0])?).to_owned())).collect()
    }
}
