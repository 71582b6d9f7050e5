//! The files of a project that a patch may edit.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Range;
use std::sync::Arc;

use model::site::Position;

use super::preprocessed::{self, Macros, Preprocessed, Standard};
use super::tree::Syntax;
use crate::change::{SourceFile, escaped};
use crate::facts::FileFacts;

/// A generator leaves its notice within so many lines.
const NOTICE_LINES: usize = 12;
/// An escaped byte is so many bytes longer in the text.
const ESCAPE_GROWTH: usize = 3;

/// Gives the facts of a file, by its path.
type Reader = Arc<dyn Fn(&str) -> FileFacts + Send + Sync>;

/// The source files of a program.
#[derive(Default)]
pub struct Sources {
    files: Vec<File>,
    /// Indices of `files`, by the compiler's names.
    names: BTreeMap<String, usize>,
    pub(crate) macros: Arc<Macros>,
    /// The oldest standard of a C++ unit.
    pub(crate) standard: Option<Standard>,
    /// The base clause of each class that was asked for, by its name. Finding a class takes long in a large header.
    pub(super) bases: RefCell<HashMap<String, String>>,
    /// For each name that was asked for, where globals and fields declare it: the index of the file, and the offset.
    pub(super) declared: RefCell<HashMap<String, Vec<(usize, usize)>>>,
}

/// One file, which is parsed when it is needed.
pub(crate) struct File {
    pub(crate) path: String,
    pub(crate) text: String,
    /// See [`preprocessed::plain`].
    pub(crate) plain: String,
    /// From each `#if` to its `#endif`.
    pub(crate) conditionals: Vec<Range<usize>>,
    pub(crate) macros: Arc<Macros>,
    /// The offsets of the characters that stand for one byte of the file on disk.
    escapes: Vec<usize>,
    reader: Option<Reader>,
    facts: OnceCell<FileFacts>,
    syntax: OnceCell<Syntax>,
    /// The offsets of each word of the plain text.
    words: OnceCell<HashMap<String, Vec<usize>>>,
}

impl Sources {
    /// `files` are by the names that the compiler and the debug information have for them.
    #[must_use]
    pub fn new(files: &BTreeMap<String, SourceFile>, units: &[Preprocessed]) -> Self {
        let macros = Arc::new(Macros(units.iter().flat_map(|unit| unit.macros.0.clone()).collect()));
        let mut compiled: BTreeMap<&str, BTreeSet<usize>> = BTreeMap::new();
        for (file, lines) in units.iter().flat_map(|unit| &unit.lines).filter_map(|(name, lines)| Some((files.get(name)?, lines))) {
            compiled.entry(&file.path).or_default().extend(lines);
        }
        let mut sources = Self { macros, standard: units.iter().filter_map(|unit| unit.standard).min(), ..Self::default() };
        for (name, SourceFile { path, text }) in files {
            let index = sources.files.iter().position(|file| file.path == *path).unwrap_or(sources.files.len());
            if index == sources.files.len() {
                let (plain, conditionals) = preprocessed::plain(text, compiled.get(&**path), &sources.macros);
                sources.files.push(File {
                    path: path.clone(),
                    text: text.clone(),
                    plain,
                    conditionals,
                    macros: Arc::clone(&sources.macros),
                    escapes: text.match_indices(|letter| escaped(letter).is_some()).map(|(at, _)| at).collect(),
                    reader: None,
                    facts: OnceCell::new(),
                    syntax: OnceCell::new(),
                    words: OnceCell::new(),
                });
            }
            sources.names.insert(name.clone(), index);
        }
        sources
    }

    /// `read` gives the compiler's facts of a file, by its path, when they are first needed. Without them, names are looked up by scope,
    /// and no mechanism that needs a type applies.
    #[must_use]
    pub fn with_facts(mut self, read: impl Fn(&str) -> FileFacts + Send + Sync + 'static) -> Self {
        let reader: Reader = Arc::new(read);
        self.files.iter_mut().for_each(|file| file.reader = Some(Arc::clone(&reader)));
        self
    }

    pub(crate) fn with_path(&self, path: &str) -> Option<&File> {
        self.files.iter().find(|file| file.path == path)
    }

    pub(crate) fn file(&self, name: &str) -> Option<&File> {
        Some(&self.files[*self.names.get(name)?])
    }

    pub(crate) fn at(&self, position: &Position) -> Option<(&File, usize)> {
        let file = self.file(&position.file)?;
        let line = file.on_disk(file.syntax().offset(position.line, 1)?);
        Some((file, file.in_text(line + position.column.checked_sub(1)? as usize))).filter(|&(_, at)| at < file.text.len())
    }

    pub(crate) fn files(&self) -> &[File] {
        &self.files
    }

    /// The files that have a word.
    pub(crate) fn with_word<'s>(&'s self, word: &str) -> Vec<&'s File> {
        self.files.iter().filter(|file| !file.offsets(word).is_empty()).collect()
    }
}

impl PartialEq for File {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl File {
    pub(crate) fn syntax(&self) -> &Syntax {
        self.syntax.get_or_init(|| Syntax::of(&self.plain))
    }

    pub(crate) fn facts(&self) -> &FileFacts {
        self.facts.get_or_init(|| self.reader.as_ref().map(|read| read(&self.path)).unwrap_or_default())
    }

    /// The compiler's offset for one in the text.
    pub(crate) fn on_disk(&self, at: usize) -> usize {
        at - ESCAPE_GROWTH * self.escapes.partition_point(|&escape| escape < at)
    }

    /// The reverse.
    pub(crate) fn in_text(&self, at: usize) -> usize {
        self.escapes.iter().fold(at, |at, &escape| if escape < at { at + ESCAPE_GROWTH } else { at })
    }

    /// Where a word is.
    pub(crate) fn offsets(&self, word: &str) -> &[usize] {
        let index = self.words.get_or_init(|| {
            let mut index: HashMap<String, Vec<usize>> = HashMap::new();
            preprocessed::words(&self.plain).for_each(|(at, word)| index.entry(word.to_owned()).or_default().push(at));
            index
        });
        index.get(word).map_or(&[], Vec::as_slice)
    }

    /// Where a word is in a directive, or in a branch of `#if` that is not compiled.
    pub(crate) fn uncompiled(&self, word: &str) -> impl Iterator<Item = usize> {
        preprocessed::words(&self.text).filter(move |&(at, own)| own == word && self.plain.as_bytes()[at] == b' ').map(|(at, _)| at)
    }

    pub(crate) fn is_header(&self) -> bool {
        ![".c", ".cc", ".cpp", ".cxx", ".C"].iter().any(|extension| self.path.ends_with(extension))
    }

    pub(crate) fn is_generated(&self) -> bool {
        let head = self.text.lines().take(NOTICE_LINES).collect::<String>().to_lowercase();
        head.contains("@generated") || (head.contains("generated") && (head.contains("do not edit") || head.contains("do not modify")))
    }

    pub(crate) fn line_start(&self, at: usize) -> usize {
        self.text.as_bytes()[..at].iter().rposition(|&byte| byte == b'\n').map_or(0, |end| end + 1)
    }

    /// The start of the next line.
    pub(crate) fn line_end(&self, at: usize) -> usize {
        self.text.as_bytes()[at..].iter().position(|&byte| byte == b'\n').map_or(self.text.len(), |end| at + end + 1)
    }

    /// The line around an offset, with its end.
    pub(crate) fn line(&self, at: usize) -> &str {
        &self.text[self.line_start(at)..self.line_end(at)]
    }

    pub(crate) fn indentation(&self, at: usize) -> &str {
        let line = &self.text[self.line_start(at)..];
        &line[..line.len() - line.trim_start_matches([' ', '\t']).len()]
    }

    /// Whether only blanks come before an offset in its line.
    pub(crate) fn starts_line(&self, at: usize) -> bool {
        self.plain[self.line_start(at)..at].trim().is_empty()
    }

    /// Whether only a comment comes after an offset in its line.
    pub(crate) fn ends_line(&self, at: usize) -> bool {
        let rest = self.plain[at..self.line_end(at)].trim();
        rest.is_empty() || rest.starts_with("//") || (rest.starts_with("/*") && rest.find("*/") == Some(rest.len() - 2))
    }

    /// One level of indentation: the commonest step after an opening brace.
    pub(crate) fn indent_unit(&self) -> &str {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for (at, _) in self.text.match_indices("{\n").chain(self.text.match_indices("{\r\n")) {
            if let Some(step) = self.indentation(self.line_end(at)).strip_prefix(self.indentation(at)).filter(|step| !step.is_empty()) {
                *counts.entry(step).or_default() += 1;
            }
        }
        counts.into_iter().max_by_key(|&(_, count)| count).map_or("    ", |(step, _)| step)
    }
}
