//! Patches that add a mutex: a member of the data's class or struct, or a global beside the data.

use std::collections::BTreeSet;

use super::cover::{Extent, cover};
use super::idiom::Idiom;
use super::mutex::{Home, Mutex, holding_frame, written};
use crate::draft::{Case, Draft, function_of, listed};
use crate::evidence::observed::Access;
use crate::syntax::declarations::{Variable, class_named, derives, unused_name};
use crate::syntax::edits::Edits;
use crate::syntax::file::File;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::{has_word, words};
use crate::syntax::run::Run;

/// The type of a new mutex, and how it is taken.
struct Style<'a> {
    type_text: &'a str,
    /// For a global in C.
    initializer: Option<&'a str>,
    idiom: Idiom,
    /// The header of a class of the project, and the directive by which the project includes it.
    header: Option<(&'a File, &'a str)>,
}

/// Where the type of a new mutex comes from, if the test takes none that could be copied.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Origin {
    Project,
    Standard,
}

/// The project's class may not be visible where it is needed, so the standard one is tried too.
const ORIGINS: [Origin; 2] = [Origin::Project, Origin::Standard];

impl<'a> Style<'a> {
    /// That of a mutex which the project takes elsewhere, or else the standard library's.
    fn of(case: &Case<'a>, name: &str, origin: Origin) -> Self {
        let (observed, is_cpp) = (case.observed, case.is_cpp());
        let model = |access: &Access| {
            let &n = access.held.first()?;
            let mutex = Mutex::of_acquisitions(case, vec![(n, holding_frame(&observed.acquisitions[n].stack, &access.stack))])?;
            let own = mutex
                .variable
                .filter(|own| own.stars().is_empty() && !own.name.file.is_test() && mutex.idiom.mutex.ends_with(own.name.text()))?;
            let initializer =
                own.initializer().map(Item::text).or((own.type_text() == "pthread_mutex_t").then_some("PTHREAD_MUTEX_INITIALIZER"));
            let is_plain = !matches!(mutex.home, Home::Local(_)) && is_plain(own.type_text());
            let is_class = own.type_text().contains("::") || class_named(case.code.sources, own.type_text()).is_some();
            let is_usable = if is_cpp { is_class && mutex.idiom.unlock.is_none() } else { initializer.is_some() };
            let idiom = Idiom { lock: mutex.idiom.lock.replace("std::unique_lock", "std::lock_guard"), ..mutex.idiom }.naming(name);
            (is_plain && is_usable).then_some(Self {
                type_text: own.type_text(),
                initializer: initializer.filter(|_| !is_cpp),
                idiom,
                header: None,
            })
        };
        let mut seen = BTreeSet::new();
        let taken = observed.accesses.iter().filter(|access| seen.insert(access.held.first())).find_map(model);
        taken.or_else(|| (is_cpp && origin == Origin::Project).then(|| Self::of_project(case, name))?).unwrap_or_else(|| {
            let (type_text, initializer) =
                if is_cpp { ("std::mutex", None) } else { ("pthread_mutex_t", Some("PTHREAD_MUTEX_INITIALIZER")) };
            Self { type_text, initializer, idiom: Idiom::standard(type_text, name).expect("the type is a standard one"), header: None }
        })
    }

    /// The project's own mutex class, with the guard that some function of the source takes it by.
    fn of_project(case: &Case<'a>, name: &str) -> Option<Self> {
        let (code, sources) = (case.code, case.code.sources);
        let files = || sources.files().iter().filter(|file| !file.is_test());
        let is_mutex = |word: &&str| word.to_lowercase().ends_with("mutex") && is_plain(word);
        let types: BTreeSet<&str> = files().flat_map(|file| words(&file.plain)).map(|(_, word)| word).filter(is_mutex).collect();
        types.into_iter().filter_map(|word| Some((word, class_named(sources, word)?.file))).find_map(|(word, header)| {
            let declarations = files()
                .flat_map(|file| Item::uses(file, word))
                .filter_map(|token| token.ancestors().find(|item| item.field("type").is_some()));
            let mut variables =
                declarations.flat_map(Variable::all_of).filter(|own| own.stars().is_empty() && own.type_text().ends_with(word));
            let (own, idiom) = variables.find_map(|own| Some((own, written(code, own).filter(|idiom| idiom.unlock.is_none())?)))?;
            let names_header = |line: &&str| {
                let path = line.strip_prefix("#include").map(|rest| rest.trim().trim_matches(['<', '>', '"']).trim_start_matches("../"));
                path.is_some_and(|path| header.path.ends_with(&format!("/{path}")))
            };
            let directive = std::iter::once(own.name.file).chain(files()).flat_map(|file| file.plain.lines()).find(names_header);
            let header = directive.map(|line| (header, line.trim_end()));
            Some(Self { type_text: own.type_text(), initializer: None, idiom: idiom.naming(name), header })
        })
    }

    fn include(&self, file: &'a File, edits: &mut Edits<'a>) {
        match self.type_text {
            _ if has_word(&file.plain, self.type_text) => {}
            _ if let Some((_, line)) = self.header.filter(|(header, _)| *header != file) => edits.include_line(file, line.to_owned()),
            "std::mutex" => edits.include(file, "mutex"),
            "pthread_mutex_t" => edits.include(file, "pthread.h"),
            _ => {}
        }
    }
}

fn is_plain(type_text: &str) -> bool {
    !["shared", "recursive", "rw"].iter().any(|word| type_text.to_lowercase().contains(word))
}

/// Those that a project offers.
fn origins(case: &Case<'_>) -> &'static [Origin] {
    if case.is_cpp() && Style::of_project(case, "").is_some() { &ORIGINS } else { &ORIGINS[1..] }
}

/// A mutex in each object, for each class that could hold it.
pub(crate) fn members<'a>(case: &Case<'a>, extent: Extent) -> Vec<Result<Draft<'a>, String>> {
    if case.variables.iter().any(|(variable, _)| variable.is_global()) {
        return Vec::new();
    }
    let methods =
        case.suspect.regions.iter().filter(|region| region.head != region.tail).filter_map(|region| case.code.token(region.head)?.class());
    let mut classes: Vec<Item<'a>> = methods.filter_map(|class| class_named(case.code.sources, class)).take(1).collect();
    classes.extend(case.variables.iter().filter_map(|(variable, _)| variable.owner()).take(1));
    classes.dedup();
    origins(case).iter().flat_map(|&origin| classes.iter().filter_map(move |&class| member(case, class, extent, origin))).collect()
}

fn member<'a>(case: &Case<'a>, class: Item<'a>, extent: Extent, origin: Origin) -> Option<Result<Draft<'a>, String>> {
    let (class_name, fields) = (class.class_name()?, Variable::members(class));
    let data = case.variables.iter().map(|(variable, _)| *variable).find(|variable| variable.owner() == Some(class));
    let neighbor = data.or(fields.first().copied())?;
    let (prefix, suffix) =
        (if neighbor.name.text().starts_with("m_") { "m_" } else { "" }, if neighbor.name.text().ends_with('_') { "_" } else { "" });
    let plain = format!("{prefix}{}{suffix}", if case.is_cpp() { "mutex" } else { "lock" });
    let name = if Run::from(class).mentions(&plain) { unused_name(&[class.file], &name_after(case, neighbor.name.text())) } else { plain };
    let style = Style::of(case, &name, origin);
    let allocations =
        if case.is_cpp() { Vec::new() } else { allocations(case, class_name).filter(|_| style.type_text == "pthread_mutex_t")? };
    let mutex = Mutex::new(style.idiom.clone(), Home::Field(class));
    Some(cover(case, &mutex, extent).map(|mut draft| {
        let is_mutable = draft.runs.iter().map(|run| run.first).chain(draft.siblings.mended.iter().copied()).any(Item::is_const);
        let line = format!("{}{} {name};", if is_mutable { "mutable " } else { "" }, style.type_text);
        let is_private = draft.runs.iter().all(|run| run.first.class().is_some_and(|own| derives(case.code.sources, own, class_name)));
        let parts = class.field("body").map_or_else(Vec::new, Item::children);
        match parts.iter().find(|part| part.is("access_specifier") && part.text().starts_with("public")) {
            Some(label) if !is_private && !neighbor.is_public() => {
                let indentation = class.file.indentation(neighbor.declaration.start());
                draft.edits.insert(class.file, class.file.line_end(label.end()), format!("{indentation}{line}\n"));
            }
            // At the end it leaves initializer lists as they are; a flexible array must stay last.
            _ if let Some(last) = fields.last().filter(|last| class.is("struct_specifier") && !last.is_array()) => {
                draft.edits.after(last.declaration.into(), &[&line])
            }
            _ => draft.edits.before(neighbor.declaration.into(), &[&line]),
        }
        style.include(class.file, &mut draft.edits);
        for (statement, object) in allocations {
            draft.edits.after(statement.into(), &[&format!("pthread_mutex_init(&{object}->{name}, NULL);")]);
        }
        draft.title = format!(
            "Protect {} with a mutex",
            data.map_or_else(|| class_name.to_owned(), |data| format!("{class_name}::{}", data.name.text()))
        );
        draft
    }))
}

/// For a C struct that only lives on the heap: after which statement each new one can be initialized, and its name there.
fn allocations<'a>(case: &Case<'a>, class: &str) -> Option<Vec<(Item<'a>, &'a str)>> {
    let sources = case.code.sources;
    let mut found = Vec::new();
    for item in sources.with_word(class).into_iter().flat_map(|file| Item::root(file).descendants()) {
        let mut declared = Variable::all_of(item).into_iter().filter(|own| own.has_class(sources, class));
        if declared.any(|own| !own.stars().contains('*'))
            || (item.is("struct_specifier")
                && item.class_name() == Some(class)
                && item.parent()?.is("declaration")
                && item.field("body").is_some())
        {
            return None;
        }
        let (target, value) = match item.kind() {
            "init_declarator" => (item.descendants().into_iter().find(|part| part.is("identifier"))?, item.field("value")?),
            "assignment_expression" => (item.field("left")?, item.field("right")?),
            _ => continue,
        };
        let (Some(statement), true) = (item.parent(), value.bare().is("call_expression") && value.text().contains("sizeof")) else {
            continue;
        };
        let variable = Variable::all_of(statement).into_iter().find(|own| own.name == target).or_else(|| Variable::of(sources, target));
        if variable.is_some_and(|own| own.has_class(sources, class) && own.stars().trim() == "*") {
            let arguments = value.bare().field("arguments")?.children();
            if statement.is_body() || !arguments.iter().all(|one| one.text() == "1" || one.is("sizeof_expression")) {
                return None;
            }
            let is_null_test = |test: Item<'a>| {
                [format!("({}==", target.text()), format!("(!{}|", target.text())]
                    .iter()
                    .any(|start| test.text().replace(' ', "").starts_with(start))
            };
            let prepares = |next: &Item<'a>| {
                (next.is("if_statement") && next.field("condition").is_some_and(|test| !test.text().contains("->") || is_null_test(test)))
                    || next.text().starts_with("memset")
                    || next.text().starts_with('*')
            };
            let uses = statement.following().into_iter().filter(|next| next.text().contains(target.text()));
            found.push((uses.take_while(prepares).last().unwrap_or(statement), target.text()));
        }
    }
    Some(found).filter(|found| !found.is_empty())
}

/// One mutex for the process.
pub(crate) fn globals<'a>(case: &Case<'a>, extent: Extent) -> Vec<Result<Draft<'a>, String>> {
    origins(case).iter().map(|&origin| global(case, extent, origin)).collect()
}

pub(crate) fn global<'a>(case: &Case<'a>, extent: Extent, origin: Origin) -> Result<Draft<'a>, String> {
    let data = case.variables.iter().map(|(variable, _)| *variable).min_by_key(|variable| !variable.is_global());
    let tokens: Vec<Item<'a>> = case.suspect.regions.iter().filter_map(|region| case.code.token(region.head)).collect();
    let stem = data.map(|data| data.name).or_else(|| tokens.first()?.function_name()).map_or("state", Item::text);
    let files: Vec<&File> = tokens.iter().map(|token| token.file).collect();
    let name = unused_name(&files, &name_after(case, stem.trim_matches('_')));
    let style = Style::of(case, &name, origin);
    let mut draft = cover(case, &Mutex::new(style.idiom.clone(), Home::Global), extent)?;
    let definition = format!("{} {name}{};", style.type_text, style.initializer.map(|value| format!(" = {value}")).unwrap_or_default());
    let mut firsts: Vec<Item<'a>> = draft.runs.iter().map(|run| run.first).collect();
    let is_in_one_function = firsts.iter().all(|item| item.definition() == firsts[0].definition());
    firsts.dedup_by(|one, other| one.file == other.file);
    for (n, &first) in firsts.iter().enumerate() {
        let (file, has_header) = (first.file, firsts.iter().any(|item| item.file.is_header()));
        style.include(file, &mut draft.edits);
        if is_in_one_function
            && case.is_cpp()
            && let Some(body) = first.definition().and_then(Run::body)
        {
            let mut edits = Edits::default();
            edits.before(body, &[&format!("static {definition}")]);
            edits.extend(draft.edits);
            draft.edits = edits;
            continue;
        }
        let line = match n {
            0 if firsts.len() == 1 && !has_header => format!("static {definition}"),
            _ if n != firsts.iter().position(|item| item.file.is_header()).unwrap_or_default() => {
                format!("extern {} {name};", style.type_text)
            }
            _ if has_header && case.is_cpp() => format!("inline {definition}"),
            _ if has_header => format!("__attribute__((weak)) {definition}"),
            _ => definition.clone(),
        };
        let is_top = |item: &Item<'a>| item.parent().is_some_and(|parent| matches!(parent.kind(), "translation_unit" | "declaration_list"));
        let top = first.ancestors().find(is_top).unwrap_or(first);
        match data.map(|data| data.declaration).filter(|own| own.parent() == top.parent() && own.end() < top.start()) {
            Some(declaration) => draft.edits.after(declaration.into(), &[&line]),
            None => {
                let brace = top.parent().filter(|parent| parent.is("declaration_list")).map(Item::start);
                let at = top.previous().map(|previous| previous.end() - 1).or(brace).map_or(top.start(), |end| file.line_end(end));
                draft.edits.insert(file, at.min(top.start()), format!("\n{line}\n"));
            }
        }
    }
    let protected = data.map_or_else(|| listed(draft.runs.iter().map(|run| function_of(run.first))), |data| data.name.text().to_owned());
    draft.title = format!("Protect {protected} with a mutex");
    if data.is_some_and(|data| !data.is_global()) {
        draft.sentences.push("All objects share this one mutex; if they are many and busy, give each its own.".to_owned());
    }
    Ok(draft)
}

/// `count_mutex_` after `count_`, `hitCountMutex` after `hitCount`.
fn name_after(case: &Case<'_>, data: &str) -> String {
    let (stem, suffix) = data.strip_suffix('_').map_or((data, ""), |stem| (stem, "_"));
    let is_camel = stem.contains(char::is_uppercase) && stem.contains(char::is_lowercase);
    let word = match (case.is_cpp(), is_camel) {
        (true, true) => "Mutex",
        (true, false) => "_mutex",
        (false, true) => "Lock",
        (false, false) => "_lock",
    };
    format!("{stem}{word}{suffix}")
}
