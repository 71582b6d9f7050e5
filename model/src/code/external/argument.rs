//! Describes a pointer argument of an external call, as instrumented code passes it to the gate.

use crate::base::pair::Rw;

/// What a pointer is to that a function is handed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Object {
    /// Memory of the program.
    Memory = 0,
    /// An object that the library guards by a lock of its own: a stream of C, a directory.
    Guarded = 1,
    /// A stream of C++: its state is in its virtual base.
    Stream = 2,
    /// A `std::string`, which has its text elsewhere when that is long.
    Text = 3,
    /// An array of `struct iovec`, of which each names memory.
    List = 4,
    /// A `struct msghdr` with such an array, or as many of `struct mmsghdr` as it has entries.
    Message = 5,
    /// What a function keeps from one call to the next, wherever that is: the handing's argument is a `kept::Kept`.
    Kept = 6,
    /// What a format tells of an argument: the handing's is how far behind the format it stands, and the hook is given the format.
    Formatted = 7,
    /// A `va_list`, of whose arguments a format tells that the hook is given.
    Arguments = 8,
    /// The process's standard input, as the C library has it.
    Input = 9,
    /// Its standard output.
    Output = 10,
    /// As `Formatted`, by a wide format.
    FormattedWide = 11,
    /// As `Arguments`, by a wide format.
    ArgumentsWide = 12,
    /// What stands behind the address that is there: a text.
    TextBehind = 13,
    /// The same, of anything.
    Behind = 14,
    /// An object that holds the address of what it works on, and that.
    Holder = 15,
    /// Memory that a stream is given, and comes back to whenever it is used.
    Given = 16,
}

impl Object {
    pub(super) const ALL: [Self; 17] = [
        Self::Memory,
        Self::Guarded,
        Self::Stream,
        Self::Text,
        Self::List,
        Self::Message,
        Self::Kept,
        Self::Formatted,
        Self::Arguments,
        Self::Input,
        Self::Output,
        Self::FormattedWide,
        Self::ArgumentsWide,
        Self::TextBehind,
        Self::Behind,
        Self::Holder,
        Self::Given,
    ];
}

/// Who is handed it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Callee {
    /// A function that does nothing else with it.
    Known = 0,
    /// One of which nothing is known; the hook is given its name.
    Unknown = 1,
    /// One that a pointer names; the hook is given its address.
    Pointer = 2,
}

/// Bytes of a `struct iovec`, an entry of a list.
pub const ENTRY_OF_LIST: u32 = 16;

/// One pointer that a function is handed, as a hook is told of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Handing {
    /// Bytes from there to the end of the object; 0: not known.
    pub bytes: u32,
    /// What may be done to it; of lists, to what they name.
    pub rw: Rw,
    /// What it is.
    pub object: Object,
    /// By whom.
    pub callee: Callee,
    /// Which argument it is.
    pub argument: u8,
    /// Whether all of this is known, and not assumed to be on the safe side: no data race comes of what is not.
    pub certain: bool,
}

impl Handing {
    /// As one argument of a hook.
    #[must_use]
    pub fn to_abi(self) -> u64 {
        u64::from(self.bytes)
            | (self.rw as u64) << 32
            | (self.object as u64) << 34
            | (self.callee as u64) << 40
            | u64::from(self.argument) << 44
            | u64::from(self.certain) << 52
    }

    /// The inverse.
    #[must_use]
    pub fn from_abi(word: u64) -> Self {
        #[expect(clippy::cast_possible_truncation, reason = "its lower half")]
        let bytes = word as u32;
        let rw = [Rw::Read, Rw::Write].into_iter().find(|rw| *rw as u64 == word >> 32 & 3).unwrap_or(Rw::Update);
        let object = Object::ALL.into_iter().find(|object| *object as u64 == word >> 34 & 63).unwrap_or(Object::Memory);
        let callee =
            [Callee::Unknown, Callee::Pointer].into_iter().find(|callee| *callee as u64 == word >> 40 & 15).unwrap_or(Callee::Known);
        let [.., argument] = (word >> 44 & 0xff).to_be_bytes();
        Self { bytes, rw, object, callee, argument, certain: word >> 52 & 1 == 1 }
    }
}
