//! Composes a correct library, its test and its clients from the files in `shapes/`.
//!
//! A shape is a C or C++ file: the interface, and then the parts `library`, `test` and `client`, each after a line `//--- PART`.
//! `ID` stands for the name of one instance. The test, `ID_test`, uses one thread. The client, `ID_client`, has no data race, and prints
//! what does not depend on the schedule. That holds for every `CHOICE` (0 to 31), `SIZE` (4 to 64) and `THREADS` (2 to 4).

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use crate::harden::correct::generate::choices;

const HEAD: &str = include_str!("head.h");
const THREADS: &str = include_str!("threads.h");

pub(super) struct Library {
    /// The names of its instances of shapes.
    pub(super) instances: Vec<String>,
    /// By file name: each part in C and in C++, and `host.c`.
    pub(super) sources: BTreeMap<String, String>,
}

fn shapes() -> Vec<PathBuf> {
    let folder = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/harden/correct/libraries/shapes")).expect("the shapes");
    let mut shapes = Vec::from_iter(folder.map(|entry| entry.expect("an entry").path()));
    shapes.sort();
    shapes
}

/// The library of a seed. The seeds 0 and 1, 2 and 3 and so on divide all shapes between them.
pub(super) fn library(seed: usize) -> Library {
    let (mut shapes, mut divide, mut below) = (shapes(), choices(!(seed / 2)), choices(seed));
    for last in 1..shapes.len() {
        shapes.swap(last, divide(last + 1));
    }
    let (mut instances, mut sources) = (Vec::new(), BTreeMap::from([("host.c".to_owned(), include_str!("host.c").to_owned())]));
    for language in ["c", "cpp"] {
        for (part, head) in [("library", ""), ("test", ""), ("client", THREADS)] {
            sources.insert(format!("{part}.{language}"), format!("{HEAD}{head}"));
        }
    }
    for shape in shapes.iter().skip(seed % 2).step_by(2) {
        let (name, language) = shape.file_name().and_then(|name| name.to_str()?.split_once('.')).expect("NAME.LANGUAGE");
        let values = format!("\n#define CHOICE {}\n#define SIZE {}\n#define THREADS {}\n", below(32), 4 + below(61), 2 + below(3));
        let text = fs::read_to_string(shape).expect("a shape").replace("ID", name);
        let mut parts = text.split("//--- ");
        let interface = parts.next().expect("an interface");
        for (part, code) in parts.map(|part| part.split_once('\n').expect("a name and code")) {
            let source = sources.get_mut(&format!("{part}.{language}")).expect("a known part");
            *source += &format!("{values}{interface}{code}#undef CHOICE\n#undef SIZE\n#undef THREADS\n");
        }
        instances.push(name.to_owned());
    }
    let calls: String = instances.iter().map(|name| format!("    void {name}_test(void);\n    {name}_test();\n")).collect();
    *sources.get_mut("test.c").expect("a test") += &format!("\nint main(void) {{\n{calls}}}\n");
    Library { instances, sources }
}
