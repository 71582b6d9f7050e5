//! Determines statically which memory a node accesses: its variables or, for a C++ library call, the global or field passed to it. The
//! result is used to name variables, and to find accesses that no run executed.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{PointerId, VariableId};
use model::operation::{Effect, is_standard_library};
use model::pointer::{Called, Flow};
use model::profile::Evidence;
use model::program::Place;
use predictor::ordered::Gather;

use super::code::{Code, Point, Site};
use super::mutation::Mutation;
use super::totals::Totals;
use crate::pointers::points_to::PointsTo;
use crate::variables::variable::Variables;

/// Memory as the code names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Memory<'a> {
    Variable(VariableId),
    /// An object of the C++ library.
    Object(&'a Place),
}

/// The operands of all nodes.
pub(crate) struct Operands<'a> {
    variables: Variables,
    /// The named arguments of library calls, by position, with what the call does to each.
    objects: BTreeMap<Point, Vec<(usize, &'a Place, Effect)>>,
}

impl<'a> Operands<'a> {
    pub(crate) fn of(code: &Code<'a>, totals: &Totals, points_to: &PointsTo) -> Self {
        let key = |site: &Site| code.node(site.point).site;
        let mut evidence = Evidence::default();
        for (key, seen) in totals.sites.iter().filter_map(|(site, seen)| Some((key(site)?, seen))) {
            evidence.sites.entry(key).and_modify(|known| known.absorb(seen)).or_insert_with(|| seen.clone());
        }
        // A copy has one key for two places, so whatever its target was before would be united with its source.
        let single = |site: &Site| key(site).filter(|_| code.node(site.point).accesses().len() < 2);
        evidence.together = totals.together.iter().filter_map(|(a, b)| single(a).zip(single(b))).gather();
        let (mut objects, mut mutation) = (BTreeMap::new(), Mutation::of(code.program));
        for pointers in code.functions().map(|f| &code.program.function(f).pointers) {
            let named = pointers.behind.iter().filter(|(place, _)| !matches!(place, Place::Pointer { .. }));
            let named: BTreeMap<PointerId, &Place> = named.map(|(place, pointer)| (*pointer, place)).gather();
            for flow in &pointers.flows {
                let Flow::Call { site: Some(site), callee: Called::Named(name), arguments, .. } = flow else { continue };
                let Some(point) = code.point(*site).filter(|_| is_standard_library(name)) else { continue };
                let places = arguments.iter().enumerate().filter_map(|(n, argument)| Some((n, *named.get(argument.as_ref()?)?)));
                let places =
                    places.map(|(n, place)| (n, place, if mutation.use_by(name, n).writes { Effect::Write } else { Effect::Read }));
                objects.insert(point, places.collect());
            }
        }
        Self { variables: Variables::of(code.program, &evidence, points_to), objects }
    }

    /// What a node may access, and how.
    pub(crate) fn of_node(&self, code: &Code<'a>, point: Point) -> BTreeSet<(Memory<'a>, Effect)> {
        let mut found = BTreeSet::new();
        for access in code.node(point).accesses() {
            let effect = if code.frees(point) { Effect::Free } else { Effect::of_access(access) };
            found.extend(access.places().flat_map(|place| self.variables.of_place(place)).map(|id| (Memory::Variable(id), effect)));
        }
        found.extend(self.objects.get(&point).into_iter().flatten().map(|&(_, place, effect)| (Memory::Object(place), effect)));
        found
    }

    /// The memory of a site that ran. What a call writes is not what it only reads, unless it is given nothing else.
    pub(crate) fn of_site(&self, code: &Code<'a>, site: Site) -> Vec<Memory<'a>> {
        let all = self.of_node(code, site.point).into_iter();
        let meant = all.filter(|(memory, effect)| matches!(memory, Memory::Object(_)) || effect.writes() == site.effect.writes());
        meant.map(|(memory, _)| memory).collect()
    }

    /// Whether a node accesses a global, or gives one to a library.
    pub(crate) fn names_global(&self, code: &Code<'a>, point: Point) -> bool {
        let objects = self.objects.get(&point).into_iter().flatten().map(|own| own.1);
        let mut places = code.node(point).accesses().iter().map(|access| &access.place).chain(objects);
        places.any(|place| matches!(place, Place::Global { .. } | Place::GlobalElement { .. }))
    }

    /// The library object whose member a node calls, if the call is given no other shared object.
    pub(crate) fn receiver(&self, point: Point) -> Option<&'a Place> {
        if let [(0, place, _)] = self.objects.get(&point)?[..] { Some(place) } else { None }
    }

    /// The global or field that some memory is, if it is one.
    pub(crate) fn place(&self, memory: Memory<'a>) -> Option<&Place> {
        match memory {
            Memory::Object(place) => Some(place),
            Memory::Variable(id) => self.variables.get(id).places.first().filter(|place| !matches!(place, Place::Pointer { .. })),
        }
    }

    /// The source name of the memory that most of these sites access.
    pub(crate) fn name(&self, code: &Code<'a>, sites: &BTreeSet<Site>) -> String {
        let mut votes: BTreeMap<&Place, usize> = BTreeMap::new();
        for &site in sites {
            let own =
                code.node(site.point).accesses().iter().map(|access| &access.place).find(|place| !matches!(place, Place::Pointer { .. }));
            let place = own.or_else(|| self.of_site(code, site).into_iter().find_map(|memory| self.place(memory)));
            place.into_iter().for_each(|place| *votes.entry(place).or_default() += 1);
        }
        if let Some((place, _)) = votes.into_iter().rev().max_by_key(|&(_, votes)| votes) {
            return source_name(code, place);
        }
        let site = sites.iter().find(|site| site.effect.writes()).or(sites.first());
        site.map_or_else(String::new, |site| format!("memory at {}", code.node(site.point).source))
    }
}

/// What the source calls a global or a field.
pub(crate) fn source_name(code: &Code<'_>, place: &Place) -> String {
    let name = code.program.name_of(place);
    // The module of a static variable, and members within a library object, tell the user nothing.
    let end = ["@", "._M_", ".__", ".c._M_"].iter().filter_map(|mark| name.find(mark)).min();
    name[..end.unwrap_or(name.len())].replace("(anonymous namespace)::", "")
}
