//! Memory orders of atomic operations: the order requested, its position in the source, and the order that a repair replaces it with.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use super::ids::{FunctionKey, SiteKey};
use super::site::Position;

/// Which values an atomic load may return.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MemoryModel {
    /// `Sequential`, and for a program with weaker orders also a share of `C11`.
    #[default]
    Auto,
    /// The latest store.
    Sequential,
    /// Any store that RC11 allows.
    C11,
}

/// A memory order, with the number that C gives it. `consume` counts as `acquire`, as in compilers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Order {
    /// `relaxed`.
    Relaxed = 0,
    /// `acquire`.
    Acquire = 2,
    /// `release`.
    Release = 3,
    /// `acq_rel`.
    AcqRel = 4,
    /// `seq_cst`.
    SeqCst = 5,
}

impl Order {
    /// All of them; none is stronger than a later one.
    pub const ALL: [Self; 5] = [Self::Relaxed, Self::Acquire, Self::Release, Self::AcqRel, Self::SeqCst];

    /// The order with this number; the strongest for one that C does not have.
    #[must_use]
    #[inline]
    pub fn from_number(number: u64) -> Self {
        match number {
            0 => Self::Relaxed,
            1 | 2 => Self::Acquire,
            3 => Self::Release,
            4 => Self::AcqRel,
            _ => Self::SeqCst,
        }
    }

    /// Whether a load with it acquires.
    #[must_use]
    #[inline]
    pub fn acquires(self) -> bool {
        matches!(self, Self::Acquire | Self::AcqRel | Self::SeqCst)
    }

    /// Whether a store with it releases.
    #[must_use]
    #[inline]
    pub fn releases(self) -> bool {
        self >= Self::Release
    }

    /// The weakest order that is as strong as both.
    #[must_use]
    pub fn join(self, other: Self) -> Self {
        if (self.min(other), self.max(other)) == (Self::Acquire, Self::Release) { Self::AcqRel } else { self.max(other) }
    }

    /// What is left of it for a load.
    #[must_use]
    pub fn of_load(self) -> Self {
        match self {
            Self::Release => Self::Relaxed,
            Self::AcqRel => Self::Acquire,
            order => order,
        }
    }

    /// Its name in C, without `memory_order_`.
    #[must_use]
    pub fn word(self) -> &'static str {
        match self {
            Self::Relaxed => "relaxed",
            Self::Acquire => "acquire",
            Self::Release => "release",
            Self::AcqRel => "acq_rel",
            Self::SeqCst => "seq_cst",
        }
    }
}

impl fmt::Display for Order {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

/// The orders of one operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(deny_unknown_fields))]
pub struct Orders {
    /// Its order.
    pub order: Order,
    /// That of a compare-and-swap that fails. Other operations ignore it.
    pub failure: Order,
}

impl Orders {
    /// One order, and the failure order that follows from it.
    #[must_use]
    pub fn single(order: Order) -> Self {
        Self { order, failure: order.of_load() }
    }

    /// The weakest orders that are as strong as both.
    #[must_use]
    pub fn join(self, other: Self) -> Self {
        Self { order: self.order.join(other.order), failure: self.failure.join(other.failure) }
    }
}

/// What has an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Operation {
    /// A load.
    Load,
    /// A store.
    Store,
    /// A read-modify-write, or a compare-and-swap that names one order.
    Update,
    /// A compare-and-swap that names two.
    Compare,
    /// A fence.
    Fence,
}

impl Operation {
    /// Whether it can have this order.
    #[must_use]
    pub fn allows(self, order: Order) -> bool {
        match self {
            Self::Load => order.of_load() == order,
            Self::Store => !matches!(order, Order::Acquire | Order::AcqRel),
            Self::Update | Self::Compare | Self::Fence => true,
        }
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Load => "load",
            Self::Store => "store",
            Self::Update => "update",
            Self::Compare => "compare-and-swap",
            Self::Fence => "fence",
        })
    }
}

/// Whose atomic instruction it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Author {
    /// The user's.
    User,
    /// The C++ library's or the compiler's, for ends of their own.
    Library,
    /// That of whoever last called the interface of `std::atomic`, in which it stands.
    Caller,
}

/// The `kind` of the hooks for atomic instructions and fences. From its lowest digit in base 8: operation, order, failure order, author, bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kind {
    /// What the instruction is.
    pub operation: Operation,
    /// Its orders.
    pub orders: Orders,
    /// Whose it is.
    pub author: Author,
    /// How many bytes it accesses.
    pub bytes: u32,
}

impl Kind {
    /// As a hook's argument.
    #[must_use]
    pub fn to_abi(self) -> u32 {
        let Self { operation, orders: Orders { order, failure }, author, bytes } = self;
        operation as u32 | (order as u32) << 3 | (failure as u32) << 6 | (author as u32) << 9 | bytes << 12
    }

    /// The other way round.
    #[must_use]
    #[inline]
    pub fn from_abi(bits: u32) -> Self {
        let order = |shift: u32| Order::from_number(u64::from(bits >> shift & 7));
        let operation = match bits & 7 {
            0 => Operation::Load,
            1 => Operation::Store,
            2 => Operation::Update,
            3 => Operation::Compare,
            _ => Operation::Fence,
        };
        Self {
            operation,
            orders: Orders { order: order(3), failure: order(6) },
            author: Author::from_abi(bits >> 9 & 7),
            bytes: bits >> 12,
        }
    }
}

impl Author {
    /// The author with this number.
    #[must_use]
    #[inline]
    pub fn from_abi(number: u32) -> Self {
        match number {
            0 => Self::User,
            1 => Self::Library,
            _ => Self::Caller,
        }
    }
}

/// Code whose effect on the order of memory is not known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unfollowed {
    /// Assembly that synchronizes, or reaches memory through a register.
    Assembly,
    /// An atomic access of more than 8 bytes.
    Wide,
    /// The system call `membarrier`.
    Barrier,
    /// A call by name, which may lead into code without hooks.
    Named,
    /// A call through a pointer, likewise.
    Indirect,
}

impl Unfollowed {
    /// The one with this number.
    #[must_use]
    pub fn from_abi(number: u32) -> Option<Self> {
        [Self::Assembly, Self::Wide, Self::Barrier, Self::Named, Self::Indirect].into_iter().find(|one| *one as u32 == number)
    }
}

/// Before a list of units, asks the passes for their [`OrderSite`]s. The answer is a `Vec<Result<Vec<OrderSite>, PassError>>`.
pub const ORDER_SITES: &[u8] = b"memory-orders";

/// A place where the user's code names a constant order weaker than `seq_cst`: an instruction, or a call of `std::atomic`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct OrderSite {
    /// The function that it is in.
    pub function: FunctionKey,
    /// Its key. A fence is no node, and has a key of its own.
    pub site: SiteKey,
    /// What it does.
    pub operation: Operation,
    /// The orders that it names.
    pub orders: Orders,
    /// Whether they are arguments of a C++ function.
    pub is_call: bool,
    /// Where it stands.
    pub position: Position,
}

/// A repair: the operation at a site has at least these orders.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(deny_unknown_fields))]
pub struct Strengthened {
    /// The change, for people.
    pub summary: String,
    /// The function that it is in.
    pub function: FunctionKey,
    /// The site.
    pub site: SiteKey,
    /// The orders.
    pub to: Orders,
}

/// Orders that the gate gives sites in place of weaker ones, so that a repair is tried without a build.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overrides(pub BTreeMap<SiteKey, Orders>);

impl Overrides {
    /// As a request to the gate: `ORDER_SITES`, and for each site its key and two orders.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let entry =
            |(site, orders): (&SiteKey, &Orders)| site.0.to_le_bytes().into_iter().chain([orders.order as u8, orders.failure as u8]);
        ORDER_SITES.iter().copied().chain(self.0.iter().flat_map(entry)).collect()
    }

    /// The other way round; `None` for any other request.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let read = |number: u8| Order::from_number(number.into());
        let entry = |&[ref site @ .., order, failure]: &[u8; 10]| {
            (SiteKey(u64::from_le_bytes(*site)), Orders { order: read(order), failure: read(failure) })
        };
        Some(Self(bytes.strip_prefix(ORDER_SITES)?.as_chunks().0.iter().map(entry).collect()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_and_overrides_read_back() {
        for (order, failure) in Order::ALL.into_iter().flat_map(|order| Order::ALL.map(|failure| (order, failure))) {
            let orders = Orders { order, failure };
            let kind = Kind { operation: Operation::Compare, orders, author: Author::Caller, bytes: 8 };
            assert_eq!(Kind::from_abi(kind.to_abi()), kind);
            let overrides = Overrides([(SiteKey(u64::MAX - 1), orders), (SiteKey(3), Orders::single(order))].into());
            assert_eq!(Overrides::decode(&overrides.encode()), Some(overrides));
        }
        assert_eq!(Overrides::decode(b""), None);
    }
}
