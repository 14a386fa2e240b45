//! How this node reaches the listeners of others: by TLS, and with a login of its own, if these listeners ask for it.

use std::sync::Arc;

use config::NodeConfig;
use net::client::{Connector, SaslLogin};
use net::gssapi::KerberosSettings;
use net::tls::ClientTls;
use oauth::{ProxySettings, SettingError, Settings, Tokens};
use security::jaas::JaasConfig;
use security::sasl::Mechanism;

use super::{SecurityError, sasl, tls};
use crate::Environment;

/// The way to a listener of other nodes.
#[derive(Clone, Debug)]
pub(crate) struct PeerLink {
    pub(crate) connector: Connector,
    pub(crate) login: Option<SaslLogin>,
    /// The name of the listener and the certificates of `connector`, if it has TLS.
    pub(super) tls: Option<(String, ClientTls)>,
}

impl PeerLink {
    /// The way to the listener of this name; the second name is that of the key with the mechanism of SASL.
    pub(super) fn new(
        config: &NodeConfig,
        environment: &Environment,
        listener: Option<(&str, &'static str)>,
    ) -> Result<Self, SecurityError> {
        let mut link = Self { connector: environment.connector.clone(), login: None, tls: None };
        let Some((listener, mechanism_key)) = listener else { return Ok(link) };
        let protocol = config.protocol(listener);
        if protocol.uses_tls() {
            let tls = tls::of_client(config, listener, environment)?;
            link.connector = link.connector.with_tls(tls.clone());
            link.tls = Some((listener.to_owned(), tls));
        }
        if protocol.uses_sasl() {
            link.login = Some(login(config, environment, listener, mechanism_key)?);
        }
        Ok(link)
    }
}

/// The user as whom this node authenticates.
fn login(
    config: &NodeConfig,
    environment: &Environment,
    listener: &str,
    mechanism_key: &'static str,
) -> Result<SaslLogin, SecurityError> {
    let name = config.properties.get(mechanism_key).map_or("GSSAPI", str::trim);
    let mechanism: Mechanism = name.parse().map_err(|error: security::sasl::UnsupportedMechanism| {
        SecurityError { key: mechanism_key.to_owned(), reason: error.to_string() }
    })?;
    let key = sasl::jaas_key(listener, mechanism);
    let jaas = sasl::jaas(config, listener, mechanism)?;
    if mechanism == Mechanism::Gssapi {
        let jaas = jaas.ok_or_else(|| sasl::missing(&key, mechanism, mechanism_key))?;
        let get = |key: &'static str| config.setting_of_listener(listener, key).map(str::to_owned);
        let (clock, blocking) = (environment.clock.clone(), environment.blocking);
        let settings = KerberosSettings { get: &get, jaas: &jaas, clock, blocking };
        return settings.login(environment.connector.clone()).map_err(|reason| SecurityError { key, reason });
    }
    let jaas = jaas.ok_or_else(|| SecurityError {
        key: key.clone(),
        reason: "this node needs a login module with which it reaches other nodes".to_owned(),
    })?;
    if mechanism == Mechanism::OauthBearer {
        return with_tokens(config, environment, listener, &jaas);
    }
    let (user, password) = jaas.credentials().ok_or_else(|| SecurityError {
        key,
        reason: "this node needs a username and a password with which it reaches other nodes".to_owned(),
    })?;
    let (user, password) = (user.to_owned(), password.clone());
    Ok(match mechanism {
        Mechanism::Scram(mechanism) if jaas.is_delegation_token() => SaslLogin::DelegationToken {
            mechanism,
            id: user,
            hmac: password,
            entropy: environment.entropy.clone(),
        },
        Mechanism::Scram(mechanism) => {
            SaslLogin::Scram { mechanism, user, password, entropy: environment.entropy.clone() }
        }
        Mechanism::Plain | Mechanism::OauthBearer | Mechanism::Gssapi => SaslLogin::Plain { user, password },
    })
}

/// The user whom a token names.
fn with_tokens(
    config: &NodeConfig,
    environment: &Environment,
    listener: &str,
    jaas: &JaasConfig,
) -> Result<SaslLogin, SecurityError> {
    let get = |key: &'static str| sasl::setting_of_tokens(config, listener, key);
    let settings = Settings { get: &get, jaas, proxy: &ProxySettings::of_process() };
    let Environment { clock, entropy, blocking, .. } = environment;
    let tokens = Tokens::new(&settings, clock.clone(), entropy.clone(), *blocking);
    let tokens =
        tokens.map_err(|SettingError { key, reason }| SecurityError { key: key.to_owned(), reason })?;
    let extensions = jaas.extensions().map_err(|error| SecurityError {
        key: sasl::jaas_key(listener, Mechanism::OauthBearer),
        reason: error.to_string(),
    })?;
    Ok(SaslLogin::OauthBearer { tokens: Arc::new(tokens), extensions })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The window, the jitter and the pause of a node's own login. No ticket is read, and no KDC is asked.
    fn renewal(settings: &[(&str, &str)]) -> (f64, f64, i64) {
        let jaas =
            "com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true serviceName=kafka;";
        let config = crate::node_test::config(
            &[settings, &[("listener.name.plaintext.gssapi.sasl.jaas.config", jaas)]].concat(),
        );
        let login = login(
            &config,
            &Environment::real().unwrap(),
            "PLAINTEXT",
            "sasl.mechanism.inter.broker.protocol",
        );
        let Ok(SaslLogin::Gssapi(initiator)) = login else { panic!("{login:?}") };
        let renewal = initiator.renewal();
        (renewal.window_factor, renewal.jitter, renewal.pause_min_ms)
    }

    #[test]
    fn tickets_are_renewed_as_the_settings_of_the_node_or_its_listener_say() {
        let settings = [
            ("sasl.kerberos.ticket.renew.window.factor", "0.5"),
            ("sasl.kerberos.ticket.renew.jitter", "0.25"),
            ("sasl.kerberos.min.time.before.relogin", "2000"),
            ("listener.name.plaintext.sasl.kerberos.ticket.renew.window.factor", "0.3f"),
        ];
        assert_eq!(renewal(&[]), (0.8, 0.05, 60_000));
        assert_eq!(renewal(&settings[..3]), (0.5, 0.25, 2000));
        assert_eq!(renewal(&settings), (0.3, 0.25, 2000));
    }
}
