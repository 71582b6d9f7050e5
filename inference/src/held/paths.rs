//! Identifies a mutex by its access path, such as `pool->queue.lock`, and translates a callee's paths into its caller's (Blackshear,
//! Gorogiannis, O'Hearn and Sergey, "RacerD"). Points-to analysis would merge all mutexes that are locked through `void *` or one wrapper.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::ids::{FunctionId, NodeId, PointerId, SiteKey};
use model::operation::is_standard_library;
use model::pointer::{Called, Flow};
use model::program::{Function, Node, Place};
use predictor::ordered::Gather;
use rayon::prelude::*;

use crate::base::memo::Memo;
use crate::base::sets::closure;
use crate::context::Context;
use crate::observed::code::Point;
use crate::pointers::origin::{Fillings, Origins, Value};

/// Steps and loads from a pointer to its root, at most.
const LONGEST: usize = 32;
/// The same behind a choice, where no further one is followed.
const CHOSEN: usize = 4;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Root {
    Parameter(usize),
    Symbol(String),
    /// A local variable, such as a guard.
    Local(PointerId),
    /// The result of a call or a choice.
    Value(PointerId),
    /// A callee has found the memory by itself.
    Unknown,
}

/// All elements of an array have the same path.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Path {
    pub(crate) root: Root,
    /// A pointer is loaded between each two.
    pub(crate) offsets: Vec<i64>,
    /// The global or field at its end, or the one that holds the last pointer.
    pub(crate) name: Option<Address>,
    /// The global or field that holds the last pointer, whatever its end is called.
    pub(crate) via: Option<Address>,
}

impl Path {
    pub(crate) fn unknown(name: Option<Address>) -> Self {
        Self { root: Root::Unknown, offsets: vec![0], name, via: None }
    }

    /// How code that has only the holder of the last pointer gets to its end.
    pub(crate) fn route(&self) -> Option<Address> {
        Some(Address::Behind { offset: u64::try_from(*self.offsets.last()?).ok()?, pointer: Box::new(self.via.clone()?) })
    }

    /// Whether two paths of one function lead to the same memory.
    pub(crate) fn is(&self, other: &Self) -> bool {
        match (&self.root, &other.root) {
            (Root::Unknown, _) | (_, Root::Unknown) => self.name.is_some() && self.name == other.name,
            (one, root) => one == root && self.offsets == other.offsets,
        }
    }

    fn plus(mut self, bytes: i64) -> Self {
        self.offsets.last_mut().into_iter().for_each(|last| *last = last.wrapping_add(bytes));
        self.name = self.name.and_then(|mut name| {
            let offset = match &mut name {
                Address::Global { offset, .. } | Address::Field { offset, .. } => offset,
                Address::Element { offset, .. } | Address::Behind { offset, .. } => offset,
            };
            *offset = offset.checked_add_signed(bytes)?;
            Some(name)
        });
        self
    }

    /// A callee's path from a parameter, which is given this one. The outermost object names a mutex. A record that the caller only
    /// points to names it if `is_data` holds for that record; otherwise it is a kind of lock, and the pointer names it.
    pub(crate) fn then(self, inner: &Self, is_data: impl Fn(&str) -> bool) -> Self {
        let mut path = self.plus(inner.offsets[0]);
        path.offsets.extend(&inner.offsets[1..]);
        let outermost = |own: Option<Address>, inner: &Option<Address>| match (&own, inner) {
            (Some(Address::Behind { .. }), Some(Address::Field { record, .. })) if is_data(record) => inner.clone(),
            _ => own.or_else(|| inner.clone()),
        };
        match inner.offsets.len() {
            1 => Self { name: outermost(path.name, &inner.name), ..path },
            2 => {
                path.via = outermost(path.name.take(), &inner.via);
                let is_field = |name: &Address| matches!(name, Address::Field { .. });
                Self { name: inner.name.clone().filter(is_field).or_else(|| path.route()), ..path }
            }
            _ => Self { name: inner.name.clone(), via: inner.via.clone(), ..path },
        }
    }
}

/// The record of a field.
pub(crate) fn record_of(place: &Place) -> Option<&str> {
    if let Place::Field { record, .. } = place { Some(record) } else { None }
}

/// The record that has a mutex, or the pointer to it.
pub(crate) fn owner(mutex: &Address) -> Option<&str> {
    match mutex {
        Address::Field { record, .. } => Some(record),
        Address::Behind { pointer, .. } if matches!(**pointer, Address::Field { .. }) => owner(pointer),
        _ => None,
    }
}

/// The pointers of one function.
pub(crate) struct Paths<'a> {
    function: &'a Function,
    pub(crate) origins: Origins<'a>,
    named: BTreeMap<PointerId, &'a Place>,
    arguments: BTreeMap<SiteKey, &'a [Option<PointerId>]>,
    /// Those of `named` whose record has no other field. It is a kind of mutex, and so names none.
    wrapped: BTreeSet<PointerId>,
    /// The results of its calls of accessors.
    accessed: BTreeMap<PointerId, Accessor<'a>>,
    /// Each use of a field asks for the paths of all its uses.
    known: Memo<PointerId, Path>,
}

/// What a function returns that only finds a global, or a part of its argument: a singleton, a getter, or `operator->`.
#[derive(Clone)]
struct Accessor<'a> {
    path: Path,
    place: Option<&'a Place>,
    holder: Option<&'a Place>,
}

impl<'a> Paths<'a> {
    /// Those of each function. `order` has callees before their callers.
    pub(crate) fn of_all(functions: &'a [Function], order: &[FunctionId]) -> Vec<Self> {
        let mut fields = BTreeMap::<&str, BTreeSet<u64>>::new();
        for (place, _) in functions.iter().flat_map(|function| &function.pointers.behind) {
            if let Place::Field { record, offset } = place {
                fields.entry(record).or_default().insert(*offset);
            }
        }
        let is_alone = |place: &Place| matches!(place, Place::Field { record, offset: 0 } if fields[record.as_str()].len() == 1);
        let mut all: Vec<Self> = functions.par_iter().map(|function| Self::of(function, &is_alone)).collect();
        let mut accessors = BTreeMap::<String, Accessor<'a>>::new();
        for function in order {
            let own = &mut all[function.index()];
            own.accessed = own.results().filter_map(|(result, callee)| Some((result, accessors.get(callee)?.clone()))).gather();
            accessors.extend(own.accessor().map(|accessor| (own.function.call_name(), accessor)));
        }
        all
    }

    fn of(function: &'a Function, is_alone: &dyn Fn(&Place) -> bool) -> Self {
        let wrapped = function.pointers.behind.iter().filter(|(place, _)| is_alone(place)).map(|&(_, pointer)| pointer).gather();
        let named = function.pointers.behind.iter().filter(|(place, _)| !matches!(place, Place::Pointer { .. }));
        let given = |flow: &'a Flow| if let Flow::Call { site, arguments, .. } = flow { Some(((*site)?, &arguments[..])) } else { None };
        let arguments = function.pointers.flows.iter().filter_map(given).gather();
        let named = named.map(|(place, pointer)| (*pointer, place)).gather();
        let (accessed, known) = Default::default();
        Self { function, origins: Origins::of(function), named, arguments, wrapped, accessed, known }
    }

    /// The results of its direct calls, with their callees.
    fn results(&self) -> impl Iterator<Item = (PointerId, &'a str)> + use<'a> {
        self.function.pointers.flows.iter().filter_map(|flow| match flow {
            Flow::Call { callee: Called::Named(name), result, .. } => Some(((*result)?, name.as_str())),
            _ => None,
        })
    }

    /// The function as an accessor, if it is one. That of a global may initialize it.
    fn accessor(&self) -> Option<Accessor<'a>> {
        let mut returned =
            self.function.pointers.flows.iter().filter_map(|flow| if let Flow::Return { value } = flow { Some(*value) } else { None });
        let value = returned.next().filter(|&value| returned.next().is_none() && !self.is_element(value))?;
        let path = self.path(value);
        let is_one = match path.root {
            Root::Symbol(_) => true,
            Root::Parameter(_) => self.function.nodes.iter().flat_map(Node::accesses).all(|access| !access.rw.writes()),
            _ => false,
        };
        // The fields of a smart pointer are the same for all that it points to.
        is_one.then(|| match is_standard_library(&self.function.name) {
            true => Accessor { path: Path { name: None, via: None, ..path }, place: None, holder: None },
            false => Accessor { path, place: self.place(value), holder: self.holder(value) },
        })
    }

    /// Whether what a node reads is a pointer.
    pub(crate) fn loads_pointer(&self, node: NodeId) -> bool {
        self.used(node).any(|own| self.function.pointers.flows.iter().any(|flow| matches!(*flow, Flow::Load { from, .. } if from == own)))
    }

    /// Whether what a node writes is a pointer.
    pub(crate) fn stores_pointer(&self, node: NodeId) -> bool {
        self.used(node).any(|own| self.function.pointers.flows.iter().any(|flow| matches!(*flow, Flow::Store { at, .. } if at == own)))
    }

    /// Whether a node calls an accessor.
    pub(crate) fn only_accesses(&self, node: NodeId) -> bool {
        let own = self.function.node(node).site;
        self.accessed
            .keys()
            .any(|&result| matches!(self.origins.source(result), Some(Flow::Call { site, .. }) if own.is_some() && *site == own))
    }

    /// The pointers through which the function reaches some memory.
    pub(crate) fn pointers_to(&self, place: &Place) -> impl Iterator<Item = PointerId> {
        self.function.pointers.behind.iter().filter(move |(own, _)| own == place).map(|&(_, pointer)| pointer)
    }

    /// What a call is given; `None` for what is no pointer.
    pub(crate) fn arguments(&self, call: Option<SiteKey>) -> &'a [Option<PointerId>] {
        call.and_then(|site| self.arguments.get(&site).copied()).unwrap_or_default()
    }

    /// What a node accesses memory through, or is given. It may be any pointer that the function uses for the same field.
    pub(crate) fn used(&self, node: NodeId) -> impl Iterator<Item = PointerId> {
        let node = self.function.node(node);
        node.accesses().iter().flat_map(|access| self.pointers_to(&access.place)).chain(self.arguments(node.site).iter().flatten().copied())
    }

    /// Whether a node uses one of some pointers.
    pub(crate) fn uses_any(&self, node: NodeId, pointers: &BTreeSet<PointerId>) -> bool {
        self.used(node).any(|pointer| pointers.contains(&pointer))
    }

    /// The nodes that use some pointers, or what is [`Self::derived`] from those.
    pub(crate) fn users(&self, pointers: impl Iterator<Item = PointerId>, leads_in: &dyn Fn(&Called, usize) -> bool) -> BTreeSet<NodeId> {
        let derived = self.derived(pointers.gather(), leads_in);
        (0..self.function.nodes.len()).map(NodeId::new).filter(|&node| self.uses_any(node, &derived)).gather()
    }

    /// A pointer, and the one to its whole object.
    pub(crate) fn with_object(&self, pointer: PointerId) -> [PointerId; 2] {
        [pointer, self.origins.object(pointer)]
    }

    /// The nodes that use a global or a field, or what the function has derived from it.
    pub(crate) fn dependents(&self, place: &Place) -> BTreeSet<NodeId> {
        let returned = self.accessed.iter().filter(|(_, getter)| getter.place == Some(place)).map(|(&result, _)| result);
        self.users(self.pointers_to(place).chain(returned), &|_, _| true)
    }

    /// The global or field that a pointer points to.
    pub(crate) fn place(&self, pointer: PointerId) -> Option<&'a Place> {
        self.named.get(&pointer).copied().or_else(|| self.accessed.get(&pointer)?.place)
    }

    /// The global or field that a pointer was loaded from, also by a smart pointer or a container of the C++ library.
    pub(crate) fn holder(&self, pointer: PointerId) -> Option<&'a Place> {
        match self.origins.source(pointer)? {
            Flow::Load { from, .. } => self.place(*from),
            Flow::Call { callee: Called::Named(name), arguments, .. } if is_standard_library(name) => self.place((*arguments.first()?)?),
            _ => self.accessed.get(&pointer)?.holder,
        }
    }

    /// These pointers, and those that the function derives or loads from them. `leads_in` says whether a call returns one, given
    /// its callee and the position of such an argument.
    pub(crate) fn derived(&self, from: BTreeSet<PointerId>, leads_in: &dyn Fn(&Called, usize) -> bool) -> BTreeSet<PointerId> {
        closure(from, |pointer| {
            self.function.pointers.flows.iter().filter_map(move |flow| match *flow {
                Flow::Copy { to, from } | Flow::Step { to, from, .. } | Flow::Load { to, from } if from == pointer => Some(to),
                // An iterator keeps its pointer in a local variable.
                Flow::Store { at, value } if value == pointer && matches!(self.path(at).root, Root::Local(_)) => {
                    Some(self.origins.object(at))
                }
                Flow::Call { ref callee, ref arguments, result, .. } => {
                    result.filter(|_| (0..arguments.len()).any(|n| arguments[n] == Some(pointer) && leads_in(callee, n)))
                }
                _ => None,
            })
        })
    }

    /// Whether a pointer is an element of an array, or lies in one.
    pub(crate) fn is_element(&self, pointer: PointerId) -> bool {
        self.origins.is_computed(pointer)
    }

    pub(crate) fn path(&self, pointer: PointerId) -> Path {
        self.known.get(pointer, |_| self.follow(pointer, LONGEST))
    }

    /// The parameter that a function has stored where it loads this pointer from, as the constructor of a guard does.
    fn kept(&self, pointer: PointerId) -> Option<PointerId> {
        match self.origins.through(pointer, &Fillings::default()) {
            (Value::Pointer(kept), 0) if kept.0 < self.function.pointers.parameters => Some(kept),
            _ => None,
        }
    }

    /// The name that all the pointers have of which this one is a choice, as when two objects are locked in the order of their addresses.
    fn common_name(&self, pointer: PointerId) -> Option<Address> {
        let mut names = self.origins.choices(pointer).into_iter().map(|choice| self.follow(choice, CHOSEN).name);
        let first = names.next()??;
        names.all(|other| other.as_ref() == Some(&first)).then_some(first)
    }

    fn follow(&self, pointer: PointerId, steps: usize) -> Path {
        let start = |root, name| Path { root, offsets: vec![0], name, via: None };
        let path = match self.origins.source(pointer).filter(|_| steps > 0) {
            _ if pointer.0 < self.function.pointers.parameters => start(Root::Parameter(pointer.index()), None),
            Some(Flow::Symbol { name, .. }) => start(Root::Symbol(name.clone()), Some(Address::Global { global: name.clone(), offset: 0 })),
            Some(Flow::Fresh { .. }) => start(Root::Local(pointer), None),
            Some(Flow::Copy { from, .. }) => self.follow(*from, steps - 1),
            Some(Flow::Step { from, bytes, .. }) => self.follow(*from, steps - 1).plus(*bytes),
            Some(Flow::Load { from, .. }) => {
                if let Some(kept) = self.kept(pointer) {
                    return self.follow(kept, 0);
                }
                let Path { root, mut offsets, name, .. } = self.follow(*from, steps - 1);
                offsets.push(0);
                Path { root, offsets, via: name.clone(), name: name.map(|holder| Address::Behind { offset: 0, pointer: Box::new(holder) }) }
            }
            Some(Flow::Call { arguments, .. }) if self.accessed.contains_key(&pointer) => match &self.accessed[&pointer].path {
                inner @ Path { root: Root::Parameter(n), .. } => match arguments.get(*n) {
                    Some(Some(object)) => self.follow(*object, steps - 1).then(inner, |_| true),
                    _ => start(Root::Value(pointer), None),
                },
                global => global.clone(),
            },
            _ => start(Root::Value(pointer), (steps > CHOSEN).then(|| self.common_name(pointer)).flatten()),
        };
        Path { name: self.named.get(&pointer).copied().filter(|_| !self.wrapped.contains(&pointer)).and_then(name).or(path.name), ..path }
    }
}

pub(crate) fn name(place: &Place) -> Option<Address> {
    match place {
        Place::GlobalElement { name, offset } => Some(Address::Element { array: name.clone(), offset: *offset }),
        place => Address::of(place),
    }
}

/// The pointer to the lock of a call. A wrapper's has none if the lock is a global.
pub(crate) fn lock_pointer(context: &Context<'_>, point: Point) -> Option<PointerId> {
    let (pointers, site) = (&context.code.program.function(point.0).pointers, context.code.node(point).site?);
    context.code.call(point)?.sync.as_ref()?;
    if context.code.callee(point).is_some_and(|name| context.code.calls.is_defined(name)) {
        // `pointers::wrapper` has noted which lock a wrapper takes.
        pointers.behind.iter().find(|(place, _)| *place == Place::Pointer { site }).map(|&(_, pointer)| pointer)
    } else {
        let first = |flow: &Flow| match flow {
            Flow::Call { site: own, arguments, .. } if *own == Some(site) => arguments.iter().find_map(|&argument| argument),
            _ => None,
        };
        pointers.flows.iter().find_map(first)
    }
}
