//! When a server that works with its own login asks its users for theirs: the setting `milena.logins`.

use super::{LoginLimits, Logins};
use crate::client_settings::has_sasl;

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
    pub const VALUES: &'static [&'static str] = &["beyond-loopback", "always", "never"];

    /// The logins at the cluster of the settings `client`, or `None` if everybody is let in. An open server warns in the log if other
    /// machines can reach it, or if its own login may have more rights than its users.
    ///
    /// # Errors
    /// The key that asks for logins, and why there can be none.
    pub fn logins(
        self,
        client: &[(String, String)],
        limits: LoginLimits,
    ) -> Result<Option<Logins>, (&'a str, String)> {
        let demanding_key = match self.when {
            Some("never") => None,
            Some("always") => self.exposing_key.or(Some(Self::KEY)),
            _ => self.exposing_key.or(self.securing_key),
        };
        let Some(key) = demanding_key else {
            if self.exposing_key.is_some() || has_sasl(client) {
                tracing::warn!(
                    help = "set milena.logins=always",
                    "the server asks for no login: everybody who can connect may do all that the server may"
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

const NEEDS_SASL: &str = "this value needs logins, which the brokers check: set security.protocol to SASL_SSL or SASL_PLAINTEXT, or \
                          use the server at 127.0.0.1. In a network that you trust, milena.logins=never lets everybody in";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_never_opens_a_server_that_others_can_reach() {
        let (exposed, secured) = (Some("listener"), Some("extensions"));
        for (when, exposing_key, securing_key, demanding_key) in [
            (None, None, None, None),
            (None, exposed, secured, exposed),
            (Some("beyond-loopback"), None, secured, secured),
            (Some("always"), None, None, Some(LoginDemand::KEY)),
            (Some("never"), exposed, secured, None),
        ] {
            let demand = LoginDemand { when, exposing_key, securing_key };
            let with = |protocol: &str| {
                let client = [("bootstrap.servers", "127.0.0.1:1"), ("security.protocol", protocol)];
                let client = client.map(|(key, value)| (key.to_owned(), value.to_owned()));
                demand.logins(&client, LoginLimits::default()).map(|it| it.is_some()).map_err(|(key, _)| key)
            };
            assert_eq!(with("sasl_plaintext"), Ok(demanding_key.is_some()), "{demand:?}");
            assert_eq!(with("PLAINTEXT"), demanding_key.map_or(Ok(false), Err), "{demand:?}");
        }
    }
}
