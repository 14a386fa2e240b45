//! The trust stores of the services. They are first used when the node runs, which is too late for an error.

use operations::registry::Registry;

use super::file::ServiceFile;

pub(super) const REGISTRY_URL: &str = "schema.registry.url";
const STORE: &str = "ssl.truststore.";
/// The beginning of the keys with which a client of a registry sets up TLS.
const REGISTRY_TLS: &str = "schema.registry.ssl.";

type Pair = (String, String);

/// The settings with which the HTTP API and the console trust the registry that has this file. They verify its certificate as the
/// other nodes of the registry do. They never get its key.
pub(super) fn in_registry(file: &ServiceFile) -> Vec<Pair> {
    if file.scheme() == "https" { store(&mut file.properties.iter()) } else { Vec::new() }
}

/// Adds the result of [`in_registry`] to the file of a service, unless that file names another registry or its own store for one.
pub(super) fn pass_on(trust: &[Pair], file: &mut ServiceFile) {
    let decides = |(key, _): (&str, &str)| {
        let tls = key.strip_prefix(REGISTRY_TLS).unwrap_or_default();
        key == REGISTRY_URL || tls.starts_with("truststore.") || tls.starts_with("ca.")
    };
    if !given(file).any(decides) {
        for (key, value) in trust {
            file.properties.set(key.as_str(), value.as_str());
        }
    }
}

/// Reads each store with which the service may verify a registry. Nothing connects.
///
/// # Errors
/// Names the setting that cannot be used.
pub(super) fn check(file: &ServiceFile) -> Result<(), String> {
    let for_registry = given(file).filter(|(key, _)| key.starts_with(REGISTRY_TLS));
    let for_registry = for_registry.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    let stores = [
        ("the trust store", store(&mut file.properties.iter())),
        ("the trust store for the brokers", store(&mut borrowed(&file.client))),
        ("the stores for the registry", for_registry),
    ];
    for (title, keys) in stores.iter().filter(|(_, keys)| !keys.is_empty()) {
        let settings = Vec::from_iter(borrowed(keys).chain([(REGISTRY_URL, "https://localhost")]));
        if let Err(failure) = Registry::of(&settings, &[]).and_then(|registry| registry.client()) {
            // The file may not have the keys under the names that they have here.
            let reason = failure.each()[0].1.replace(&format!("{REGISTRY_TLS}*: "), "");
            return Err(format!("{title}: {reason}"));
        }
    }
    Ok(())
}

/// The trust store among these settings, with the keys of a registry's client.
fn store(settings: &mut dyn Iterator<Item = (&str, &str)>) -> Vec<Pair> {
    let own = settings.filter(|(key, value)| key.starts_with(STORE) && !value.trim().is_empty());
    let store = Vec::from_iter(own.map(|(key, value)| (format!("schema.registry.{key}"), value.to_owned())));
    let has_content =
        store.iter().any(|(key, _)| key.ends_with(".location") || key.ends_with(".certificates"));
    if has_content { store } else { Vec::new() }
}

/// The settings that are not empty. Those for a registry may have the prefix `client.`.
fn given(file: &ServiceFile) -> impl Iterator<Item = (&str, &str)> {
    let given = file.properties.iter().filter(|(_, value)| !value.trim().is_empty());
    given.map(|(key, value)| (key.strip_prefix("client.").unwrap_or(key), value))
}

fn borrowed(settings: &[Pair]) -> impl Iterator<Item = (&str, &str)> {
    settings.iter().map(|(key, value)| (key.as_str(), value.as_str()))
}
