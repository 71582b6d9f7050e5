//! What is known of a call before it runs: its folder, its arguments, the files that they name, and its standard input.

use std::path::{Path, PathBuf};
use std::{env, fs};

use crate::names::Names;
use crate::trace::{Use, state};

const STANDARD_INPUT: &str = "/proc/self/fd/0";
/// Programs with the gate are linked each time. At 3 MB each, they would fill the cache.
const GATE: &str = "/libatomfix_rt_gate.o";

pub(crate) struct Call {
    /// The folder of the cache.
    pub(crate) cache: PathBuf,
    /// The hash of all that is known, in hex.
    pub(crate) key: String,
    pub(crate) names: Names,
}

impl Call {
    /// `None` if it cannot be cached.
    pub(crate) fn of_this_process() -> Option<Self> {
        let cache = PathBuf::from(env::var_os("ATOMFIX_TEST_CACHE").filter(|folder| !folder.is_empty())?);
        let words: Vec<String> = env::args_os().skip(1).map(|word| word.into_string().ok()).collect::<Option<_>>()?;
        if words.iter().any(|word| word.ends_with(GATE)) {
            return None;
        }
        let folder = env::current_dir().ok()?.into_os_string().into_string().ok()?;
        let names = Names::of(&words, &folder)?;
        let mut hasher = blake3::Hasher::new();
        let mut add = |bytes: &[u8]| _ = hasher.update(&bytes.len().to_le_bytes()).update(bytes);
        for text in [env!("OWN_SOURCES"), &folder, &names.hide(&words.join("\0")), &state(Use::Code, &words[0], &names)?] {
            add(text.as_bytes());
        }
        // The trace has these too. Here they keep the runs under one key few. clang's `-remap-file` joins two paths by a semicolon.
        let named = words.windows(2).filter(|pair| pair[0] != "-o").flat_map(|pair| pair[1].split(';'));
        for path in named.filter(|path| Path::new(path).is_file()) {
            add(state(Use::Content, path, &names)?.as_bytes());
        }
        if Path::new(STANDARD_INPUT).is_file() {
            add(&fs::read(STANDARD_INPUT).ok()?);
        } else if fs::read_link(STANDARD_INPUT).ok()? != Path::new("/dev/null") {
            return None;
        }
        Some(Self { cache, key: hasher.finalize().to_hex().to_string(), names })
    }
}
