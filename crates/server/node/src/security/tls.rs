//! TLS from the `ssl.*` keys; `listener.name.<listener>.ssl.*` overrides them.

use std::sync::Arc;

use config::{GROUPS_CERTIFICATE_FIELD, NodeConfig, SecurityProtocol};
use net::tls::{ClientTls, PrincipalMapper, ServerTls, TlsError, TlsSettings};
use security::Identity;
use security::mapping::{GroupField, PrincipalMapping, distinguished_name};

use super::SecurityError;
use crate::Environment;

const MAPPING_RULES: &str = "ssl.principal.mapping.rules";

/// TLS of a listener.
pub(super) fn of_listener(
    config: &NodeConfig,
    listener: &str,
    environment: &Environment,
) -> Result<ServerTls, SecurityError> {
    let protocol = config.protocol(listener);
    let settings = settings(config, listener)?;
    for (key, value) in &settings.left_out {
        tracing::warn!(listener, key, value, "this is not supported by TLS here: what is supported is used");
    }
    let tls = ServerTls::new(settings, environment.clock.clone()).map_err(|error| told(listener, &error))?;
    match protocol {
        SecurityProtocol::Ssl => Ok(tls.with_principals(principals(config, listener)?)),
        // The user of SASL counts, whatever its certificate says.
        _ => Ok(tls),
    }
}

/// TLS of connections to a listener of this name on other nodes.
pub(super) fn of_client(
    config: &NodeConfig,
    listener: &str,
    environment: &Environment,
) -> Result<ClientTls, SecurityError> {
    let settings = settings(config, listener)?;
    ClientTls::new(settings, environment.clock.clone()).map_err(|error| told(listener, &error))
}

/// The settings that apply to a listener.
pub(super) fn settings(config: &NodeConfig, listener: &str) -> Result<TlsSettings, SecurityError> {
    const CLIENT_AUTH: &str = "ssl.client.auth";
    let get = |key: &str| match config.protocol(listener) {
        // As in Kafka: clients with SASL show a certificate only if the listener itself asks for it (KIP-684).
        SecurityProtocol::SaslSsl if key == CLIENT_AUTH => config.own_setting_of_listener(listener, key),
        _ => config.setting_of_listener(listener, key),
    };
    TlsSettings::read(|key| get(key).map(str::to_owned)).map_err(|error| told(listener, &error))
}

/// Who the owner of a certificate is.
fn principals(config: &NodeConfig, listener: &str) -> Result<PrincipalMapper, SecurityError> {
    let rules = config.setting_of_listener(listener, MAPPING_RULES).unwrap_or("DEFAULT");
    let mapping: PrincipalMapping = rules.parse().map_err(|error: security::mapping::MappingError| {
        SecurityError { key: MAPPING_RULES.to_owned(), reason: error.to_string() }
    })?;
    let field =
        config.setting_of_listener(listener, GROUPS_CERTIFICATE_FIELD).filter(|name| !name.is_empty());
    let field = field.map(GroupField::named).transpose();
    let field = field.map_err(|reason| SecurityError { key: GROUPS_CERTIFICATE_FIELD.to_owned(), reason })?;
    Ok(Arc::new(move |subject| {
        let name = distinguished_name(subject).map_err(|error| error.to_string())?;
        let mut identity = Identity::from(mapping.principal(&name).map_err(|error| error.to_string())?);
        identity.groups = field.map(|field| field.groups(subject)).transpose()?;
        Ok(identity)
    }))
}

fn told(listener: &str, error: &TlsError) -> SecurityError {
    SecurityError { key: format!("listener {listener}"), reason: error.to_string() }
}
