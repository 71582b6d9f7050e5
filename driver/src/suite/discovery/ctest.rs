//! The tests of a CMake build, as `ctest --show-only=json-v1` lists them. Fixtures are not set up.

use std::path::Path;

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
    let listing: Listing = serde_json::from_str(&ask("ctest", &["--show-only=json-v1"], folder, stop)?).map_err(|error| {
        Failure::toolchain(format!("{}: ctest's list of tests is unreadable: {error}", folder.display()), "use CMake 3.14 or later")
    })?;
    Ok(listing.tests.into_iter().map(|test| case(folder, test)).collect())
}

fn case(folder: &Path, test: Test) -> Case {
    let mut case = Case::new(test.name, folder, test.command);
    for Property { name, value } in test.properties {
        let settings = value.as_array().into_iter().flatten().filter_map(|setting| setting.as_str()?.split_once('='));
        match (name.as_str(), value.as_bool()) {
            ("WORKING_DIRECTORY", _) => case.surroundings.folder = value.as_str().map(|own| folder.join(own)),
            ("ENVIRONMENT", _) => case.surroundings.variables.extend(settings.map(|(name, value)| (name.into(), value.into()))),
            ("ENVIRONMENT_MODIFICATION", _) => settings.for_each(|(name, change)| modify(&mut case, name, change)),
            ("SKIP_RETURN_CODE", _) => case.skip_status = Deserialize::deserialize(&value).unwrap_or(case.skip_status),
            ("RUN_SERIAL", Some(true)) | ("RESOURCE_LOCK", _) => case.is_serial = true,
            ("DISABLED", Some(true)) => case.excluded = Some("it is disabled"),
            ("WILL_FAIL", Some(true)) => case.excluded = Some("it is expected to fail"),
            ("PASS_REGULAR_EXPRESSION", _) => case.excluded = Some("ctest judges it by its output, not by its exit status"),
            _ => {}
        }
    }
    case
}

fn modify(case: &mut Case, name: &str, change: &str) {
    let own = case.surroundings.variables.iter().rfind(|(known, _)| known == name).map(|(_, value)| value.clone());
    let old = own.or_else(|| std::env::var_os(name)).unwrap_or_default();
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
    case.surroundings.variables.push((name.into(), new.into()));
}
