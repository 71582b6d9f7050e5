//! Makes an integer atomic, and each region that updates it one atomic operation. The integer is a variable, or lies behind one.

use crate::draft::{Case, Draft};
use crate::facts::Shape;
use crate::syntax::declarations::{Variable, with_word_replaced};
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

const ORDER: &str = "__ATOMIC_SEQ_CST";

/// What an expression does to a variable.
enum Use<'a> {
    Load,
    Store(Item<'a>),
    /// `+` or `-`, and the amount.
    Step(char, &'a str),
}

/// How atomic operations are written.
#[derive(Clone, Copy, PartialEq)]
enum Dialect {
    Cpp,
    C11,
    /// The `__atomic` functions of GCC and Clang, on a plain variable: C++98 has no atomic types, and C++ users of a C
    /// header cannot compile `_Atomic`. An integer behind a pointer gets them too, since its allocation then stays as it is.
    Builtins,
}

struct Rewrite<'a> {
    variable: Variable<'a>,
    /// Whether the variable only points to the integer.
    is_behind: bool,
    dialect: Dialect,
    edits: Edits<'a>,
}

pub(crate) fn atomic<'a>(case: &Case<'a>) -> Option<Draft<'a>> {
    let [(variable, _)] = case.variables[..] else { return None };
    let (is_atomic, is_behind) = (variable.is_atomic(), variable.of_type().pointee == Shape::Integer);
    let is_integer = is_behind || variable.of_type().shape == Shape::Integer;
    let is_scalar = (is_behind || variable.stars().is_empty())
        && !variable.is_array()
        && !variable.declaration.children().iter().any(|part| part.is("bitfield_clause"));
    let file = variable.name.file;
    let dialect = match file.is_header() && file.text.contains("__cplusplus") && file.text.contains("extern \"C\"") {
        true if !is_atomic => Dialect::Builtins,
        _ if is_behind => Dialect::Builtins,
        _ if case.is_cpp11() => Dialect::Cpp,
        _ if case.is_cpp() => Dialect::Builtins,
        _ => Dialect::C11,
    };
    let mut rewrite = Rewrite { variable, is_behind, dialect, edits: Edits::default() };
    if !is_scalar || !(is_integer || is_atomic) || case.suspect.regions.iter().all(|region| region.head == region.tail && is_atomic) {
        return None;
    }
    // Otherwise it may be the pointer that races.
    let updates = |token: Item<'a>| token.parent().and_then(|own| rewrite.use_in(own)).is_some_and(|(_, what)| !matches!(what, Use::Load));
    if is_behind && !case.suspect.regions.iter().filter_map(|region| case.code.token(region.tail)).any(updates) {
        return None;
    }
    for region in &case.suspect.regions {
        let run = region.run(case.code).filter(|_| !region.iterates)?;
        let ends = [case.code.token(region.head)?, case.code.token(region.tail)?];
        let update = ends[0]
            .ancestors()
            .find(|item| item.contains(ends[1]) && rewrite.use_in(*item).is_some_and(|(_, what)| !matches!(what, Use::Load)));
        match update {
            Some(update) => rewrite.single(update)?,
            None if region.head == region.tail => {}
            None => rewrite.test_and_set(ends).or_else(|| rewrite.double(run))?,
        }
    }
    let alone = case.suspect.regions.iter().filter(|region| region.head == region.tail);
    if alone.filter_map(|region| case.code.token(region.head)?.function()).any(|function| rewrite.leaves_split_update(function)) {
        return None;
    }
    if dialect == Dialect::Builtins {
        rewrite.other_uses(case);
    } else if !is_atomic {
        rewrite.declare();
        for other in Variable::everywhere(case.code.sources, variable.name.text()).into_iter().filter(|other| other.has("extern")) {
            if variable.is_global() && !variable.has("static") && other != variable {
                rewrite.variable = other;
                rewrite.declare();
            }
        }
    }
    let name = format!("{}{}", if is_behind { "*" } else { "" }, variable.name.text());
    let why = format!("Each update of {name} is now one atomic operation, so no other thread can come between its read and its write.");
    Some(Draft::new(
        if is_atomic { format!("Update {name} in one atomic operation") } else { format!("Make {name} atomic") },
        why,
        rewrite.edits,
    ))
}

impl<'a> Rewrite<'a> {
    fn is_it(&self, item: Item<'a>) -> bool {
        let pointer = item.field("argument").filter(|_| item.is("pointer_expression") && item.text().starts_with('*'));
        if self.is_behind { pointer.is_some_and(|own| self.names_it(own)) } else { self.names_it(item) }
    }

    fn names_it(&self, item: Item<'a>) -> bool {
        matches!(item.kind(), "identifier" | "field_expression" | "qualified_identifier") && item.name() == self.variable.name.text()
    }

    /// If an expression is one operation on the variable: the variable as it is written there, and the operation.
    fn use_in(&self, item: Item<'a>) -> Option<(Item<'a>, Use<'a>)> {
        let operator = item.field("operator").map_or("", Item::text);
        let sign = operator.chars().next().filter(|sign| matches!(sign, '+' | '-'));
        let (target, what) = match item.kind() {
            "update_expression" => (item.field("argument")?, Use::Step(sign?, "1")),
            "assignment_expression" if operator == "=" => (item.field("left")?, Use::Store(item.field("right")?)),
            "assignment_expression" => (item.field("left")?, Use::Step(sign?, item.field("right")?.text())),
            "call_expression" => {
                let (function, mut arguments) = (item.field("function")?, item.field("arguments")?.children().into_iter());
                let target = function.field("argument").or_else(|| arguments.next().map(Item::bare))?;
                let what = match item.library_call()?.trim_start_matches("atomic_").trim_end_matches("_explicit") {
                    "load" => Use::Load,
                    "store" => Use::Store(arguments.next()?),
                    "fetch_add" => Use::Step('+', arguments.next()?.text()),
                    "fetch_sub" => Use::Step('-', arguments.next()?.text()),
                    _ => return None,
                };
                (target, what)
            }
            _ => (item, Use::Load),
        };
        let target = target.child().filter(|_| target != item && target.is("parenthesized_expression")).unwrap_or(target);
        self.is_it(target).then_some((target, what))
    }

    /// The outermost operations on the variable in an item.
    fn uses(&self, item: Item<'a>) -> Vec<(Item<'a>, Item<'a>, Use<'a>)> {
        match self.use_in(item) {
            Some((target, what)) => vec![(item, target, what)],
            None => item.children().into_iter().flat_map(|child| self.uses(child)).collect(),
        }
    }

    /// Whether a function still loads the variable and later stores it. An atomic type would end that race, and keep its lost update.
    fn leaves_split_update(&self, function: Item<'a>) -> bool {
        let left = self.uses(function).into_iter().filter(|(item, ..)| !self.edits.touches(*item));
        left.skip_while(|(.., what)| !matches!(what, Use::Load)).any(|(.., what)| matches!(what, Use::Store(_)))
    }

    /// `x = x + n` becomes `x += n`.
    fn single(&mut self, update: Item<'a>) -> Option<()> {
        if let (target, Use::Store(value)) = self.use_in(update)?
            && !self.uses(value).is_empty()
        {
            let (sign, amount) =
                step_from(value, |left| self.use_in(left).is_some()).filter(|(_, amount)| self.uses(*amount).is_empty())?;
            self.step(update, target.text(), sign, amount.text(), format!("{} {sign}= {}", target.text(), amount.text()));
        }
        Some(())
    }

    /// A statement that reads the variable and the next one that changes it, or the reverse.
    fn double(&mut self, run: Run<'a>) -> Option<()> {
        let [first, second] = run.statements()[..] else { return None };
        let (before, after) = (self.uses(first), self.uses(second.field("condition").unwrap_or(second)));
        let ([(one, target, did)], [(other, _, does)]) = (&before[..], &after[..]) else { return None };
        let is_whole = |statement: Item<'a>, part: Item<'a>| statement.is("expression_statement") && statement.child() == Some(part);
        let name = target.text();
        match (did, does) {
            (Use::Step(sign, amount), Use::Load) if is_whole(first, *one) => {
                self.edits.delete(first);
                let operator = if *amount == "1" { format!("{sign}{sign}{name}") } else { format!("({name} {sign}= {amount})") };
                self.step(*other, name, *sign, amount, operator);
            }
            (Use::Load, Use::Store(value))
                if is_whole(second, *other) && matches!(first.kind(), "declaration" | "expression_statement") =>
            {
                let local =
                    Variable::all_of(first).into_iter().find(|local| local.initializer() == Some(*one)).map(|local| local.name.text());
                let step = step_from(*value, |left| Some(left.text()) == local)
                    .filter(|(_, amount)| local.is_some_and(|own| !Run::from(*amount).mentions(own)));
                match step {
                    Some((sign, amount)) if !run.rest().zip(local).is_some_and(|(rest, own)| rest.mentions(own)) => {
                        self.edits.delete(first);
                        self.step(*other, name, sign, amount.text(), format!("{name} {sign}= {}", amount.text()));
                        return Some(());
                    }
                    Some((sign, amount)) => self.call(*one, name, if sign == '+' { "fetch_add" } else { "fetch_sub" }, amount.text()),
                    None if matches!(value.kind(), "number_literal" | "true" | "false") => self.call(*one, name, "exchange", value.text()),
                    None => return None,
                }
                self.edits.delete(second);
            }
            (Use::Load, Use::Step(sign, amount)) if is_whole(second, *other) && *amount == "1" && first.is("declaration") => {
                self.step(*one, name, *sign, amount, format!("{name}{sign}{sign}"));
                self.edits.delete(second);
            }
            _ => return None,
        }
        Some(())
    }

    /// `if (!x) { x = true; .. }` and `if (x) return; x = true;` test an exchange. `ends` are in the test and in the store.
    fn test_and_set(&mut self, ends: [Item<'a>; 2]) -> Option<()> {
        let (test, store) = (ends[0].statement().filter(|test| test.field("alternative").is_none())?, ends[1].statement()?);
        let (condition, body) = (test.field("condition")?.bare(), test.field("consequence")?);
        let is_negated = condition.is("unary_expression") && condition.text().starts_with('!');
        let load = if is_negated { condition.field("argument")? } else { condition };
        let ((target, Use::Load), (_, Use::Store(value))) = (self.use_in(load)?, self.use_in(store.child()?)?) else { return None };
        let truth = |value: Item<'a>| [["false", "0"], ["true", "1"]].iter().position(|words| words.contains(&value.text()));
        let is_flag = self.uses(Item::root(test.file)).iter().all(|(_, _, what)| match what {
            Use::Load => true,
            Use::Store(value) => truth(*value).is_some(),
            Use::Step(..) => false,
        });
        // Where the store was skipped, the variable has its value already.
        let is_same = match (truth(value)? == 1) == is_negated {
            true => body.child() == Some(store),
            false => {
                store.previous() == Some(test)
                    && Run::from(body.children().pop().filter(|_| body.is("compound_statement")).unwrap_or(body)).ends_in_jump()
            }
        };
        (is_flag && is_same).then(|| {
            self.call(load, target.text(), "exchange", value.text());
            self.edits.delete(store);
        })
    }

    /// Rewrites what is left in the functions that change the variable by a step, or that race on it.
    fn other_uses(&mut self, case: &Case<'a>) {
        let (code, name) = (case.code, self.variable.name.text());
        let racing = case
            .observed
            .races()
            .filter_map(|(own, _)| code.token(*own.stack.last()?))
            .filter(|token| token.accessed().is_some_and(|own| self.names_it(own)));
        let racing: Vec<Item<'a>> = racing.filter_map(Item::function).collect();
        for function in Item::all_uses(code.sources, name).filter_map(Item::function) {
            let mut uses = self.uses(function);
            uses.retain(|(item, target, _)| !self.edits.touches(*item) && Variable::of(code.sources, target.bare()) == Some(self.variable));
            if !racing.contains(&function) && !uses.iter().any(|(_, _, what)| matches!(what, Use::Step(..))) {
                continue;
            }
            for (item, target, what) in uses {
                let name = target.text();
                match what {
                    Use::Load => self.edits.replace(item, format!("__atomic_load_n({}, {ORDER})", address(name))),
                    Use::Store(value) => {
                        self.edits.replace(item, format!("__atomic_store_n({}, {}, {ORDER})", address(name), value.text()))
                    }
                    Use::Step(sign, amount) => self.step(item, name, sign, amount, item.text().to_owned()),
                }
            }
        }
    }

    /// Puts an addition or subtraction in place of an item. `operator` is its form for a variable of an atomic type.
    fn step(&mut self, item: Item<'a>, name: &str, sign: char, amount: &str, operator: String) {
        let verb = if sign == '+' { "add" } else { "sub" };
        match self.dialect {
            Dialect::Builtins if operator.ends_with(sign) => self.call(item, name, &format!("fetch_{verb}"), amount),
            Dialect::Builtins => self.call(item, name, &format!("{verb}_fetch"), amount),
            Dialect::Cpp | Dialect::C11 => self.edits.replace(item, operator),
        }
    }

    fn call(&mut self, item: Item<'a>, name: &str, operation: &str, argument: &str) {
        let text = match self.dialect {
            Dialect::Cpp => format!("{name}.{operation}({argument})"),
            Dialect::Builtins => {
                format!("__atomic_{}({}, {argument}, {ORDER})", operation.replace("exchange", "exchange_n"), address(name))
            }
            Dialect::C11 => {
                self.edits.include(item.file, "stdatomic.h");
                format!("atomic_{operation}(&{name}, {argument})")
            }
        };
        self.edits.replace(item, text);
    }

    /// Changes the declaration. One of several in a statement gets its own.
    fn declare(&mut self) {
        let Variable { declaration, declarator, name } = self.variable;
        let (file, all) = (name.file, Variable::all_of(declaration));
        let Some(written) = declaration.field("type") else { return };
        // Storage, alignment and attributes stay as they are. A volatile atomic would only be slower.
        let first = all.first().map_or(declarator, |first| first.declarator);
        let around = [declaration.start()..written.start(), written.end()..first.start()];
        let [storage, between] = around.map(|bytes| with_word_replaced(&file.text[bytes], "volatile", "\0").replace("\0 ", ""));
        let (written, value) = (written.text(), self.variable.initializer());
        let end = |one: &Variable<'a>| one.initializer().unwrap_or(one.declarator).end();
        let rest = if all.len() == 1 { &file.text[end(&self.variable)..declaration.end()] } else { ";" };
        let named = file.text[declarator.start()..value.map_or(declarator.end(), Item::start)].trim_end_matches([' ', '=']);
        let line = match (self.dialect == Dialect::Cpp, value.map(Item::text)) {
            (true, Some(value)) => {
                let inner = value.strip_prefix(['{', '(']).and_then(|own| own.strip_suffix(['}', ')'])).filter(|own| !own.contains(')'));
                format!("{storage}std::atomic<{written}>{between}{named}{{{}}}{rest}", inner.unwrap_or(value))
            }
            (true, None) => format!("{storage}std::atomic<{written}>{between}{named}{rest}"),
            (false, _) => format!("{storage}_Atomic {written}{between}{}{rest}", &file.text[declarator.start()..end(&self.variable)]),
        };
        if self.dialect == Dialect::Cpp {
            self.edits.include(file, "atomic");
        }
        if all.len() == 1 {
            return self.edits.replace(declaration, line);
        }
        let own = all.iter().position(|one| *one == self.variable).unwrap_or_default();
        let bytes = if own == 0 { declarator.start()..all[1].declarator.start() } else { end(&all[own - 1])..end(&all[own]) };
        self.edits.splice(file, bytes, "");
        if own == 0 { self.edits.before(declaration.into(), &[&line]) } else { self.edits.after(declaration.into(), &[&line]) }
    }
}

/// `&count` for `count`, and `count` for `*count`.
fn address(integer: &str) -> String {
    integer.strip_prefix('*').map_or_else(|| format!("&{integer}"), str::to_owned)
}

/// The sign and the amount of `old + amount` or `old - amount`.
fn step_from<'a>(value: Item<'a>, is_old: impl Fn(Item<'a>) -> bool) -> Option<(char, Item<'a>)> {
    let sign = value
        .field("operator")
        .filter(|_| value.is("binary_expression"))?
        .text()
        .chars()
        .next()
        .filter(|sign| matches!(sign, '+' | '-'))?;
    is_old(value.field("left")?).then_some((sign, value.field("right")?))
}
