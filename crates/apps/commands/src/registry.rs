//! From a command line to a schema registry: its address, and the login that may go there.

use std::os::unix::fs::FileTypeExt;
use std::path::Path;

use clap::{Args, ValueHint};
use config::Properties;
use connection::librdkafka;
use record_formats::registry::failure;
use registry_client::{RegistryClient, Settings, Version};
use terminal::config_providers;
use terminal::failure::Failure;
use types::ColdCollect;

use crate::arguments::ClusterArguments;
use crate::connect;

const VARIABLE: &str = "MILENA_REGISTRY";
const DEFAULT_PORT: u16 = 8081;

/// How to reach a schema registry.
#[derive(Args, Clone, Debug)]
pub struct RegistryArguments {
    /// The schema registry; commas separate its nodes [default: MILENA_REGISTRY, else that of the context, else
    /// schema.registry.url of --command-config, else port 8081 at the bootstrap servers].
    #[arg(long, alias = "schema-registry", value_name = "URL", value_hint = ValueHint::Url, help_heading = "Cluster")]
    pub registry: Option<String>,
}

/// The registry of a command.
pub(crate) struct Registry {
    pub(crate) settings: Settings,
    /// False if the address is only the default.
    pub(crate) is_named: bool,
    /// Whether the login is that at the cluster.
    pub(crate) has_cluster_login: bool,
}

impl RegistryArguments {
    /// `typed` are the settings of `-X`.
    pub(crate) fn find(
        &self,
        cluster: &ClusterArguments,
        typed: &[(String, String)],
    ) -> Result<Registry, Failure> {
        let mut settings =
            connect::settings_file(cluster)?.as_deref().map(read).transpose()?.unwrap_or_default();
        let context = if cluster.bootstrap_server.is_empty() { connect::context(cluster)? } else { None };
        let of_shell = std::env::var(VARIABLE).ok().filter(|url| !url.is_empty());
        let url = |url: Option<String>| url.map(|url| (Settings::URL.to_owned(), url));
        settings.extend(url(context.and_then(|context| context.registry)));
        // Later settings win. The registry of a context on the command line also wins over that of the shell.
        if cluster.context.is_none() || settings.iter().all(|(key, _)| key != Settings::URL) {
            settings.extend(url(of_shell));
        }
        settings.extend(typed.iter().cloned().chain(url(self.registry.clone())));
        let settings = librdkafka::renamed(settings).map_err(|error| Failure::usage("setting", error))?;
        let mut found =
            Registry::of(&Vec::from_iter(connect::borrowed(&settings)), &connect::addresses(cluster)?)?;
        found.settings.answer_timeout = found.settings.answer_timeout.min(cluster.timeout);
        found.settings.connect_timeout = found.settings.connect_timeout.min(cluster.timeout / 2);
        Ok(found)
    }
}

impl Registry {
    fn of(given: &[(&str, &str)], servers: &[String]) -> Result<Self, Failure> {
        let value = |key| given.iter().rfind(|(known, _)| *known == key).map(|(_, value)| *value);
        let hosts = Vec::from_iter(servers.iter().filter_map(|server| Some(server.rsplit_once(':')?.0)));
        let default =
            Vec::from_iter(hosts.iter().map(|host| format!("http://{host}:{DEFAULT_PORT}"))).join(",");
        let named = value(Settings::URL);
        // A registry on a broker's machine probably has a certificate from the same authority. Any other probably has not.
        let shares_authority = named
            .is_some_and(|urls| hosts.iter().any(|host| urls.contains(&format!("https://{host}:"))))
            && !given.iter().any(|(key, _)| key.starts_with("schema.registry.ssl."));
        let trust = given.iter().filter(|(key, _)| shares_authority && key.starts_with("ssl.truststore."));
        let trust =
            Vec::from_iter(trust.map(|(key, value)| (format!("schema.registry.{key}"), (*value).to_owned())));
        let all = [(Settings::URL, default.as_str())]
            .into_iter()
            .chain(connect::borrowed(&trust))
            .chain(given.iter().copied());
        let mut settings = Settings::read(&Vec::from_iter(all)).map_err(failure)?;

        // The default address has no TLS, so only a loopback address is confidential there.
        if named.is_none() && !settings.is_confidential() {
            settings.login = None;
        }
        let has_sasl =
            value("security.protocol").is_some_and(|name| name.to_ascii_uppercase().contains("SASL"));
        let of_cluster =
            (has_sasl && settings.login.is_none()).then(|| settings.login_of_cluster(given).ok()).flatten();
        let has_cluster_login = of_cluster.is_some();
        settings.login = settings.login.or(of_cluster);
        Ok(Self { settings, is_named: named.is_some(), has_cluster_login })
    }

    pub(crate) fn client(&self) -> Result<RegistryClient, Failure> {
        RegistryClient::with_settings(self.settings.clone()).map_err(failure)
    }
}

/// Splits `SUBJECT[:VERSION]`. A subject may have colons itself, as in `:.lab:orders-value`.
pub(crate) fn subject_and_version(text: &str) -> (&str, Version) {
    let split = text.rsplit_once(':').and_then(|(subject, version)| Some((subject, version.parse().ok()?)));
    split.unwrap_or((text, Version::Latest))
}

/// All settings of a file, including those that Kafka's clients do not have.
fn read(path: &Path) -> Result<Vec<(String, String)>, Failure> {
    let unreadable = |error: &dyn std::fmt::Display| {
        Failure::usage("setting", format!("cannot read the settings in {}: {error}", path.display()))
    };
    if path.metadata().is_ok_and(|facts| facts.file_type().is_fifo()) {
        return Err(unreadable(
            &"they are read for the cluster and again for the schema registry, which a pipe does not allow",
        ));
    }
    let bytes = std::fs::read(path).map_err(|error| unreadable(&error))?;
    let mut properties = Properties::parse(&bytes).map_err(|error| unreadable(&error))?;
    config_providers::resolve(&mut properties, &std::env::vars_os().cold_collect())
        .map_err(|error| unreadable(&error))?;
    Ok(properties.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_goes_only_to_loopback_or_to_a_named_address() {
        let password = std::process::id();
        let jaas = format!(
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"a\" password=\"{password}\";"
        );
        let user_info = format!("b:{password}");
        // Only the settings are read: nothing connects.
        for (server, url, sends_cluster_login, sends_own_login) in [
            ("127.0.0.1:9092", None, true, true),
            ("[::1]:9092", None, true, true),
            ("kafka.invalid:9092", None, false, false),
            ("kafka.invalid:9092", Some("http://kafka.invalid:8081"), false, true),
            ("kafka.invalid:9092", Some("https://a.invalid,http://b.invalid"), false, true),
            ("kafka.invalid:9092", Some("https://a.invalid"), true, true),
        ] {
            let mut given = vec![("security.protocol", "SASL_SSL"), ("sasl.jaas.config", jaas.as_str())];
            given.extend(url.map(|url| (Settings::URL, url)));
            let found = Registry::of(&given, &[server.to_owned()]).unwrap();
            assert_eq!(found.settings.login.is_some(), sends_cluster_login, "{server} {url:?}");
            given.push(("basic.auth.user.info", &user_info));
            let found = Registry::of(&given, &[server.to_owned()]).unwrap();
            assert_eq!((found.settings.login.is_some(), found.has_cluster_login), (sends_own_login, false));
        }
    }
}
