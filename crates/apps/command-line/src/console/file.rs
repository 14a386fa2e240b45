//! The file of a console: its listener, TLS and single sign-on.

use std::path::Path;

use config::ConsoleListener;
use terminal::config_providers;
use terminal::failure::Failure;
use web_api::ServerTls;
use web_console::SignOn;

use crate::http::file::parse;

const HOST_NAMES: &str = "milena.host.names";

#[derive(Default)]
pub(super) struct ConsoleFile {
    /// The settings of a node and the command line override it.
    pub listener: Option<ConsoleListener>,
    /// Further names under which browsers reach the console.
    pub host_names: Vec<String>,
    pub tls: Option<ServerTls>,
    pub sign_on: Option<SignOn>,
}

impl ConsoleFile {
    /// # Errors
    /// If a key is unknown, because the console would be more open than its operator believes; or if a value cannot be used.
    pub(super) fn read(path: Option<&Path>) -> Result<Self, Failure> {
        let Some(path) = path else { return Ok(Self::default()) };
        let mut file = parse(path).map_err(|reason| Failure::usage("config-file", reason))?;
        let wrong = |reason: String| Failure::usage("config-value", reason).about(path.display());
        config_providers::resolve(&mut file, &std::env::vars_os().collect())
            .map_err(|error| wrong(error.to_string()))?;
        let is_known = |key: &str| {
            ["listener", HOST_NAMES].contains(&key)
                || key.starts_with("ssl.")
                || key.starts_with("config.providers")
                || SignOn::knows(key)
        };
        if let Some((key, _)) = file.iter().find(|(key, _)| !is_known(key)) {
            return Err(wrong(format!(
                "{key} is no key of the console, which has listener, {HOST_NAMES}, ssl.* and oidc.*"
            )));
        }
        let has_tls = file.iter().any(|(key, _)| key.starts_with("ssl."));
        let tls = has_tls
            .then(|| web_api::read_tls(&|key| file.get(key).map(str::to_owned)))
            .transpose()
            .map_err(wrong)?;
        let listener = file.get("listener").map(|text| ConsoleListener::parse(text.trim())).transpose();
        let listener = listener.map_err(|expected| wrong(format!("listener: expected {expected}")))?;
        let names = file.get(HOST_NAMES).unwrap_or_default().split(',').map(str::trim);
        let host_names = names.filter(|name| !name.is_empty()).map(str::to_owned).collect();
        Ok(Self { listener, host_names, tls, sign_on: SignOn::read(&file).map_err(wrong)? })
    }
}
