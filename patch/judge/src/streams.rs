//! Finds the input and output on streams that a caller may have supplied.
//!
//! Such a stream can run the caller's code: the functions of `fopencookie`, or a `std::streambuf` of its own. A stream is the module's own
//! if every way by which it reaches the call begins where that module opens it, or at a standard stream.
//!
//! Not seen: a caller that replaces `stdout`, or that sets a public member which the module sets too.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use model::external::{self, Attribute, handed};
use outline::{Linkage, Operand, Operation};

use crate::code::{Code, Function, StreamCall, is_allocator};
use crate::registers::Registers;
use crate::targets::{Slot, copies, slots};

/// A value, with the index of its function in [`Copies::functions`].
type Held = (usize, Operand);

/// Where the project's values are copied to.
struct Copies<'c, 'u> {
    code: &'c Code<'u>,
    /// Those of the code, and then its initializers. `None` for a function of a library.
    functions: Vec<Option<Registers<'c, 'u>>>,
    stored: BTreeMap<Slot, Vec<Held>>,
}

/// The project's calls on such streams, each with the number of that argument.
pub(crate) fn supplied(code: &Code<'_>) -> BTreeMap<StreamCall, usize> {
    let (copies, mut found) = (std::cell::LazyCell::new(|| Copies::of(code)), BTreeMap::new());
    for (id, function) in code.functions.iter().enumerate().filter(|(_, function)| function.is_project) {
        for (operation, position) in function.outline.blocks.iter().flat_map(|block| &block.operations) {
            if let Operation::Call { callee: Operand::Symbol(callee, _), arguments, .. } = operation
                && let callee = code.symbol_in(id, *callee)
                && code.function(callee).is_none_or(|callee| !code.functions[callee].is_project)
                && let Some(number) = stream_argument(callee)
                && arguments.get(number).is_some_and(|&stream| !copies.is_own(function, (id, stream)))
            {
                found.insert((id, *position, callee.clone()), number);
            }
        }
    }
    found
}

/// Whether a global of the C library holds a standard stream.
pub(crate) fn is_standard(global: &str) -> bool {
    matches!(global, "stdin" | "stdout" | "stderr")
}

fn stream_argument(symbol: &str) -> Option<usize> {
    let of_c = handed::stream(symbol.strip_suffix("_unlocked").unwrap_or(symbol)).map(usize::from);
    of_c.or(is_of_cpp_stream(symbol).then_some(0))
}

/// Whether a function is a member or an operator of `std::ostream` or `std::istream`.
fn is_of_cpp_stream(symbol: &str) -> bool {
    ["_ZNSo", "_ZNSi"].iter().any(|member| symbol.starts_with(member))
        || (symbol.starts_with("_ZSt") && ["St13basic_ostream", "St13basic_istream"].iter().any(|class| symbol.contains(class)))
}

/// Whether a function of the C library returns a stream that it implements itself.
fn opens(symbol: &str) -> bool {
    external::has(symbol, Attribute::OpensFiles)
        || handed::is_given(symbol, 0)
        || matches!(symbol, "fdopen" | "popen" | "tmpfile" | "tmpfile64")
}

impl<'c, 'u> Copies<'c, 'u> {
    fn of(code: &'c Code<'u>) -> Self {
        let functions = code.functions.iter().map(|function| function.is_project.then_some(function));
        let functions: Vec<_> = functions.chain(code.initializers.iter().map(Some)).map(|own| Some(Registers::of(code, own?))).collect();
        let mut stored = BTreeMap::<Slot, Vec<Held>>::new();
        for (n, registers) in functions.iter().enumerate().filter_map(|(n, own)| Some((n, own.as_ref()?))) {
            for (to, value) in registers.function.operations().flat_map(|operation| copies(registers, operation)) {
                stored.entry(to).or_default().push((n, value));
            }
        }
        Self { code, functions, stored }
    }

    /// Whether the module of `user` has made all that a stream may be a copy of.
    fn is_own(&self, user: &Function<'_>, stream: Held) -> bool {
        let (mut open, mut seen) = (vec![stream], BTreeSet::new());
        while let Some((n, value)) = open.pop() {
            let Some(registers) = &self.functions[n] else { return false };
            for source in registers.sources(value).into_iter().filter(|source| !matches!(source, Operand::Number(_))) {
                if matches!(source, Operand::Register(register) if !seen.insert((n, register))) {
                    continue;
                }
                let is_initializer = n >= self.code.functions.len();
                match self.earlier(registers, (n, source)).filter(|_| is_initializer || self.is_one_module(user, registers.function)) {
                    Some(earlier) => open.extend(earlier),
                    None => return false,
                }
            }
        }
        true
    }

    /// What a value is a copy of: nothing if it is made there, and `None` if unknown code may supply it.
    fn earlier(&self, registers: &Registers<'_, '_>, (n, value): Held) -> Option<Vec<Held>> {
        let (function, made) = (registers.function, Some(Vec::new()));
        match (value, registers.definition(value)) {
            (Operand::Symbol(..), _) | (_, Some(Operation::Local(_))) => made,
            (Operand::Register(number), _) if number < function.outline.parameters => {
                let is_closed = self.is_private(&function.symbol) && !self.code.symbols[&function.symbol].is_taken;
                self.stored.get(&Slot::Parameter(function.symbol.clone(), number)).filter(|_| is_closed).cloned()
            }
            // A stream of C++ that is a member, or else a base class of one.
            (_, Some(&Operation::Step { from, .. })) => registers.field(value).map_or_else(|| Some(vec![(n, from)]), |_| made),
            (_, Some(&Operation::Access { at, .. })) => match registers.global(at) {
                Some((global, _)) if is_standard(global) => made,
                Some((global, _)) if self.is_shared(global) && !self.is_private(global) => None,
                _ => {
                    let stored: Vec<Held> = slots(registers, at).filter_map(|slot| self.stored.get(&slot)).flatten().copied().collect();
                    (!stored.is_empty()).then_some(stored)
                }
            },
            (_, Some(Operation::Call { callee, .. })) => match registers.symbol(*callee)? {
                // In a chain of operators, the first call stands for the others.
                symbol if opens(symbol) || is_allocator(symbol) || is_of_cpp_stream(symbol) => made,
                symbol => {
                    let callee = self.code.function(symbol)?;
                    Some(self.code.functions[callee].results().map(|own| (callee, own)).collect())
                }
            },
            _ => None,
        }
    }

    fn is_one_module(&self, one: &Function<'_>, other: &Function<'_>) -> bool {
        one.outline.file == other.outline.file
            || (!one.scope.is_empty() && one.scope == other.scope)
            || (self.is_shared(&one.symbol) && self.is_shared(&other.symbol))
    }

    /// Whether no client can name a symbol.
    fn is_private(&self, symbol: &Rc<str>) -> bool {
        self.code.symbols[symbol]
            .definition
            .is_some_and(|(own, linked)| own.linkage == Linkage::Local || (own.is_hidden && linked.is_shared))
    }

    /// Whether a shared library defines it.
    fn is_shared(&self, symbol: &Rc<str>) -> bool {
        self.code.symbols[symbol].definition.is_some_and(|(_, linked)| linked.is_shared)
    }
}
