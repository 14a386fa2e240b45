//! When a server that works with its own login asks its users for theirs: the setting `milena.logins`.

use super::verification::protocol;
use super::{LoginLimits, Logins};

/// What the settings of a server say about logins.
#[derive(Debug, Clone, Copy, Default)]
pub struct LoginDemand<'a> {
    /// The value of [`Self::KEY`].
    pub when: Option<&'a str>,
    /// The key of a listener that other machines can reach.
    pub exposing_key: Option<&'a str>,
    /// Another key that asks for logins.
    pub securing_key: Option<&'a str>,
}

impl<'a> LoginDemand<'a> {
    /// The name of the setting.
    pub const KEY: &'static str = "milena.logins";
    /// Its values. The first is the default.
    pub const VALUES: &'static [&'static str] = &["auto", "always", "never"];

    /// Whether a client with these settings authenticates to the brokers, with SASL or with a certificate.
    pub fn has_credentials(client: &[(String, String)]) -> bool {
        let is_certificate = |(key, value): &(String, String)| {
            ["ssl.keystore.location", "ssl.keystore.key"].contains(&key.as_str()) && !value.trim().is_empty()
        };
        protocol(client)
            .is_some_and(|it| it.uses_sasl() || it.uses_tls() && client.iter().any(is_certificate))
    }

    /// The logins at the cluster of the settings `client`, or `None` if everybody is let in. A server with credentials of its own
    /// authenticates its callers even on loopback, because they would act with its permissions.
    ///
    /// # Errors
    /// The key that asks for logins, and why there can be none.
    pub fn logins(
        self,
        client: &[(String, String)],
        limits: LoginLimits,
    ) -> Result<Option<Logins>, (&'a str, String)> {
        let lending_key = Self::has_credentials(client).then_some("security.protocol");
        let automatic_key = self.exposing_key.or(self.securing_key).or(lending_key);
        let demanding_key = match self.when {
            Some("never") => None,
            Some("always") => self.exposing_key.or(Some(Self::KEY)),
            _ => automatic_key,
        };
        let Some(key) = demanding_key else {
            if automatic_key.is_some() {
                tracing::warn!(
                    help = "remove milena.logins=never",
                    "the server requires no authentication: everybody who can connect may do all that the server may"
                );
            }
            return Ok(None);
        };
        let logins = Logins::from_settings(client, limits).map_err(|failure| (key, failure.to_string()))?;
        if logins.everybody().is_some() {
            return Err((key, NEEDS_SASL.to_owned()));
        }
        Ok(Some(logins))
    }
}

const NEEDS_SASL: &str = "this value needs authentication, which the brokers perform: set security.protocol to SASL_SSL or SASL_PLAINTEXT. Only a \
                          server on 127.0.0.1 without credentials of its own needs none. In a network that you trust, \
                          milena.logins=never lets everybody in";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_a_credential_only_over_tls() {
        let has_credentials = |protocol: &str, key: &str| {
            LoginDemand::has_credentials(&[
                ("security.protocol".into(), protocol.into()),
                (key.into(), "a.pem".into()),
            ])
        };
        assert!(
            has_credentials("ssl", "ssl.keystore.location") && has_credentials("SSL", "ssl.keystore.key")
        );
        assert!(!has_credentials("SSL", "ssl.truststore.location"));
        assert!(!has_credentials("PLAINTEXT", "ssl.keystore.location"));
    }

    #[test]
    fn only_never_opens_a_server_that_others_can_reach_or_that_has_credentials() {
        let (exposed, secured) = (Some("listener"), Some("extensions"));
        for (when, exposing_key, securing_key, demanding_key) in [
            (None, None, None, None),
            (None, exposed, secured, exposed),
            (Some("auto"), None, secured, secured),
            (Some("always"), None, None, Some(LoginDemand::KEY)),
            (Some("never"), exposed, secured, None),
        ] {
            let demand = LoginDemand { when, exposing_key, securing_key };
            let with = |protocol: &str| {
                let client = [("bootstrap.servers", "127.0.0.1:1"), ("security.protocol", protocol)];
                let client = client.map(|(key, value)| (key.to_owned(), value.to_owned()));
                demand.logins(&client, LoginLimits::default()).map(|it| it.is_some()).map_err(|(key, _)| key)
            };
            assert_eq!(with("sasl_plaintext"), Ok(when != Some("never")), "{demand:?}");
            assert_eq!(with("PLAINTEXT"), demanding_key.map_or(Ok(false), Err), "{demand:?}");
        }
    }
}
