//! Tests of the bitcode reader.

use super::*;

/// A unit with blocks of these lengths in words.
fn unit(blocks: &[u8]) -> Vec<u8> {
    let mut bytes = MAGIC.to_vec();
    for words in blocks {
        bytes.extend([0x35, 0x14, 0, 0, *words, 0, 0, 0]);
        bytes.extend(std::iter::repeat_n(0x42, usize::from(*words) * 4));
    }
    bytes
}

#[test]
fn joined_units_are_told_apart() {
    let (one, two) = (unit(&[2, 1]), unit(&[3]));
    assert_eq!(units(&[]), Ok(vec![]));
    assert_eq!(units(&one), Ok(vec![&one[..]]));
    assert_eq!(units(&[one.clone(), two.clone()].concat()), Ok(vec![&one[..], &two[..]]));
    assert_eq!(units(&[one.clone(), vec![0; 4], two.clone()].concat()), Ok(vec![&one[..], &two[..]]));
}

#[test]
fn damaged_bitcode_is_refused() {
    let whole = unit(&[2, 1]);
    let inner = [MAGIC.len() + 4, MAGIC.len() + 8, whole.len() - 1];
    for length in inner {
        assert!(units(&whole[..length]).is_err(), "{length}");
    }
    assert!(units(b"BC").is_err());
    assert!(units(b"\x7fELF").is_err());
    assert!(units(&[unit(&[1]), b"rubbish".to_vec()].concat()).is_err());
}

#[test]
fn joined_commands_are_told_apart() {
    assert_eq!(commands(b"-cc1\0-O2\0a b\0-cc1\0-x\0\0"), [vec!["-O2".to_owned(), "a b".to_owned()], vec!["-x".to_owned()]]);
    assert!(commands(b"").is_empty());
}
