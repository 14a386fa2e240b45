//! The file of `--command-config`: settings of Kafka's clients, as Kafka's commands take them.

use std::path::Path;

use client::settings::{ClientKind, ConfigKey, Support};
use config::Properties;
use terminal::config_providers;
use terminal::failure::Failure;

use crate::librdkafka;

const SERVERS: &str = "bootstrap.servers";

/// The settings for a client of this kind, without the servers. One file may serve all commands: keys that only other clients have are
/// left out.
pub fn read(path: Option<&Path>, kind: ClientKind) -> Result<Vec<(String, String)>, Failure> {
    // The id comes from the command.
    let is_ours = |key: &str| [SERVERS, "bootstrap.controllers", "client.id"].contains(&key);
    let mut settings = path.map(all).transpose()?.unwrap_or_default();
    settings.retain(|(key, value)| !is_ours(key) && is_for(kind, key, value));
    Ok(settings)
}

/// The brokers that a file names for the first connection.
pub fn servers(path: &Path) -> Result<Option<Vec<String>>, Failure> {
    let servers = all(path)?.into_iter().rfind(|(key, value)| key == SERVERS && !value.trim().is_empty());
    Ok(servers.map(|(_, servers)| servers.split(',').map(str::to_owned).collect()))
}

/// All settings of a file by the names of Kafka's clients.
fn all(path: &Path) -> Result<Vec<(String, String)>, Failure> {
    librdkafka::renamed(as_written(path)?).map_err(|error| unreadable(path, &error))
}

/// All settings of a file by the names that they have there, with the values of providers.
///
/// # Errors
/// If the file cannot be read, or a value cannot be fetched from its provider.
pub fn as_written(path: &Path) -> Result<Vec<(String, String)>, Failure> {
    let bytes = std::fs::read(path).map_err(|error| unreadable(path, &error))?;
    let properties = Properties::parse(&bytes).map_err(|error| unreadable(path, &error))?;
    resolved(properties).map_err(|error| unreadable(path, &error))
}

/// The failure for a file of settings that cannot be used.
pub fn unreadable(path: &Path, reason: &dyn std::fmt::Display) -> Failure {
    Failure::usage("setting", format!("cannot read the settings in {}: {reason}", path.display()))
}

/// The settings for a client of this kind, of all that a command has collected.
///
/// # Errors
/// If a value cannot be fetched from its provider, or a key of librdkafka has no counterpart.
pub fn of_kind(properties: Properties, kind: ClientKind) -> Result<Vec<(String, String)>, String> {
    let mut settings = librdkafka::renamed(resolved(properties)?)?;
    settings.retain(|(key, value)| is_for(kind, key, value));
    Ok(settings)
}

/// With the values of providers.
fn resolved(mut properties: Properties) -> Result<Vec<(String, String)>, String> {
    config_providers::resolve(&mut properties, &std::env::vars_os().collect())
        .map_err(|error| error.to_string())?;
    Ok(properties.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect())
}

/// Whether a client of this kind gets the setting. The file may be that of an application: what only its other clients, its
/// serializers or its plugins know is left out. What protects the connection or changes other values never is.
fn is_for(kind: ClientKind, key: &str, value: &str) -> bool {
    let protects = ["security.", "ssl.", "sasl.", "config."].iter().any(|prefix| key.starts_with(prefix));
    match ConfigKey::by_name(kind, key) {
        Some(known) if matches!(known.support, Support::Refused(_)) && !protects => {
            let is_served = known.supports(kind, value.trim());
            // Also for serializers: Kafka's commands silently write and read plain bytes in their place.
            if !is_served {
                tracing::warn!(key, value, "the setting is ignored: commands do not support it");
            }
            is_served
        }
        // A command has its own time limit.
        Some(_) if kind == ClientKind::Admin && key == "retries" => false,
        // Commands send without transactions, and must not take the id away from the application.
        Some(_) if key == "transactional.id" => false,
        Some(_) => true,
        None => {
            let others = [ClientKind::Producer, ClientKind::Consumer, ClientKind::Admin];
            if !others.iter().any(|other| ConfigKey::by_name(*other, key).is_some()) {
                warn_of_unknown(kind, key);
            }
            false
        }
    }
}

/// Applications have keys of their own, but a slip in a key of Kafka should be noticed.
fn warn_of_unknown(kind: ClientKind, key: &str) {
    match ConfigKey::nearest(kind, key) {
        Some(nearest) => tracing::warn!(
            key,
            "the setting is ignored: Kafka's clients do not have it; did you mean {nearest}?"
        ),
        None => tracing::debug!(key, "the setting is ignored: Kafka's clients do not have it"),
    }
}

/// Whether these settings of a client choose a listener with logins.
pub fn has_sasl(settings: &[(String, String)]) -> bool {
    let protocol = settings.iter().rfind(|(key, _)| key == "security.protocol");
    protocol.is_some_and(|(_, name)| name.to_ascii_uppercase().contains("SASL"))
}

/// The configuration of an admin client. Settings without brokers can be checked, too.
///
/// # Errors
/// Names the setting that cannot be used.
pub fn client_config(settings: &[(String, String)]) -> Result<client::ClientConfig, String> {
    let settings = settings.iter().map(|(key, value)| (key.as_str(), value.as_str()));
    let servers = ("bootstrap.servers", terminal::cluster_failure::DEFAULT_SERVER);
    client::ClientConfig::from_settings([servers].into_iter().chain(settings))
        .map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    fn file(directory: &Path, text: &str) -> PathBuf {
        let path = directory.join("client.properties");
        std::fs::write(&path, text).expect("written");
        path
    }

    #[test]
    fn the_servers_of_a_file_are_known_by_both_names() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let of = |text: &str| servers(&file(directory.path(), text)).expect("it can be read");
        let both = Some(vec!["a:1".to_owned(), "b:2".to_owned()]);
        assert_eq!(of("bootstrap.servers=a:1,b:2"), both);
        assert_eq!(of("metadata.broker.list=a:1,b:2"), both);
        assert_eq!(of("bootstrap.servers=\n"), None);
    }

    #[test]
    fn references_to_other_files_are_followed_as_in_kafka() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let secrets = directory.path().join("secrets");
        std::fs::write(&secrets, "password=tiger\n").expect("written");
        let text = format!(
            "config.providers=file\nconfig.providers.file.class=\
             org.apache.kafka.common.config.provider.FileConfigProvider\n\
             ssl.key.password=${{file:{}:password}}\ntransactional.id=app\n",
            secrets.display()
        );
        let settings =
            read(Some(&file(directory.path(), &text)), ClientKind::Producer).expect("it can be read");
        assert_eq!(settings, [("ssl.key.password".to_owned(), "tiger".to_owned())]);
    }

    #[test]
    fn one_file_serves_every_command() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = directory.path().join("client.properties");
        let text = "security.protocol=SSL\nlinger.ms=5\nbootstrap.servers=a:1\nsecurity.protokol=x\n\
                    schema.registry.url=https://registry\nretries=3\ninterceptor.classes=io.Monitor\n\
                    sasl.login.class=io.Login\n\
                    partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner\n\
                    value.serializer=io.Avro\n\
                    key.serializer=org.apache.kafka.common.serialization.StringSerializer\n";
        std::fs::write(&path, text).expect("written");
        let keys = |kind| {
            let settings = read(Some(&path), kind).expect("it can be read");
            settings.into_iter().map(|(key, _)| key).collect::<Vec<_>>()
        };
        // A class that logs in is refused later: without it, the login would be another one.
        assert_eq!(keys(ClientKind::Admin), ["sasl.login.class", "security.protocol"]);
        let of_producer = [
            "key.serializer",
            "linger.ms",
            "partitioner.class",
            "retries",
            "sasl.login.class",
            "security.protocol",
        ];
        assert_eq!(keys(ClientKind::Producer), of_producer);
        assert!(read(Some(&directory.path().join("none")), ClientKind::Admin).is_err());
    }
}
