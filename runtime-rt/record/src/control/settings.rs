//! The options of a recording process.

use core::ffi::{CStr, c_char};

use model::abi::{ENV_RECORD, RECORD_BESIDE};
use model::delays::Delays;
use model::prediction::trap::Trap;
use model::wanted::Wanted;

use crate::control::trap::Traps;
use crate::control::wanted::Orders;
use crate::sys::{self, Once};

/// Where recordings go and how: what the environment says, or a file beside the program.
#[derive(Debug)]
pub(crate) struct Settings {
    pub(crate) folder: [u8; PATH],
    pub(crate) folder_length: usize,
    pub(crate) seed: u64,
    pub(crate) delay: Delays,
    /// Whether each new thread runs before its creator goes on.
    pub(crate) serial: bool,
    /// Whether to record by operation.
    pub(crate) operations: bool,
    /// Whether the watch list beside the folder is to be watched.
    pub(crate) sets: bool,
    /// Whether the table of pauses beside the folder applies.
    pub(crate) pauses: bool,
    pub(crate) orders: Orders,
    pub(crate) traps: Traps,
}

pub(crate) const PATH: usize = 4096;

impl Settings {
    /// The path of a file beside the folder, as a C string. The suffix has fewer than 16 bytes.
    pub(crate) fn beside(&self, suffix: &str) -> [u8; PATH + 16] {
        let mut path = [0; PATH + 16];
        let name = self.folder[..self.folder_length].iter().copied().chain(suffix.bytes());
        path.iter_mut().zip(name).for_each(|(to, from)| *to = from);
        path
    }
}

/// Those of the process, as they were when it began: programs may change their environment, and fork.
pub(crate) static SETTINGS: Once<Settings> = Once::new();

pub(crate) fn settings() -> Option<&'static Settings> {
    if SETTINGS.get().is_none() {
        let place = sys::pages(size_of::<Settings>())?.cast::<Settings>();
        let settings = from_environment().or_else(from_beside)?;
        // SAFETY: fresh pages of that size.
        unsafe { place.write(settings) };
        // SAFETY: just written, never unmapped.
        SETTINGS.set_if_absent(unsafe { place.as_ref() });
    }
    SETTINGS.get()
}

/// The same in a file that waits beside the program's own while a test suite runs: some suites start programs with an empty environment.
fn from_beside() -> Option<Settings> {
    let mut path = [0_u8; PATH + 32];
    let (link, into) = (c"/proc/self/exe".as_ptr().expose_provenance(), path.as_mut_ptr().expose_provenance());
    // SAFETY: a C string, and a buffer of that length.
    let length = usize::try_from(unsafe { sys::call(libc::SYS_readlink, [link, into, PATH, 0, 0, 0]) }).ok()?;
    path[length..].iter_mut().zip(RECORD_BESIDE.bytes()).for_each(|(to, from)| *to = from);
    CStr::from_bytes_until_nul(&path).ok().and_then(sys::file).and_then(parse)
}

/// `folder:key=value:…`, from the environment.
fn from_environment() -> Option<Settings> {
    let mut name = [0_u8; 32];
    name.iter_mut().zip(ENV_RECORD.bytes()).for_each(|(to, from)| *to = from);
    // SAFETY: a C string.
    let value = unsafe { libc::getenv(name.as_ptr().cast::<c_char>()) };
    if value.is_null() {
        return None;
    }
    // SAFETY: `getenv` gives a C string.
    parse(unsafe { CStr::from_ptr(value) }.to_bytes())
}

fn parse(text: &[u8]) -> Option<Settings> {
    let mut settings = Settings {
        folder: [0; PATH],
        folder_length: 0,
        seed: 0,
        delay: Delays::Full,
        serial: false,
        operations: false,
        sets: false,
        pauses: false,
        orders: Orders::default(),
        traps: Traps::default(),
    };
    let mut rest = text;
    while let Some(colon) = rest.iter().rposition(|&byte| byte == b':') {
        let option = &rest[colon + 1..];
        let (name, value) = option.split_at(option.iter().position(|&byte| byte == b'=').map_or(0, |sign| sign + 1));
        match (name, core::str::from_utf8(value).ok().and_then(|digits| digits.parse().ok())) {
            (b"seed=", Some(seed)) => settings.seed = seed,
            (b"delay=", Some(delay)) => settings.delay = Delays::from_number(delay),
            (b"serial=", Some(serial)) => settings.serial = serial != 0,
            (b"operations=", Some(operations)) => settings.operations = operations != 0,
            (b"sets=", Some(sets)) => settings.sets = sets != 0,
            (b"pauses=", Some(pauses)) => settings.pauses = pauses != 0,
            (b"wanted=", _) if let Some(order) = Wanted::parse(value) => settings.orders.add(order),
            (b"trap=", _) if let Some(trap) = Trap::parse(value) => settings.traps.add(trap),
            _ => break,
        }
        rest = &rest[..colon];
    }
    settings.folder.get_mut(..rest.len())?.copy_from_slice(rest);
    settings.folder_length = rest.len();
    (!rest.is_empty()).then_some(settings)
}

#[cfg(test)]
mod tests {
    use std::format;
    use std::string::ToString;
    use std::vec::Vec;

    use model::ids::SiteKey;

    use super::*;

    #[test]
    fn settings_end_a_path_that_may_hold_colons() {
        type Parsed<'a> = Option<(&'a str, u64, bool)>;
        let cases: [(&str, Parsed<'_>); 9] = [
            ("/tmp/x", Some(("/tmp/x", 0, true))),
            ("/tmp/x:seed=5", Some(("/tmp/x", 5, true))),
            ("/tmp/x:seed=5:sets=1", Some(("/tmp/x", 5, true))),
            ("/tmp/x:seed=5:wanted=1-2:wanted=3-4", Some(("/tmp/x", 5, true))),
            ("/tmp/x:wanted=1:seed=5", Some(("/tmp/x:wanted=1", 5, true))),
            ("/tmp/a:b:seed=5:delay=0", Some(("/tmp/a:b", 5, false))),
            ("/tmp/a:seed=x", Some(("/tmp/a:seed=x", 0, true))),
            ("", None),
            (":seed=1", None),
        ];
        for (text, expected) in cases {
            let parsed = parse(text.as_bytes());
            let parsed = parsed.as_ref().map(|found| (&found.folder[..found.folder_length], found.seed, found.delay == Delays::Full));
            assert_eq!(parsed, expected.map(|(folder, seed, delay)| (folder.as_bytes(), seed, delay)), "{text}");
        }
    }

    #[test]
    fn settings_name_the_orders_to_bring_about_as_many_as_there_is_room_for() {
        let all: Vec<Wanted> = (0..10).map(|n| Wanted { between: SiteKey(u64::MAX - n), second: SiteKey(n) }).collect();
        let text = all.iter().fold("/tmp/x:seed=1".to_string(), |text, order| format!("{text}:wanted={order}"));
        let orders = parse(text.as_bytes()).expect("settings").orders;
        let known: Vec<bool> = all.iter().map(|order| orders.of(order.between).is_some() && orders.of(order.second).is_some()).collect();
        assert_eq!(known, [false, false, true, true, true, true, true, true, true, true], "from the end");
    }
}
