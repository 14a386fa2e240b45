//! Which schema registry the server asks, and with whose login.
//!
//! *Invariant:* the password of a user goes only to the registry of the same node, or where the file explicitly sends it.

use registry_client::{RegistryClient, Settings};

const URL: &str = Settings::URL;

/// The way to a schema registry.
#[derive(Clone)]
pub(crate) struct Registry {
    /// With the login of the file, or with none.
    pub(crate) client: RegistryClient,
    /// Whether a user who has logged in asks with that login instead.
    pub(crate) gets_logins: bool,
}

/// The keys for the client of the schema registry.
#[derive(Clone)]
pub(crate) struct RegistryKeys {
    keys: Vec<(String, String)>,
    /// The default trust store for the registry of the same node.
    trust: Vec<(String, String)>,
    /// The registry that the file names.
    named: Option<Registry>,
}

impl RegistryKeys {
    /// Checks all that the file can get wrong, so that a node does not fail after it has started.
    pub(super) fn read(file: &[(&str, &str)]) -> Result<Self, String> {
        let says = |key, word| file.iter().any(|it| it.0 == key && it.1.trim().eq_ignore_ascii_case(word));
        let mut keys = renamed(file, &|key| registry_key(key).map(str::to_owned));
        let mut inherits = false;
        if says("authentication.method", "none") {
            // There are no users, so the login to inherit is that of the server.
            keys.extend(renamed(file, &|key| Some(format!("sasl.{}", key.strip_prefix("client.sasl.")?))));
        } else {
            inherits = keys.extract_if(.., |(key, value)| asks_to_inherit(key, value)).count() > 0;
        }
        let stores = ["ssl.truststore.", "client.ssl.truststore."].map(|prefix| {
            renamed(file, &|key| {
                Some(format!("schema.registry.ssl.truststore.{}", key.strip_prefix(prefix)?))
            })
        });
        let has_own_trust =
            keys.iter().any(|(key, _)| key.contains(".ssl.truststore.") || key.contains(".ssl.ca."));
        let trust = stores.into_iter().find(|store| !has_own_trust && !store.is_empty()).unwrap_or_default();

        // The URL of the own node is not known yet. Nothing connects to its substitute.
        let settings = settings("http://localhost", &keys)?;
        if inherits && settings.login.is_some() {
            return Err(format!("{URL}: choose either SASL_INHERIT or credentials for the registry"));
        }
        if inherits && !settings.is_confidential() && !says("milena.cleartext.logins", "true") {
            return Err(format!(
                "{URL}: with SASL_INHERIT, each user's credentials go to the registry; use https://, or set milena.cleartext.logins"
            ));
        }
        let is_named = keys.iter().any(|(key, _)| key == URL);
        let named = is_named.then(|| client(settings)).transpose()?;
        Ok(Self { keys, trust, named: named.map(|client| Registry { client, gets_logins: inherits }) })
    }

    /// The registry of the file, or else that of the same node, whose requests do not leave the machine in clear text.
    pub(crate) fn choose(&self, own_url: Option<&str>) -> Result<Option<Registry>, String> {
        let (None, Some(url)) = (&self.named, own_url) else { return Ok(self.named.clone()) };
        let trust = if url.starts_with("https:") { &self.trust[..] } else { &[] };
        let settings = settings(url, &[trust, &self.keys].concat())?;
        Ok(Some(Registry { gets_logins: settings.login.is_none(), client: client(settings)? }))
    }
}

pub(super) fn registry_key(key: &str) -> Option<&str> {
    Some(key.strip_prefix("client.").unwrap_or(key)).filter(|key| Settings::knows(key))
}

/// The settings for which `name` has a new key. An empty URL counts as none.
fn renamed(file: &[(&str, &str)], name: &dyn Fn(&str) -> Option<String>) -> Vec<(String, String)> {
    let named = file.iter().filter_map(|(key, value)| Some((name(key)?, value.trim().to_owned())));
    named.filter(|(key, value)| key != URL || !value.is_empty()).collect()
}

fn asks_to_inherit(key: &str, value: &str) -> bool {
    key.ends_with(".auth.credentials.source")
        && ["SASL_INHERIT", "SASL_OAUTHBEARER_INHERIT"]
            .iter()
            .any(|source| value.eq_ignore_ascii_case(source))
}

fn settings(default_url: &str, keys: &[(String, String)]) -> Result<Settings, String> {
    let mut all = vec![(URL, default_url)];
    all.extend(keys.iter().map(|(key, value)| (key.as_str(), value.as_str())));
    Settings::read(&all).map_err(|error| error.to_string())
}

fn client(settings: Settings) -> Result<RegistryClient, String> {
    RegistryClient::with_settings(settings).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// No test of this file sends a request.
    #[test]
    fn logins_go_only_to_the_own_registry_or_where_the_file_sends_them() {
        let pair = format!("key:{}", connection::secret().unwrap());
        let (login, inherit) =
            (("basic.auth.user.info", &*pair), ("basic.auth.credentials.source", "SASL_INHERIT"));
        let (near, far) = ((URL, "http://localhost"), (URL, "http://registry.invalid"));
        for (file, gets_logins) in [
            (&[][..], Some(true)),
            (&[(URL, " "), inherit], Some(true)),
            (&[login], Some(false)),
            (&[near], Some(false)),
            (&[far], Some(false)),
            (&[far, login], Some(false)),
            (&[near, inherit], Some(true)),
            (&[far, inherit, ("milena.cleartext.logins", "true")], Some(true)),
            (&[far, inherit], None),
            (&[near, inherit, login], None),
            (&[near, inherit, ("authentication.method", "NONE")], None),
            (&[("schema.registry.max.retries", "many")], None),
        ] {
            let chosen = RegistryKeys::read(file)
                .map(|keys| keys.choose(Some("http://node.invalid")).unwrap().unwrap());
            assert_eq!(chosen.ok().map(|registry| registry.gets_logins), gets_logins, "{file:?}");
        }
    }

    #[test]
    fn the_own_registry_is_verified_with_the_nearest_trust_store() {
        let file = [
            ("client.ssl.truststore.location", "of-brokers"),
            ("ssl.truststore.location", "of-server"),
            ("schema.registry.ssl.truststore.type", "PEM"),
        ];
        let trust = |count| RegistryKeys::read(&file[..count]).unwrap().trust.pop().map(|(_, path)| path);
        assert_eq!([1, 2, 3].map(trust), [Some("of-brokers".into()), Some("of-server".into()), None]);
        let keys = RegistryKeys::read(&file[..1]).unwrap();
        assert!(keys.choose(Some("https://node.invalid")).is_err_and(|reason| reason.contains("of-brokers")));
    }
}
