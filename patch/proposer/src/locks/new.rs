//! Patches that add a mutex: a member of the data's class or struct, or a global beside the data.

use std::collections::BTreeSet;

use super::cover::{Extent, cover};
use super::idiom::{self, Idiom, Operation};
use super::mutex::{Home, Mutex, holding_frame};
use super::objects::initializations;
use super::written::{variable_in, written};
use crate::draft::{Case, Draft, function_of, listed};
use crate::evidence::code::Point;
use crate::evidence::effects::Effects;
use crate::evidence::observed::Access;
use crate::facts::Shape;
use crate::syntax::declarations::{Variable, class_named, derives, referent, unused_name};
use crate::syntax::edits::Edits;
use crate::syntax::file::File;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::{Standard, has_word};
use crate::syntax::run::Run;

/// So many locks elsewhere are looked at for the project's own mutex class. Each may cost the parsing of a unit.
const MOST_MODELS: usize = 4;
const INITIALIZER: &str = "PTHREAD_MUTEX_INITIALIZER";

/// The type of a new mutex, and how it is taken.
struct Style<'a> {
    type_text: &'a str,
    /// For a global in C.
    initializer: Option<&'a str>,
    idiom: Idiom,
    /// The header of a class of the project, and the directive by which the project includes it.
    header: Option<(&'a File, &'a str)>,
}

/// Where the type of a new mutex comes from.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Origin {
    Project,
    Standard,
    /// The standard one that its holder may take again.
    Recursive,
}

/// The project's class or lock macro may not be visible where it is needed, so the standard one is tried too.
const ORIGINS: [Origin; 2] = [Origin::Project, Origin::Standard];

impl<'a> Style<'a> {
    /// That of a mutex which the project takes elsewhere, or else the standard library's.
    fn of(case: &Case<'a>, name: &str, origin: Origin) -> Self {
        let (observed, is_cpp) = (case.observed, case.is_cpp11());
        let standard = |cpp_type| Self::standard(name, if is_cpp { cpp_type } else { "pthread_mutex_t" });
        match origin {
            Origin::Recursive => return standard("std::recursive_mutex"),
            Origin::Standard => return standard("std::mutex"),
            Origin::Project => {}
        }
        let model = |access: &Access| {
            let &n = access.held.first()?;
            let mutex = Mutex::of_acquisitions(case, vec![(n, holding_frame(&observed.acquisitions[n].stack, &access.stack))])?;
            let own = mutex.variable.filter(|own| own.stars().is_empty() && mutex.idiom.mutex.ends_with(own.name.text()))?;
            let initializer = own.initializer().map(Item::text).or(own.of_type().is(&["pthread_mutex_t"]).then_some(INITIALIZER));
            let is_plain = !matches!(mutex.home, Home::Local(_)) && is_plain(own);
            let is_class = own.of_type().shape == Shape::Class;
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
        taken.or_else(|| is_cpp.then(|| Self::of_project(case, name))?).unwrap_or_else(|| standard("std::mutex"))
    }

    fn standard(name: &str, type_text: &'a str) -> Self {
        let idiom = Idiom::standard(type_text.trim_start_matches("std::"), name).expect("the type is a standard one");
        Self { type_text, initializer: idiom.unlock.is_some().then_some(INITIALIZER), idiom, header: None }
    }

    /// The project's own mutex class, with the guard that the source takes it by.
    fn of_project(case: &Case<'a>, name: &str) -> Option<Self> {
        let (code, sources) = (case.code, case.code.sources);
        let mut files: Vec<&File> = case.suspect.regions.iter().filter_map(|region| Some(code.token(region.head)?.file)).collect();
        let calls = (0..code.is_users.len()).filter(|&f| code.is_users[f]).flat_map(|f| code.nodes(f));
        let is_own_lock =
            |point: &Point| code.callee(*point).is_some_and(|f| code.is_users[f]) && code.effects_at(*point).has(Effects::ACQUIRES);
        files.extend(calls.filter(is_own_lock).filter_map(|point| sources.file(&code.position(point)?.file)).take(MOST_MODELS));
        files.dedup();
        let guards = files.iter().flat_map(|file| {
            let variables = file.facts().variables.iter().filter(|(_, own)| own.class.is_some() && code.is_guard(own));
            variables.filter_map(|(&at, _)| Item::on_disk(file, at)?.statement())
        });
        let mutexes =
            guards.filter(|&guard| idiom::operation(code, guard) == Some(Operation::Guard)).filter_map(|guard| variable_in(code, guard));
        mutexes.filter(|own| own.stars().is_empty() && is_plain(*own)).find_map(|own| {
            let (header, idiom) = (own.class_of_type(sources)?.file, written(code, own).filter(|idiom| idiom.unlock.is_none())?);
            let names_header = |line: &&str| {
                let path = line.strip_prefix("#include").map(|rest| rest.trim().trim_matches(['<', '>', '"']).trim_start_matches("../"));
                path.is_some_and(|path| header.path.ends_with(&format!("/{path}")))
            };
            let directive = std::iter::once(own.name.file).chain(sources.files()).flat_map(|file| file.plain.lines()).find(names_header);
            let header = directive.map(|line| (header, line.trim_end()));
            Some(Self { type_text: own.type_text(), initializer: None, idiom: idiom.naming(name), header })
        })
    }

    fn include(&self, file: &'a File, edits: &mut Edits<'a>) {
        match self.type_text {
            _ if has_word(&file.plain, self.type_text) => {}
            _ if let Some((_, line)) = self.header.filter(|(header, _)| *header != file) => edits.include_line(file, line.to_owned()),
            "std::mutex" | "std::recursive_mutex" => edits.include(file, "mutex"),
            "pthread_mutex_t" => edits.include(file, "pthread.h"),
            _ => {}
        }
    }
}

/// Whether a mutex is exclusive and not recursive.
fn is_plain(mutex: Variable<'_>) -> bool {
    matches!(mutex.of_type().mutex.as_deref(), Some("mutex" | "pthread_mutex_t" | "mtx_t"))
}

/// Those that a project offers.
fn origins(case: &Case<'_>) -> &'static [Origin] {
    let [own, standard] = ORIGINS.map(|origin| Style::of(case, "m", origin)).map(|style| (style.type_text, style.initializer, style.idiom));
    if own != standard { &ORIGINS } else { &ORIGINS[1..] }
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
    let is_written = |(_, named): &&(Variable<'a>, Item<'a>)| {
        let mut writes = case.observed.accesses.iter().filter(|access| access.writes).filter_map(|access| access.stack.last());
        writes.any(|&point| case.code.accessed(point).is_some_and(|own| own.name() == named.name()))
    };
    classes.extend(case.variables.iter().filter(is_written).filter_map(|(variable, _)| variable.owner()).take(1));
    classes.dedup();
    origins(case)
        .iter()
        .flat_map(|&origin| classes.iter().filter_map(move |&class| member(case, class, origin, |mutex| cover(case, mutex, extent))))
        .collect()
}

/// Adds a mutex to a class, for the patch that `hold` makes with it.
pub(crate) fn member<'a>(
    case: &Case<'a>,
    class: Item<'a>,
    origin: Origin,
    hold: impl FnOnce(&Mutex<'a>) -> Result<Draft<'a>, String>,
) -> Option<Result<Draft<'a>, String>> {
    let (class_name, fields) = (class.class_name()?, Variable::members(class));
    let data = case.variables.iter().map(|(variable, _)| *variable).find(|variable| variable.owner() == Some(class));
    let neighbor = data.or(fields.first().copied())?;
    let (prefix, suffix) =
        (if neighbor.name.text().starts_with("m_") { "m_" } else { "" }, if neighbor.name.text().ends_with('_') { "_" } else { "" });
    let plain = format!("{prefix}{}{suffix}", if case.is_cpp() { "mutex" } else { "lock" });
    let name = if Run::from(class).mentions(&plain) { unused_name(&[class.file], &name_after(case, neighbor.name.text())) } else { plain };
    let style = Style::of(case, &name, origin);
    let setup = match style.initializer {
        Some(_) if style.type_text != "pthread_mutex_t" => return None,
        Some(_) if origin == Origin::Recursive => initializations(case, class, (&name, None), &recursive)?,
        Some(value) => initializations(case, class, (&name, Some(value)), &|path| vec![format!("pthread_mutex_init(&{path}, NULL);")])?,
        None => Edits::default(),
    };
    let mutex = Mutex::new(style.idiom.clone(), Home::Field(class));
    Some(hold(&mutex).map(|mut draft| {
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
        // An object is initialized before a section that begins at the same place.
        draft.edits = [setup, draft.edits].into_iter().collect();
        if case.is_cpp() && style.initializer.is_none() && !fields.iter().any(|own| own.of_type().mutex.is_some()) {
            draft.sentences.push(format!(
                "A mutex cannot be copied or moved, so code outside this build that does either with a {class_name} may no longer compile."
            ));
        }
        if origin != Origin::Recursive {
            let data = data.map_or_else(|| class_name.to_owned(), |data| format!("{class_name}::{}", data.name.text()));
            draft.title = format!("Protect {data} with a mutex");
        }
        draft
    }))
}

fn recursive(path: &str) -> Vec<String> {
    let make =
        ["pthread_mutexattr_t kind;", "pthread_mutexattr_init(&kind);", "pthread_mutexattr_settype(&kind, PTHREAD_MUTEX_RECURSIVE);"];
    make.map(str::to_owned)
        .into_iter()
        .chain([format!("pthread_mutex_init(&{path}, &kind);"), "pthread_mutexattr_destroy(&kind);".into()])
        .collect()
}

/// One mutex for the process, unless all the data is that of objects, of which there may be many.
pub(crate) fn globals<'a>(case: &Case<'a>, extent: Extent) -> Vec<Result<Draft<'a>, String>> {
    let is_of_object = |(variable, named): &(Variable<'a>, Item<'a>)| {
        let root = std::iter::successors(Some(*named), |item| Some(referent(item.field("argument")?.bare()))).last();
        !variable.is_global() && !root.and_then(|root| Variable::of(case.code.sources, root)).is_some_and(Variable::is_global)
    };
    if !case.variables.is_empty() && case.variables.iter().all(is_of_object) {
        return Vec::new();
    }
    origins(case).iter().map(|&origin| global(case, extent, origin)).collect()
}

fn global<'a>(case: &Case<'a>, extent: Extent, origin: Origin) -> Result<Draft<'a>, String> {
    let data = case.variables.iter().map(|(variable, _)| *variable).min_by_key(|variable| !variable.is_global());
    let tokens: Vec<Item<'a>> = case.suspect.regions.iter().filter_map(|region| case.code.token(region.head)).collect();
    let stem = data.map(|data| data.name).or_else(|| tokens.first()?.function_name()).map_or("state", Item::text);
    let files: Vec<&File> = tokens.iter().map(|token| token.file).chain(data.map(|data| data.declaration.file)).collect();
    let name = unused_name(&files, &name_after(case, stem.trim_matches('_')));
    let style = Style::of(case, &name, origin);
    let sections = |draft: &Draft<'a>| {
        let mended = draft.siblings.mended.iter().filter_map(|function| function.field("body"));
        let mut firsts: Vec<Item<'a>> = draft.runs.iter().map(|run| run.first).chain(mended).collect();
        firsts.sort_by_key(|item| (&item.file.path, item.start()));
        firsts
    };
    let mut draft = cover(case, &Mutex::new(style.idiom.clone(), Home::Global), extent)?;
    let mut firsts = sections(&draft);
    let is_in_one_function = firsts.iter().all(|item| item.definition() == firsts[0].definition());
    // Before C++17, only a function can define a variable in a header.
    let is_in_function = case.is_cpp()
        && case.code.sources.standard < Some(Standard::Cpp17)
        && !is_in_one_function
        && firsts.iter().any(|item| item.file.is_header());
    if is_in_function {
        draft = cover(case, &Mutex::new(style.idiom.naming(&format!("{name}()")), Home::Global), extent)?;
    }
    let (type_text, value) = (style.type_text, style.initializer.map(|value| format!(" = {value}")).unwrap_or_default());
    let definition = format!("{type_text} {name}{value};");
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
            draft.edits = [edits, draft.edits].into_iter().collect();
            continue;
        }
        let line = match n {
            _ if is_in_function && Some(n) != firsts.iter().position(|item| item.file.is_header()) => continue,
            _ if is_in_function => format!("inline {type_text} &{name}() {{ static {type_text} mutex{value}; return mutex; }}"),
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
