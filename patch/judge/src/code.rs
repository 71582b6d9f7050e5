//! The units of one build, linked: each symbol once, and each function with the tables of its unit.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

use model::external::{self, Attribute};
use model::operation::is_standard_library;
use outline::{BlockId, Definition, End, Linkage, Operand, Operation, Register, Unit};
use predictor::ordered::Gather;

use crate::selectors::selectors;

/// An index into [`Code::functions`].
pub(crate) type FunctionId = usize;

/// A call by its function, its line and column, and its callee.
pub(crate) type StreamCall = (FunctionId, [u32; 2], Rc<str>);

/// A unit, and what it is linked into.
#[derive(Clone, Copy)]
pub struct Linked<'u> {
    /// The unit.
    pub unit: &'u Unit,
    /// Whether that is a shared library, whose symbols other programs use.
    pub is_shared: bool,
}

/// A member of one of the project's records. It is the same in both builds, wherever it lies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Field {
    pub(crate) record: Rc<str>,
    pub(crate) member: Rc<str>,
}

pub(crate) struct Symbol<'u> {
    pub(crate) name: Rc<str>,
    pub(crate) readable: &'u str,
    /// With the unit that has it.
    pub(crate) definition: Option<(&'u Definition, Linked<'u>)>,
    pub(crate) is_taken: bool,
    pub(crate) is_only_passed: bool,
    pub(crate) function: Option<FunctionId>,
}

pub(crate) struct Function<'u> {
    pub(crate) outline: &'u outline::Function,
    pub(crate) symbol: Rc<str>,
    /// Whether it is the project's, and not from a header of the system.
    pub(crate) is_project: bool,
    /// Its scope without template arguments.
    pub(crate) scope: String,
    /// The registers whose values outlast their block, sorted.
    pub(crate) lasting: Vec<Register>,
    pub(crate) selectors: BTreeSet<(BlockId, Register)>,
    unit: usize,
}

/// The names of a unit's symbols after aliases are resolved, and its fields if they are the project's.
type Table = (Vec<Rc<str>>, Vec<Option<Field>>);

/// What a call through a pointer runs.
pub(crate) enum Target {
    /// This function, which only takes a mutex or only releases one; or another that does the same.
    Lock(Rc<str>),
    /// Something that returns a new block.
    Allocator,
    /// A client's code, or one of the program's functions that neither take nor release a mutex.
    NoLock,
    /// One of these.
    Closed(Vec<FunctionId>),
}

#[derive(Default)]
pub(crate) struct Code<'u> {
    /// Sorted by symbol.
    pub(crate) functions: Vec<Function<'u>>,
    pub(crate) symbols: BTreeMap<Rc<str>, Symbol<'u>>,
    pub(crate) units: Vec<Linked<'u>>,
    /// The functions whose address is taken, but kept nowhere.
    pub(crate) lent: BTreeSet<FunctionId>,
    /// The stores that stand for the initial values of globals.
    pub(crate) initializers: Vec<Function<'u>>,
    /// By the function and the register that it calls.
    pub(crate) targets: BTreeMap<(FunctionId, Register), Target>,
    /// The targets of virtual calls on members that their own class makes, by the offset in the virtual table.
    pub(crate) parts: BTreeMap<(Field, i64), Vec<FunctionId>>,
    /// The calls on streams that a caller may have supplied, each with the number of that argument.
    pub(crate) streams: BTreeMap<StreamCall, usize>,
    tables: Vec<Table>,
    /// For each unit and record, whether it is the project's.
    own_records: Vec<Vec<bool>>,
}

impl<'u> Code<'u> {
    pub(crate) fn link(units: &[Linked<'u>], is_project: &dyn Fn(&str) -> bool) -> Self {
        let all = || units.iter().flat_map(|linked| linked.unit.symbols.iter().map(move |symbol| (*linked, symbol)));
        let aliases: BTreeMap<&str, &str> =
            all().filter_map(|(linked, symbol)| Some((&*symbol.name, &*linked.unit.symbols[symbol.alias_of? as usize].name))).gather();
        let name = |symbol: &outline::Symbol| Rc::<str>::from(aliases.get(&*symbol.name).copied().unwrap_or(&symbol.name));
        let mut symbols = BTreeMap::<Rc<str>, Symbol<'u>>::new();
        for (linked, own) in all() {
            let new = |name: &Rc<str>| Symbol {
                name: name.clone(),
                readable: &own.readable,
                definition: None,
                is_taken: false,
                is_only_passed: own.is_only_passed,
                function: None,
            };
            let symbol = symbols.entry(name(own)).or_insert_with_key(new);
            symbol.is_taken |= own.is_taken;
            symbol.definition = symbol.definition.or(own.definition.as_ref().map(|definition| (definition, linked)));
        }
        let described = units.iter().flat_map(|linked| &linked.unit.fields).filter(|field| field.member.is_some());
        let described: BTreeMap<(&str, u64), &outline::Field> = described.map(|field| ((&*field.record, field.offset), field)).gather();
        let field = |own: &outline::Field| {
            let field = described.get(&(&*own.record, own.offset)).copied().filter(|_| own.member.is_none()).unwrap_or(own);
            let is_own = if field.file.is_empty() { !is_standard_scope(&field.record) } else { is_project(&field.file) };
            let member = field.member.clone().unwrap_or_else(|| format!("+{}", field.offset));
            (is_own && !member.is_empty()).then(|| Field { record: field.record.as_str().into(), member: member.into() })
        };
        let table = |linked: &Linked<'u>| {
            let names = linked.unit.symbols.iter().map(|own| symbols[&name(own)].name.clone());
            (names.collect::<Vec<_>>(), linked.unit.fields.iter().map(field).collect())
        };
        let tables: Vec<_> = units.iter().map(table).collect();
        let mut functions = BTreeMap::new();
        for (unit, linked) in units.iter().enumerate() {
            for outline in &linked.unit.functions {
                let symbol = tables[unit].0[outline.symbol as usize].clone();
                let is_project = if outline.file.is_empty() { !is_standard_library(&symbol) } else { is_project(&outline.file) };
                functions.entry(symbol.clone()).or_insert_with(|| Function {
                    outline,
                    symbol,
                    is_project,
                    scope: plain(&outline.scope),
                    lasting: lasting(outline),
                    selectors: selectors(outline),
                    unit,
                });
            }
        }
        let is_variable = |own: &Function<'u>| symbols[&own.symbol].definition.is_some_and(|(own, _)| own.variable.is_some());
        let (initializers, functions): (Vec<_>, Vec<_>) = functions.into_values().partition(is_variable);
        for (id, function) in functions.iter().enumerate() {
            symbols.entry(function.symbol.clone()).and_modify(|symbol| symbol.function = Some(id));
        }
        let own_records = units.iter().map(|linked| linked.unit.records.iter().map(|record| is_project(&record.file)).collect()).collect();
        Self { functions, initializers, symbols, units: units.to_vec(), tables, own_records, ..Self::default() }
    }

    /// A symbol that a function names.
    pub(crate) fn symbol_in(&self, function: FunctionId, symbol: outline::SymbolId) -> &Rc<str> {
        self.symbol_of(&self.functions[function], symbol)
    }

    pub(crate) fn symbol_of(&self, function: &Function<'_>, symbol: outline::SymbolId) -> &Rc<str> {
        &self.tables[function.unit].0[symbol as usize]
    }

    pub(crate) fn target(&self, function: FunctionId, callee: Operand) -> Option<&Target> {
        if let Operand::Register(register) = callee { self.targets.get(&(function, register)) } else { None }
    }

    /// What a call runs, if it is direct or a lock or unlock through a pointer.
    pub(crate) fn callee(&self, function: FunctionId, callee: Operand) -> Option<&Rc<str>> {
        match (callee, self.target(function, callee)) {
            (Operand::Symbol(symbol, _), _) => Some(self.symbol_in(function, symbol)),
            (_, Some(Target::Lock(symbol))) => Some(symbol),
            _ => None,
        }
    }

    /// The symbols that a function calls so.
    pub(crate) fn called(&self, function: FunctionId) -> impl Iterator<Item = &Rc<str>> {
        self.functions[function].operations().filter_map(move |operation| match operation {
            Operation::Call { callee, .. } => self.callee(function, *callee),
            _ => None,
        })
    }

    /// A field that a function names, if it is the project's.
    pub(crate) fn field_in(&self, function: FunctionId, field: u32) -> Option<&Field> {
        self.field_of(&self.functions[function], field)
    }

    pub(crate) fn field_of(&self, function: &Function<'_>, field: u32) -> Option<&Field> {
        self.tables[function.unit].1[field as usize].as_ref()
    }

    pub(crate) fn function(&self, symbol: &str) -> Option<FunctionId> {
        self.symbols.get(symbol)?.function
    }

    pub(crate) fn variable(&self, symbol: &str) -> Option<&'u outline::Variable> {
        self.symbols.get(symbol)?.definition?.0.variable.as_ref()
    }

    /// Whether no other unit can name a function.
    pub(crate) fn is_local(&self, function: FunctionId) -> bool {
        self.symbols[&self.functions[function].symbol].definition.is_some_and(|(definition, _)| definition.linkage == Linkage::Local)
    }

    /// The nested fields that lie at an offset of a global, if debug information describes it. The compiler folds such steps into one number.
    pub(crate) fn fields_at(&self, global: &str, offset: i64) -> Option<Vec<Field>> {
        let symbol = self.symbols.get(global)?;
        let (definition, linked) = symbol.definition?;
        let unit = self.units.iter().position(|other| std::ptr::eq(other.unit, linked.unit))?;
        let (mut next, mut offset, mut fields) = (Some(definition.variable.as_ref()?.record?), u64::try_from(offset).ok()?, Vec::new());
        let mut outer: Rc<str> = symbol.readable.into();
        while let Some(record) = next.filter(|&id| self.own_records[unit][id as usize]).map(|id| &linked.unit.records[id as usize]) {
            offset %= record.bytes;
            // The size of a base class is not known, so the last part that has begun is the one.
            let Some(member) = record.members.iter().rev().find(|member| member.bytes.contains(&offset)) else { break };
            outer = if record.name.is_empty() { outer } else { record.name.as_str().into() };
            fields.extend((!member.name.is_empty()).then(|| Field { record: outer.clone(), member: member.name.as_str().into() }));
            (next, offset) = (member.record, offset - member.bytes.start);
        }
        Some(fields)
    }

    /// The classes that have virtual functions.
    pub(crate) fn polymorphic(&self) -> BTreeSet<&'u str> {
        let tables = self.symbols.values().filter(|symbol| symbol.name.starts_with("_ZTV") || symbol.name.starts_with("_ZTI"));
        tables.filter_map(|symbol| Some(symbol.readable.split_once(" for ")?.1)).gather()
    }
}

impl<'u> Function<'u> {
    pub(crate) fn operations(&self) -> impl Iterator<Item = &'u Operation> + use<'u> {
        self.outline.blocks.iter().flat_map(|block| &block.operations).map(|(operation, _)| operation)
    }

    /// The values that it returns.
    pub(crate) fn results(&self) -> impl Iterator<Item = Operand> {
        self.outline.blocks.iter().filter_map(|block| if let End::Return(own) = block.end { Some(own) } else { None })
    }

    /// `Queue::put`.
    pub(crate) fn name(&self) -> String {
        if self.scope.is_empty() { self.outline.base.clone() } else { format!("{}::{}", self.scope, self.outline.base) }
    }

    /// Whether it is a member of a class, or is declared inside one of its members or nested classes.
    pub(crate) fn is_within(&self, record: &str) -> bool {
        self.scope.strip_prefix(record).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
    }

    /// Whether a type is among its template arguments or those of its class.
    pub(crate) fn has_template_argument(&self, ty: &str) -> bool {
        let instance = &self.outline.instance;
        let is_argument = |at: usize| instance[..at].trim_end().ends_with(['<', ',']) && !instance[at + ty.len()..].starts_with(is_in_name);
        !ty.is_empty() && instance.match_indices(ty).any(|(at, _)| is_argument(at))
    }
}

impl fmt::Display for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}::{}", self.record, self.member)
    }
}

/// The registers that a block reads and does not itself compute.
fn lasting(function: &outline::Function) -> Vec<Register> {
    let mut lasting = BTreeSet::new();
    for block in &function.blocks {
        let (End::Jump { on: last, .. } | End::Return(last)) = block.end;
        let incoming = block.phis.iter().flat_map(|(_, values)| values).map(|&(from, value)| (&function.blocks[from as usize], value));
        let inputs = block.operations.iter().flat_map(|(operation, _)| operation.inputs()).chain([last]).map(|input| (block, input));
        let results: BTreeSet<Register> = block.operations.iter().filter_map(|(operation, _)| operation.result()).gather();
        for (reader, input) in inputs.chain(incoming) {
            lasting.extend(match input {
                Operand::Register(register) if !std::ptr::eq(reader, block) => {
                    Some(register).filter(|_| reader.operations.iter().all(|(operation, _)| operation.result() != Some(register)))
                }
                Operand::Register(register) if !results.contains(&register) => Some(register),
                _ => None,
            });
        }
    }
    lasting.into_iter().collect()
}

/// Whether a function of the C or C++ library returns a new block.
pub(crate) fn is_allocator(symbol: &str) -> bool {
    external::has(symbol, Attribute::Allocates)
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_' || letter == ':'
}

fn is_standard_scope(name: &str) -> bool {
    name.starts_with("std::") || name.starts_with("__gnu_cxx::")
}

/// A name without template arguments, as [`outline::Field::record`] has it.
pub(crate) fn plain(name: &str) -> String {
    outline::without_arguments(name).replace("(anonymous namespace)::", "")
}

/// `int` for `std::shared_ptr<int, Policy>`.
pub(crate) fn first_template_argument(instance: &str) -> Option<&str> {
    let (rest, mut depth) = (instance.split_once('<')?.1, 0);
    let ends = |letter: char| {
        depth += i32::from(matches!(letter, '<' | '(')) - i32::from(matches!(letter, '>' | ')'));
        depth < 0 || (depth == 0 && letter == ',')
    };
    Some(rest[..rest.find(ends)?].trim_end_matches(" const"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn template_arguments_are_found_and_dropped() {
        assert_eq!(first_template_argument("std::__shared_ptr<Pair<int, int> const, (Policy)2>"), Some("Pair<int, int>"));
        assert_eq!(first_template_argument("std::function<void (int, int)>"), Some("void (int, int)"));
        assert_eq!(plain("(anonymous namespace)::List<Box<int>>::Node"), "List::Node");
    }
}
