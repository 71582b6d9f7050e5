//! Symbolic values: where a value comes from, by which loads, and through which fields. Two loads of one address count as equal.

use std::rc::Rc;

use crate::code::FunctionId;
use crate::code::{Code, Field};

/// A longer chain of loads keeps only its end.
const MOST_HOPS: usize = 5;

/// One result of one instruction, in one of the nested calls that the interpreter follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Origin {
    pub(crate) activation: u64,
    pub(crate) register: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Root {
    Parameter(u32),
    Global(Rc<str>),
    Local(Origin),
    /// A block that was just allocated.
    Fresh(Origin),
    Unknown(Origin),
}

/// The steps within one object.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Hop {
    pub(crate) bytes: i64,
    pub(crate) is_computed: bool,
    pub(crate) fields: Vec<Field>,
    /// Whether the memory that the pointer to this object was loaded from has been emptied since.
    pub(crate) is_taken_out: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Pointer {
    pub(crate) root: Root,
    /// A load lies between each two. Never empty.
    pub(crate) hops: Vec<Hop>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Value {
    Unknown,
    Number(i64),
    /// An address, or a number that was loaded or returned.
    Symbolic(Rc<Pointer>),
    /// Whether a symbolic value equals a number; the opposite if the flag is false.
    Test(Rc<Pointer>, i64, bool),
}

/// A field or a global variable.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Name {
    Field(Field),
    Global(Rc<str>),
}

impl Name {
    pub(crate) fn told(&self, code: &Code<'_>) -> String {
        match self {
            Self::Field(field) => field.to_string(),
            Self::Global(symbol) => code.symbols.get(symbol).map_or(&**symbol, |symbol| symbol.readable).to_owned(),
        }
    }

    pub(crate) fn record(&self) -> Option<&str> {
        if let Self::Field(field) = self { Some(&field.record) } else { None }
    }
}

impl Pointer {
    pub(crate) fn new(root: Root) -> Self {
        Self { root, hops: vec![Hop::default()] }
    }

    pub(crate) fn stepped(&self, step: &Hop) -> Self {
        let mut stepped = self.clone();
        let last = stepped.hops.last_mut().expect("a pointer has a hop");
        (last.bytes, last.is_computed) = (last.bytes.wrapping_add(step.bytes), last.is_computed | step.is_computed);
        last.is_taken_out |= step.is_taken_out;
        for field in &step.fields {
            // A step back to an enclosing record, and in again, names no field twice.
            last.fields.truncate(last.fields.iter().position(|own| own.record == field.record).unwrap_or(usize::MAX));
            last.fields.push(field.clone());
        }
        stepped
    }

    /// With the fields of a global that constant offsets stand for.
    pub(crate) fn resolved(&self, code: &Code<'_>) -> Self {
        let mut resolved = self.clone();
        if let (Root::Global(name), [hop]) = (&self.root, &mut resolved.hops[..])
            && let Some(fields) = code.fields_at(name, hop.bytes)
        {
            hop.fields = fields;
        }
        resolved
    }

    /// The value at this address.
    pub(crate) fn loaded(&self, code: &Code<'_>) -> Self {
        let mut loaded = self.resolved(code);
        loaded.hops.push(Hop::default());
        if loaded.hops.len() > MOST_HOPS {
            // The first hop with a field names the owner, and the last ones name the datum.
            let dropped = usize::from(!loaded.hops[0].fields.is_empty());
            loaded.hops.remove(dropped);
            loaded.hops[dropped].is_computed = true;
        }
        loaded
    }

    /// Some address that is reached through this one.
    pub(crate) fn within(&self, code: &Code<'_>) -> Self {
        self.loaded(code).stepped(&Hop { is_computed: true, ..Hop::default() })
    }

    /// The same fields, in an object of which nothing more is known.
    pub(crate) fn blurred(&self, origin: Origin) -> Self {
        Self { root: Root::Unknown(origin), hops: vec![Hop { fields: self.fields().cloned().collect(), ..Hop::default() }] }
    }

    /// Outermost first.
    pub(crate) fn fields(&self) -> impl DoubleEndedIterator<Item = &Field> {
        self.hops.iter().flat_map(|hop| &hop.fields)
    }

    /// Its global and its fields, outermost first.
    pub(crate) fn names(&self) -> impl DoubleEndedIterator<Item = Name> {
        let global = if let Root::Global(symbol) = &self.root { Some(Name::Global(symbol.clone())) } else { None };
        global.into_iter().chain(self.fields().cloned().map(Name::Field))
    }

    /// The function whose address it starts from.
    pub(crate) fn function(&self, code: &Code<'_>) -> Option<FunctionId> {
        if let Root::Global(symbol) = &self.root { code.function(symbol) } else { None }
    }

    /// The local variable and the offset that it points to, if it is certain.
    pub(crate) fn cell(&self) -> Option<(Origin, i64)> {
        match (&self.root, &self.hops[..]) {
            (Root::Local(local), [hop]) if !hop.is_computed => Some((*local, hop.bytes)),
            _ => None,
        }
    }

    /// Whether it is reached from a local variable or a new block, which no other thread is known to have.
    pub(crate) fn is_private(&self) -> bool {
        matches!(self.root, Root::Local(_) | Root::Fresh(_))
    }

    /// Whether it leads into an object that the function has taken from its owner, as a move or a swap with an empty container does.
    pub(crate) fn is_taken_out(&self) -> bool {
        self.hops.iter().any(|hop| hop.is_taken_out)
    }

    /// Whether two pointers are computed in the same way.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let steps = |hop: &Hop| (hop.bytes, hop.is_computed);
        self.root == other.root && self.hops.iter().map(steps).eq(other.hops.iter().map(steps))
    }

    /// Whether it is a step forward from another pointer, with no load.
    pub(crate) fn lies_in(&self, object: &Self) -> bool {
        let [own, other] = [self, object].map(|pointer| pointer.hops.last().map_or(0, |hop| hop.bytes));
        own >= other && self.is_like(&object.stepped(&Hop { bytes: own.wrapping_sub(other), ..Hop::default() }))
    }

    /// Whether they are certainly equal.
    pub(crate) fn is(&self, other: &Self) -> bool {
        self.is_like(other) && self.hops.iter().all(|hop| !hop.is_computed)
    }

    /// A callee's pointer in the terms of its caller. `load` gives the value at an address. `None` if it starts from a null pointer.
    pub(crate) fn seen_by_caller(&self, arguments: &[Value], load: impl Fn(&Self) -> Value) -> Option<Self> {
        let Root::Parameter(number) = self.root else { return Some(self.clone()) };
        let mut value = arguments.get(number as usize).cloned().unwrap_or(Value::Unknown);
        for (n, hop) in self.hops.iter().enumerate() {
            let at = match value {
                Value::Symbolic(base) => base.stepped(hop),
                Value::Number(_) => return None,
                _ => return Some(self.blurred(Origin { activation: 0, register: number })),
            };
            if n + 1 == self.hops.len() {
                return Some(at);
            }
            value = load(&at);
        }
        None
    }
}

impl Value {
    pub(crate) fn of(pointer: Pointer) -> Self {
        Self::Symbolic(Rc::new(pointer))
    }

    pub(crate) fn pointer(&self) -> Option<&Pointer> {
        if let Self::Symbolic(pointer) = self { Some(pointer) } else { None }
    }

    /// Whether two values are equal; the opposite if `is_equal` is false.
    pub(crate) fn compared(&self, other: &Self, is_equal: bool) -> Self {
        match (self, other) {
            (Self::Number(one), Self::Number(other)) => Self::Number(((one == other) == is_equal).into()),
            (Self::Number(_), _) => other.compared(self, is_equal),
            (Self::Symbolic(own), Self::Number(0)) if own.hops.len() == 1 && matches!(own.root, Root::Local(_)) => {
                Self::Number((!is_equal).into())
            }
            (Self::Symbolic(own), Self::Number(number)) => Self::Test(own.clone(), *number, is_equal),
            (Self::Test(own, number, holds), Self::Number(truth)) => {
                Self::Test(own.clone(), *number, *holds == ((*truth != 0) == is_equal))
            }
            _ => Self::Unknown,
        }
    }

    /// A pure function of two values, which `kind` tells from others. Of a symbolic value and a number it is another symbolic value, so a
    /// test of it holds again later.
    pub(crate) fn computed(&self, other: &Self, kind: i64, compute: fn(i64, i64) -> i64) -> Self {
        let derived = |own: &Pointer, number: i64, side: i64| {
            let bytes = (number << 4 | kind << 1 | side).wrapping_add(1 << 48);
            Self::of(own.stepped(&Hop { bytes, ..Hop::default() }))
        };
        match (self, other) {
            (Self::Number(one), Self::Number(other)) => Self::Number(compute(*one, *other)),
            (Self::Symbolic(own), Self::Number(number)) => derived(own, *number, 0),
            (Self::Number(number), Self::Symbolic(own)) => derived(own, *number, 1),
            _ => Self::Unknown,
        }
    }

    /// What holds of a value that is one of two. `origin` names the result. Repeated merging ends, since each step only forgets.
    pub(crate) fn merged(&self, other: &Self, origin: Origin) -> Self {
        match (self, other) {
            _ if self == other => self.clone(),
            (Self::Symbolic(one), Self::Symbolic(other)) => {
                let mut merged = if one.root == other.root && one.fields().eq(other.fields()) && one.hops.len() == other.hops.len() {
                    Pointer::clone(one)
                } else {
                    let mut blurred = one.blurred(origin);
                    // Of `p = list->first` and `p = p->next`, what both pass through.
                    blurred.hops[0].fields.retain(|field| other.fields().any(|own| own == field));
                    return Self::of(blurred);
                };
                for (own, other) in merged.hops.iter_mut().zip(&other.hops) {
                    own.is_computed |= other.is_computed || own.bytes != other.bytes;
                    own.is_taken_out &= other.is_taken_out;
                }
                Self::of(merged)
            }
            // A null pointer leads to no access.
            (Self::Symbolic(_), Self::Number(0)) => self.clone(),
            (Self::Number(0), Self::Symbolic(_)) => other.clone(),
            _ => Self::Unknown,
        }
    }
}
