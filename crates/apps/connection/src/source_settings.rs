//! The settings with which a link reaches its source, from a file for Kafka's clients.

use std::path::Path;

use client::settings::ClientKind;
use terminal::failure::Failure;

use crate::client_settings;

/// The addresses and the settings for security in a file. Its stores are read here, because the brokers do not have these files.
///
/// # Errors
/// If the file, or a store that it names, cannot be read.
pub fn read(path: &Path) -> Result<Vec<(String, String)>, Failure> {
    let mut settings = client_settings::read(Some(path), ClientKind::Admin)?;
    settings
        .retain(|(key, _)| key == "security.protocol" || key.starts_with("ssl.") || key.starts_with("sasl."));
    net::tls::inline_stores(&mut settings).map_err(|error| client_settings::unreadable(path, &error))?;
    settings.extend(
        client_settings::servers(path)?.map(|servers| ("bootstrap.servers".to_owned(), servers.join(","))),
    );
    settings.extend(of_registry(path)?);
    if settings.is_empty() {
        let reason =
            "it has neither bootstrap.servers nor a key for security; remove prefixes such as consumer.";
        return Err(client_settings::unreadable(path, &reason));
    }
    Ok(settings)
}

/// The URL, the login and the certificates for a schema registry, all with the prefix.
fn of_registry(path: &Path) -> Result<Vec<(String, String)>, Failure> {
    const PREFIX: &str = "schema.registry.";
    let unprefixed = |(key, value): (String, String)| match key.strip_prefix(PREFIX) {
        Some(key) => Some((key.to_owned(), value)),
        None => (key.starts_with("basic.auth.") || key.starts_with("bearer.auth.")).then_some((key, value)),
    };
    let mut settings = Vec::from_iter(client_settings::as_written(path)?.into_iter().filter_map(unprefixed));
    net::tls::inline_stores(&mut settings).map_err(|error| client_settings::unreadable(path, &error))?;
    Ok(settings.into_iter().map(|(key, value)| (format!("{PREFIX}{key}"), value)).collect())
}
