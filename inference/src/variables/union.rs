//! Union-find that groups places (memory locations such as globals and fields) into variables.
//!
//! Places are slow to compare and numerous, so they are interned in a hash table, which is never iterated.

use std::collections::{BTreeMap, HashMap};

use model::ids::SiteKey;
use model::program::{Node, Place, Program};
use petgraph::unionfind::UnionFind;
use predictor::ordered::{Gather, set_of};

/// The number of a place: an index into `Places`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct PlaceId(u32);

impl PlaceId {
    fn new(index: usize) -> Self {
        Self(u32::try_from(index).expect("fewer than 2^32 places"))
    }

    pub(crate) fn index(self) -> usize {
        self.0 as usize
    }
}

/// Places, numbered in the order in which they came.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Places {
    numbers: HashMap<Place, PlaceId>,
    places: Vec<Place>,
}

impl Places {
    /// The number of a place, a new one if it has none.
    pub(crate) fn number(&mut self, place: &Place) -> PlaceId {
        if let Some(&id) = self.numbers.get(place) {
            return id;
        }
        let id = PlaceId::new(self.places.len());
        self.places.push(place.clone());
        self.numbers.insert(place.clone(), id);
        id
    }

    /// The number of a place, if it has one.
    pub(crate) fn known(&self, place: &Place) -> Option<PlaceId> {
        self.numbers.get(place).copied()
    }

    /// The place with this number.
    pub(crate) fn get(&self, id: PlaceId) -> &Place {
        &self.places[id.index()]
    }

    /// How many there are.
    pub(crate) fn len(&self) -> usize {
        self.places.len()
    }

    /// All, in order of their numbers.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (PlaceId, &Place)> {
        self.places.iter().enumerate().map(|(index, place)| (PlaceId::new(index), place))
    }
}

/// Union-find over places.
#[derive(Default)]
pub(crate) struct Union {
    pub(crate) places: Places,
    classes: UnionFind<u32>,
}

impl Union {
    /// The places of each site that accesses memory, numbered in the order of sites. Where two nodes have one site, the later one counts.
    pub(crate) fn index_sites(&mut self, program: &Program) -> BTreeMap<SiteKey, Vec<PlaceId>> {
        let nodes = program.functions.iter().flat_map(|function| &function.nodes).filter(|node| !node.accesses().is_empty());
        let nodes: BTreeMap<SiteKey, &Node> = nodes.filter_map(|node| Some((node.site?, node))).gather();
        let places = nodes.into_iter().map(|(site, node)| (site, set_of(node.accesses().iter().flat_map(|access| access.places()))));
        places.map(|(site, own)| (site, own.into_iter().map(|place| self.index(place)).collect())).gather()
    }

    fn index(&mut self, place: &Place) -> PlaceId {
        let id = self.places.number(place);
        if id.index() == self.classes.len() {
            self.classes.new_set();
        }
        id
    }

    pub(crate) fn root(&self, id: PlaceId) -> PlaceId {
        PlaceId(self.classes.find(id.0))
    }

    /// The root of a place's class; `None` for a place that the program does not access.
    pub(crate) fn root_of(&self, place: &Place) -> Option<PlaceId> {
        self.places.known(place).map(|id| self.root(id))
    }

    pub(crate) fn join(&mut self, x: &Place, y: &Place) {
        let (x, y) = (self.index(x), self.index(y));
        self.classes.union(x.0, y.0);
    }
}
