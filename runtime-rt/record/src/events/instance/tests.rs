//! Tests of `instance`.

use std::string::String;
use std::vec::Vec;

use super::*;

/// Plays accesses such as `1rx` (thread 1 reads x), and says what became of the pairs they complete: `r`ead, `w`rite, `u`pdate,
/// `s`ilent store, `c`ompare-and-swap that fails.
fn play(text: &str) -> String {
    let instances = Instances::new().expect("memory");
    let key = InstanceKey { set: 3, object: None };
    let mut pairs = Vec::new();
    for (n, word) in text.split(' ').enumerate() {
        let [thread, kind, member] = word.as_bytes() else { panic!("not an access: {word}") };
        let rw = match kind {
            b'r' => Rw::Read,
            b'w' | b's' => Rw::Write,
            _ => Rw::Update,
        };
        let effect = if matches!(kind, b's' | b'c') { Effect::Silent } else { Effect::Changed };
        let access = Access { site: SiteIndex(0), at: Serial::new(n as u64 + 1) };
        // A capital letter is a variable that the site does not tell.
        let (name, address) = (member.to_ascii_lowercase(), Address(usize::from(member.to_ascii_lowercase())));
        let now = MemberAccess { thread: ThreadNumber(u16::from(*thread)), member: (name == *member).then_some(name), address, rw, access };
        let bucket = instances.hold(key);
        let completed = instances.access(bucket, key, now, effect, |_, _| true);
        instances.give_up(bucket);
        pairs.extend(completed.map(|pair| std::format!("{word} {}", pair.atomicity)));
    }
    pairs.join(", ")
}

#[test]
fn a_pair_is_weakened_only_by_what_no_order_of_the_threads_explains() {
    for (accesses, expected) in [
        ("1rx 1ry", "1ry EXCLUSIVE"),
        ("1rx 1rx", ""),
        // The writer comes behind the reader on both variables.
        ("1rx 2wx 1ry 2wy", "1ry EXCLUSIVE, 2wy EXCLUSIVE"),
        ("2wx 1rx 2wy 1ry", "2wy EXCLUSIVE, 1ry EXCLUSIVE"),
        // The reader sees the old x and the new y.
        ("1rx 2wx 2wy 1ry", "2wy EXCLUSIVE, 1ry NONE"),
        ("2wy 1rx 2wx 1ry", "2wx EXCLUSIVE, 1ry NONE"),
        // Only reads get between the writes.
        ("2wx 1rx 1ry 2wy", "1ry EXCLUSIVE, 2wy READ"),
        // The other thread touches one variable alone.
        ("1rx 2wy 1ry", "1ry EXCLUSIVE"),
        ("1rx 2rx 2ry 1ry", "2ry EXCLUSIVE, 1ry EXCLUSIVE"),
        ("1rX 1rY", "1rY EXCLUSIVE"),
        ("1rX 1rX 1rx", ""),
        ("1rX 2wx 2wy 1rY", "2wy EXCLUSIVE, 1rY NONE"),
        ("1ux 2ux 2uy 1uy", "2uy EXCLUSIVE, 1uy NONE"),
        // Two that write the same: in whichever order they come.
        ("1wx 2sx 2wy 1sy", "2wy EXCLUSIVE, 1sy EXCLUSIVE"),
        ("1wx 2sx 2wy 3rx 3ry 1sy", "2wy EXCLUSIVE, 3ry EXCLUSIVE, 1sy EXCLUSIVE"),
        ("1wx 2sx 3rx 3ry 2wy 1sy", "3ry EXCLUSIVE, 2wy EXCLUSIVE, 1sy EXCLUSIVE"),
        ("1wx 3rx 3ry 1wy", "3ry EXCLUSIVE, 1wy READ"),
        // What is changed behind a silent store could not have been changed before it.
        ("1sx 2wx 2wy 1wy", "2wy EXCLUSIVE, 1wy NONE"),
        ("1rx 2cx 2cy 1wy", "2cy EXCLUSIVE, 1wy EXCLUSIVE"),
        ("1cx 2wx 2wy 1ry", "2wy EXCLUSIVE, 1ry NONE"),
        // What goes on after another variable; not what goes before it.
        ("1wx 1ry 1wy", "1ry EXCLUSIVE, 1wy EXCLUSIVE"),
        ("1rx 1wx 1ry 1ry", "1ry EXCLUSIVE, 1ry EXCLUSIVE"),
        ("1wx 1ry 2wy 1wy", "1ry EXCLUSIVE, 1wy NONE"),
        ("1wx 1wy 2ry 1wy", "1wy EXCLUSIVE, 1wy READ"),
        // Whoever reads y before it is written may have read x before that, too.
        ("1wx 1ry 2ry 1wy", "1ry EXCLUSIVE, 1wy EXCLUSIVE"),
        ("2rx 1wx 1ry 2ry 1wy", "1ry EXCLUSIVE, 2ry EXCLUSIVE, 1wy EXCLUSIVE"),
        ("1wx 2rx 1ry 2ry 1wy", "1ry EXCLUSIVE, 2ry EXCLUSIVE, 1wy READ"),
        // Between two updates of both: no part of the second.
        ("1wx 1wy 2rx 2ry 1rx 1wx", "1wy EXCLUSIVE, 2ry EXCLUSIVE, 1rx EXCLUSIVE, 1wx EXCLUSIVE"),
    ] {
        assert_eq!(play(accesses), expected, "{accesses}");
    }
}

#[test]
fn a_block_that_is_freed_takes_its_instances_along() {
    let instances = Instances::new().expect("memory");
    let object = |at| InstanceKey { set: 0, object: Some(Address(at)) };
    let access = |member, serial| MemberAccess {
        thread: ThreadNumber(1),
        member: Some(member),
        address: Address(0x4010),
        rw: Rw::Read,
        access: Access { site: SiteIndex(0), at: Serial::new(serial) },
    };
    for (freed, expected) in [(0x5000_u64, true), (0x4010, false), (0x3ff0, false)] {
        let event = |member, serial| {
            let bucket = instances.hold(object(0x4010));
            let pair = instances.access(bucket, object(0x4010), access(member, serial), Effect::Changed, |_, _| true);
            instances.give_up(bucket);
            pair
        };
        event(0, 1);
        instances.forget(Address(usize::try_from(freed).expect("small")), 0x30);
        let pair = event(1, 2);
        assert_eq!(pair.is_some(), expected, "{freed:x}");
        instances.after_fork();
    }
}
