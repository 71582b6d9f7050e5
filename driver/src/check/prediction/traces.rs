//! Reads and saves traces.

use std::fs::File;
use std::io::{self, BufReader, Read, Seek};
use std::path::Path;

use model::trace::{self, BLOCK, Summary};
use model::wire::Damage;
use predictor::execution::{Builder, Execution};

use crate::base::error::Failure;
use crate::base::input;

pub(super) fn read(file: &File) -> Result<(Execution, Summary), Damage> {
    let (mut reader, mut builder, mut block) = (BufReader::with_capacity(1 << 16, file), Builder::default(), [0; BLOCK]);
    let summary = trace::read(std::iter::from_fn(|| reader.read_exact(&mut block).ok().map(|()| block)), |record| builder.add(record))?;
    Ok((builder.finish(), summary))
}

/// A saved trace, which must be of this subject.
pub(super) fn load(path: &Path, subject: u64) -> Result<Execution, Failure> {
    let unusable =
        |why: &dyn std::fmt::Display| Failure::usage(format!("{}: {why}", path.display()), "record a trace with `--save-trace FILE`");
    let (execution, summary) = read(&File::open(path).map_err(|error| unusable(&error))?).map_err(|damage| unusable(&damage))?;
    if summary.subject == subject { Ok(execution) } else { Err(unusable(&"it is a trace of another build, or of other arguments")) }
}

pub(super) fn save(mut file: &File, path: &Path) -> Result<(), Failure> {
    let mut bytes = Vec::new();
    let read: io::Result<usize> = file.rewind().and_then(|()| file.read_to_end(&mut bytes));
    read.map_err(|error| Failure::internal(format!("the trace cannot be read back: {error}")))?;
    input::write(path, &bytes)
}
