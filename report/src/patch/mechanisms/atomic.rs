//! Makes an integer atomic, and each region that updates it one atomic operation.

use crate::patch::draft::{Case, Draft};
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::words;
use crate::syntax::run::Run;

const INTEGERS: [&str; 7] = ["int", "long", "short", "unsigned", "size_t", "ssize_t", "bool"];

/// What an expression does to a variable.
enum Use<'a> {
    Load,
    Store(Item<'a>),
    /// `+` or `-`, and the amount.
    Step(char, &'a str),
}

struct Rewrite<'a> {
    variable: Variable<'a>,
    is_cpp: bool,
    edits: Edits<'a>,
}

pub(crate) fn atomic<'a>(case: &Case<'a>) -> Option<Draft<'a>> {
    let [(variable, _)] = case.variables[..] else { return None };
    let is_atomic = variable.declaration.text().to_lowercase().contains("atomic");
    let is_integer =
        words(variable.type_text()).any(|(_, word)| INTEGERS.contains(&word) || (word.contains("int") && word.ends_with("_t")));
    let is_scalar = variable.stars().is_empty()
        && !variable.is_array()
        && !variable.declaration.children().iter().any(|part| part.is("bitfield_clause"));
    let mut rewrite = Rewrite { variable, is_cpp: case.is_cpp(), edits: Edits::default() };
    if !is_scalar || !(is_integer || is_atomic) || case.suspect.regions.iter().all(|region| region.head == region.tail && is_atomic) {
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
            None => rewrite.double(run)?,
        }
    }
    if !is_atomic {
        rewrite.declare();
        for other in Variable::everywhere(case.code.sources, variable.name.text()).into_iter().filter(|other| other.has("extern")) {
            if variable.is_global() && !variable.has("static") && other != variable {
                rewrite.variable = other;
                rewrite.declare();
            }
        }
    }
    let name = variable.name.text();
    let why = format!("Each update of {name} is now one atomic operation, so no other thread can come between its read and its write.");
    Some(Draft::new(
        if is_atomic { format!("Update {name} in one atomic operation") } else { format!("Make {name} atomic") },
        why,
        rewrite.edits,
    ))
}

impl<'a> Rewrite<'a> {
    fn is_it(&self, item: Item<'a>) -> bool {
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
                let what = match function.name().trim_start_matches("atomic_").trim_end_matches("_explicit") {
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
        self.is_it(target).then_some((target, what))
    }

    /// The outermost operations on the variable in an item.
    fn uses(&self, item: Item<'a>) -> Vec<(Item<'a>, Item<'a>, Use<'a>)> {
        match self.use_in(item) {
            Some((target, what)) => vec![(item, target, what)],
            None => item.children().into_iter().flat_map(|child| self.uses(child)).collect(),
        }
    }

    /// `x = x + n` becomes `x += n`.
    fn single(&mut self, update: Item<'a>) -> Option<()> {
        if let (target, Use::Store(value)) = self.use_in(update)?
            && !self.uses(value).is_empty()
        {
            let (sign, amount) =
                step_from(value, |left| self.use_in(left).is_some()).filter(|(_, amount)| self.uses(*amount).is_empty())?;
            self.edits.replace(update, format!("{} {sign}= {}", target.text(), amount.text()));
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
                self.edits
                    .replace(*other, if *amount == "1" { format!("{sign}{sign}{name}") } else { format!("({name} {sign}= {amount})") });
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
                        self.edits.replace(*other, format!("{name} {sign}= {}", amount.text()));
                        return Some(());
                    }
                    Some((sign, amount)) => self.call(*one, name, if sign == '+' { "fetch_add" } else { "fetch_sub" }, amount.text()),
                    None if matches!(value.kind(), "number_literal" | "true" | "false") => self.call(*one, name, "exchange", value.text()),
                    None => return None,
                }
                self.edits.delete(second);
            }
            (Use::Load, Use::Step(sign, amount)) if is_whole(second, *other) && *amount == "1" && first.is("declaration") => {
                self.edits.replace(*one, format!("{name}{sign}{sign}"));
                self.edits.delete(second);
            }
            _ => return None,
        }
        Some(())
    }

    fn call(&mut self, load: Item<'a>, name: &str, operation: &str, argument: &str) {
        if self.is_cpp {
            return self.edits.replace(load, format!("{name}.{operation}({argument})"));
        }
        self.edits.include(load.file, "stdatomic.h");
        self.edits.replace(load, format!("atomic_{operation}(&{name}, {argument})"));
    }

    /// Changes the declaration. One of several in a statement gets its own.
    fn declare(&mut self) {
        let Variable { declaration, declarator, name } = self.variable;
        let (file, all) = (name.file, Variable::all_of(declaration));
        let storage: String = ["extern", "static", "mutable", "inline"]
            .iter()
            .filter(|word| self.variable.has(word))
            .map(|word| format!("{word} "))
            .collect();
        let (written, value) = (self.variable.type_text(), self.variable.initializer());
        let line = match (self.is_cpp, value.map(Item::text)) {
            (true, Some(value)) => {
                format!("{storage}std::atomic<{written}> {}{{{}}};", name.text(), value.trim_matches(['{', '}', '(', ')']))
            }
            (true, None) => format!("{storage}std::atomic<{written}> {};", name.text()),
            (false, _) => format!("{storage}_Atomic {written} {};", declarator.text()),
        };
        if self.is_cpp {
            self.edits.include(file, "atomic");
        }
        if all.len() == 1 {
            return self.edits.replace(declaration, line);
        }
        let end = |one: &Variable<'a>| one.initializer().unwrap_or(one.declarator).end();
        let own = all.iter().position(|one| *one == self.variable).unwrap_or_default();
        let bytes = if own == 0 { declarator.start()..all[1].declarator.start() } else { end(&all[own - 1])..end(&all[own]) };
        self.edits.splice(file, bytes, "");
        if own == 0 { self.edits.before(declaration.into(), &[&line]) } else { self.edits.after(declaration.into(), &[&line]) }
    }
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
