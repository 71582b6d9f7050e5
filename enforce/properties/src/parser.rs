//! The grammar of property files. Every token takes the blanks and comments behind it, so errors point at the start of a token.

use std::cell::Cell;
use std::time::Duration;

use model::weave::{Operation, When};
use monitors::monitor::Verdict;

use crate::source::{Error, Indexed, Span, suggestion};
use crate::syntax::{
    Clause, Event, Formula, FsmState, Group, Item, Member, Operator, Production, Property, Regex, Rewrite, Temporal, Variable,
};

const MOST_NESTED: usize = 64;

/// Words that are no names.
const RESERVED: [&str; 16] = [
    "epsilon",
    "true",
    "false",
    "not",
    "and",
    "or",
    "implies",
    "always",
    "eventually",
    "until",
    "unless",
    "releases",
    "previously",
    "historically",
    "once",
    "since",
];

struct Context<'t> {
    file: &'t Indexed<'t>,
    depth: Cell<usize>,
    /// Where nesting first exceeded its limit.
    too_deep: Cell<Option<usize>>,
}

impl<'t> Context<'t> {
    fn span(&self, start: usize, end: usize) -> Span<'t> {
        Span { file: self.file, offset: start, text: &self.file.text[start..end] }
    }

    fn enter(&self, at: usize) -> Result<(), &'static str> {
        if self.depth.get() > MOST_NESTED || self.too_deep.get().is_some() {
            self.too_deep.update(|first| first.or(Some(at)));
            return Err("");
        }
        self.depth.update(|depth| depth + 1);
        Ok(())
    }
}

pub(crate) fn parse<'t>(file: &'t Indexed<'t>) -> Result<Vec<Item<'t>>, Error> {
    let context = Context { file, depth: Cell::new(0), too_deep: Cell::new(None) };
    let parsed = grammar::file(file.text, &context);
    if let Some(at) = context.too_deep.get() {
        return Err(context.span(at, at).too_many(MOST_NESTED, "levels of nesting"));
    }
    parsed.map_err(|error| unexpected(context.span(error.location.offset, file.text.len()), error.expected.tokens().collect()))
}

/// The error for the `rest` of a file. Expectations with a blank in them are descriptions, the others tokens.
fn unexpected(rest: Span<'_>, mut expected: Vec<&str>) -> Error {
    expected.retain(|token| !["", "EOF"].contains(token));
    let word = rest.text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next().unwrap_or_default();
    let found = match rest.text.chars().next() {
        None => "the end of the file".to_owned(),
        Some(_) if rest.text.starts_with("/*") => "a comment that is not closed".to_owned(),
        Some(other) if !other.is_ascii_graphic() => format!("the character U+{:04X}", u32::from(other)),
        Some(other) if word.is_empty() => format!("`{other}`"),
        Some(_) if RESERVED.contains(&word) => format!("the reserved word `{word}`"),
        Some(_) => format!("`{word:.60}`"),
    };
    let shown: Vec<String> =
        expected.iter().map(|token| if token.contains(' ') { (*token).to_owned() } else { format!("`{token}`") }).collect();
    let list = match shown.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} or {last}", others.join(", ")),
        _ => shown.concat(),
    };
    let keywords = expected.into_iter().filter(|token| token.len() > 2 && !token.contains(' '));
    let help = suggestion(word, keywords).unwrap_or_else(|| "`atomfix enforce --help` shows an example of the syntax".to_owned());
    rest.error(format!("expected {list}, found {found}"), help)
}

fn temporal<'t>((word, operator): (Span<'t>, Operator), operands: Vec<Temporal<'t>>) -> Temporal<'t> {
    Temporal { word, operator, operands }
}

/// The only one of a list, or all of them joined.
fn joined<T>(mut all: Vec<T>, join: impl FnOnce(Vec<T>) -> T) -> T {
    if all.len() == 1 { all.remove(0) } else { join(all) }
}

fn infix<'t>(left: Temporal<'t>, rest: Option<((Span<'t>, Operator), Temporal<'t>)>) -> Temporal<'t> {
    match rest {
        Some((operator, right)) => temporal(operator, vec![left, right]),
        None => left,
    }
}

peg::parser! {
    grammar grammar<'t>(context: &Context<'t>) for str {
        pub(super) rule file() -> Vec<Item<'t>> = _ items:item()+ { items }

        rule item() -> Item<'t>
            = k("code") code:block() { Item::Code(code) }
            / k("property") name:name() parameters:round(<variable() ** t(",")>)? members:curly(<(at:here() m:member() { (at, m) })*>) {
                Item::Property(Property { name, parameters: parameters.unwrap_or_default(), members })
            }

        rule member() -> Member<'t>
            = event:event() { Member::Event(event) }
            / formula:formula() { Member::Formula(formula) }
            / k("keep") category:name() t(";") { Member::Keep(category) }
            / k("timeout") count:number() unit:(k("ms") { 1 } / k("s") { 1000 }) t(";") { Member::Timeout(Duration::from_millis(count * unit)) }
            / k("on") k("deadlock") code:block() { Member::OnDeadlock(code) }
            / k("on") k("violation") code:block() { Member::OnViolation(code) }

        rule event() -> Event<'t>
            = head:(creation:k("creation")? k("event") name:name() { (Some(name), creation.is_some()) } / k("retire") { (None, false) })
              when:(k("before") { When::Before } / k("after") { When::After })
              operation:(k("call") { Operation::Call } / k("read") { Operation::Read } / k("write") { Operation::Write })
              patterns:(string() ++ t(","))
              clauses:(keyword:&(word()?) clause:clause() {? keyword.map(|keyword| (keyword, clause)).ok_or("") })*
              action:(t(";") { None } / code:block() { Some(code) }) {
                Event { name: head.0, creates: head.1, when, operation, patterns, clauses, action }
            }

        rule clause() -> Clause<'t>
            = k("except") patterns:(string() ++ t(",")) { Clause::Except(patterns) }
            / k("args") all:round(<variable() ++ t(",")>) { Clause::Args(all) }
            / k("target") one:round(<variable()>) { Clause::Target(one) }
            / k("returning") one:round(<variable()>) { Clause::Returning(one) }
            / k("value") one:round(<variable()>) { Clause::Value(one) }
            / k("thread") one:round(<variable()>) { Clause::Thread(one) }
            / k("condition") code:round(<c_code()>) { Clause::Condition(code) }
            / k("thread_name") name:round(<string()>) { Clause::ThreadName(name) }
            / k("thread_blocked") threads:round(<threads()>) { threads }

        rule threads() -> Clause<'t>
            = name:string() { Clause::BlockedNamed(name) }
            / event:name() { Clause::BlockedPerformer(event) }
            / t("*") { Clause::BlockedOthers }

        rule variable() -> Variable<'t>
            = ty:spanned(<quiet! { (word() _ &(word() {} / "*") / "*" _)* }>) name:name() { Variable { ty, name } }

        rule formula() -> Formula<'t>
            = k("fsm") t("{") states:state()+ groups:group()* t("}") { Formula::Fsm(states, groups) }
            / k("ere") regex:curly(<regex()>) { Formula::Ere(regex) }
            / k("ltl") formula:curly(<implication()>) { Formula::Ltl(formula) }
            / k("ptltl") formula:curly(<implication()>) { Formula::PastLtl(formula) }
            / k("cfg") productions:curly(<production()+>) { Formula::Cfg(productions) }
            / k("srs") rewrites:curly(<rewrite()+>) { Formula::Srs(rewrites) }

        rule state() -> FsmState<'t>
            = name:name() t(":") transitions:((event:name() t("->") to:name() { (event, to) }) ** t(",")) end() { FsmState { name, transitions } }
        rule group() -> Group<'t> = k("group") name:name() t("=") states:(name() ++ t(",")) end() { Group { name, states } }

        rule regex() -> Regex<'t> = all:nested(<intersection() ++ t("|")>) { joined(all, Regex::Or) }
        rule intersection() -> Regex<'t> = all:(sequence() ++ t("&")) { joined(all, Regex::And) }
        rule sequence() -> Regex<'t> = all:repetition()+ { joined(all, Regex::Sequence) }
        rule repetition() -> Regex<'t>
            = t("~") inner:nested(<repetition()>) { Regex::Not(inner.into()) }
            / inner:regex_atom() suffix:(t("*") / t("+") / t("?"))? {
                match suffix.map(|suffix| suffix.text) {
                    None => inner,
                    Some("*") => Regex::Star(inner.into()),
                    Some("+") => Regex::Plus(inner.into()),
                    Some(_) => Regex::Or(vec![inner, Regex::Sequence(Vec::new())]),
                }
            }
        rule regex_atom() -> Regex<'t>
            = k("epsilon") { Regex::Sequence(Vec::new()) } / t(".") { Regex::Any } / event:name() { Regex::Event(event) } / round(<regex()>)

        rule implication() -> Temporal<'t>
            = nested(<left:disjunction() rest:(w:(k("implies") / t("->")) right:implication() { ((w, Operator::Implies), right) })? { infix(left, rest) }>)
        rule disjunction() -> Temporal<'t>
            = w:here() all:(conjunction() ++ (k("or") / t("||"))) { joined(all, |all| temporal((w, Operator::Or), all)) }
        rule conjunction() -> Temporal<'t>
            = w:here() all:(binary() ++ (k("and") / t("&&"))) { joined(all, |all| temporal((w, Operator::And), all)) }
        rule binary() -> Temporal<'t> = left:unary() rest:(o:between() right:nested(<binary()>) { (o, right) })? { infix(left, rest) }
        rule between() -> (Span<'t>, Operator)
            = w:k("until") { (w, Operator::Until) }
            / w:k("unless") { (w, Operator::Unless) }
            / w:k("releases") { (w, Operator::Releases) }
            / w:k("since") { (w, Operator::Since) }
        // `next` is an event where no operand follows it.
        rule unary() -> Temporal<'t>
            = o:(quiet! { prefix() } / expected!("an operator")) operand:nested(<unary()>) { temporal(o, vec![operand]) }
            / w:k("true") { temporal((w, Operator::And), Vec::new()) }
            / w:k("false") { temporal((w, Operator::Or), Vec::new()) }
            / w:name() { temporal((w, Operator::Event), Vec::new()) }
            / round(<implication()>)
        rule prefix() -> (Span<'t>, Operator)
            = w:(k("not") / t("!")) { (w, Operator::Not) }
            / w:k("next") { (w, Operator::Next) }
            / w:(k("always") / t("[]")) { (w, Operator::Always) }
            / w:(k("eventually") / t("<>")) { (w, Operator::Eventually) }
            / w:k("previously") { (w, Operator::Previously) }
            / w:k("historically") { (w, Operator::Historically) }
            / w:k("once") { (w, Operator::Once) }

        rule production() -> Production<'t> = left:name() t("->") alternatives:(symbols() ++ t("|")) end() { Production { left, alternatives } }
        rule symbols() -> Vec<Span<'t>> = k("epsilon") { Vec::new() } / name()+

        rule rewrite() -> Rewrite<'t>
            = start:t("^")? left:name()+ last:t("$")? t("->") right:(v:verdict() { (Vec::new(), Some(v)) } / s:symbols() { (s, None) }) end() {
                Rewrite { at_start: start.is_some(), left, at_end: last.is_some(), right: right.0, verdict: right.1 }
            }
        rule verdict() -> Verdict = k("#fail") { Verdict::Fail } / k("#succeed") { Verdict::Match }

        // C is only read far enough to find its end.
        rule block() -> Span<'t> = curly(<c_code()>)
        rule c_code() -> Span<'t> = nested(<spanned(<(quiet! { c_token() } {} / &"{" block() {} / &"(" round(<c_code()>) {})*>)>)
        rule c_token() = comment() / c_literal('"') / c_literal('\'') / !"/*" [^ '{' | '}' | '(' | ')' | '"']
        rule c_literal(quote: char) = [c if c == quote] ("\\" [_] / [c if c != quote && c != '\n'])* [c if c == quote]

        rule end() = t(";") {} / &t("}") {}
        rule round<T>(inner: rule<T>) -> T = t("(") value:inner() t(")") { value }
        rule curly<T>(inner: rule<T>) -> T = t("{") value:inner() t("}") { value }
        rule nested<T>(inner: rule<T>) -> T = (at:position!() {? context.enter(at) }) value:inner()? {?
            context.depth.update(|depth| depth - 1);
            value.ok_or("")
        }
        rule spanned<T>(inner: rule<T>) -> Span<'t> = start:position!() inner() end:position!() { context.span(start, end) }
        rule here() -> Span<'t> = at:position!() { context.span(at, at) }

        // A keyword, and any other token.
        rule k(text: &'static str) -> Span<'t> = quiet! { w:exactly(text) !letter() _ { w } } / expected!(text)
        rule t(text: &'static str) -> Span<'t> = quiet! { w:exactly(text) _ { w } } / expected!(text)
        rule exactly(text: &'static str) -> Span<'t> = w:spanned(<[_]*<{text.len()}> >) {? if w.text == text { Ok(w) } else { Err("") } }
        rule name() -> Span<'t> = quiet! { w:word() _ {? if RESERVED.contains(&w.text) { Err("") } else { Ok(w) } } } / expected!("a name")
        rule string() -> Span<'t>
            = quiet! { "\"" w:spanned(<[c if c != '"' && !c.is_control()]+>) "\"" _ { w } } / expected!("a name in double quotes")
        rule number() -> u64
            = quiet! { n:$(['1'..='9'] ['0'..='9']*<,8>) !['0'..='9'] _ {? n.parse().or(Err("")) } } / expected!("a number from 1 to 999999999")
        rule word() -> Span<'t> = spanned(<!['0'..='9'] letter()+>)
        rule letter() = ['a'..='z' | 'A'..='Z' | '0'..='9' | '_']
        rule comment() = "//" [^ '\n']* / "/*" (!"*/" [_])* "*/"
        rule _ = quiet! { ([c if c.is_whitespace()] / comment())* }
    }
}
