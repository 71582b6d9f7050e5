//! The declarations of variables, fields and classes.
//!
//! The compiler's facts say what a name refers to, and what type a variable has. A name that depends on a template parameter has no such
//! fact, and is looked up by scope.

use super::file::{File, Sources};
use super::item::{CLASSES, Item};
use super::preprocessed::{has_word, words};
use super::run::Run;
use crate::facts::{Location, Shape, Type};

const DECLARATIONS: [&str; 5] =
    ["declaration", "field_declaration", "parameter_declaration", "optional_parameter_declaration", "for_range_loop"];

static UNKNOWN: Type = Type { shape: Shape::Other, pointee: Shape::Other, library_name: None, class: None, destructor: None, mutex: None };

/// A declared variable, field or parameter.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Variable<'a> {
    pub(crate) declaration: Item<'a>,
    /// The declarator with its initializer.
    pub(crate) declarator: Item<'a>,
    pub(crate) name: Item<'a>,
}

impl<'a> Variable<'a> {
    /// Those that one item declares.
    pub(crate) fn all_of(declaration: Item<'a>) -> Vec<Self> {
        let variable = |declarator: Item<'a>| {
            let wraps = |item: &Item<'a>| item.is("reference_declarator") || item.is("parenthesized_declarator");
            let inner = |item: &Item<'a>| item.field("declarator").or_else(|| item.child().filter(|_| wraps(item)));
            let chain: Vec<Item<'a>> = std::iter::successors(Some(declarator), inner).collect();
            // In a function, `T a(b);` declares a variable.
            let is_function =
                chain.iter().rev().nth(1).is_some_and(|item| item.is("function_declarator")) && declaration.function().is_none();
            let name = *chain.last().filter(|name| matches!(name.kind(), "identifier" | "field_identifier") && !is_function)?;
            Some(Self { declaration, declarator, name })
        };
        let declarators = if DECLARATIONS.contains(&declaration.kind()) { declaration.fields("declarator") } else { Vec::new() };
        let bound = |declarator: Item<'a>| {
            let list = std::iter::successors(Some(declarator), |item| item.child()).find(|item| item.is("structured_binding_declarator"));
            list.into_iter().flat_map(Item::children).map(move |name| Self { declaration, declarator, name })
        };
        declarators.into_iter().flat_map(|declarator| variable(declarator).into_iter().chain(bound(declarator))).collect()
    }

    /// The parameters and locals that are in scope at an item, innermost first.
    pub(crate) fn in_scope(at: Item<'a>) -> Vec<Self> {
        let mut found = Vec::new();
        for scope in at.ancestors().take_while(|scope| scope.definition().is_some()) {
            let parameters = scope.signature().or_else(|| scope.field("declarator")).and_then(|signature| signature.field("parameters"));
            let declarations = parameters.unwrap_or(scope).children().into_iter().filter(|item| item.end() <= at.start());
            found.extend(declarations.rev().chain(scope.is("for_range_loop").then_some(scope)).flat_map(Self::all_of));
        }
        found
    }

    /// The declaration of a variable or field that an expression names.
    pub(crate) fn of(sources: &'a Sources, expression: Item<'a>) -> Option<Self> {
        let Some(declared) = expression.reference() else { return Self::looked_up(sources, expression) };
        let first = Self::at(token_at(sources, declared)?)?;
        let is_definition = |other: &Self| other.owner().is_none() && !other.has("extern") && !other.has("static");
        let definition = || Self::everywhere(sources, first.name.text()).into_iter().find(is_definition);
        Some(first.has("extern").then(definition).flatten().unwrap_or(first))
    }

    /// The one that is declared with this token as its name.
    fn at(token: Item<'a>) -> Option<Self> {
        let declaration = token.ancestors().find(|item| DECLARATIONS.contains(&item.kind()))?;
        Self::all_of(declaration).into_iter().find(|variable| variable.name == token)
    }

    /// The expressions in functions that name it, whether they have code or not.
    pub(crate) fn uses(self, sources: &'a Sources) -> Vec<Item<'a>> {
        let tokens = Item::all_uses(sources, self.name.text());
        let is_use = |token: &Item<'a>| token.statement().is_some() && !token.is("statement_identifier") && Self::at(*token).is_none();
        tokens.filter(is_use).map(Item::expression).filter(|&named| Self::of(sources, named) == Some(self)).collect()
    }

    fn looked_up(sources: &'a Sources, expression: Item<'a>) -> Option<Self> {
        let object = expression.field("argument").map(Item::bare).filter(|object| !object.is("this"));
        match object {
            None => Self::named(sources, expression.name(), expression),
            Some(object) => {
                let mut fields = Self::everywhere(sources, expression.name());
                fields.retain(|field| field.declaration.is("field_declaration"));
                let object = Self::of(sources, object).filter(|_| fields.len() > 1);
                let is_of_object =
                    |field: &&Self| object.zip(field.class()).is_some_and(|(object, class)| object.has_class(sources, class));
                fields.iter().find(is_of_object).or(fields.first().filter(|_| fields.len() == 1)).copied()
            }
        }
    }

    /// What a name means at an item.
    pub(crate) fn named(sources: &'a Sources, name: &str, at: Item<'a>) -> Option<Self> {
        let local = Self::in_scope(at).into_iter().find(|local| local.name.text() == name);
        local.or_else(|| {
            let rank = |variable: &Self| match variable.class() {
                Some(class) => at.class().is_some_and(|own| derives(sources, own, class)).then_some((0, variable.class() != at.class())),
                None => Some((1 + u8::from(variable.has("extern")), variable.name.file != at.file)),
            };
            let ranked = Self::everywhere(sources, name).into_iter().filter_map(|variable| Some((rank(&variable)?, variable)));
            ranked.min_by_key(|(rank, _)| *rank).map(|(_, variable)| variable)
        })
    }

    /// The globals and fields of a name.
    pub(crate) fn everywhere(sources: &'a Sources, name: &str) -> Vec<Self> {
        let declared = |token: Item<'a>| {
            Self::at(token).filter(|own| own.owner().is_some() || (own.declaration.is("declaration") && token.function().is_none()))
        };
        let in_file = |(index, file): (usize, &'a File)| {
            Item::uses(file, name).into_iter().filter_map(declared).map(move |own| (index, own.name.start()))
        };
        let mut cache = sources.declared.borrow_mut();
        let places = cache.entry(name.to_owned()).or_insert_with(|| sources.files().iter().enumerate().flat_map(in_file).collect());
        places.iter().filter_map(|&(index, at)| Self::at(Item::around(&sources.files()[index], &(at..at + name.len()))?)).collect()
    }

    /// The fields of a class, or the globals of a file.
    pub(crate) fn members(scope: Item<'a>) -> Vec<Self> {
        let items = scope.field("body").unwrap_or(scope).children().into_iter();
        items.flat_map(|item| if item.is("namespace_definition") { Self::members(item) } else { Self::all_of(item) }).collect()
    }

    /// The class or struct that it is a field of.
    pub(crate) fn owner(self) -> Option<Item<'a>> {
        self.declaration.parent()?.parent().filter(|owner| CLASSES.contains(&owner.kind()))
    }

    pub(crate) fn class(self) -> Option<&'a str> {
        Some(self.owner()?.class_name().unwrap_or_default())
    }

    pub(crate) fn type_text(self) -> &'a str {
        self.declaration.field("type").map_or("", Item::text)
    }

    /// What the compiler says of its type.
    pub(crate) fn of_type(self) -> &'a Type {
        self.name.file.facts().variables.get(&self.name.file.on_disk(self.name.start())).unwrap_or(&UNKNOWN)
    }

    /// The class or struct that it is an object of, or points to.
    pub(crate) fn class_of_type(self, sources: &'a Sources) -> Option<Item<'a>> {
        token_at(sources, self.of_type().class.as_ref()?)?.ancestors().find(|item| CLASSES.contains(&item.kind()))
    }

    pub(crate) fn has_class(self, sources: &'a Sources, class: &str) -> bool {
        self.class_of_type(sources).and_then(Item::class_name) == Some(class)
    }

    /// What comes between its name and a member's.
    pub(crate) fn arrow(self) -> &'static str {
        if matches!(self.of_type().shape, Shape::Pointer | Shape::SmartPointer) { "->" } else { "." }
    }

    /// The declaration of a local of its type, without an initializer or a semicolon.
    pub(crate) fn declared_as(self, name: &str) -> String {
        let declarator = self.declarator.field("declarator").filter(|_| self.declarator.is("init_declarator")).unwrap_or(self.declarator);
        let constant = if self.has("const") && self.stars().contains('*') { "const " } else { "" };
        let stars = self.stars().replace("volatile ", "");
        format!("{constant}{} {stars}{name}{}", self.type_text(), &self.name.file.text[self.name.end()..declarator.end()])
    }

    /// A name for a copy of it that no other thing has in a function.
    pub(crate) fn name_of_copy(self, function: Item<'a>) -> String {
        let stem = self.name.text().trim_matches('_');
        let names = [stem.to_owned(), format!("{stem}_copy")].into_iter().chain((2_u32..).map(|number| format!("{stem}_copy{number}")));
        names.into_iter().find(|name| !Run::from(function).mentions(name)).unwrap_or_default()
    }

    /// What its declarator has before its name.
    pub(crate) fn stars(self) -> &'a str {
        &self.name.file.text[self.declarator.start()..self.name.start()]
    }

    pub(crate) fn is_array(self) -> bool {
        self.name.parent().is_some_and(|parent| parent.is("array_declarator"))
    }

    /// Whether a specifier such as `static` comes before its name.
    pub(crate) fn has(self, word: &str) -> bool {
        has_word(&self.name.file.text[self.declaration.start()..self.name.start()], word)
    }

    /// Whether there is one of it in the process.
    pub(crate) fn is_global(self) -> bool {
        self.has("static") || (self.owner().is_none() && self.declaration.function().is_none())
    }

    pub(crate) fn initializer(self) -> Option<Item<'a>> {
        let default = self.declaration.fields("default_value").into_iter().find(|value| value.start() >= self.name.end());
        let next = self.declaration.fields("declarator").into_iter().find(|other| other.start() > self.name.start());
        self.declarator.field("value").or(default.filter(|value| next.is_none_or(|next| value.start() < next.start())))
    }

    pub(crate) fn is_public(self) -> bool {
        self.declaration.is_public()
    }

    pub(crate) fn is_atomic(self) -> bool {
        self.of_type().shape == Shape::Atomic || (self.is_array() && (self.of_type().is(&["atomic"]) || self.has("_Atomic")))
    }
}

fn token_at<'a>(sources: &'a Sources, location: &Location) -> Option<Item<'a>> {
    Item::on_disk(sources.with_path(&location.path)?, location.offset)
}

/// What a local reference or pointer was initialized with, if that is a variable or a field; or else the expression itself.
pub(crate) fn referent(expression: Item<'_>) -> Item<'_> {
    let local = Variable::in_scope(expression).into_iter().find(|local| local.name.text() == expression.text());
    let value = local.filter(|local| local.stars().contains(['&', '*'])).and_then(Variable::initializer).map(Item::bare);
    value.filter(|value| matches!(value.kind(), "identifier" | "field_expression" | "qualified_identifier")).map_or(expression, referent)
}

/// The definition of a class or struct.
pub(crate) fn class_named<'a>(sources: &'a Sources, name: &str) -> Option<Item<'a>> {
    let defined = |token: Item<'a>| {
        let parent = token.parent()?;
        let class = if parent.is("type_definition") { parent.field("type")? } else { parent };
        (CLASSES.contains(&class.kind()) && class.field("body").is_some() && class.class_name() == Some(name)).then_some(class)
    };
    Item::all_uses(sources, name).find_map(defined)
}

/// Whether a class is another or names it as a base.
pub(crate) fn derives(sources: &Sources, class: &str, base: &str) -> bool {
    let clause = || class_named(sources, class)?.children().into_iter().find(|part| part.is("base_class_clause")).map(Item::text);
    let mut bases = sources.bases.borrow_mut();
    class == base || has_word(bases.entry(class.to_owned()).or_insert_with(|| clause().unwrap_or_default().to_owned()), base)
}

/// A name like the wanted one that none of these files has.
pub(crate) fn unused_name(files: &[&File], wanted: &str) -> String {
    let (stem, suffix) = wanted.strip_suffix('_').map_or((wanted, ""), |stem| (stem, "_"));
    let mut names = std::iter::once(wanted.to_owned()).chain((2_u32..).map(|number| format!("{stem}{number}{suffix}")));
    names.find(|name| !files.iter().any(|file| has_word(&file.plain, name))).unwrap_or_default()
}

/// A text with each occurrence of a word replaced.
pub(crate) fn with_word_replaced(text: &str, old: &str, new: &str) -> String {
    let starts: Vec<usize> = words(text).filter(|(_, word)| *word == old).map(|(at, _)| at).collect();
    let mut text = text.to_owned();
    starts.into_iter().rev().for_each(|at| text.replace_range(at..at + old.len(), new));
    text
}
