//! The tests of a CMake build, as `ctest --show-only=json-v1` lists them.

use std::path::Path;

use explorer::expectations::{ENV_MUST_NOT_PRINT, ENV_MUST_PRINT, ENV_SKIPS_BY};
use serde::Deserialize;
use serde_json::Value;

use super::case::{Case, ask};
use crate::base::error::Failure;

#[derive(Deserialize)]
struct Listing {
    tests: Vec<Test>,
}

#[derive(Deserialize)]
struct Test {
    name: String,
    #[serde(default)]
    command: Vec<String>,
    #[serde(default)]
    properties: Vec<Property>,
}

#[derive(Deserialize)]
struct Property {
    name: String,
    value: Value,
}

pub(super) fn commands(folder: &Path, stop: fn() -> bool) -> Result<Vec<Case>, Failure> {
    let mut best = list(folder, &[], stop)?;
    let built = |cases: &[Case]| cases.iter().filter(|case| case.program.is_file()).count();
    // ctest itself reads this variable.
    for name in configurations(folder).iter().filter(|_| std::env::var_os("CMAKE_CONFIG_TYPE").is_none()) {
        let cases = list(folder, &["-C", name], stop)?;
        if best.is_empty() || built(&cases) > built(&best) {
            best = cases;
        }
    }
    Ok(best)
}

/// The configurations of a multi-configuration build. That with the most test programs built is explored.
fn configurations(folder: &Path) -> Vec<String> {
    let cache = folder.ancestors().find_map(|folder| std::fs::read_to_string(folder.join("CMakeCache.txt")).ok()).unwrap_or_default();
    let types = cache.lines().find_map(|line| Some(line.strip_prefix("CMAKE_CONFIGURATION_TYPES:")?.split_once('=')?.1));
    types.into_iter().flat_map(|types| types.split(';')).filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

fn list(folder: &Path, options: &[&str], stop: fn() -> bool) -> Result<Vec<Case>, Failure> {
    let listing: Listing =
        serde_json::from_str(&ask("ctest", &[&["--show-only=json-v1"], options].concat(), folder, stop)?).map_err(|error| {
            Failure::toolchain(format!("{}: ctest's list of tests is unreadable: {error}", folder.display()), "use CMake 3.14 or later")
        })?;
    Ok(listing.tests.into_iter().map(|test| case(folder, test)).collect())
}

fn case(folder: &Path, test: Test) -> Case {
    let mut case = Case::new(test.name, folder, test.command);
    for Property { name, value } in test.properties {
        let texts = || value.as_array().into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect::<Vec<_>>();
        let settings = value.as_array().into_iter().flatten().filter_map(|setting| setting.as_str()?.split_once('='));
        match (name.as_str(), value.as_bool()) {
            ("WORKING_DIRECTORY", _) => case.surroundings.folder = value.as_str().map(|own| folder.join(own)),
            ("ENVIRONMENT", _) => case.surroundings.variables.extend(settings.map(|(name, value)| (name.into(), value.into()))),
            ("ENVIRONMENT_MODIFICATION", _) => settings.for_each(|(name, change)| modify(&mut case, name, change)),
            ("SKIP_RETURN_CODE", _) => case.skip_status = Deserialize::deserialize(&value).unwrap_or(case.skip_status),
            ("RUN_SERIAL", Some(true)) | ("RESOURCE_LOCK", _) => case.is_serial = true,
            ("DISABLED", Some(true)) => case.excluded = Some("it is disabled"),
            ("WILL_FAIL", Some(true)) => case.excluded = Some("it is expected to fail"),
            ("PASS_REGULAR_EXPRESSION", _) if !texts().is_empty() => case.set(ENV_MUST_PRINT, any_of(&texts())),
            ("SKIP_REGULAR_EXPRESSION", _) if !texts().is_empty() => case.set(ENV_SKIPS_BY, any_of(&texts())),
            ("DEPENDS", _) => case.fixtures.after = texts(),
            ("FAIL_REGULAR_EXPRESSION", _) if !texts().is_empty() => case.set(ENV_MUST_NOT_PRINT, any_of(&texts())),
            ("TIMEOUT", _) => case.limit_time(value.as_f64().unwrap_or_default()),
            ("FIXTURES_REQUIRED", _) => case.fixtures.requires = texts(),
            ("FIXTURES_SETUP", _) => case.fixtures.sets_up = texts(),
            ("FIXTURES_CLEANUP", _) => case.fixtures.cleans_up = texts(),
            _ => {}
        }
    }
    case
}

/// One pattern of the `regex` crate for some of CMake's, in which a dot also matches a newline.
fn any_of(patterns: &[String]) -> String {
    format!("(?s){}", patterns.iter().map(|pattern| translated(pattern)).collect::<Vec<_>>().join("|"))
}

/// CMake has no counted repetition and no escapes for classes. A backslash makes the next byte literal, and is itself literal in a set.
fn translated(pattern: &str) -> String {
    let literal =
        |byte: u8| if byte.is_ascii_alphanumeric() || byte == b' ' { char::from(byte).to_string() } else { format!("\\x{byte:02x}") };
    let (mut bytes, mut text) = (pattern.bytes().peekable(), String::new());
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => text += &literal(bytes.next().unwrap_or(byte)),
            b'[' => {
                text += if bytes.next_if_eq(&b'^').is_some() { "[^" } else { "[" };
                text.extend(bytes.next().map(literal));
                while let Some(byte) = bytes.next_if(|&byte| byte != b']') {
                    text += &if byte == b'-' && bytes.peek() != Some(&b']') { "-".to_owned() } else { literal(byte) };
                }
                text.extend(bytes.next().map(char::from));
            }
            b'^' | b'$' | b'.' | b'*' | b'+' | b'?' | b'|' | b'(' | b')' => text.push(byte.into()),
            _ => text += &literal(byte),
        }
    }
    text
}

fn modify(case: &mut Case, name: &str, change: &str) {
    let old = case.variable(name).unwrap_or_default();
    let (old, (operation, value)) = (old.to_string_lossy(), change.split_once(':').unwrap_or((change, "")));
    let between = |separator| if old.is_empty() { "" } else { separator };
    let new = match operation {
        "set" => value.to_owned(),
        "string_append" => [&old, value].concat(),
        "string_prepend" => [value, &old].concat(),
        "path_list_append" => [&old, between(":"), value].concat(),
        "path_list_prepend" => [value, between(":"), &old].concat(),
        "cmake_list_append" => [&old, between(";"), value].concat(),
        "cmake_list_prepend" => [value, between(";"), &old].concat(),
        _ => {
            case.excluded = Some("its ENVIRONMENT_MODIFICATION unsets or resets a variable");
            return;
        }
    };
    case.set(name, new);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_keep_their_meaning() {
        assert_eq!(any_of(&["^(a|b)+ .*$".to_owned(), r"\d{2}".to_owned()]), r"(?s)^(a|b)+ .*$|d\x7b2\x7d");
        assert_eq!(translated(r"[^]a-z\-]\["), r"[^\x5da-z\x5c\x2d]\x5b");
    }
}
