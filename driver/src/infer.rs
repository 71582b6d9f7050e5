//! From the profile to the plan, which people can read before anything is changed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use capture::Capture;
use inference::{Statistics, repair};
use model::certificate::Certificate;
use model::ids::SiteKey;
use model::observation::Observations;
use model::program::{Call, Callee, Node, NodeKind, Program, Uncovered};
use model::repair::Repair;
use model::site::Position;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::readable;
use crate::build::extracted::extracted;
use crate::project::captured::captured;
use crate::project::{Project, certificate};

/// The options of [`infer`] and [`explain`].
#[derive(Clone, Debug)]
pub struct Options {
    /// The program, built with `atomfix cc` and profiled.
    pub program: PathBuf,
    /// Thresholds, budget and optimizations.
    pub repair: repair::Options,
    /// Whether to use the algorithm of the paper, with `repair.config`.
    pub paper: bool,
    /// Linkage names of functions that may block in ways that atomfix cannot see.
    pub blocking: Vec<String>,
}

impl Options {
    /// The defaults of `atomfix infer PROGRAM`.
    pub fn new(program: impl Into<PathBuf>) -> Self {
        Self { program: program.into(), repair: repair::Options::default(), paper: false, blocking: Vec::new() }
    }
}

/// A plan with what is known about it.
#[derive(Clone, Debug)]
pub struct Inferred {
    /// The locks to inject.
    pub plan: Repair,
    /// What the checker established.
    pub certificate: Certificate,
    /// What else a user should know.
    pub findings: Vec<String>,
    /// Code that was neither recorded nor locked.
    pub uncovered: Vec<Uncovered>,
    /// The counts of the paper's algorithm, if that was used.
    pub statistics: Option<Statistics>,
}

/// The result of [`infer`].
#[derive(Clone, Debug)]
pub struct Planned {
    /// The plan, its certificate, findings and statistics.
    pub inferred: Inferred,
    /// Where the plan was stored.
    pub plan_path: PathBuf,
    /// Where the text of the certificate was stored.
    pub certificate_path: PathBuf,
}

/// Infers a plan from the program's profile, and stores it with its certificate.
pub fn infer(options: &Options, observer: Observer<'_>) -> Result<Planned, Failure> {
    let project = Project::open(&options.program, observer)?;
    let inferred = Inputs::read(&project, &captured(&options.program)?, options, observer)?.infer(options);
    let plan_path = project.store_plan(&inferred.plan)?;
    let certificate_path = certificate::store(&project, &inferred.plan, &inferred.certificate)?;
    Ok(Planned { inferred, plan_path, certificate_path })
}

/// Explains what inference makes of the accesses at `place`: `FILE:LINE`, `FILE:LINE:COLUMN` or a site key. Stores no plan.
pub fn explain(options: &Options, place: &str, observer: Observer<'_>) -> Result<String, Failure> {
    let project = Project::open(&options.program, observer)?;
    let inputs = Inputs::read(&project, &captured(&options.program)?, options, observer)?;
    let Inputs { program, observations, .. } = &inputs;
    if !inputs.paper {
        return Ok(readable(&repair::explain(program, observations, &options.repair, &sites_at(program, place, |_| true)?)));
    }
    let inferred = inputs.by_paper(options);
    Ok(sites_at(program, place, |node| !node.accesses().is_empty())?
        .into_iter()
        .map(|site| readable(&inferred.explain(program, site)))
        .collect())
}

/// A program and its profile.
pub(crate) struct Inputs {
    pub(crate) program: Program,
    observations: Observations,
    build: String,
    /// Whether the paper's algorithm applies: it was asked for, or the profile has nothing else to go by.
    paper: bool,
}

impl Inputs {
    pub(crate) fn read(project: &Project, capture: &Capture, options: &Options, observer: Observer<'_>) -> Result<Self, Failure> {
        let mut program = extracted(project, capture, observer)?;
        if let Some(name) = program.mark_blocking(&options.blocking).first() {
            return Err(Failure::usage(
                format!("--blocking {name}: nothing in this program calls a function of this name directly"),
                "write its linkage name; that of a C++ function begins with _Z (nm lists it)",
            ));
        }
        let observations = project.profile_of(&program, observer)?;
        if options.paper && observations.paper.runs.is_empty() {
            observer(Event::Warning("no run was profiled with --paper, so library calls and correlated variables get no locks"));
        }
        Ok(Self { paper: options.paper || observations.runs.is_empty(), program, observations, build: capture.build.clone() })
    }

    fn by_paper(&self, options: &Options) -> inference::Inferred {
        inference::infer(&self.program, &self.observations.profile().evidence(), &self.build, &options.repair.config)
    }

    pub(crate) fn infer(&self, options: &Options) -> Inferred {
        let (mut plan, mut certificate, mut findings, statistics) = if self.paper {
            let inferred = self.by_paper(options);
            (inferred.plan.into(), inferred.certificate, inferred.findings, Some(inferred.statistics))
        } else {
            let (plan, certificate) = repair::infer(&self.program, &self.observations, &self.build, &options.repair);
            let findings = certificate.limits.clone();
            (plan, certificate, findings, None)
        };
        if self.paper && !options.paper {
            findings.push("the profile has no timings, so the paper's algorithm was used and --max-overhead does not apply; `atomfix profile` adds them".to_owned());
        }
        plan.blocking.clone_from(&options.blocking);
        name_as_in_source(&mut plan);
        // The certificate quotes the plan, so it quotes what people read.
        certificate.refused.clone_from(&plan.refused);
        for grounds in &mut certificate.locks {
            grounds.pairs = plan.locks[grounds.lock.index()].pairs.iter().cloned().map(Into::into).collect();
        }
        Inferred { plan, certificate, findings, uncovered: self.program.uncovered.clone(), statistics }
    }
}

/// Demangles what nobody but people reads. In schema 1 the variable of a lock is not among it: it is compared when the plan is applied.
fn name_as_in_source(plan: &mut Repair) {
    for lock in &mut plan.locks {
        let pairs = lock.pairs.iter_mut().flat_map(|pair| [&mut pair.from, &mut pair.to]);
        let operations = lock.operations.iter_mut().map(|operation| &mut operation.source);
        let variable = (plan.schema != model::plan::PLAN_SCHEMA).then_some(&mut lock.variable);
        pairs.chain(operations).chain(variable).for_each(|text| *text = readable(text));
    }
    let refused = plan.refused.iter_mut().flat_map(|pair| [&mut pair.why, &mut pair.variable, &mut pair.from, &mut pair.to]);
    refused.for_each(|text| *text = readable(text));
}

/// The sites that a user means: one by its key, or all accesses at `FILE:LINE` or `FILE:LINE:COLUMN`.
fn sites_at(program: &Program, text: &str, counts: fn(&Node) -> bool) -> Result<Vec<SiteKey>, Failure> {
    if let Ok(site) = text.parse() {
        return Ok(vec![site]);
    }
    let unreadable = || {
        Failure::usage(format!("--explain {text}: not a place in the source"), "write FILE:LINE, FILE:LINE:COLUMN or a key of plan.toml")
    };
    let (before, last) = text.rsplit_once(':').ok_or_else(unreadable)?;
    let last: u32 = last.parse().map_err(|_| unreadable())?;
    let (file, line, column) = match before.rsplit_once(':').and_then(|(file, line)| Some((file, line.parse::<u32>().ok()?))) {
        Some((file, line)) => (file, line, Some(last)),
        None => (before, last, None),
    };
    let is_meant = |position: &Position| {
        let ends = Path::new(&position.file).ends_with(file);
        ends && position.line == line && column.is_none_or(|column| column == position.column)
    };
    let meant: Vec<&Node> =
        program.functions.iter().flat_map(|function| &function.nodes).filter(|node| node.source.0.first().is_some_and(is_meant)).collect();
    let found: Vec<SiteKey> = meant.iter().filter(|node| counts(node)).filter_map(|node| node.site).collect();
    if found.is_empty() {
        let called: BTreeSet<&str> = meant.iter().flat_map(|node| callees(node)).collect();
        let what = format!("--explain {text}: no access to memory that may be shared stands there");
        return Err(if called.is_empty() {
            Failure::usage(what, "lines are those of the build that was profiled")
        } else {
            let called: Vec<String> = called.into_iter().map(readable).collect();
            Failure::usage(
                format!("{what}, but calls of {}", called.join(", ")),
                "a pair may end at what they access: name a line of theirs",
            )
        });
    }
    Ok(found)
}

/// The functions that a node is known to call.
fn callees(node: &Node) -> Vec<&str> {
    match &node.kind {
        NodeKind::Call(Call { callee: Callee::Direct(name), .. }) => vec![name],
        NodeKind::Call(Call { callee: Callee::OneOf(names), .. }) => names.iter().map(String::as_str).collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sites_are_found_by_line_column_and_key() {
        use model::pair::Rw;
        use model::program::{Access, Function, Node, NodeKind, Place};
        use model::site::Source;
        let node = |key, line, column| {
            let place = Place::Global { name: "x".to_owned(), offset: 0 };
            let position = Position { file: "./src/a.c".to_owned(), line, column, function: "f".to_owned() };
            let kind = NodeKind::Access(Access { rw: Rw::Read, place, atomic: false, bytes: Some(4), covers: Vec::new() });
            Node { kind, site: Some(SiteKey(key)), source: Source(vec![position]), successors: Vec::new() }
        };
        let function = Function {
            key: "f0000000000000000".parse().expect("a key"),
            name: "f".to_owned(),
            local: false,
            module: "a.c".to_owned(),
            signature: "void ()".to_owned(),
            nodes: vec![node(1, 3, 1), node(2, 3, 7), node(3, 4, 1)],
            pointers: model::pointer::Pointers::default(),
            counted: Vec::new(),
            refused: None,
        };
        let program = Program { functions: vec![function], ..Program::default() };
        let found =
            |text: &str| sites_at(&program, text, |_| true).ok().map(|sites| sites.into_iter().map(|site| site.0).collect::<Vec<_>>());
        assert_eq!(found("a.c:3"), Some(vec![1, 2]));
        assert_eq!(found("src/a.c:3:7"), Some(vec![2]));
        assert_eq!(found("s0000000000000009"), Some(vec![9]));
        for nowhere in ["a.c:5", "b.c:3", "a.c:3:2", "a.c", "a.c:x", "c:3"] {
            assert_eq!(found(nowhere), None, "{nowhere}");
        }
    }
}
