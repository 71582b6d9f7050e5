//! Union-find that groups places (memory locations such as globals and fields) into variables.
//!
//! Places are slow to compare and numerous, so they are interned.

use std::collections::BTreeMap;

use indexmap::IndexSet;
use model::ids::SiteKey;
use model::program::{Node, Place, Program};
use petgraph::unionfind::UnionFind;
use predictor::ordered::{Gather, set_of};

/// The index of a place in `Places`.
pub(crate) type PlaceId = usize;

/// Places, in the order in which they came.
pub(crate) type Places = IndexSet<Place>;

/// Union-find over places.
#[derive(Default)]
pub(crate) struct Union {
    pub(crate) places: Places,
    classes: UnionFind<PlaceId>,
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
        self.places.get_index_of(place).unwrap_or_else(|| {
            self.places.insert(place.clone());
            self.classes.new_set()
        })
    }

    pub(crate) fn root(&self, id: PlaceId) -> PlaceId {
        self.classes.find(id)
    }

    /// The root of a place's class; `None` for a place that the program does not access.
    pub(crate) fn root_of(&self, place: &Place) -> Option<PlaceId> {
        self.places.get_index_of(place).map(|id| self.root(id))
    }

    pub(crate) fn join(&mut self, x: &Place, y: &Place) {
        let (x, y) = (self.index(x), self.index(y));
        self.classes.union(x, y);
    }
}
