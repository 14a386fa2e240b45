//! The bill of materials of a release, in CycloneDX 1.5: the libraries that are linked into each program.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::Release;
use super::archive::sha256;
use super::calendar::rfc3339;
use crate::licenses;
use crate::program::Program;

/// # Errors
/// When cargo does not know the dependencies.
pub fn of(release: &Release) -> anyhow::Result<Vec<u8>> {
    let (mut components, mut dependencies) = (BTreeMap::new(), Vec::new());
    let worker = release.worker.as_ref().map(|worker| (Program::Worker, &worker.program));
    for (program, bytes) in [(Program::Milena, &release.binary)].into_iter().chain(worker) {
        let libraries =
            BTreeMap::from_iter(licenses::linked(program, &[licenses::LINUX])?.iter().map(library));
        dependencies.push(json!({ "ref": program.name(), "dependsOn": Vec::from_iter(libraries.keys()) }));
        components.extend(libraries);
        let hashes = [json!({ "alg": "SHA-256", "content": sha256(bytes) })];
        let name = program.name();
        components.insert(name.to_owned(), json!({ "type": "application", "bom-ref": name, "name": name, "version": release.version, "hashes": hashes }));
    }
    Ok(serde_json::to_vec_pretty(&json!({
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": { "timestamp": rfc3339(release.epoch), "component": { "type": "application", "name": "Milena", "version": release.version } },
        "components": Vec::from_iter(components.values()),
        "dependencies": dependencies,
    }))?)
}

/// The package URL of a crate, and its component.
fn library(package: &Value) -> (String, Value) {
    let text = |name: &str| package[name].as_str().unwrap_or_default();
    let url = format!("pkg:cargo/{}@{}", text("name"), text("version").replace('+', "%2B"));
    let mut component = json!({ "type": "library", "bom-ref": url, "purl": url, "name": text("name"), "version": text("version") });
    if !text("license").is_empty() {
        // Old crates separate their licences by slashes.
        component["licenses"] =
            json!([{ "expression": text("license").replace(" / ", "/").replace('/', " OR ") }]);
    }
    (url, component)
}
