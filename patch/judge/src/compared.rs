//! The two builds side by side, with what several rules need to know of them.

use std::collections::{BTreeMap, BTreeSet};

use predictor::ordered::Gather;
use similar::{ChangeTag, TextDiff};

use crate::code::{Function, FunctionId, Linked};
use crate::data::Data;
use crate::effects::effects;
use crate::flow::pointer::Name;
use crate::flow::site::Frame;
use crate::mutexes::{Guards, Under};
use crate::version::Version;
use crate::walk::Reached;
use crate::witness::Witness;

/// One file of a patch.
#[derive(Clone, Copy, Debug)]
pub struct Edit<'t> {
    /// The compiler's name for it. A file with several names comes once for each.
    pub file: &'t str,
    /// Its text before.
    pub old: &'t str,
    /// Its text after.
    pub new: &'t str,
}

/// One of the two builds.
pub(crate) struct Build<'u> {
    pub(crate) version: Version<'u>,
    /// By file, its lines that the other build lacks.
    changed: BTreeMap<String, BTreeSet<u32>>,
    /// The project's functions that have such lines in either build, or whose effects differ.
    pub(crate) edited: BTreeSet<FunctionId>,
    pub(crate) nested: Vec<Under>,
}

pub(crate) struct Compared<'u> {
    pub(crate) before: Build<'u>,
    pub(crate) after: Build<'u>,
    pub(crate) guards: Guards,
    /// Traces of the build before.
    pub(crate) witness: &'u Witness,
    /// The data that races in them.
    pub(crate) racing: Data,
    /// The accesses that conflict in the failure.
    pub(crate) failing: Vec<Reached>,
}

impl<'u> Compared<'u> {
    pub(crate) fn new(units: [&[Linked<'u>]; 2], is_project: &dyn Fn(&str) -> bool, edits: &[Edit<'_>], witness: &'u Witness) -> Self {
        let [before, after] = units.map(|units| Version::new(units, is_project));
        let guards = Guards::of(&[&before, &after]);
        let racing = Data::written(&before.accesses_at(witness.racing.iter().map(|side| before.stack(side))));
        let failing = before.accesses_at(witness.failing().map(|side| before.stack(side)));
        let build = |version: Version<'u>, tag: ChangeTag| {
            let changed = edits.iter().map(|edit| (edit.file.to_owned(), changed(edit, tag))).gather();
            Build { nested: version.nested(&guards), version, changed, edited: BTreeSet::new() }
        };
        let (mut before, mut after) = (build(before, ChangeTag::Delete), build(after, ChangeTag::Insert));
        (before.edited, after.edited) = (before.differing(&after), after.differing(&before));
        Self { before, after, guards, witness, racing, failing }
    }

    /// A function of the patched build as it was before, if it was there.
    pub(crate) fn earlier(&self, function: FunctionId) -> Option<FunctionId> {
        self.before.version.code.function(&self.after.version.code.functions[function].symbol)
    }

    /// The edited functions that both builds have, each with what it was before.
    pub(crate) fn edited(&self) -> impl Iterator<Item = (FunctionId, FunctionId)> {
        self.after.edited.iter().filter_map(|&function| Some((function, self.earlier(function)?)))
    }

    /// A mutex as a message names it.
    pub(crate) fn told(&self, mutex: Option<&Name>) -> String {
        mutex.map_or_else(|| "a mutex".to_owned(), |name| name.told(&self.after.version.code))
    }
}

/// What runs under the mutexes of a build, by what identifies it in both.
pub(crate) struct Known<'b, K>(BTreeMap<K, Vec<&'b Under>>);

impl<K: Ord> Known<'_, K> {
    /// Whether it runs under any mutex.
    pub(crate) fn has(&self, key: &K) -> bool {
        self.0.contains_key(key)
    }

    /// Whether it runs under the mutex of `patched` already.
    pub(crate) fn excuse(&self, key: &K, patched: &Under) -> bool {
        self.0.get(key).is_some_and(|all| all.iter().any(|own| own.excuses(patched)))
    }
}

impl Build<'_> {
    fn differing(&self, other: &Self) -> BTreeSet<FunctionId> {
        let differs = |&id: &FunctionId| {
            let own = &self.version.code.functions[id];
            let Some(twin) = other.version.code.function(&own.symbol) else { return self.changed_lines(id).next().is_some() };
            let done = |build: &Self, id| effects(&build.version, id).into_iter().map(|(effect, _)| effect);
            self.changed_lines(id).chain(other.changed_lines(twin)).next().is_some()
                || (!std::ptr::eq(own.outline, other.version.code.functions[twin].outline) && !done(self, id).eq(done(other, twin)))
        };
        self.version.project().filter(differs).gather()
    }

    /// What runs under a mutex and has a key.
    pub(crate) fn nested_by<K: Ord>(&self, key: impl Fn(&Under) -> Option<K>) -> Known<'_, K> {
        let mut known = BTreeMap::<K, Vec<&Under>>::new();
        self.nested
            .iter()
            .filter_map(|under| Some((key(under)?, under)))
            .for_each(|(key, under)| known.entry(key).or_default().push(under));
        Known(known)
    }

    pub(crate) fn is_changed(&self, function: &Function<'_>, line: u32) -> bool {
        self.changed.get(&function.outline.file).is_some_and(|lines| lines.contains(&line))
    }

    /// What is equal for a frame in both builds if the patch leaves its line: the file, and the line's place among those that are left.
    pub(crate) fn unchanged(&self, frame: &Frame) -> Option<(&str, usize)> {
        let (function, line) = (&self.version.code.functions[frame.function], frame.position[0]);
        let above = self.changed.get(&function.outline.file).map_or(0, |lines| lines.range(..line).count());
        (line > 0 && !self.is_changed(function, line)).then(|| (&*function.outline.file, line as usize - above))
    }

    /// The lines of a function that the other build lacks.
    pub(crate) fn changed_lines(&self, function: FunctionId) -> impl Iterator<Item = u32> {
        let function = &self.version.code.functions[function];
        function.outline.lines.iter().copied().filter(|&line| self.is_changed(function, line))
    }
}

/// The numbers of the deleted or the inserted lines. Indentation does not count.
fn changed(edit: &Edit<'_>, tag: ChangeTag) -> BTreeSet<u32> {
    let [old, new] = [edit.old, edit.new].map(|text| text.lines().map(str::trim).collect::<Vec<_>>());
    let diff = TextDiff::from_slices(&old, &new);
    let changes = diff.iter_all_changes().filter(|change| change.tag() == tag);
    changes.filter_map(|change| u32::try_from(change.old_index().or(change.new_index())? + 1).ok()).gather()
}
