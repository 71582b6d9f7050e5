//! Tests of `format`.

use super::*;
use Length::{Bytes, String as Text, StringUpTo, StringWithin};

fn check(format: &str, rw: Rw, expected: &[(u8, Rw, Length)]) {
    let found = arguments(format.as_bytes(), rw, 2);
    let found: Vec<_> = found.iter().filter_map(|argument| argument.memory.map(|(rw, length)| (argument.index, rw, length))).collect();
    assert_eq!(found, expected, "{format}");
}

#[test]
fn printing_reads_strings() {
    for (format, expected) in [
        ("", &[][..]),
        ("100 %% %d %p", &[]),
        ("%s %d %-10s", &[(0, Rw::Read, Text), (2, Rw::Read, Text)]),
        ("%ld: %m %s", &[(1, Rw::Read, Text)]),
        ("%*d %.*s", &[(3, Rw::Read, StringUpTo(4))]),
        ("%-*.*s", &[(2, Rw::Read, StringUpTo(3))]),
        ("%.3s %10.12s %.s", &[(0, Rw::Read, StringWithin(3)), (1, Rw::Read, StringWithin(12)), (2, Rw::Read, StringWithin(0))]),
        ("%*s %05d", &[(1, Rw::Read, Text)]),
        ("%hhn %zn", &[(0, Rw::Write, Bytes(1)), (1, Rw::Write, Bytes(8))]),
        ("%2$s %1$d", &[(1, Rw::Read, Text)]),
        ("%2$.*1$s", &[(1, Rw::Read, StringUpTo(2))]),
        ("%s %", &[]),
        ("%s\0%s", &[(0, Rw::Read, Text)]),
    ] {
        check(format, Rw::Read, expected);
    }
}

#[test]
fn scanning_writes_what_the_conversions_store() {
    let stores = |list: &[(u8, u32)]| list.iter().map(|&(index, bytes)| (index, Rw::Write, Bytes(bytes))).collect::<Vec<_>>();
    for (format, expected) in [
        ("%d,%hd %hhu %lx", stores(&[(0, 4), (1, 2), (2, 1), (3, 8)])),
        ("%*d %f %lf %Lf", stores(&[(0, 4), (1, 8), (2, 16)])),
        ("%9s %c %4c", stores(&[(0, 10), (1, 1), (2, 4)])),
        ("%[^]a] %3[]] %p%n", stores(&[(0, 1), (1, 4), (2, 8), (3, 4)])),
        ("%ms %d", stores(&[(0, 8), (1, 4)])),
    ] {
        check(format, Rw::Write, &expected);
    }
}

#[test]
fn a_conversion_that_libc_lacks_is_not_standard() {
    for (format, expected) in [("100%% W %-*.3ld %2$s %m", true), ("%d %W", false), ("%5lY", false), ("%[a]", false), ("%", false)] {
        assert_eq!(is_standard(format.as_bytes(), Rw::Read), expected, "{format}");
    }
}

#[test]
fn some_lengths_are_open() {
    for (format, printed, scanned) in [
        ("%s %d", true, false),
        ("%9s %d %3[a]", true, true),
        ("%ls", false, false),
        ("%S", false, false),
        ("%[a]", true, false),
        ("%ms", true, true),
    ] {
        assert_eq!((is_plain(format.as_bytes(), Rw::Read), is_plain(format.as_bytes(), Rw::Write)), (printed, scanned), "{format}");
    }
}

#[test]
fn each_argument_has_its_class() {
    let classes =
        |format: &str| arguments(format.as_bytes(), Rw::Read, 1).iter().map(|found| (found.index, found.class)).collect::<Vec<_>>();
    let expected = [(0, Class::Integer), (1, Class::Double), (2, Class::LongDouble), (3, Class::Integer), (4, Class::Double)];
    assert_eq!(classes("%d %f %Lg %*e"), expected);
    assert_eq!(classes("%2$f %1$d"), [(0, Class::Integer), (1, Class::Double)]);
    assert_eq!(arguments(b"%f", Rw::Write, 1)[0].class, Class::Integer);
}
