//! `--client-config`: the settings with which a client connects, complete with a password or a token.

use std::path::{Path, PathBuf};

use config::Properties;
use terminal::failure::Failure;
use terminal::properties_file;

use crate::arguments::ClusterArguments;
use crate::connect::Connection;

const PROTOCOL: &str = "security.protocol";

/// A file that is removed again, unless it is kept.
pub struct Written(Option<PathBuf>);

impl Written {
    /// The cluster has this login now.
    pub fn keep(mut self) {
        self.0 = None;
    }
}

impl Drop for Written {
    fn drop(&mut self) {
        if let Some(path) = &self.0 {
            let _ = std::fs::remove_file(path);
        }
    }
}

/// The settings without the login: the client connects to the same listener as this command, and trusts the same certificates.
pub fn of_listener(cluster: &ClusterArguments) -> Result<Properties, Failure> {
    let Connection { servers, settings: own } = Connection::of(cluster)?;
    let protocol = own.iter().find(|(key, _)| key == PROTOCOL).map_or("PLAINTEXT", |(_, value)| value.trim());
    if !protocol.to_ascii_uppercase().starts_with("SASL_") {
        let message = format!(
            "--client-config needs a listener with passwords, and {PROTOCOL} is {protocol}: connect to one with \
             SASL_SSL, with the settings of an administrator in --command-config"
        );
        return Err(Failure::usage("setting", message));
    }
    let mut properties = Properties::default();
    properties.set(PROTOCOL, protocol);
    properties.set("bootstrap.servers", servers.join(","));
    // The administrator's own certificate is not for others.
    let is_common = |key: &str| key.starts_with("ssl.") && !key.starts_with("ssl.key");
    for (key, value) in own.iter().filter(|(key, _)| is_common(key)) {
        properties.set(key, value);
    }
    Ok(properties)
}

/// Writes a new file that only its owner can read.
pub fn write(path: &Path, comment: &str, properties: &Properties) -> Result<Written, Failure> {
    properties_file::create(path, &properties_file::text(comment, properties))
        .map_err(|error| Failure::usage("password", format!("cannot write {}: {error}", path.display())))?;
    Ok(Written(Some(path.to_owned())))
}
