//! Rules for external crates: only permissive licences, only from crates.io, and no banned ones.
//!
//! It is a test and not cargo-deny because that takes longer to install than everything else takes to build.

use std::collections::BTreeMap;
use std::process::Command;

use serde_json::{Value, json};
use spdx::{Expression, ParseMode};

use crate::tree;

/// With these licences, the binary can be distributed under Apache-2.0.
const PERMISSIVE: &[&str] = &[
    "0BSD",
    "Apache-2.0",
    "Apache-2.0 WITH LLVM-exception",
    "BSD-2-Clause",
    "BSD-3-Clause",
    "BSL-1.0",
    "CC0-1.0",
    "CDLA-Permissive-2.0",
    "ISC",
    "MIT",
    "Unicode-3.0",
    "Zlib",
];

/// A banned crate, its allowed users, and the reason.
const BANNED: &[(&str, &[&str], &str)] = &[
    (
        "kafka-protocol",
        &[],
        "the codec is generated here; a body of 4 bytes aborts a process that uses this one",
    ),
    ("openssl", &[], "TLS will be rustls: one static binary without a C library of the machine"),
    (
        "rand",
        // No simulation runs these.
        &["apache-avro", "iceberg", "object_store", "postgres-protocol", "proptest", "shared-features"],
        "randomness comes through io::Entropy, so that a seed replays a run",
    ),
];

const CRATES_IO: &str = "registry+https://github.com/rust-lang/crates.io-index";

#[test]
fn only_permissive_crates_of_crates_io_come_in() {
    let asked = Command::new(env!("CARGO"))
        .args(["metadata", "--format-version=1", "--locked", "--filter-platform=x86_64-unknown-linux-gnu"])
        .arg("--all-features")
        .current_dir(tree::root())
        .output()
        .expect("cargo runs");
    assert!(asked.status.success(), "{}", String::from_utf8_lossy(&asked.stderr));
    let metadata: Value = serde_json::from_slice(&asked.stdout).expect("cargo answers in JSON");
    let packages = metadata["packages"].as_array().expect("packages");
    assert!(
        packages.iter().any(|package| package["name"] == "bytes"),
        "other people's crates are among them"
    );
    let mut found: Vec<String> = packages.iter().flat_map(objections).collect();
    found.extend(banned_edges(&metadata));
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn no_crate_takes_the_place_of_a_library() {
    let mut manifests = tree::files();
    manifests.retain(|path| {
        path.ends_with("Cargo.toml") && tree::text(path).is_some_and(|text| text.contains("\n[patch"))
    });
    assert!(manifests.is_empty(), "users of our libraries do not get the patches of {manifests:?}");
}

/// What is wrong with a package.
fn objections(package: &Value) -> Vec<String> {
    let name = package["name"].as_str().unwrap_or_default();
    if package["source"].is_null() {
        let used = package["dependencies"].as_array().into_iter().flatten();
        let any_version = used.filter(|used| used["path"].is_null() && used["req"] == "*");
        return any_version.map(|used| format!("{name} takes any version of {}", used["name"])).collect();
    }
    let mut found = Vec::new();
    if package["source"] != CRATES_IO {
        found.push(format!("{name} comes from {}", package["source"]));
    }
    let licence = package["license"].as_str().unwrap_or_default();
    if !is_permissive(licence) {
        found.push(format!("{name} has the licence {licence:?}"));
    }
    found
}

/// The users of a banned crate, as resolved by cargo.
fn banned_edges(metadata: &Value) -> Vec<String> {
    let packages = metadata["packages"].as_array().into_iter().flatten();
    let names: BTreeMap<&str, &str> =
        packages.filter_map(|package| Some((package["id"].as_str()?, package["name"].as_str()?))).collect();
    let name = |id: &Value| id.as_str().and_then(|id| names.get(id)).copied().unwrap_or_default();
    let mut found = Vec::new();
    for node in metadata["resolve"]["nodes"].as_array().into_iter().flatten() {
        let user = name(&node["id"]);
        for used in node["deps"].as_array().into_iter().flatten().map(|used| name(&used["pkg"])) {
            let banned = BANNED.iter().find(|(banned, users, _)| *banned == used && !users.contains(&user));
            found.extend(banned.map(|(_, _, reason)| format!("{user} uses {used}: {reason}")));
        }
    }
    found
}

fn is_permissive(licence: &str) -> bool {
    // Older manifests write MIT/Apache-2.0.
    let parsed = Expression::parse_mode(licence, ParseMode::LAX);
    parsed.is_ok_and(|terms| terms.evaluate(|term| PERMISSIVE.contains(&term.to_string().as_str())))
}

#[test]
fn a_licence_may_offer_a_choice() {
    for (licence, expected) in [
        ("MIT", true),
        ("MIT/Apache-2.0", true),
        ("GPL-3.0-only OR MIT", true),
        ("Apache-2.0 WITH LLVM-exception OR GPL-2.0-only", true),
        ("GPL-3.0-only AND MIT", false),
        ("AGPL-3.0-only", false),
        ("", false),
    ] {
        assert_eq!(is_permissive(licence), expected, "{licence:?}");
    }
}

#[test]
fn what_is_wrong_with_a_crate_is_told() {
    let package = |source: Value, licence: &str| {
        let used = json!([{ "name": "bytes", "req": "*", "path": null }]);
        json!({ "name": "some", "source": source, "license": licence, "dependencies": used })
    };
    assert_eq!(objections(&package(CRATES_IO.into(), "MIT")), [""; 0]);
    assert_eq!(
        objections(&package(CRATES_IO.into(), "AGPL-3.0-only")),
        [r#"some has the licence "AGPL-3.0-only""#]
    );
    assert_eq!(objections(&package("git+https://x".into(), "MIT")), [r#"some comes from "git+https://x""#]);
    assert_eq!(objections(&package(Value::Null, "Apache-2.0")), [r#"some takes any version of "bytes""#]);
    let named = |name: &str| json!({ "id": name, "name": name });
    let uses = |user: &str| json!({ "id": user, "deps": [{ "pkg": "rand" }] });
    let metadata = json!({
        "packages": [named("rand"), named("proptest"), named("log")],
        "resolve": { "nodes": [uses("proptest"), uses("log")] },
    });
    let found = banned_edges(&metadata);
    assert!(found.len() == 1 && found[0].starts_with("log uses rand: "), "{found:?}");
}
