//! Writes and reads plans as TOML. A long list of refused pairs gets a file of its own, so that the plan stays short enough to read.

use std::fs;
use std::path::{Path, PathBuf};

use model::ids::fnv1a;
use model::plan::{PAPER_SCHEMA, PLAN_SCHEMA, Plan};

use super::folder::Project;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::pasted;
use crate::base::{input, tables};

/// The file by which edits of the plan are noticed. Without it, any other plan counts as edited.
const CHECKSUM: &str = "build/plan.checksum";
/// A plan's own file lists at most so many refused pairs.
const MOST_REFUSED: usize = 100;
/// The file that lists more. It is a plan without locks.
const REFUSED: &str = "plan.refused.toml";

impl Project {
    /// Stores the plan, for people to read and edit. One that was edited is kept under another name.
    pub(crate) fn store_plan(&self, plan: &Plan, observer: Observer<'_>) -> Result<PathBuf, Failure> {
        let checksum = |bytes: &[u8]| format!("{:016x}\n", fnv1a(bytes));
        let path = self.plan_path();
        let text = if plan.refused.len() > MOST_REFUSED {
            let refused = Plan { schema: plan.schema, build: plan.build.clone(), refused: plan.refused.clone(), ..Plan::default() };
            self.store_text(REFUSED, &toml::to_string(&refused).expect("a plan has a TOML form"))?;
            let pointer = format!("\n# The {} pairs without a lock are in {REFUSED}.\n", plan.refused.len());
            plan_text(&Plan { refused: Vec::new(), ..plan.clone() }) + &pointer
        } else {
            let _ = fs::remove_file(self.folder.join(REFUSED));
            plan_text(plan)
        };
        let old = fs::read(&path).unwrap_or_default();
        if !old.is_empty() && old != text.as_bytes() && fs::read_to_string(self.folder.join(CHECKSUM)).ok() != Some(checksum(&old)) {
            let kept = (1_u32..).map(|n| path.with_added_extension(format!("edited-{n}"))).find(|kept| !kept.exists()).unwrap_or_default();
            self.store(&kept, &old)?;
            observer(Event::Warning(&format!(
                "{} was edited, or written by an older atomfix; the new plan does not have those edits\n  \
                 help: apply them with `atomfix harden --plan {}`, or make them permanent in atomfix.toml",
                path.display(),
                pasted(&kept)
            )));
        }
        self.store(&path, text.as_bytes())?;
        self.subfolder("build")?;
        self.store_text(CHECKSUM, &checksum(text.as_bytes()))?;
        Ok(path)
    }

    /// Reads a plan for this program that people may have edited, copied or moved, with its text.
    pub(crate) fn read_plan(&self, path: &Path, build: &str) -> Result<(Plan, String), Failure> {
        let (plan, text) = plan_file(path, Some(build))?;
        Ok((with_refused(plan, &self.folder.join(REFUSED))?, text))
    }
}

/// The plan as TOML with a comment that says what it is.
pub(crate) fn plan_text(plan: &Plan) -> String {
    // Schedules name a hardened build by this text, so a key that the plan's schema lacks must not be written.
    let is_known = |line: &&str| match *line {
        "class = \"repair\"\n" => plan.schema >= PLAN_SCHEMA,
        "tier = \"certified\"\n" => plan.schema > PAPER_SCHEMA,
        _ => true,
    };
    let body: String = toml::to_string(plan).expect("a plan has a TOML form").split_inclusive('\n').filter(is_known).collect();
    format!(
        "# The locks that `atomfix harden` injects. Set `enabled = false` to switch one off.\n\
         # Node numbers belong to the build named below; infer again after changing the source.\n{body}"
    )
}

/// The plan in a plan file or in a hardened program, for whichever build.
pub fn plan_in(path: &Path) -> Result<Plan, Failure> {
    match capture::find::record_of(path).and_then(|record| record.hardened) {
        Some(hardened) => any_plan(&hardened.plan, &path.display().to_string(), None),
        None => with_refused(plan_file(path, None)?.0, &path.with_file_name(REFUSED)),
    }
}

fn plan_file(path: &Path, build: Option<&str>) -> Result<(Plan, String), Failure> {
    const MOST_MEBIBYTES: u64 = 256;
    let unreadable = |error| Failure::usage(format!("{}: {error}", path.display()), "`atomfix infer` writes a plan");
    let text = input::read_text(path, MOST_MEBIBYTES).map_err(unreadable)?;
    Ok((any_plan(&text, &path.display().to_string(), build)?, text))
}

/// Gives a plan that lists no refused pairs those of this file, if it is of the same build.
fn with_refused(mut plan: Plan, file: &Path) -> Result<Plan, Failure> {
    if plan.refused.is_empty() && file.exists() {
        plan.refused = Some(plan_file(file, None)?.0).filter(|own| own.build == plan.build).unwrap_or_default().refused;
    }
    Ok(plan)
}

/// Reads a plan's text; `name` is for messages.
pub(crate) fn parse_plan(text: &str, name: &str, build: &str) -> Result<Plan, Failure> {
    any_plan(text, name, Some(build))
}

fn any_plan(text: &str, name: &str, build: Option<&str>) -> Result<Plan, Failure> {
    let refused = |what: String| Failure::usage(what, "undo the edit, or write the plan anew with `atomfix infer`");
    let plan = tables::parse_large(text, |plan| check_part(plan, build)).map_err(|mistake| match mistake.line {
        Some(line) => refused(format!("{name}: not a plan: TOML parse error at line {line}: {}", mistake.what)),
        None => refused(mistake.in_file(name)),
    })?;
    match plan.locks.first().filter(|lock| lock.id.index() != 0) {
        Some(lock) => Err(refused(format!("{name}: lock number 0 has the id {}", lock.id))),
        None => Ok(plan),
    }
}

/// What must hold of a plan, and of any run of its locks.
fn check_part(plan: &Plan, build: Option<&str>) -> Result<(), String> {
    if !(PAPER_SCHEMA..=PLAN_SCHEMA).contains(&plan.schema) {
        return Err(format!("schema {} is not known to this atomfix, which reads {PAPER_SCHEMA} to {PLAN_SCHEMA}", plan.schema));
    }
    if let Some(percent) = plan.max_overhead.filter(|percent| !percent.is_finite() || *percent < 0.0) {
        return Err(format!("max_overhead = {percent} is not a percentage"));
    }
    if build.is_some_and(|build| plan.build != build) {
        return Err("this plan was made for another build".to_owned());
    }
    match plan.locks.windows(2).find(|two| two[1].id.index() != two[0].id.index() + 1) {
        Some(two) => Err(format!("{} follows {}, but locks are numbered in order from 0", two[1].id, two[0].id)),
        None => Ok(()),
    }
}
