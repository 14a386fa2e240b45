//! How a server inside a node connects to that node. It is a client like any other: it never has the node's certificate or password.

use config::NodeConfig;
use connection::logins::takes_password;
use node::ServedNode;
use terminal::failure::{Failure, with_help};

/// What a client needs of a listener's settings to trust its certificate.
const TRUST: [&str; 5] = [
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
    "ssl.truststore.certificates",
    "ssl.endpoint.identification.algorithm",
];

/// What the users of a server can log in with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Proof {
    Password,
    PasswordOrToken,
    /// Also a password, if the listener takes one.
    Token,
}

/// A listener of the node.
pub(crate) struct WayIn {
    pub listener: String,
    /// The settings of a client for the listener, without an address and without a login.
    pub client: Vec<(String, String)>,
}

impl WayIn {
    /// Chooses the listener for the server that `milena VERB` runs alone.
    ///
    /// # Errors
    /// If the node is no broker, or the users of the server could not log in.
    pub(crate) fn choose(
        config: &NodeConfig,
        verb: &str,
        title: &str,
        proof: Proof,
    ) -> Result<Self, Failure> {
        let listener = listener(config, title, proof).map_err(|reason| {
            let help =
                format!("run milena {verb} with the address of a broker, and with your own --command-config");
            Failure::usage("config-conflict", with_help("config-conflict", &reason, &help))
        })?;
        let protocol = config.protocol(listener);
        let trust = TRUST.into_iter().filter(|_| protocol.uses_tls());
        let trust = trust.filter_map(|key| Some((key, config.setting_of_listener(listener, key)?)));
        let client = trust.chain([("security.protocol", protocol.name())]);
        let client = client.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        Ok(Self { listener: listener.to_owned(), client })
    }

    /// The advertised host:port of the listener.
    pub(crate) fn address(&self, node: &ServedNode) -> String {
        let own = node.listeners().iter().find(|bound| bound.name == self.listener);
        own.map_or_else(|| node.bootstrap(), |bound| bound.address())
    }
}

/// The names under which clients know a node.
pub(crate) fn host_names(node: &ServedNode) -> Vec<String> {
    node.listeners().iter().map(|bound| bound.host.clone()).chain([io::host_name()]).collect()
}

/// The listener to which a server connects. If the cluster has users, they have to log in: a listener without logins may
/// be one that only nodes reach, with all rights. That for brokers comes first, because nodes can reach its addresses.
fn listener<'a>(config: &'a NodeConfig, title: &str, proof: Proof) -> Result<&'a str, String> {
    let mut names: Vec<&str> = config.client_listeners().map(|listener| listener.name.as_str()).collect();
    names.sort_by_key(|name| **name != config.inter_broker_listener_name);
    let certificates = |name: &str| {
        let protocol = config.protocol(name);
        // As in Kafka, only its own setting makes a listener with SASL ask for one.
        let setting = match protocol.uses_sasl() {
            true => config.own_setting_of_listener(name, "ssl.client.auth"),
            false => config.setting_of_listener(name, "ssl.client.auth"),
        };
        setting.filter(|setting| protocol.uses_tls() && *setting != "none")
    };
    let with_mechanism = |is_wanted: fn(&str) -> bool| {
        names.iter().copied().find(|name| {
            let mechanisms = config.setting_of_listener(name, "sasl.enabled.mechanisms").unwrap_or_default();
            config.protocol(name).uses_sasl()
                && certificates(name) != Some("required")
                && mechanisms.split(',').map(str::trim).any(is_wanted)
        })
    };
    let Some(first) = names.first().filter(|_| config.roles.broker) else {
        return Err(format!("a node that is only a controller has no {}", title.trim_start_matches("the ")));
    };
    if proof == Proof::Token {
        let reason = || {
            format!(
                "single sign-on at {title} needs a listener with OAUTHBEARER that requires no certificate"
            )
        };
        return with_mechanism(|it| it == "OAUTHBEARER").ok_or_else(reason);
    }
    if !names.iter().any(|name| config.protocol(name).uses_sasl() || certificates(name).is_some()) {
        return Ok(first);
    }
    let (with_tokens, mechanisms) = match proof == Proof::Password {
        true => (None, "SCRAM or PLAIN"),
        false => (with_mechanism(|it| it == "OAUTHBEARER"), "SCRAM, PLAIN or OAUTHBEARER"),
    };
    with_mechanism(takes_password).or(with_tokens).ok_or_else(|| {
        format!("{title} of a secured node needs a listener with {mechanisms} that requires no certificate")
    })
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
        listener(&config, "the console", Proof::Password).ok().map(str::to_owned)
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
