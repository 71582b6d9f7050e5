//! Which macros to flip, to see whether the code under another `#if` still compiles with a patch.

use std::collections::{BTreeMap, BTreeSet};

/// So many macros are tried.
const MOST_MACROS: usize = 4;

/// The macros of those conditionals in some texts that have a word of the `changed` lines. A rare word counts for more.
pub(super) fn macros<'t>(texts: &[&'t str], changed: &BTreeSet<&str>) -> Vec<&'t str> {
    let (mut counts, mut scores) = (BTreeMap::<&str, f64>::new(), BTreeMap::<&str, f64>::new());
    texts
        .iter()
        .flat_map(|text| words(text))
        .filter(|word| changed.contains(word))
        .for_each(|word| *counts.entry(word).or_default() += 1.0);
    for text in texts {
        let (mut open, mut lines) = (Vec::<Vec<&str>>::new(), text.lines().peekable());
        while let Some(line) = lines.next() {
            match &directive(line)[..] {
                // An include guard.
                ["ifndef", name, ..] if lines.peek().is_some_and(|next| directive(next) == ["define", name]) => open.push(Vec::new()),
                ["if" | "ifdef" | "ifndef", names @ ..] => open.push(names.to_vec()),
                ["elif", names @ ..] => open.last_mut().into_iter().for_each(|own| own.extend(names)),
                ["endif", ..] => drop(open.pop()),
                _ => {
                    let weight: f64 = words(line).filter_map(|word| counts.get(word)).map(|count| count.recip()).sum();
                    // The compiler's own macros cannot be flipped alone.
                    for name in open.iter().flatten().filter(|name| weight > 0.0 && **name != "defined" && !name.starts_with("__")) {
                        let score = scores.entry(name).or_default();
                        *score = score.max(weight);
                    }
                }
            }
        }
    }
    let mut ranked: Vec<(&str, f64)> = scores.into_iter().collect();
    ranked.sort_by(|one, other| other.1.total_cmp(&one.1));
    ranked.into_iter().take(MOST_MACROS).map(|(name, _)| name).collect()
}

/// The words of the lines that only one of two texts has.
pub(super) fn changed_words<'t>(old: &'t str, new: &'t str) -> impl Iterator<Item = &'t str> {
    let [old, new] = [old, new].map(|text| text.lines().map(str::trim).collect::<BTreeSet<_>>());
    (&old ^ &new).into_iter().flat_map(words)
}

fn directive(line: &str) -> Vec<&str> {
    line.trim_start().strip_prefix('#').map(|rest| words(rest.split('/').next().unwrap_or(rest)).collect()).unwrap_or_default()
}

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| word.starts_with(|first: char| !first.is_numeric()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_conditionals_that_share_a_word_with_the_patch_are_flipped() {
        let text = "#ifndef H\n#define H\n#if defined(A) && B > 1\nappend();\n#endif\n#ifdef C\nother();\n#endif\nappend();\n#endif\n";
        assert_eq!(macros(&[text], &changed_words("append();", "append_locked();").collect()), ["A", "B"]);
    }
}
