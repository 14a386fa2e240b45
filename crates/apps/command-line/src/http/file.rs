//! The properties file of a service, in the format of Confluent's servers.

use std::path::Path;

use client::settings::ClientKind;
use config::{ConsoleListener, Properties};
use connection::{broker_address, client_settings};
use terminal::config_providers;

use super::kind::Kind;
use super::sockets::loopback;

pub(super) const SERVERS: &str = "bootstrap.servers";

/// Parts of the keys with which Confluent's servers restrict access or protect data. A server that ignored such a key would be more
/// open than its operator believes.
const PROTECTING: [&str; 20] = [
    "acl.",
    "allowlist",
    "auth",
    "blocklist",
    "confluent.metadata.",
    "csrf.",
    "dos.filter.",
    "extension.class",
    "fips",
    "initializor",
    "listener.protocol",
    "metadata.encoder.",
    "milena.audit.",
    "proxy.protocol",
    "public.key",
    "response.http.headers",
    "sasl.",
    "security",
    "sni.",
    "ssl.",
];

/// The settings of a service.
pub(super) struct ServiceFile {
    pub properties: Properties,
    /// The brokers that the file names, if any.
    pub servers: Vec<String>,
    /// The other settings of Kafka's clients, without their prefix.
    pub client: Vec<(String, String)>,
}

impl ServiceFile {
    /// Reads the file, if there is one, then the variables of an image, and then `overrides` of the form KEY=VALUE. Warns of unknown keys.
    ///
    /// # Errors
    /// If the file cannot be read, or asks for a protection that the service does not have.
    pub(super) fn read(kind: &Kind, path: Option<&Path>, overrides: &[String]) -> Result<Self, String> {
        let mut properties = path.map(parse).transpose()?.unwrap_or_default();
        if let Some(variables) = terminal::service_variables() {
            for (key, value) in config::settings_of_variables(kind.variables, &mut variables.into_iter()) {
                // The service would join the cluster at the default address.
                if key.contains("bootstrap") && !key.ends_with(SERVERS) {
                    return Err(format!(
                        "a variable {}… sets {key}; did you mean {SERVERS}?",
                        kind.variables
                    ));
                }
                // As in Confluent's images, a service with its own brokers listens on every interface.
                if key.ends_with(SERVERS) && properties.get("listeners").is_none() {
                    properties.set("listeners", format!("http://:{}", kind.default_port));
                }
                properties.set(key, value);
            }
        }
        for text in overrides {
            let (key, value) = Properties::parse_assignment(text).map_err(|error| error.to_string())?;
            properties.set(key, value);
        }
        config_providers::resolve(&mut properties, &std::env::vars_os().collect())
            .map_err(|error| error.to_string())?;
        let mut client = Properties::default();
        let others = || properties.iter().filter(|(key, _)| !is_common(key) && !(kind.knows)(key));
        for prefix in kind.client_prefixes {
            for (key, value) in others().filter_map(|(key, value)| Some((client_key(key, prefix)?, value))) {
                client.set(key, value);
            }
        }
        for (key, value) in others() {
            if kind.client_prefixes.iter().all(|prefix| client_key(key, prefix).is_none()) {
                if protects(key, value.trim()) {
                    return Err(format!(
                        "{key} asks for a protection that is not supported; remove the key to start without it"
                    ));
                }
                tracing::warn!(key, service = kind.name, "unknown key, ignored");
            }
        }
        let servers = items(client.get(SERVERS)).map(broker_address::parse).collect::<Result<_, _>>()?;
        client.remove(SERVERS);
        Ok(Self { properties, servers, client: client_settings::of_kind(client, ClientKind::Admin)? })
    }

    /// The value of a key, unless it is empty.
    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.properties.get(key).map(str::trim).filter(|value| !value.is_empty())
    }

    /// `https` or `http`. Without `listeners`, a key store asks for TLS.
    pub(super) fn scheme(&self) -> &'static str {
        let has_tls = match self.get("listeners") {
            Some(listeners) => listeners.to_ascii_lowercase().starts_with("https:"),
            None => self.get("ssl.keystore.location").or(self.get("ssl.keystore.key")).is_some(),
        };
        if has_tls { "https" } else { "http" }
    }

    /// At least one listener.
    ///
    /// # Errors
    /// If a listener is no URL with a port, or the listeners differ in their scheme.
    pub(super) fn listeners(&self, default_port: u16) -> Result<Vec<ConsoleListener>, String> {
        let listener = |url: &str| {
            let parts =
                url.split_once("://").filter(|(scheme, _)| scheme.eq_ignore_ascii_case(self.scheme()));
            parts.and_then(|(_, address)| ConsoleListener::parse(address.trim_end_matches('/')).ok()).ok_or_else(|| {
                format!("listeners: expected either only http://HOST:PORT or only https://HOST:PORT, not {url:?}")
            })
        };
        let mut listeners = items(self.get("listeners")).map(listener).collect::<Result<Vec<_>, _>>()?;
        if listeners.is_empty() {
            let port = self.get("port").map_or(Ok(default_port), str::parse);
            listeners.push(loopback(port.map_err(|_| "port: expected a number from 0 to 65535")?));
        }
        Ok(listeners)
    }
}

pub(crate) fn parse(path: &Path) -> Result<Properties, String> {
    let unreadable = |error: &dyn std::fmt::Display| format!("cannot read {}: {error}", path.display());
    Properties::parse(&std::fs::read(path).map_err(|error| unreadable(&error))?)
        .map_err(|error| unreadable(&error))
}

fn items(list: Option<&str>) -> impl Iterator<Item = &str> {
    list.unwrap_or_default().split(',').map(str::trim).filter(|item| !item.is_empty())
}

/// `debug` adds Java's stack traces to responses, and is in the file that Confluent ships.
fn is_common(key: &str) -> bool {
    matches!(key, "listeners" | "port" | "host.name" | "debug")
        || web_api::Settings::knows(key)
        || audit::Settings::KEYS.contains(&key)
}

fn client_key<'a>(key: &'a str, prefix: &str) -> Option<&'a str> {
    key.strip_prefix(prefix).filter(|rest| !prefix.is_empty() || *rest == SERVERS)
}

fn protects(key: &str, value: &str) -> bool {
    match key {
        _ if value.is_empty() || value.eq_ignore_ascii_case("false") => false,
        // A web page of an allowed origin may use every method.
        "access.control.allow.methods" => !["POST", "PUT", "DELETE"].iter().all(|it| value.contains(it)),
        _ => PROTECTING.iter().any(|part| key.contains(part)),
    }
}
