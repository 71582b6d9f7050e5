//! The types of one header, with the compiler's arguments as the user gave them.

use std::path::Path;

use scenarios::code::interpreter::includes;
use scenarios::declarations::{Language, Outlined, Topic};
use scenarios::details::Details;

use super::compiler::{Arguments, Compiler, language_of};
use super::options::Options;
use super::source::force_as_text;
use super::target::{Dialect, Library, Target, choices, is_likely};
use crate::base::error::Failure;
use crate::base::parallel::in_parallel;

pub(super) fn library(options: &Options, folder: &Path) -> Result<Library, Failure> {
    let named = options.suite.target.display();
    let header = options
        .suite
        .target
        .canonicalize()
        .map_err(|error| Failure::usage(format!("{named}: {error}"), "name a header or a build directory"))?;
    let (dialect, outline, details) = outline(&header, &arguments(options))?;
    let path = header.display().to_string();
    let target = |outlined: &Outlined| Target::of(outlined, vec![path.clone()], dialect.clone());
    // A header that declares no type of its own stands for those that it includes.
    let is_umbrella = !outline.iter().any(|outlined| outlined.files.contains(&path) && is_likely(outlined));
    let mut chosen: Vec<&Outlined> =
        outline.iter().filter(|outlined| is_likely(outlined) && (is_umbrella || outlined.files.contains(&path))).collect();
    if chosen.iter().any(|outlined| !outlined.is_base) {
        chosen.retain(|outlined| !outlined.is_base);
    }
    let module = details.modules.contains_key(&path).then(|| Target::of_module(&path, dialect.clone()));
    let all: Vec<Target> = outline.iter().map(target).chain(module.clone()).collect();
    let wished = |wish: &String| {
        all.iter().find_map(|target| target.named(wish)).unwrap_or_else(|| Target::of_alias(wish, vec![path.clone()], dialect.clone()))
    };
    let targets: Vec<Target> = if options.types.is_empty() {
        chosen.into_iter().map(target).chain(module.filter(|_| is_umbrella)).collect()
    } else {
        options.types.iter().map(wished).collect()
    };
    if targets.is_empty() {
        return Err(Failure::usage(format!("{named}: no type in it has a mutex or an atomic"), choices(&all)));
    }
    for target in targets.iter().filter(|target| all.iter().all(|known| known.name != target.name)) {
        if dialect.ask(includes(&target.headers), Topic::Api(target.spellings.clone()))?.api.is_none() {
            return Err(Failure::usage(format!("{named}: it declares no class or structure `{}`", target.spellings[0]), choices(&all)));
        }
    }
    Ok(Library { targets, compiler: compiler(options, folder)?, suspects: Vec::new() })
}

/// Those after `--`.
pub(super) fn arguments(options: &Options) -> Arguments {
    let mut arguments = Arguments::split(options.suite.arguments.iter().map(|word| word.to_string_lossy().into_owned()));
    force_as_text(&mut arguments.flags);
    arguments
}

fn has_cxx(arguments: &Arguments) -> bool {
    arguments.sources.iter().any(|source| language_of(source.as_ref()) == Some(Language::Cxx))
}

/// Compiles the library's sources into `folder`.
pub(super) fn compiler(options: &Options, folder: &Path) -> Result<Compiler, Failure> {
    let arguments = arguments(options);
    let has_cxx = has_cxx(&arguments) || arguments.inputs.iter().any(|input| !input.starts_with('-'));
    let mut compiler = Compiler { atomfix: options.atomfix.clone(), inputs: Vec::new(), has_cxx };
    let sources: Vec<_> = arguments.sources.iter().enumerate().collect();
    let objects = in_parallel(&sources, options.suite.jobs, |(number, source)| {
        let object = folder.join(format!("source-{number}.o"));
        let wrong = |said| Failure::usage(format!("{source}: it does not compile{said}"), "give its flags after `--`");
        compiler.compile(source.as_ref(), &arguments.flags, &object)?.map(|()| object.display().to_string()).map_err(wrong)
    });
    compiler.inputs = objects.into_iter().collect::<Result<_, _>>()?;
    compiler.inputs.extend(arguments.inputs.iter().flat_map(|input| with_run_path(input)));
    Ok(compiler)
}

/// Tests run in another folder, and must find shared libraries from there.
pub(super) fn with_run_path(input: &str) -> Vec<String> {
    let Ok(path) = Path::new(input.strip_prefix("-L").unwrap_or(input)).canonicalize() else { return vec![input.to_owned()] };
    match path.parent() {
        _ if path.is_dir() => vec![input.to_owned(), format!("-Wl,-rpath,{}", path.display())],
        Some(folder) if input.contains(".so") => vec![path.display().to_string(), format!("-Wl,-rpath,{}", folder.display())],
        _ => vec![input.to_owned()],
    }
}

/// A header with the extension `.h` is read as C unless the arguments or its errors say otherwise.
fn outline(header: &Path, arguments: &Arguments) -> Result<(Dialect, Vec<Outlined>, Details), Failure> {
    let is_cxx = has_cxx(arguments)
        || header.extension().is_none_or(|extension| extension != "h")
        || arguments.flags.iter().any(|flag| flag.starts_with("-std=") && flag.contains("++"));
    let languages: &[Language] = if is_cxx { &[Language::Cxx] } else { &[Language::C, Language::Cxx] };
    let own_folder = header.parent().filter(|folder| !folder.ends_with("include"));
    let home = own_folder.map_or_else(|| header.display().to_string(), |folder| format!("{}/", folder.display()));
    let mut errors = Vec::new();
    for &language in languages {
        let dialect = Dialect { language, flags: arguments.flags.clone(), home: home.clone() };
        let (answer, details) = dialect.ask_in_detail(includes(&[header.display().to_string()]), Topic::Outline)?;
        if answer.errors.is_empty() {
            return Ok((dialect, answer.outline, details));
        }
        errors.push(answer.errors);
    }
    let first = errors.iter().min_by_key(|errors| errors.len()).and_then(|errors| errors.first());
    let why = first.map(|error| format!("{}: {}", error.place, error.message)).unwrap_or_default();
    let next = "give the flags that it needs after `--`: -I, -D, -std, or -include for a header that must come first";
    Err(Failure::usage(format!("{}: it does not compile: {}", header.display(), why.trim_start_matches(": ")), next))
}
