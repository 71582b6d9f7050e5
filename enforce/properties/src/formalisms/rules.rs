//! Grammars and rewriting systems. Their rules are interpreted at run time, so only names are resolved here.

use monitors::grammar::{self, Grammar, Symbol};
use monitors::monitor::Event;
use monitors::rewriting::{self, Rewriting, Text};

use crate::source::{Error, Span, unique};
use crate::syntax::{Production, Rewrite};

/// In all rules of a formula together.
const MOST_SYMBOLS: usize = 1000;

fn refuse_large(at: Span<'_>, lengths: impl Iterator<Item = usize>) -> Result<(), Error> {
    if lengths.sum::<usize>() > MOST_SYMBOLS { Err(at.too_many(MOST_SYMBOLS, "symbols in rules")) } else { Ok(()) }
}

pub(super) fn grammar(at: Span<'_>, events: &[&str], productions: &[Production<'_>]) -> Result<Grammar, Error> {
    refuse_large(at, productions.iter().flat_map(|production| &production.alternatives).map(|right| 1 + right.len()))?;
    let nonterminals = unique(productions.iter().map(|production| production.left), "nonterminals", MOST_SYMBOLS)?;
    let names = [events, &nonterminals].concat();
    let symbol = |name: &Span<'_>| {
        let index = name.among(&names, "event or nonterminal")?;
        Ok(index.checked_sub(events.len()).map_or(Symbol::Terminal(Event(index)), Symbol::Nonterminal))
    };
    let mut rules = Vec::new();
    for Production { left: name, alternatives } in productions {
        let Symbol::Nonterminal(left) = symbol(name)? else {
            return Err(name.error(format!("`{}` is an event, so it cannot have a rule", name.text), "give the nonterminal another name"));
        };
        for right in alternatives {
            rules.push(grammar::Rule { left, right: right.iter().map(symbol).collect::<Result<_, Error>>()? });
        }
    }
    let start = productions[0].left;
    let endless = || start.error(format!("`{}` derives no finite trace", start.text), "end its recursion, for example with `| epsilon`");
    Grammar::new(rules, nonterminals.len()).ok_or_else(endless)
}

pub(super) fn rewriting(at: Span<'_>, events: &[&str], rewrites: &[Rewrite<'_>]) -> Result<Rewriting, Error> {
    refuse_large(at, rewrites.iter().map(|rewrite| rewrite.left.len() + rewrite.right.len()))?;
    // A helper symbol that no rule makes, or none reads, is a misspelling.
    let is_read = |name: &Span<'_>| rewrites.iter().flat_map(|rewrite| &rewrite.left).any(|read| read.text == name.text);
    let made = rewrites.iter().flat_map(|rewrite| &rewrite.right).copied().filter(|name| !events.contains(&name.text));
    let names = [events, &unique(made.filter(is_read), "symbols", MOST_SYMBOLS)?].concat();
    let symbols = |side: &[Span<'_>]| side.iter().map(|name| name.among(&names, "event or symbol")).collect::<Result<Vec<_>, _>>();
    let rule = |rewrite: &Rewrite<'_>| {
        let (left, right) = (symbols(&rewrite.left)?, symbols(&rewrite.right)?);
        let right = rewrite.verdict.map_or(Text::Symbols(right), Text::Ended);
        Ok(rewriting::Rule { at_start: rewrite.at_start, left, at_end: rewrite.at_end, right })
    };
    rewrites.iter().map(rule).collect::<Result<_, _>>().map(Rewriting)
}
