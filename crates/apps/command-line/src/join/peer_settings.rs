//! How a new broker reaches the others before it is one: by their listener for brokers, with the protocol and the login that its own
//! settings have for it.

use std::collections::BTreeMap;

use client::settings::{ClientKind, ConfigKey};
use config::{Properties, SecurityProtocol};

const NAME: &str = "inter.broker.listener.name";
const PROTOCOL: &str = "security.inter.broker.protocol";

/// The listener by which brokers reach each other, of settings by their keys.
pub(super) fn listener<'a>(setting: impl Fn(&str) -> Option<&'a str>) -> String {
    let set = |key| setting(key).map(str::trim).filter(|value| !value.is_empty());
    set(NAME).or_else(|| set(PROTOCOL)).unwrap_or("PLAINTEXT").to_ascii_uppercase()
}

/// The settings of a client of this listener.
pub(super) fn of_client(properties: &Properties) -> BTreeMap<String, String> {
    let listener = listener(|key| properties.get(key));
    let map = properties.get("listener.security.protocol.map").unwrap_or_default();
    let mapped = map.split(',').filter_map(|entry| entry.split_once(':'));
    let mapped = mapped.filter(|(name, _)| name.trim().eq_ignore_ascii_case(&listener));
    let protocol = mapped.map(|(_, protocol)| protocol.trim().to_ascii_uppercase()).next_back();
    let protocol = protocol.unwrap_or_else(|| listener.clone());
    let mut settings = BTreeMap::new();
    if SecurityProtocol::find(&protocol).is_none_or(|it| it == SecurityProtocol::Plaintext) {
        return settings;
    }
    let mechanism = properties.get("sasl.mechanism.inter.broker.protocol").map(str::trim);
    let of_listener = format!("listener.name.{}.", listener.to_ascii_lowercase());
    let of_mechanism = format!("{of_listener}{}.", mechanism.unwrap_or("GSSAPI").to_ascii_lowercase());
    // The more a key names, the more it counts.
    for prefix in ["", &of_listener, &of_mechanism] {
        for (key, value) in properties.iter() {
            let Some(key) = key.strip_prefix(prefix) else { continue };
            let is_of_client = || ConfigKey::by_name(ClientKind::Admin, key).is_some();
            if key == "sasl.jaas.config"
                || (key.starts_with("ssl.") || key.starts_with("sasl.kerberos.")) && is_of_client()
            {
                settings.insert(key.to_owned(), value.to_owned());
            }
        }
    }
    settings.insert("security.protocol".to_owned(), protocol);
    if let Some(mechanism) = mechanism.filter(|name| !name.is_empty()) {
        settings.insert("sasl.mechanism".to_owned(), mechanism.to_owned());
    }
    settings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn properties(entries: &[(&str, &str)]) -> Properties {
        let mut properties = Properties::default();
        entries.iter().for_each(|(key, value)| properties.set(*key, *value));
        properties
    }

    #[test]
    fn a_client_gets_what_the_listener_of_brokers_needs() {
        let properties = properties(&[
            (NAME, "inside"),
            ("listener.security.protocol.map", "OUTSIDE:SSL, INSIDE:sasl_ssl"),
            ("sasl.mechanism.inter.broker.protocol", "PLAIN"),
            ("sasl.enabled.mechanisms", "PLAIN"),
            ("sasl.jaas.config", "common"),
            ("listener.name.inside.plain.sasl.jaas.config", "own"),
            ("listener.name.outside.plain.sasl.jaas.config", "other"),
            ("ssl.truststore.location", "/common"),
            ("listener.name.inside.ssl.truststore.location", "/own"),
            ("ssl.client.auth", "required"),
        ]);
        let settings = of_client(&properties);
        let found: Vec<_> = settings.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        let expected = [
            ("sasl.jaas.config", "own"),
            ("sasl.mechanism", "PLAIN"),
            ("security.protocol", "SASL_SSL"),
            ("ssl.truststore.location", "/own"),
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn a_client_needs_no_settings_without_protection() {
        assert!(of_client(&properties(&[("ssl.truststore.location", "/x")])).is_empty());
        assert_eq!(listener(|_| None), "PLAINTEXT");
        assert_eq!(listener(|key| (key == PROTOCOL).then_some("SSL")), "SSL");
    }
}
