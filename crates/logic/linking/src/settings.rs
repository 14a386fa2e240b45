//! The settings of a link: what it copies, in the keys of KIP-1279, and how it reaches its source, in those of Kafka's clients.

use std::collections::BTreeMap;
use std::time::Duration;

use security::aws::msk::{self, KeySource};
use security::jaas::{JaasConfig, LoginModule};
use types::spelling::{nearest, or_nearest};

use crate::acl_rule::AclRule;
use crate::selection::{Pattern, Selection};

/// The settings as they are stored.
pub type Values = BTreeMap<String, String>;

/// The key with the addresses of the source.
pub const SERVERS: &str = "bootstrap.servers";
/// The key with the URLs of the source's schema registry.
pub const REGISTRY: &str = "schema.registry.url";
/// The prefix of the keys for that registry.
pub const REGISTRY_PREFIX: &str = "schema.registry.";
/// The other keys for it, each with whether it is a secret. None names a file or another address.
const REGISTRY_KEYS: [(&str, bool); 12] = [
    ("basic.auth.credentials.source", false),
    ("basic.auth.user.info", true),
    ("bearer.auth.token", true),
    ("bearer.auth.logical.cluster", false),
    ("bearer.auth.identity.pool.id", false),
    ("ssl.endpoint.identification.algorithm", false),
    ("ssl.protocol", false),
    ("ssl.truststore.type", false),
    ("ssl.truststore.certificates", true),
    ("ssl.keystore.type", false),
    ("ssl.keystore.certificate.chain", true),
    ("ssl.keystore.key", true),
];
const PROTOCOL: &str = "security.protocol";
const JAAS: &str = "sasl.jaas.config";
const BYTES_MAX: usize = 1 << 20;

/// The link's own keys, and the keys of clients that have a default.
const DEFAULTS: [(&str, &str); 14] = [
    (SERVERS, ""),
    (REGISTRY, ""),
    ("topics.include", ".*"),
    ("topics.exclude", ""),
    ("groups.include", ".*"),
    ("groups.exclude", ""),
    ("acls.include", "*"),
    ("bytes.per.second", "0"),
    ("sync.interval.ms", "5000"),
    ("client.id", "milena-link"),
    (PROTOCOL, "PLAINTEXT"),
    ("sasl.mechanism", "GSSAPI"),
    ("ssl.endpoint.identification.algorithm", "https"),
    ("sasl.oauthbearer.header.urlencode", "false"),
];

/// A setting that cannot be used. The message has no secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{key}: {reason}")]
#[allow(missing_docs, reason = "the names say it")]
pub struct SettingError {
    pub key: String,
    pub reason: String,
}

/// Something of the broker's machine or network that a setting names. The node's own settings have to allow it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Named {
    /// A path.
    File(String),
    /// An address of a service that issues tokens.
    Url(String),
}

/// Checked settings.
#[derive(Clone)]
pub struct LinkSettings {
    values: Values,
    /// `bootstrap.servers`: host:port, at least one.
    pub servers: Vec<String>,
    /// `topics.include` and `topics.exclude`.
    pub topics: Selection,
    /// `groups.include` and `groups.exclude`.
    pub groups: Selection,
    /// `acls.include`.
    pub acls: Vec<AclRule>,
    /// `bytes.per.second`, for each broker; 0: no limit.
    pub bytes_per_second: u64,
    /// `sync.interval.ms`.
    pub sync_interval: Duration,
    /// What the settings name, each with its key.
    pub named: Vec<(String, Named)>,
}

impl LinkSettings {
    /// Checks settings, without reading a file.
    ///
    /// # Errors
    /// For the first key that is unknown, missing or invalid.
    pub fn new(values: Values) -> Result<Self, SettingError> {
        values.iter().try_for_each(|(key, value)| check_key(key, value))?;
        if values.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>() > BYTES_MAX {
            return Err(wrong("the settings", "together, they have more than 1 MiB"));
        }
        let get = |key| value_of(&values, key);
        let patterns = |key| Pattern::list(get(key)).map_err(|reason| wrong(key, reason));
        let number = |key, range: std::ops::RangeInclusive<u64>| {
            let number = get(key).trim().parse().ok().filter(|it| range.contains(it));
            number.ok_or_else(|| {
                wrong(key, format!("it is a number from {} to {}", range.start(), range.end()))
            })
        };
        let mut excluded = patterns("topics.exclude")?;
        if get(REGISTRY).contains('@') {
            return Err(wrong(
                REGISTRY,
                "a login belongs in schema.registry.basic.auth.user.info, which is never shown",
            ));
        } else if values.contains_key(REGISTRY) {
            // The registry here has a topic of its own.
            excluded.extend(Pattern::new("_schemas"));
        }
        Ok(Self {
            servers: servers(get(SERVERS))?,
            topics: Selection::new(patterns("topics.include")?, excluded),
            groups: Selection::new(patterns("groups.include")?, patterns("groups.exclude")?),
            acls: AclRule::list(get("acls.include")).map_err(|reason| wrong("acls.include", reason))?,
            bytes_per_second: number("bytes.per.second", 0..=1 << 40)?,
            sync_interval: Duration::from_millis(number("sync.interval.ms", 100..=3_600_000)?),
            named: named(&values)?,
            values,
        })
    }

    /// The value of a key, or its default; empty if it has neither.
    pub fn get(&self, key: &str) -> &str {
        value_of(&self.values, key)
    }
}

fn value_of<'a>(values: &'a Values, key: &str) -> &'a str {
    let default = || DEFAULTS.iter().find(|(known, _)| *known == key).map_or("", |(_, default)| default);
    values.get(key).map_or_else(default, String::as_str)
}

fn wrong(key: &str, reason: impl ToString) -> SettingError {
    SettingError { key: key.to_owned(), reason: reason.to_string() }
}

/// Whether a key is one of clients for TLS or for a login.
pub fn is_of_security(key: &str) -> bool {
    key == PROTOCOL || key.starts_with("ssl.") || key.starts_with("sasl.")
}

/// Whether the value of a key is never shown. So are those of keys for security that are not known to be harmless.
pub fn is_secret(key: &str) -> bool {
    let open = [
        ".protocol",
        ".protocols",
        ".mechanism",
        ".location",
        ".file",
        ".type",
        ".algorithm",
        ".url",
        ".name",
        ".id",
        ".scope",
        ".ms",
        ".class",
        ".suites",
    ];
    is_of_security(key) && !open.iter().any(|end| key.ends_with(end)) || of_registry(key) == Some(true)
}

/// Whether one of [`REGISTRY_KEYS`] is a secret.
fn of_registry(key: &str) -> Option<bool> {
    REGISTRY_KEYS.iter().find(|(known, _)| key.strip_prefix(REGISTRY_PREFIX) == Some(known)).map(|it| it.1)
}

fn check_key(key: &str, value: &str) -> Result<(), SettingError> {
    if !is_of_security(key) && of_registry(key).is_none() && DEFAULTS.iter().all(|(known, _)| *known != key) {
        return Err(wrong(
            key,
            format!("a link has no such setting{}", or_nearest(nearest(key, DEFAULTS.map(|it| it.0)))),
        ));
    }
    match key.ends_with(".class")
        && !value.trim().is_empty()
        && !value.trim().starts_with("org.apache.kafka.")
        && !msk::CLASSES.contains(&(key, value.trim()))
    {
        true => Err(wrong(key, format!("a link cannot load the Java class {value}"))),
        false => Ok(()),
    }
}

fn servers(text: &str) -> Result<Vec<String>, SettingError> {
    let entries = text.split(',').map(str::trim).filter(|it| !it.is_empty());
    let servers: Vec<String> =
        entries.map(|it| it.split_once("://").map_or(it, |(_, address)| address).to_owned()).collect();
    let has_port = |it: &String| {
        it.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok())
    };
    match !servers.is_empty() && servers.iter().all(has_port) {
        true => Ok(servers),
        false => Err(wrong(SERVERS, "it needs the brokers of the source as HOST:PORT, separated by commas")),
    }
}

/// A link never logs in as the node: no JAAS file, keytab, ticket cache or key for AWS of the process takes the place of a missing setting.
fn named(values: &Values) -> Result<Vec<(String, Named)>, SettingError> {
    let of = |key: &str, value: &str| match key.rsplit('.').next()? {
        _ if value.trim().is_empty() => None,
        "location" | "file" | "keyTab" | "ticketCache" | msk::FILE_OPTION => {
            Some(Named::File(value.trim().to_owned()))
        }
        "url" => Some(Named::Url(value.trim().to_owned())),
        _ => None,
    };
    let mut named: Vec<_> = values
        .iter()
        .filter(|(key, _)| is_of_security(key))
        .filter_map(|(key, value)| Some((key.clone(), of(key, value)?)))
        .collect();
    if !value_of(values, PROTOCOL).trim().to_ascii_uppercase().starts_with("SASL_") {
        return Ok(named);
    }
    let text = values.get(JAAS).filter(|it| !it.is_empty()).ok_or_else(|| wrong(JAAS, "a login needs it"))?;
    let jaas: JaasConfig = text.parse().map_err(|error| wrong(JAAS, error))?;
    if msk::is_chosen(|key| value_of(values, key))
        && KeySource::of(&jaas).map_err(|reason| wrong(JAAS, reason))? == KeySource::Process
    {
        return Err(wrong(
            JAAS,
            "a link to MSK needs the options awsAccessKeyId and awsSecretAccessKey, or awsCredentialsFile",
        ));
    }
    for (switch, path) in [("useKeyTab", "keyTab"), ("useTicketCache", "ticketCache")] {
        let is_on = jaas.option(switch).is_some_and(|it| it.reveal().eq_ignore_ascii_case("true"));
        if jaas.module() == LoginModule::Kerberos
            && is_on
            && jaas.option(path).is_none_or(|it| it.reveal().trim().is_empty())
        {
            return Err(wrong(JAAS, format!("{switch}=true needs {path}")));
        }
    }
    named.extend(
        jaas.options_after("").filter_map(|(key, value)| Some((JAAS.to_owned(), of(key, value.reveal())?))),
    );
    Ok(named)
}

/// The settings after changes, in which `None` removes a key.
///
/// # Errors
/// If a stored secret would be sent to another address, or with less protection: who may change a link must not learn its secrets so.
pub fn altered(before: &Values, changes: &[(String, Option<String>)]) -> Result<Values, SettingError> {
    let mut after = before.clone();
    for (key, value) in changes {
        match value {
            Some(value) => after.insert(key.clone(), value.clone()),
            None => after.remove(key),
        };
    }
    let check = |moves: fn(&str) -> bool, is_sent: fn(&str) -> bool| {
        let moved =
            changes.iter().map(|(key, _)| key).find(|key| before.get(*key) != after.get(*key) && moves(key));
        let kept =
            after.keys().find(|key| is_sent(key) && changes.iter().all(|(changed, _)| changed != *key));
        moved.zip(kept).map_or(Ok(()), |(moved, kept)| {
            Err(wrong(moved, format!("with this change, {kept} has to be given again")))
        })
    };
    check(|key| key == SERVERS || is_of_security(key), |key| key == JAAS || key.ends_with(".secret"))?;
    check(
        |key| key.starts_with(REGISTRY_PREFIX),
        |key| of_registry(key) == Some(true) && key.contains(".auth."),
    )?;
    Ok(after)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values(more: &[(&str, &str)]) -> Values {
        [(SERVERS, "SSL://old:9093")]
            .iter()
            .chain(more)
            .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
            .collect()
    }

    fn refusal(more: &[(&str, &str)]) -> String {
        LinkSettings::new(values(more)).err().unwrap().to_string()
    }

    #[test]
    fn a_mistake_is_named() {
        assert_eq!(LinkSettings::new(values(&[])).unwrap().servers, ["old:9093"]);
        assert!(refusal(&[("topic.include", "a")]).contains("topics.include"));
        assert!(refusal(&[(SERVERS, "old")]).contains("HOST:PORT"));
        assert!(refusal(&[("sasl.login.class", "com.example.Login")]).contains("com.example.Login"));
        assert!(refusal(&[(PROTOCOL, "sasl_ssl")]).starts_with(JAAS));
    }

    #[test]
    fn all_files_and_addresses_are_named_and_none_is_the_nodes_own() {
        let kerberos = |options| format!("com.sun.security.auth.module.Krb5LoginModule required {options};");
        assert!(
            refusal(&[(PROTOCOL, "SASL_SSL"), (JAAS, &kerberos("useTicketCache=true"))])
                .contains("needs ticketCache")
        );
        let iam = (JAAS, "software.amazon.msk.auth.iam.IAMLoginModule required;");
        assert!(
            refusal(&[(PROTOCOL, "SASL_SSL"), ("sasl.mechanism", "AWS_MSK_IAM"), iam])
                .contains("awsAccessKeyId")
        );
        let jaas = kerberos("useKeyTab=true keyTab=\"/a\" ssl.keystore.location=\"/b\"");
        let given = [
            (PROTOCOL, "SASL_SSL"),
            (JAAS, &jaas),
            ("sasl.oauthbearer.assertion.file", "/c"),
            ("sasl.oauthbearer.token.endpoint.url", "file:/d"),
        ];
        assert_eq!(LinkSettings::new(values(&given)).unwrap().named.len(), 4);
    }

    #[test]
    fn a_stored_password_does_not_go_to_another_address() {
        let before = values(&[(JAAS, "secret")]);
        let change = |key: &str| (key.to_owned(), Some("new:1".to_owned()));
        assert!(
            altered(&before, &[change(SERVERS)]).is_err()
                && altered(&before, &[change("sasl.mechanism")]).is_err()
        );
        assert!(
            altered(&before, &[change(SERVERS), change(JAAS)]).is_ok()
                && altered(&before, &[change("topics.include")]).is_ok()
        );
        let before = values(&[("schema.registry.basic.auth.user.info", "ann:secret")]);
        assert!(
            altered(&before, &[change(REGISTRY)]).is_err() && altered(&before, &[change(SERVERS)]).is_ok()
        );
        assert_eq!(
            [JAAS, "ssl.keystore.key", "ssl.key.pasword", PROTOCOL].map(is_secret),
            [true, true, true, false]
        );
    }
}
