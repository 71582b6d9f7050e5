//! Values for some of a property's parameters.

/// A property has at most this many parameters.
pub const PARAMETERS: usize = 4;

/// A set of parameters, as bits.
pub(crate) type Domain = usize;

/// A partial map from parameters to addresses or integers. Bindings of one domain are neighbors in their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Binding {
    pub(crate) domain: Domain,
    // invariant: 0 outside the domain.
    values: [u64; PARAMETERS],
}

impl Binding {
    /// The bound parameters, by index, with their values.
    pub fn iter(self) -> impl Iterator<Item = (usize, u64)> {
        self.values.into_iter().enumerate().filter(move |(parameter, _)| self.domain >> parameter & 1 == 1)
    }

    /// The least binding of a domain.
    pub(crate) fn first_of(domain: Domain) -> Self {
        Self { domain, ..Self::default() }
    }

    pub(crate) fn restricted(self, domain: Domain) -> Self {
        self.iter().filter(|(parameter, _)| domain >> parameter & 1 == 1).collect()
    }

    /// Both together, unless they disagree.
    pub(crate) fn joined(self, other: Self) -> Option<Self> {
        (self.restricted(other.domain) == other.restricted(self.domain)).then(|| self.iter().chain(other.iter()).collect())
    }
}

impl FromIterator<(usize, u64)> for Binding {
    fn from_iter<I: IntoIterator<Item = (usize, u64)>>(values: I) -> Self {
        let mut binding = Self::default();
        for (parameter, value) in values {
            binding.domain |= 1 << parameter;
            binding.values[parameter] = value;
        }
        binding
    }
}
