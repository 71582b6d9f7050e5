//! Finds the modules that an executable links directly, by which a test is told from the code under test.

use capture::cache::Cache;
use inference::overlap::boundary::Objects;

use super::units;
use crate::base::error::Failure;
use crate::project::linked::Linked;

pub(crate) fn objects(linked: &[Linked], cache: &Cache) -> Result<Objects, Failure> {
    let own = linked.iter().filter(|linked| !linked.is_library()).flat_map(|linked| &linked.capture.units);
    let modules = units::extract(&Vec::from_iter(own.clone().filter(|unit| !unit.is_in_archive())), cache)?;
    Ok(Objects {
        has_archive: own.count() > modules.len(),
        functions: modules.iter().flat_map(|module| &module.functions).map(|function| function.key).collect(),
        modules: modules.into_iter().map(|module| module.name).collect(),
        has_shared_library: linked.iter().any(Linked::is_library),
    })
}
