//! Every dependency has a license that allows shipping it under ours.

use serde_json::Value;
use spdx::{Expression, ParseMode};

use crate::check::sandbox::Sandbox;

const PERMISSIVE: [&str; 8] = ["Apache-2.0", "BSD-2-Clause", "BSD-3-Clause", "CC0-1.0", "ISC", "MIT", "Unicode-3.0", "Zlib"];

fn is_permissive(license: &str) -> bool {
    let parsed = Expression::parse_mode(license, ParseMode::LAX);
    parsed.is_ok_and(|all| all.evaluate(|one| one.license.id().is_some_and(|id| PERMISSIVE.contains(&id.name))))
}

#[test]
fn every_dependency_has_a_permissive_license() {
    assert_eq!(["MIT OR GPL-3.0", "MIT AND GPL-3.0", ""].map(is_permissive), [true, false, false]);
    let (cargo, folder) = (env!("CARGO"), env!("CARGO_MANIFEST_DIR"));
    let command = format!("cd '{folder}'; '{cargo}' metadata --locked --format-version 1 --filter-platform x86_64-unknown-linux-gnu");
    let metadata: Value = serde_json::from_str(&Sandbox::new().shell(&command).has(0, &["inkwell"]).out).unwrap();
    let others = metadata["packages"].as_array().unwrap().iter().filter(|one| !one["license"].as_str().is_some_and(is_permissive));
    let named = Vec::from_iter(others.map(|one| format!("{}: {}", one["name"], one["license"])));
    crate::tidy::check("a dependency needs a permissive license", &named);
}
