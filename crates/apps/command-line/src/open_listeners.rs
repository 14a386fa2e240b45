//! Tells at a start who can reach the node without a login.

use std::net::IpAddr;

use config::{NodeConfig, SecurityProtocol};

/// Logs a line for each listener on a public address that serves everybody: without logins, certificates of clients and ACLs; or with
/// tokens that everybody can write.
pub(crate) fn warn(config: &NodeConfig) {
    let has_acls = config.properties.get("authorizer.class.name").is_some_and(|it| !it.trim().is_empty());
    for listener in config.listeners.iter().filter(|listener| is_public(listener.host.as_deref())) {
        if !has_acls && serves_everybody(config, &listener.name) {
            tracing::warn!(
                listener = listener.name,
                "anyone who can reach this port can read and change all data: `milena security create HOST` writes \
                 settings that protect it, and `milena start --override listeners=PLAINTEXT://127.0.0.1:9092` serves \
                 only this machine"
            );
        }
        if believes_every_token(config, &listener.name) {
            tracing::warn!(
                listener = listener.name,
                "anyone who can reach this port can authenticate as any user, because tokens need no signature: \
                 `milena config explain sasl.oauthbearer.jwks.endpoint.url` shows the setting that requires one"
            );
        }
    }
}

/// Whether clients need neither a login nor a certificate of their own. TLS alone only encrypts.
fn serves_everybody(config: &NodeConfig, listener: &str) -> bool {
    match config.protocol(listener) {
        SecurityProtocol::Plaintext => true,
        SecurityProtocol::Ssl => config.setting_of_listener(listener, "ssl.client.auth") != Some("required"),
        SecurityProtocol::SaslPlaintext | SecurityProtocol::SaslSsl => false,
    }
}

/// Whether clients can log in with a token that nobody has signed, which is for tests.
fn believes_every_token(config: &NodeConfig, listener: &str) -> bool {
    let get = |key| config.setting_of_listener(listener, key).unwrap_or_default();
    let mut mechanisms = get("sasl.enabled.mechanisms").split(',');
    config.protocol(listener).uses_sasl()
        && mechanisms.any(|name| name.trim() == "OAUTHBEARER")
        && get("sasl.oauthbearer.jwks.endpoint.url").trim().is_empty()
}

/// Whether other networks may reach this address; `None` is every address of the machine.
fn is_public(host: Option<&str>) -> bool {
    match host.map(|host| (host, host.parse::<IpAddr>())) {
        None => true,
        Some((name, Err(_))) => name != "localhost",
        Some((_, Ok(IpAddr::V4(address)))) => {
            !(address.is_loopback() || address.is_private() || address.is_link_local())
        }
        Some((_, Ok(IpAddr::V6(address)))) => {
            !(address.is_loopback() || address.is_unique_local() || address.is_unicast_link_local())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The settings of a node whose listener for clients has this protocol.
    fn config(protocol: &str, more: &[(&str, &str)]) -> NodeConfig {
        let mut properties = NodeConfig::embedded_defaults();
        let protocols = format!("PLAINTEXT:{protocol},CONTROLLER:PLAINTEXT");
        properties.set("listener.security.protocol.map", protocols);
        more.iter().for_each(|(key, value)| properties.set(*key, *value));
        NodeConfig::from_properties(properties, "localhost").expect("the settings are valid").0
    }

    #[test]
    fn tls_without_certificates_of_clients_lets_everybody_in() {
        for (protocol, client_auth, expected) in [
            ("PLAINTEXT", "required", true),
            ("SSL", "none", true),
            ("SSL", "requested", true),
            ("SSL", "required", false),
            ("SASL_PLAINTEXT", "none", false),
            ("SASL_SSL", "none", false),
        ] {
            let config = config(protocol, &[("ssl.client.auth", client_auth)]);
            assert_eq!(serves_everybody(&config, "PLAINTEXT"), expected, "{protocol} {client_auth}");
        }
    }

    #[test]
    fn tokens_are_believed_unless_their_keys_are_known() {
        let enabled = ("sasl.enabled.mechanisms", "PLAIN, OAUTHBEARER");
        let keys =
            ("listener.name.plaintext.sasl.oauthbearer.jwks.endpoint.url", "https://id.example.org/keys");
        let believes = |protocol, more: &[_]| believes_every_token(&config(protocol, more), "PLAINTEXT");
        assert!(believes("SASL_SSL", &[enabled]));
        assert!(!believes("SASL_SSL", &[enabled, keys]));
        assert!(!believes("SASL_SSL", &[("sasl.enabled.mechanisms", "PLAIN")]));
        assert!(!believes("SSL", &[enabled]));
    }

    #[test]
    fn addresses_of_this_machine_and_of_private_networks_are_not_public() {
        for host in ["localhost", "127.0.0.1", "::1", "10.1.2.3", "192.168.0.1", "fd00::1", "fe80::1"] {
            assert!(!is_public(Some(host)), "{host}");
        }
        for host in [None, Some("0.0.0.0"), Some("::"), Some("8.8.8.8"), Some("kafka.example.com")] {
            assert!(is_public(host), "{host:?}");
        }
    }
}
