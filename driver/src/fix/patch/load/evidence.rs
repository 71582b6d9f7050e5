//! Hands what the recordings of a load show to the proposer and the judge.

use std::collections::{BTreeMap, BTreeSet};

use inference::load::causes::{Cause, Causes, causes};
use judge::Witness;
use model::conflict::{Conflict, Hold, Side};
use model::constraint::Region;
use model::ids::SiteKey;
use model::program::{Function, Program};
use proposer::load::Repair;

use crate::base::error::Failure;
use crate::base::wording::readable;
use crate::fix::load::Load;
use crate::fix::patch::reading::is_project;
use crate::project::load::as_passing;

/// With a bug for each stored repair of a load.
pub(super) fn of_load(load: &Load) -> Result<Causes, Failure> {
    let each = load.files.iter().map(|file| {
        // A file without a plan has no repairs.
        let plan = file.project.read_plan(&file.project.plan_path(), &file.linked.capture.build).ok().map(|(plan, _)| plan);
        let witnesses = if plan.is_some() { file.project.witnesses()? } else { Vec::new() };
        Ok(causes(&file.program, &as_passing(file.seen.clone()), &witnesses, &plan.unwrap_or_default()))
    });
    each.collect::<Result<_, _>>().map(joined)
}

pub(super) fn joined(files: Vec<Causes>) -> Causes {
    let mut all = Causes::default();
    for Causes { conflicts, ran, bugs } in files {
        all.conflicts.extend(conflicts);
        all.ran.extend(ran);
        all.bugs.extend(bugs);
    }
    all
}

pub(super) fn witness(program: &Program, conflicts: &[Conflict], ran: &BTreeSet<SiteKey>) -> Witness {
    let conflicts = conflicts.iter().map(|own| (own.accesses.each_ref().map(|access| &access.stack[..]), own.is_race()));
    Witness::recorded(program, &is_project, &Vec::from_iter(conflicts), ran)
}

/// A bug of the `old` program in the sites of the `new` one, which has the patches of earlier bugs. `None` if they have edited its regions.
pub(super) fn repair([old, new]: [&Program; 2], cause: &Cause, ran: &BTreeSet<SiteKey>) -> Option<Repair> {
    let own = |function: &Function| Vec::from_iter(function.nodes.iter().filter_map(|node| node.site));
    let named = BTreeMap::from_iter(new.functions.iter().map(|function| (function.call_name(), function)));
    let twins = old.functions.iter().filter_map(|function| Some((own(function), own(named.get(&function.call_name())?))));
    let mut moved = BTreeMap::from_iter(twins.filter(|(old, new)| old.len() == new.len()).flat_map(|(old, new)| old.into_iter().zip(new)));
    moved.extend(new.functions.iter().flat_map(own).map(|site| (site, site)));

    let sites = |sites: &[SiteKey]| Vec::from_iter(sites.iter().filter_map(|site| moved.get(site).copied()));
    let region = |own: &Region| Some(Region { from: *moved.get(&own.from)?, to: *moved.get(&own.to)?, ..*own });
    let side = |Side { stack, effect, held }: &Side| {
        let held = held.iter().map(|own| Hold { stack: sites(&own.stack), releases: sites(&own.releases), ..*own });
        Side { stack: sites(stack), effect: *effect, held: held.filter(|hold| !hold.stack.is_empty()).collect() }
    };
    Some(Repair {
        conflicts: cause.conflicts.iter().map(|conflict| (conflict.accesses.each_ref().map(side), conflict.is_locked)).collect(),
        ran: ran.iter().filter_map(|site| moved.get(site).copied()).collect(),
        regions: cause.regions.iter().map(region).collect::<Option<_>>()?,
        siblings: cause.siblings.iter().map(region).collect::<Option<_>>()?,
        scratch: cause.copied.iter().map(|name| readable(name.split('@').next().unwrap_or(name))).collect(),
    })
}
