//! What the clients do in one execution. All requests are served one at a time, but for those of one *window*.
//!
//! A schedule stores its plan as the choices of its first step, so the meaning of these numbers is a stored format.

/// The bit of [`Plan::probes`] in the number of the order.
const PROBES: u32 = 4;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Window {
    /// The event of its first request.
    pub at: usize,
    pub partner: Partner,
}

/// What runs beside that request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Partner {
    /// There is no window.
    #[default]
    None,
    /// This later request of another client.
    Request(usize),
    /// The next request, as soon as the answers before it have come.
    Successor,
    /// A further client, which repeats this request.
    Copy(usize, History),
    /// So many further requests.
    Burst(usize),
    /// The timer with this rank among the server's.
    Timer(usize),
}

/// What a further client does before its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum History {
    Nothing,
    /// It repeats the first requests of its original, such as a login. An idle client connects before it, so it may get another worker.
    Opening,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Order {
    #[default]
    Serial,
    Reversed,
    Overlapped,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    pub window: Window,
    pub order: Order,
    /// Whether one more client repeats a copied request after the window. Its answer shows what the window has left behind.
    pub probes: bool,
    /// How many answers the serial orders lack. One more is a hang.
    pub missing: Option<u32>,
    /// The digest of answers that are known to be wrong.
    pub wrong: Option<u32>,
}

impl Partner {
    /// Whether the test itself could make this window, and so can judge its answers.
    #[must_use]
    pub fn is_recorded(self) -> bool {
        matches!(self, Self::None | Self::Request(_) | Self::Successor)
    }
}

impl Plan {
    #[must_use]
    pub fn to_words(self) -> [u32; 6] {
        let (kind, other) = match self.window.partner {
            Partner::None => (0, 0),
            Partner::Request(other) => (1, other),
            Partner::Successor => (2, 0),
            Partner::Copy(other, History::Nothing) => (3, other),
            Partner::Copy(other, History::Opening) => (4, other),
            Partner::Burst(count) => (5, count),
            Partner::Timer(rank) => (6, rank),
        };
        let [at, other] = [self.window.at, other].map(|number| u32::try_from(number).unwrap_or(0));
        let [missing, wrong] = [self.missing, self.wrong].map(|number| number.map_or(0, |number| number.wrapping_add(1)));
        [at, kind, other, self.order as u32 + if self.probes { PROBES } else { 0 }, missing, wrong]
    }

    /// `None` unless they are a plan for a recording with so many events.
    #[must_use]
    pub fn from_words(words: &[u32], events: usize) -> Option<Self> {
        let &[at, kind, other, order, missing, wrong] = words.first_chunk()?;
        let event = |number: u32| Some(number as usize).filter(|&at| at < events);
        let partner = match kind {
            0 => Partner::None,
            1 => Partner::Request(event(other)?),
            2 => Partner::Successor,
            3 => Partner::Copy(event(other)?, History::Nothing),
            4 => Partner::Copy(event(other)?, History::Opening),
            5 => Partner::Burst(other as usize),
            6 => Partner::Timer(other as usize),
            _ => return None,
        };
        let (probes, order) = (order & PROBES != 0, *[Order::Serial, Order::Reversed, Order::Overlapped].get((order & !PROBES) as usize)?);
        Some(Self {
            window: Window { at: event(at)?, partner },
            order,
            probes,
            missing: missing.checked_sub(1),
            wrong: wrong.checked_sub(1),
        })
    }
}
