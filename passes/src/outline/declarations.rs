//! The symbols, records and fields of a unit.

use std::collections::{BTreeMap, HashMap, HashSet};

use outline::{Definition, Field, Member, Record, RecordId, Symbol, SymbolId, Unit, Variable};

use crate::extract::{Places, record_name, resolve};
use crate::llvm::{Module, Type, Value, ValueKind, demangle};
use crate::weave::layouts::{self, Content, Layouts};
use crate::weave::names::plain;

/// The tables of a unit, filled as its code is read.
pub(super) struct Declarations<'m> {
    module: Module<'m>,
    layouts: Layouts,
    symbols: HashMap<Value<'m>, SymbolId>,
    fields: HashMap<(Type<'m>, u64), Option<u32>>,
    pub(super) unit: Unit,
}

impl<'m> Declarations<'m> {
    pub(super) fn of(module: Module<'m>) -> Self {
        let (layouts, places) = (Layouts::of(module), Places::new(module, module.source_name()));
        // The compiler keeps the initial value of a local table in a constant of its own.
        let is_table = |value: &Value<'m>| value.initializer().is_some_and(|own| !own.functions_within().is_empty());
        let is_own = |value: &Value<'m>| (!value.is_private() || is_table(value)) && !value.name().starts_with("llvm.");
        let values: Vec<Value<'m>> =
            module.functions().map(Value::from).chain(module.globals()).chain(module.aliases()).filter(is_own).collect();
        let symbols: HashMap<Value<'m>, SymbolId> = values.iter().copied().zip(0..).collect();
        let numbers: BTreeMap<&str, RecordId> = layouts.described().map(|(key, _)| key).zip(0..).collect();
        let record = |content: &Content| numbers.get(content.key.as_str()).copied();
        let constructors: HashSet<Value<'m>> = module.constructors().into_iter().collect();
        let symbol = |&value: &Value<'m>| {
            let variable = (value.kind() == ValueKind::LLVMGlobalVariableValueKind).then(|| Variable {
                is_thread_local: value.is_thread_local(),
                is_zeroed: value.initializer().is_none_or(Value::is_zero),
                record: layouts.global(module, value).and_then(record),
            });
            let is_defined = value.aliasee().is_none() && !value.is_declaration();
            Symbol {
                name: places.symbol(value),
                readable: demangle(&value.name()).filter(|_| value.name().starts_with("_Z")).unwrap_or_else(|| value.name()),
                is_taken: variable.is_none() && (value.is_taken() || constructors.contains(&value)),
                is_only_passed: value.is_local() && value.users().all(|user| user.as_instruction().is_some_and(|own| own.is_call())),
                alias_of: value.aliasee().and_then(|_| symbols.get(&resolve(value)).copied()),
                definition: is_defined.then(|| Definition {
                    linkage: value.linkage(),
                    is_hidden: value.is_hidden(),
                    alignment: value.alignment(),
                    section: value.section(),
                    variable,
                }),
            }
        };
        let member = |member: &layouts::Member| Member {
            name: member.name.clone().unwrap_or_default(),
            bytes: member.bytes.clone(),
            alignment: member.alignment,
            record: record(&member.content),
        };
        let records = layouts.described().map(|(_, record)| Record {
            name: record.spelled.clone(),
            file: record.file.clone(),
            bytes: record.bytes,
            members: record.members.iter().map(member).collect(),
        });
        let unit = Unit { symbols: values.iter().map(symbol).collect(), records: records.collect(), ..Unit::default() };
        Self { module, layouts, symbols, fields: HashMap::new(), unit }
    }

    pub(super) fn symbol(&self, value: Value<'m>) -> Option<SymbolId> {
        self.symbols.get(&value).copied()
    }

    /// The member at an offset of a record type. Anonymous records, such as closures, have none.
    pub(super) fn field(&mut self, ty: Type<'m>, offset: u64) -> Option<u32> {
        let Self { module, layouts, fields, unit, .. } = self;
        *fields.entry((ty, offset)).or_insert_with(|| {
            // A project may use reserved names too. Debug information tells its records from those of the system.
            let raw = ty.record_name()?;
            let name =
                record_name(&raw).or_else(|| raw.strip_prefix("struct.").filter(|own| layouts.only(own).is_some()).map(str::to_owned))?;
            let described = layouts.like(*module, &name, ty).or_else(|| layouts.only(&name)).or_else(|| layouts.nameless_like(*module, ty));
            let members = described.iter().flat_map(|record| &record.members);
            let member = members.filter(|member| member.bytes.contains(&offset)).find_map(|member| member.name.clone());
            let file = described.map(|record| record.file.clone()).unwrap_or_default();
            unit.fields.push(Field { record: plain(&name), file, offset, member });
            u32::try_from(unit.fields.len() - 1).ok()
        })
    }
}
