//! Chooses and reads the tests and examples that may show how to make an object of a type.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use scenarios::code::interpreter::includes;
use scenarios::declarations::{Outlined, Topic};

use super::target::{Dialect, Target};
use crate::base::input;
use crate::base::parallel::in_parallel;
use crate::suite::Options;

/// So many units are read for one type. Each takes as long as a good part of its compilation.
const MOST_CLIENTS: usize = 3;

/// Gives each target its clients among these units of programs. One that cannot be read is left out.
pub(super) fn attach(options: &Options, targets: &mut [Target], programs: &[&(Dialect, Vec<Outlined>)]) {
    let texts: Vec<_> = programs.iter().map(|(dialect, _)| input::read(dialect.home.as_ref()).unwrap_or_default()).collect();
    let choose = |target: &Target| {
        let sees = |at: &usize| programs[*at].1.iter().any(|outlined| outlined.name.trim_start_matches("struct ") == target.name);
        let name = target.name.rsplit("::").next().unwrap_or_default();
        let mut seeing: Vec<usize> = (0..programs.len()).filter(sees).collect();
        seeing.sort_by_cached_key(|at| std::cmp::Reverse(String::from_utf8_lossy(&texts[*at]).matches(name).count()));
        seeing.truncate(MOST_CLIENTS);
        seeing
    };
    let chosen: Vec<Vec<usize>> = targets.iter().map(choose).collect();
    let needed = Vec::from_iter(chosen.iter().flatten().copied().collect::<BTreeSet<_>>());
    let read = in_parallel(&needed, options.jobs, |at| {
        let dialect = Some(&programs[*at].0).filter(|_| !(options.stop)())?;
        Some((*at, Arc::new(dialect.ask(includes(std::slice::from_ref(&dialect.home)), Topic::Client).ok()?.client)))
    });
    let read: BTreeMap<_, _> = read.into_iter().flatten().collect();
    for (target, chosen) in targets.iter_mut().zip(chosen) {
        target.clients = chosen.iter().filter_map(|at| read.get(at).cloned()).collect();
    }
}
