//! The console of `milena start --console`. It is a client like any other: it never has the node's certificate or password.

use std::net::TcpListener;
use std::sync::Arc;

use config::NodeConfig;
use node::ServedNode;
use terminal::failure::{Failure, with_help};
use types::ColdSort;
use web_console::{ClusterSettings, Settings, TrustedProxy};

use super::{OWN_FILE, TIMEOUT, listener};
use crate::settings::host_name;

/// What a client needs of a listener's settings to trust its certificate.
const TRUST: [&str; 5] = [
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
    "ssl.truststore.certificates",
    "ssl.endpoint.identification.algorithm",
];

/// A console that listens, and waits for its node.
pub(crate) struct NodeConsole {
    sockets: Vec<TcpListener>,
    /// The node's listener to which it connects.
    listener: String,
    trusted_proxies: Vec<TrustedProxy>,
}

impl NodeConsole {
    /// The console of a node that has not started yet; `None` unless `is_asked_for`, or the settings name its listener.
    ///
    /// # Errors
    /// If it could not log in at the node, cannot listen, or a trusted proxy is no address.
    pub(crate) fn prepare(config: &NodeConfig, is_asked_for: bool) -> Result<Option<Self>, Failure> {
        if !is_asked_for && config.console.listener.is_none() {
            return Ok(None);
        }
        let conflict = |reason| {
            let help = "run milena console with the address of a broker, and with your own --command-config";
            Failure::usage("config-conflict", with_help("config-conflict", &reason, help))
        };
        let listener = way_in(config).map_err(conflict)?.to_owned();
        let proxy = |text: &String| {
            TrustedProxy::parse(text).map_err(|expected| {
                Failure::usage(
                    "config-value",
                    format!("milena.console.trusted.proxies: expected {expected}, not {text:?}"),
                )
            })
        };
        let trusted_proxies = config.console.trusted_proxies.iter().map(proxy).collect::<Result<_, _>>()?;
        let sockets = listener::bind(config.console.listener.as_ref(), config.console.url.as_ref())?;
        Ok(Some(Self { sockets, listener, trusted_proxies }))
    }

    /// Serves it until the process ends, and returns its link.
    pub(crate) fn serve(self, config: &NodeConfig, node: &ServedNode) -> Result<String, Failure> {
        let own = node.listeners().iter().find(|bound| bound.name == self.listener);
        let (address, protocol) =
            (own.map_or_else(|| node.bootstrap(), |it| it.address()), config.protocol(&self.listener));
        let trust = TRUST.into_iter().filter(|_| protocol.uses_tls());
        let trust = trust.filter_map(|key| Some((key, config.setting_of_listener(&self.listener, key)?)));
        let client = [("bootstrap.servers", address.as_str()), ("security.protocol", protocol.name())];
        let own_file = (protocol.uses_tls() || protocol.uses_sasl()).then(|| OWN_FILE.to_owned());
        let cluster = ClusterSettings {
            client: client
                .into_iter()
                .chain(trust)
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .collect(),
            options: ["-b".to_owned(), address.clone()].into_iter().chain(own_file).collect(),
            name: address,
            timeout: TIMEOUT,
            node: Some((config.node_id.0, Arc::new(node.own_metrics()))),
        };
        let settings = Settings {
            clusters: vec![cluster],
            host_names: node
                .listeners()
                .iter()
                .map(|bound| bound.host.clone())
                .chain([host_name()])
                .collect(),
            url: config.console.url.clone(),
            trusted_proxies: self.trusted_proxies,
            is_read_only: config.console.is_read_only,
        };
        web_console::serve(self.sockets, settings)
    }
}

/// The listener to which the console connects. If the cluster has users, they have to log in: a listener without logins may
/// be one that only nodes reach, with all rights. That for brokers comes first, because nodes can reach its addresses.
fn way_in(config: &NodeConfig) -> Result<&str, &'static str> {
    let mut names: Vec<&str> = config.client_listeners().map(|listener| listener.name.as_str()).collect();
    names.cold_sort_by_key(|name| **name != config.inter_broker_listener_name);
    let certificates = |name: &str| {
        let protocol = config.protocol(name);
        // As in Kafka, only its own setting makes a listener with SASL ask for one.
        let setting = match protocol.uses_sasl() {
            true => config.own_setting_of_listener(name, "ssl.client.auth"),
            false => config.setting_of_listener(name, "ssl.client.auth"),
        };
        setting.filter(|setting| protocol.uses_tls() && *setting != "none")
    };
    let takes_passwords = |name: &str| {
        let mut mechanisms =
            config.setting_of_listener(name, "sasl.enabled.mechanisms").unwrap_or_default().split(',');
        config.protocol(name).uses_sasl()
            && mechanisms.any(|it| it.trim() == "PLAIN" || it.trim().starts_with("SCRAM-"))
    };
    match names.first() {
        Some(first) if config.roles.broker => {
            let has_users =
                names.iter().any(|name| config.protocol(name).uses_sasl() || certificates(name).is_some());
            let with_passwords =
                names.iter().find(|name| takes_passwords(name) && certificates(name) != Some("required"));
            let reason = "the console of a secured node needs a listener with SCRAM or PLAIN that requires no certificate";
            if has_users { with_passwords.copied().ok_or(reason) } else { Ok(first) }
        }
        _ => Err("a node that is only a controller has no console"),
    }
}

#[cfg(test)]
mod tests {
    use config::Properties;

    use super::*;

    fn way_in_with(protocols: &str, more: &str) -> Option<String> {
        let text = format!(
            "listeners=OUT://localhost:1,IN://localhost:2,CONTROLLER://localhost:3\ninter.broker.listener.name=IN\n\
             advertised.listeners=OUT://localhost:1,IN://localhost:2\n\
             listener.security.protocol.map=CONTROLLER:PLAINTEXT,{protocols}\n{more}"
        );
        let written = Properties::parse(text.as_bytes()).expect("settings");
        let mut properties = NodeConfig::embedded_defaults_beneath(&written);
        properties.overlay(written);
        let (config, _) = NodeConfig::from_properties(properties, "localhost").expect("a node");
        way_in(&config).ok().map(str::to_owned)
    }

    #[test]
    fn a_listener_for_nodes_is_no_way_around_the_logins_of_another() {
        assert_eq!(way_in_with("OUT:PLAINTEXT,IN:PLAINTEXT", "").as_deref(), Some("IN"));
        let with_sasl = |mechanisms| way_in_with("OUT:SASL_PLAINTEXT,IN:PLAINTEXT", mechanisms);
        assert_eq!(with_sasl("sasl.enabled.mechanisms=OAUTHBEARER, SCRAM-SHA-256").as_deref(), Some("OUT"));
        assert_eq!(with_sasl("sasl.enabled.mechanisms=OAUTHBEARER"), None);
        assert_eq!(way_in_with("OUT:SSL,IN:PLAINTEXT", "ssl.client.auth=requested"), None);
    }
}
