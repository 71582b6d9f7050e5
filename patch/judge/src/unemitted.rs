//! Whether a patch concerns code that the compiler left out: inline functions and members of templates that nothing calls.
//!
//! This searches the source text, and only decides whether to recompile with all functions emitted. It never accepts or refuses a patch.

use std::collections::BTreeSet;

use predictor::ordered::Gather;

use crate::compared::{Compared, Edit};
use crate::flow::pointer::Name;

/// If the edited files name the data or a newly locked mutex in lines that have no code, the instances of templates that they define.
pub(crate) fn templates<'n>(compared: &Compared<'_>, edits: &[Edit<'_>], data: impl Iterator<Item = &'n Name>) -> Option<BTreeSet<String>> {
    let (after, code) = (&compared.after, &compared.after.version.code);
    let sites = after.version.facts.iter().flat_map(|facts| &facts.sites);
    let new =
        sites.filter(|site| site.stack.first().is_some_and(|frame| after.is_changed(&code.functions[frame.function], frame.position[0])));
    let mutexes = compared.guards.taken(new);
    // A setter that nothing calls may put a client's object in place of a part.
    let parts = code.parts.keys().map(|(field, _)| Name::Field(field.clone()));
    let names: BTreeSet<String> =
        data.cloned().chain(mutexes).chain(parts).filter_map(|name| Some(name.told(code).rsplit("::").next()?.to_owned())).gather();
    let functions = |file| code.functions.iter().filter(move |function| function.outline.file == file);
    let has_unemitted = |edit: &Edit<'_>| {
        let emitted: BTreeSet<u32> = functions(edit.file.to_owned()).flat_map(|function| function.outline.lines.iter().copied()).gather();
        let lines =
            (1..).zip(edit.new.lines()).filter(|(number, line)| !emitted.contains(number) && !line.trim_start().starts_with(['*', '/']));
        let words: Vec<&str> = lines.flat_map(|(_, line)| line.split("//").take(1)).flat_map(|line| line.split(is_between_words)).collect();
        // One of them is the declaration.
        names.iter().any(|name| words.iter().filter(|word| *word == name).count() > 1)
    };
    let scopes = edits
        .iter()
        .flat_map(|edit| functions(edit.file.to_owned()))
        .map(|function| function.outline.scope.replace("(anonymous namespace)::", ""));
    // A lambda has no name to instantiate a template with.
    edits.iter().any(has_unemitted).then(|| scopes.filter(|scope| scope.ends_with('>') && !scope.contains(['$', '\''])).gather())
}

fn is_between_words(letter: char) -> bool {
    !letter.is_alphanumeric() && letter != '_'
}
