//! Takes precautions off the code that `[[ignore]]` names, whatever their source. A deliberate race would promote any precaution over it.
//!
//! A rule names a node by its place and by the data that it uses. One that names a function and data also names that function's calls
//! which lead to the data.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::FunctionId;
use model::plan::Class;
use model::program::Place;
use predictor::ordered::Gather;

use crate::held::holds::Holds;
use crate::mechanism::group::Group;
use crate::observed::code::Point;
use crate::observed::operands::source_name;
use crate::regions::refusal::Refusal;
use crate::regions::region::Region;
use crate::rules::{Rule, Selector, matches_end, matches_owner, matches_variable};
use crate::sources::pairs::candidate::Candidate;
use crate::uses::table::Table;

pub(super) struct Ignored<'a> {
    pub(super) holds: &'a Holds<'a>,
    pub(super) uses: &'a Table<'a>,
    /// By the number of a rule that names data: the nodes that use it.
    users: BTreeMap<usize, BTreeSet<Point>>,
    /// The numbers of the rules that had an effect.
    pub(super) used: BTreeSet<usize>,
}

impl<'a> Ignored<'a> {
    pub(super) fn of(holds: &'a Holds<'a>, uses: &'a Table<'a>) -> Self {
        let mut ignored = Self { holds, uses, users: BTreeMap::new(), used: BTreeSet::new() };
        let on_data = ignored.rules().filter(|(_, rule)| rule.record.is_some() || rule.variable.is_some());
        ignored.users = on_data.map(|(n, rule)| (n, ignored.users_of(rule))).gather();
        ignored
    }

    /// The name by which a rule would know the data of a node.
    pub(super) fn variable(&self, point: Point) -> Option<String> {
        let given = self.uses.at([point]).map(|uses| uses.place);
        self.accessed(point).chain(given).next().map(|place| self.name(place))
    }

    /// Whether a rule names a node. That rule then counts as used.
    pub(super) fn has(&mut self, point @ (function, _): Point) -> bool {
        let (code, readable) = (&self.holds.context.code, self.holds.context.options.rules.readable);
        let names = |(n, rule): &(usize, &Selector)| {
            let file = code.node(point).source.0.first().map(|position| &position.file);
            self.users.get(n).is_none_or(|users| users.contains(&point))
                && rule.file.as_ref().is_none_or(|pattern| file.is_some_and(|file| matches_end(pattern, file, "/")))
                && rule.function.as_ref().is_none_or(|pattern| matches_end(pattern, &readable(&code.program.function(function).name), "::"))
        };
        let found = Vec::from_iter(self.rules().filter(names).map(|(n, _)| n));
        self.used.extend(&found);
        !found.is_empty()
    }

    /// Each precaution leaves the functions in which it covers such a node, and goes if it has no pair left. Its hoists stay, for the order.
    pub(super) fn leave(&mut self, groups: &mut Vec<Group>, candidates: &mut [Candidate]) {
        for group in groups.iter_mut().filter(|group| group.class() == Class::Precaution) {
            let covered: BTreeSet<Point> = group.regions.iter().flat_map(Region::points).chain(group.accesses()).gather();
            let left: BTreeSet<FunctionId> = covered.into_iter().filter(|&point| self.has(point)).map(|point| point.0).gather();
            for n in Vec::from_iter(group.candidates.extract_if(.., |n| left.contains(&candidates[*n].frontier.function))) {
                candidates[n].region = Err(Refusal::Ignored);
            }
            let hoisted: BTreeSet<Point> = group.hoists.iter().flat_map(Region::points).gather();
            group.regions.retain(|region| !left.contains(&region.frontier.function));
            group.usage.retain(|point, _| !left.contains(&point.0) || hoisted.contains(point));
        }
        groups.retain(|group| !group.candidates.is_empty());
    }

    fn rules(&self) -> impl Iterator<Item = (usize, &'a Selector)> + use<'a> {
        let all = self.holds.context.options.rules.list.iter().enumerate();
        all.filter_map(|(n, rule)| if let Rule::Ignore(selector) = rule { Some((n, selector)) } else { None })
    }

    fn users_of(&self, rule: &Selector) -> BTreeSet<Point> {
        let mut by_place = BTreeMap::<&Place, Vec<Point>>::new();
        for point in self.holds.context.code.all_points() {
            self.accessed(point).for_each(|place| by_place.entry(place).or_default().push(point));
        }
        self.uses.rows.iter().for_each(|uses| by_place.entry(uses.place).or_default().extend(uses.points()));
        let is_named = |name: String| {
            rule.record.as_ref().is_none_or(|pattern| matches_owner(pattern, &name))
                && rule.variable.as_ref().is_none_or(|pattern| matches_variable(pattern, &name))
        };
        let own = by_place.into_iter().filter(|(place, _)| is_named(self.name(place))).flat_map(|(_, points)| points);
        self.holds.context.with_known_callers(own, |_| rule.function.is_some())
    }

    /// The globals and fields that a node accesses itself.
    fn accessed(&self, point: Point) -> impl Iterator<Item = &'a Place> + use<'a> {
        let places = self.holds.context.code.node(point).accesses().iter().map(|access| &access.place);
        places.filter(|place| place.global().is_some() || matches!(place, Place::Field { .. }))
    }

    fn name(&self, place: &Place) -> String {
        (self.holds.context.options.rules.readable)(&source_name(&self.holds.context.code, place))
    }
}
