//! Mutation operators on C and C++ text: remove a critical section's lock, or split the section in two.
//!
//! Edits keep line numbers. A section is
//! recognized if its lock statement has a line of its own and it ends in the block where it begins.

use std::fmt::Write;

/// One edit of one critical section. Lines count from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Mutation {
    /// The line of the lock statement.
    pub section: usize,
    pub operator: Operator,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Operator {
    /// Delete the lock statement and the unlock statements in these lines.
    Remove { unlocks: Vec<usize> },
    /// After a line, unlock and lock again by these statements.
    Split { after: usize, statements: String },
}

impl Mutation {
    /// `12-remove` or `12-split-15`, with lines as an editor counts them.
    pub(super) fn name(&self) -> String {
        match &self.operator {
            Operator::Remove { .. } => format!("{}-remove", self.section + 1),
            Operator::Split { after, .. } => format!("{}-split-{}", self.section + 1, after + 1),
        }
    }
}

/// Every mutation of a file.
pub(super) fn mutations(source: &str) -> Vec<Mutation> {
    let code = code_lines(source);
    let of = |section| operators(&code, section).into_iter().flatten().map(move |operator| Mutation { section, operator });
    // Behind a directive there may be an `else` that belongs to the statement.
    let is_before_directive = |after: usize| source.lines().nth(after + 1).is_some_and(|next| next.trim_start().starts_with('#'));
    let fits = |own: &Mutation| !matches!(own.operator, Operator::Split { after, .. } if is_before_directive(after));
    (0..code.len()).flat_map(of).filter(fits).collect()
}

/// The file with one mutation.
pub(crate) fn apply(source: &str, mutation: &Mutation) -> String {
    let mut lines: Vec<String> = source.lines().map(str::to_owned).collect();
    let code = code_lines(source);
    match &mutation.operator {
        Operator::Remove { unlocks } => {
            for &line in unlocks.iter().chain([&mutation.section]) {
                lines[line] = lines[line].replacen(&code[line], ";", 1);
            }
        }
        Operator::Split { after, statements } => append(&mut lines[*after], &code[*after], statements),
    }
    lines.join("\n") + "\n"
}

/// The file with all these mutations, each active only while `mutant_selected` is true of its number.
pub(super) fn apply_selectable<'a>(source: &str, mutations: impl Iterator<Item = (usize, &'a Mutation)>) -> String {
    let code = code_lines(source);
    let mut edited = code.clone();
    for (number, mutation) in mutations {
        let selected = format!("mutant_selected({number})");
        match &mutation.operator {
            Operator::Remove { unlocks } => {
                for &line in unlocks.iter().chain([&mutation.section]) {
                    let replacement = match Guard::of(&code[line]) {
                        Some(guard) => guard.unless(&selected, number),
                        None => format!("do {{ if (!{selected}) {} }} while (0);", code[line]),
                    };
                    edited[line] = edited[line].replacen(&code[line], &replacement, 1);
                }
            }
            Operator::Split { after, statements } => {
                let _ = write!(edited[*after], " if ({selected}) {{ {statements} }}");
            }
        }
    }
    let lines = source.lines().zip(code.iter().zip(&edited)).map(|(line, (code, edited))| line.replacen(code, edited, 1) + "\n");
    format!("int mutant_selected(int) __asm__(\"mutant_selected\");\n#line 1\n{}", lines.collect::<String>())
}

/// Whether the function that a mutation changed takes the section's mutex as often in `patched` as in the original `source`.
pub(super) fn is_restored(source: &str, mutation: &Mutation, patched: &str) -> bool {
    let (code, patched) = (code_lines(source), code_lines(patched));
    let mutex = |text: &str| unlock_of(&lock_of(text));
    let acquisitions = |lines: &[String]| {
        let statements = lines.iter().flat_map(|line| line.split_inclusive([';', '{', '}']));
        statements.filter(|statement| mutex(statement.trim()) == mutex(&code[mutation.section])).count()
    };
    let is_head = |line: &String| line.contains('(') && !line.ends_with(';') && !line.starts_with("namespace");
    let head = (0..mutation.section).find(|&start| is_head(&code[start]) && start + block(&code[start..]).len() > mutation.section);
    head.is_some_and(|head| {
        let earlier = code[..head].iter().filter(|line| **line == code[head]).count();
        let again = (0..patched.len()).filter(|&line| patched[line] == code[head]).nth(earlier);
        again.is_some_and(|again| acquisitions(block(&patched[again..])) == acquisitions(block(&code[head..])))
    })
}

/// The line in which a section ends: that of its last unlock, or the end of its guard's block.
pub(super) fn last_line(source: &str, mutation: &Mutation) -> usize {
    let (code, mut depth) = (code_lines(source), 0);
    let closes = |&line: &usize| {
        depth += balance(&code[line], '{', '}');
        depth < 0 || (depth == 0 && code[line].starts_with('}') && code[line].ends_with('{'))
    };
    match &mutation.operator {
        Operator::Remove { unlocks } if Guard::of(&code[mutation.section]).is_none() => unlocks.last().copied(),
        _ => (mutation.section..code.len()).find(closes),
    }
    .unwrap_or(mutation.section)
}

/// The lines up to the brace that closes the first one.
fn block(code: &[String]) -> &[String] {
    let mut depth = 0;
    let closes = |line: &String| {
        depth += balance(line, '{', '}');
        depth <= 0 && line.contains('}')
    };
    &code[..code.iter().position(closes).map_or(code.len(), |last| last + 1)]
}

fn append(line: &mut String, code: &str, statements: &str) {
    *line = line.replacen(code, &format!("{code} {statements}"), 1);
}

/// The operators for the critical section that begins in this line, if one does.
fn operators(code: &[String], start: usize) -> Option<Vec<Operator>> {
    let (guard, lock) = (Guard::of(&code[start]), lock_of(&code[start]));
    let unlock = unlock_of(&lock)?;
    let (mut unlocks, mut splits, mut removable) = (Vec::new(), Vec::new(), true);
    let (mut depth, mut parentheses, mut released_at) = (0, 0, None);
    let mut lines = code.iter().enumerate().skip(start + 1).filter(|(_, text)| !text.is_empty()).peekable();
    let unlock_statement = loop {
        let (line, text) = lines.next()?;
        if depth == 0 && text.starts_with('}') {
            let [_, unlock] = guard?.statements();
            break unlock;
        }
        depth += balance(text, '{', '}');
        parentheses += balance(text, '(', ')');
        released_at = released_at.filter(|&at| depth >= at);
        let next = lines.peek()?.1;
        if normalized(text) == unlock {
            unlocks.push(line);
            if depth == 0 && guard.is_none() {
                break text.clone();
            }
            released_at = Some(depth);
        } else if normalized(text) == normalized(&lock) {
            (released_at, removable) = (None, false);
        } else if normalized(text).contains("wait(") {
            // A condition wait without its mutex is undefined.
            removable = false;
        } else if released_at.is_none() && parentheses == 0 && can_split(text, next) && normalized(next) != unlock {
            splits.push(line);
        }
    };
    let splits = splits.into_iter().map(|after| Operator::Split { after, statements: format!("{unlock_statement} {lock}") });
    Some(removable.then_some(Operator::Remove { unlocks }).into_iter().chain(splits).collect())
}

/// Whether a statement between these lines would compile, run, and have work of the section on both sides.
fn can_split(text: &str, next: &str) -> bool {
    let starts = |text: &str, words: &[&str]| words.iter().any(|word| text.starts_with(word));
    let statement = text.ends_with(';') && !starts(text, &["return", "break", "continue", "goto", "DEBUGLOG"]);
    let branch = text.ends_with('{') && starts(text, &["if", "while", "for", "} else"]);
    (statement || branch || text == "}") && !starts(next, &["else", "}", "catch", "case"])
}

/// A scope guard, with its mutex.
#[derive(Clone, Copy)]
enum Guard<'t> {
    /// `MutexLock name(&mutex);`, which glog has too.
    Leveldb(&'t str),
    /// `scoped_lock_t name (mutex);`
    Zeromq(&'t str),
    /// `thread::MutexGuard name (mutex);`
    Log4cplus(&'t str),
    /// `std::lock_guard<std::mutex> name(mutex);`, or with braces, or by pistache's alias `Guard`.
    Standard(&'t str),
}

impl<'t> Guard<'t> {
    fn of(text: &'t str) -> Option<Self> {
        let mutex = |kind: &str, open: &str| text.strip_prefix(kind)?.split_once(open)?.1.strip_suffix(");");
        let standard = || {
            text.strip_prefix("std::lock_guard<std::mutex> ").or(text.strip_prefix("Guard "))?.split_once(['(', '{'])?.1.strip_suffix(';')
        };
        mutex("MutexLock ", "(&")
            .map(Self::Leveldb)
            .or_else(|| mutex("scoped_lock_t ", "(").map(Self::Zeromq))
            .or_else(|| mutex("thread::MutexGuard ", "(").map(Self::Log4cplus))
            .or_else(|| standard()?.strip_suffix([')', '}']).map(Self::Standard))
    }

    /// Those that lock and unlock its mutex.
    fn statements(self) -> [String; 2] {
        match self {
            Self::Leveldb(mutex) => ["Lock", "Unlock"].map(|method| format!("{mutex}.{method}();")),
            Self::Zeromq(mutex) | Self::Log4cplus(mutex) | Self::Standard(mutex) => {
                ["lock", "unlock"].map(|method| format!("{mutex}.{method}();"))
            }
        }
    }

    /// A guard that leaves its mutex alone under a condition.
    fn unless(self, condition: &str, number: usize) -> String {
        match self {
            Self::Leveldb(mutex) => {
                format!("decltype({mutex}) own{number}; MutexLock guard{number}({condition} ? &own{number} : &{mutex});")
            }
            Self::Zeromq(mutex) => format!("scoped_optional_lock_t guard{number}({condition} ? NULL : &{mutex});"),
            Self::Log4cplus(mutex) => {
                format!("thread::MutexGuard guard{number}; if (!{condition}) guard{number}.attach_and_lock({mutex});")
            }
            Self::Standard(mutex) => {
                format!("std::unique_lock<std::mutex> guard{number}({mutex}, std::defer_lock); if (!{condition}) guard{number}.lock();")
            }
        }
    }
}

/// A statement, with a guard as a call that locks.
fn lock_of(text: &str) -> String {
    Guard::of(text).map_or_else(|| text.to_owned(), |guard| guard.statements()[0].clone())
}

/// The normalized unlock statement for `x_lock(...);`, `X_LOCK(...);`, `LOCK();`, `X_ACQUIRE_LOCK(...);`, `x.Lock();` or unbound's `lock_rw_rdlock(...);`.
fn unlock_of(lock: &str) -> Option<String> {
    let (callee, arguments) = lock.split_once('(').filter(|(callee, rest)| !callee.trim_end().contains(' ') && rest.ends_with(");"))?;
    let callee = normalized(callee).replace("lock_rw_rd", "lock_rw_").replace("lock_rw_wr", "lock_rw_");
    let stem = callee.strip_suffix("lock").filter(|stem| stem.ends_with(['_', '.', '>']) || lock == "LOCK();")?;
    let unlock = stem.strip_suffix("acquire_").map_or_else(|| format!("{stem}unlock"), |stem| format!("{stem}release_lock"));
    Some(format!("{unlock}({}", normalized(arguments)))
}

fn normalized(text: &str) -> String {
    text.to_lowercase().split_whitespace().collect()
}

fn balance(text: &str, open: char, close: char) -> i32 {
    let outside_strings = text.split('"').step_by(2).flat_map(str::chars);
    outside_strings.map(|c| i32::from(c == open) - i32::from(c == close)).sum()
}

/// Each line without comments and indentation; preprocessor lines are empty.
fn code_lines(source: &str) -> Vec<String> {
    let mut in_comment = false;
    let code = |line: &str| {
        let (mut code, mut rest) = (String::new(), line);
        while let Some((before, after)) = rest.split_once(if in_comment { "*/" } else { "/*" }) {
            code.push_str(if in_comment { "" } else { before });
            (in_comment, rest) = (!in_comment, after);
        }
        code.push_str(if in_comment { "" } else { rest });
        let code = code.split("//").next().unwrap_or_default().trim();
        if code.starts_with('#') || code.ends_with('\\') { String::new() } else { code.to_owned() }
    };
    source.lines().map(code).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lines are separated by `|`.
    fn check(source: &str, expected: &[&str]) {
        let source = source.replace('|', "\n");
        let mutants: Vec<_> = mutations(&source).iter().map(|mutation| apply(&source, mutation).trim_end().replace('\n', "|")).collect();
        assert_eq!(mutants, expected);
    }

    #[test]
    fn a_section_is_removed_with_its_early_exits_and_split_only_while_it_is_held() {
        check(
            "m_lock(a);|if (x) {|m_unlock(a);|f();|return;|} // done|y++;|m_unlock(a);|}",
            &[
                ";|if (x) {|;|f();|return;|} // done|y++;|;|}",
                "m_lock(a);|if (x) {|m_unlock(a);|f();|return;|} m_unlock(a); m_lock(a); // done|y++;|m_unlock(a);|}",
            ],
        );
    }

    #[test]
    fn a_lock_that_is_acquired_is_released() {
        check("B_ACQUIRE_LOCK(b, m);|x++;|B_RELEASE_LOCK(b, m);|}", &[";|x++;|;|}"]);
    }

    #[test]
    fn a_guard_ends_with_its_block() {
        check("MutexLock l(&m);|x++;|y++;|}|z++;", &[";|x++;|y++;|}|z++;", "MutexLock l(&m);|x++; m.Unlock(); m.Lock();|y++;|}|z++;"]);
    }

    #[test]
    fn a_standard_guard_has_parentheses_or_braces() {
        for guard in ["std::lock_guard<std::mutex> l(m);", "std::lock_guard<std::mutex> l{m};"] {
            check(&format!("{guard}|x++;|y++;|}}"), &[";|x++;|y++;|}", &format!("{guard}|x++; m.unlock(); m.lock();|y++;|}}")]);
        }
    }

    #[test]
    fn a_macro_need_not_name_its_mutex() {
        check("LOCK();|x++;|UNLOCK();|}", &[";|x++;|;|}"]);
    }

    #[test]
    fn a_space_may_stand_before_the_arguments() {
        check("scoped_lock_t l (m);|x++;|y++;|}", &[";|x++;|y++;|}", "scoped_lock_t l (m);|x++; m.unlock(); m.lock();|y++;|}"]);
        check("thread::MutexGuard g (m);|x++;|}", &[";|x++;|}"]);
        check("m.lock ();|x++;|m.unlock ();|}", &[";|x++;|;|}"]);
    }

    #[test]
    fn a_section_is_restored_only_by_its_own_mutex_in_its_own_function() {
        let source = "void f() {\nif (a) {\nMutexLock l(&m);\nx++;\ny++;\n}\n}\nvoid g() {\n}\n";
        let [remove, split] = &mutations(source)[..] else { panic!("two mutations") };
        let mutant = apply(source, remove);
        let patches = ["x++;", "m.Lock(); x++; m.Unlock();", "MutexLock l(&other); x++;"].map(|new| mutant.replace("x++;", new));
        assert_eq!(patches.map(|patched| is_restored(source, remove, &patched)), [false, true, false]);
        assert!(!is_restored(source, remove, &mutant.replace("g() {", "g() {\nMutexLock l(&m);")));
        assert_eq!([apply(source, split), source.to_owned()].map(|patched| is_restored(source, split, &patched)), [false, true]);
    }

    #[test]
    fn waits_wrappers_and_comments_are_left_alone() {
        check("m.Lock();|c.Wait();|m.Unlock();|}", &[]);
        check("m.Lock();|if (x)|#if A|f();|#else|g();|#endif|else|c.Wait();|m.Unlock();|}", &[]);
        check("m_lock(a);|}|void g() {|m_unlock(a);|}", &[]);
        check("/*|m_lock(a);|x++;|m_unlock(a);|*/|}", &[]);
    }

    #[test]
    fn a_screening_build_has_every_mutation_under_its_number() {
        let source = "m.Lock();\nx++;\ny++;\nm.Unlock();\n}";
        let all = apply_selectable(source, mutations(source).iter().enumerate());
        let expected =
            "#line 1\ndo { if (!mutant_selected(0)) m.Lock(); } while (0);\nx++; if (mutant_selected(1)) { m.Unlock(); m.Lock(); }\n";
        assert!(all.contains(expected), "{all}");
    }
}
