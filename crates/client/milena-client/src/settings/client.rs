//! The settings that all clients have, and those of the admin client.

use std::time::Duration;

use super::values::Values;
use super::{ClientKind, SettingError};
use crate::config::{ClientConfig, MetadataRecovery};
use client_security::ClientSecurity;
use net::client::Connector;

const SERVERS: &str = "bootstrap.servers";
const CONTROLLERS: &str = "bootstrap.controllers";

impl ClientConfig {
    /// Creates the configuration of an admin client from settings with Kafka's names.
    ///
    /// # Errors
    /// If a setting is unknown, missing, invalid or not supported; see [`SettingError`].
    pub fn from_settings<'a>(
        settings: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Self, SettingError> {
        let values = Values::new(ClientKind::Admin, settings)?;
        if values.number("retries", 0)? != i32::MAX {
            let reason = "calls are retried until default.api.timeout.ms is over";
            let value = values.text("retries").to_owned();
            return Err(SettingError::NotServed { key: "retries", value, reason });
        }
        Ok(Self { metadata_timeout: values.millis("default.api.timeout.ms")?, ..Self::of(&values)? })
    }

    /// The settings that all clients have.
    pub(super) fn of(values: &Values) -> Result<Self, SettingError> {
        let asks_controllers = values.list(CONTROLLERS).next().is_some();
        if asks_controllers && values.list(SERVERS).next().is_some() {
            return Err(values.invalid(CONTROLLERS, &"cannot be set together with bootstrap.servers"));
        }
        let key = if asks_controllers { CONTROLLERS } else { SERVERS };
        let bootstrap_servers: Vec<String> =
            values.list(key).map(|server| without_protocol(server).to_owned()).collect();
        if bootstrap_servers.is_empty() {
            return Err(SettingError::Missing { key });
        }
        let has_port = |server: &String| {
            server
                .rsplit_once(':')
                .is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok())
        };
        if let Some(server) = bootstrap_servers.iter().find(|server| !has_port(server)) {
            return Err(values.invalid(key, &format_args!("{server} is not HOST:PORT")));
        }
        let recoveries = [("none", MetadataRecovery::None), ("rebootstrap", MetadataRecovery::Rebootstrap)];
        let idle_max_ms: i64 = values.number("connections.max.idle.ms", i64::MIN)?;
        let security = ClientSecurity::new(Connector::Tcp, |key| values.text(key)).map_err(|error| {
            SettingError::Invalid {
                key: error.key,
                value: values.shown(error.key).to_owned(),
                reason: error.reason,
            }
        })?;
        Ok(Self {
            asks_controllers,
            security,
            connections_max_idle: u64::try_from(idle_max_ms).ok().map(Duration::from_millis),
            request_timeout: values.millis("request.timeout.ms")?,
            retry_backoff: values.millis("retry.backoff.ms")?,
            retry_backoff_max: values.millis("retry.backoff.max.ms")?,
            metadata_max_age: values.millis("metadata.max.age.ms")?,
            metadata_recovery: values.one_of("metadata.recovery.strategy", &recoveries)?,
            metadata_cluster_check: values.boolean("metadata.cluster.check.enable")?,
            connection_setup_timeout: values.millis("socket.connection.setup.timeout.ms")?,
            ..Self::new(bootstrap_servers, values.text("client.id"))
        })
    }
}

/// Removes the protocol from an address such as `PLAINTEXT://host:9092`. Kafka's clients accept this form, in
/// which brokers write their listeners, but take the protocol from `security.protocol`.
pub fn without_protocol(server: &str) -> &str {
    let is_name = |name: &str| name.chars().all(|it| it.is_ascii_alphanumeric() || "-%._".contains(it));
    match server.split_once("://") {
        Some((name, address)) if is_name(name) => address,
        _ => server,
    }
}
