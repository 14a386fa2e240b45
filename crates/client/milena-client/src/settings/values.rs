//! Settings as text. They are checked against the table of settings, and converted to their types.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::str::FromStr;
use std::time::Duration;

use super::{ClientKind, ConfigKey, SettingError, Support};

/// Kafka's RoundRobinPartitioner.
pub(super) const ROUND_ROBIN: &str = "org.apache.kafka.clients.producer.RoundRobinPartitioner";

/// Class names of Kafka that are accepted in addition to the defaults, because this library behaves in the
/// same way.
const SERVED_CLASSES: &[(&str, &str)] = &[
    ("partitioner.class", ROUND_ROBIN),
    // The default before Kafka 4.
    ("partitioner.class", "org.apache.kafka.clients.producer.internals.DefaultPartitioner"),
    (
        "sasl.client.callback.handler.class",
        "org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler",
    ),
    ("sasl.login.class", "org.apache.kafka.common.security.authenticator.DefaultLogin"),
    (
        "sasl.login.callback.handler.class",
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
    ),
    (
        "sasl.login.callback.handler.class",
        "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
    ),
    (
        "sasl.oauthbearer.jwt.retriever.class",
        "org.apache.kafka.common.security.oauthbearer.ClientCredentialsJwtRetriever",
    ),
    (
        "sasl.oauthbearer.jwt.retriever.class",
        "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever",
    ),
    ("sasl.oauthbearer.jwt.retriever.class", "org.apache.kafka.common.security.oauthbearer.FileJwtRetriever"),
    (
        "sasl.oauthbearer.jwt.retriever.class",
        "org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever",
    ),
    (
        "sasl.oauthbearer.jwt.validator.class",
        "org.apache.kafka.common.security.oauthbearer.ClientJwtValidator",
    ),
    (
        "sasl.oauthbearer.jwt.validator.class",
        "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator",
    ),
    ("ssl.engine.factory.class", "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"),
    ("ssl.provider", "SunJSSE"),
];

/// Serializers and deserializers that are accepted: those that leave bytes unchanged, and those for UTF-8
/// text. These are their class names without `Serializer` or `Deserializer`.
const SERVED_SERIALIZERS: [&str; 4] = ["ByteArray", "ByteBuffer", "Bytes", "String"];

/// Whether this value is accepted although [`Support::Refused`] excludes other values than the default.
pub(super) fn is_served_class(key: &str, class: &str) -> bool {
    let ending = match key {
        "key.serializer" | "value.serializer" => "Serializer",
        "key.deserializer" | "value.deserializer" => "Deserializer",
        _ => return SERVED_CLASSES.iter().chain(&security::aws::msk::CLASSES).any(|it| *it == (key, class)),
    };
    let name = class.strip_prefix("org.apache.kafka.common.serialization.");
    name.and_then(|name| name.strip_suffix(ending)).is_some_and(|name| SERVED_SERIALIZERS.contains(&name))
}

/// The settings that were given. Others have their defaults.
pub(super) struct Values {
    kind: ClientKind,
    given: BTreeMap<&'static str, String>,
}

impl Values {
    /// Checks the names, and rejects values that are not supported.
    pub(super) fn new<'a>(
        kind: ClientKind,
        settings: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Self, SettingError> {
        Self::with_own(kind, &[], settings)
    }

    /// As [`Self::new`], for a client that supports the settings in `own`, which others of its kind do not.
    pub(super) fn with_own<'a>(
        kind: ClientKind,
        own: &[&str],
        settings: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Self, SettingError> {
        let mut given = BTreeMap::new();
        for (name, value) in settings {
            let value = value.trim();
            let unknown = || SettingError::Unknown {
                kind,
                key: name.to_owned(),
                nearest: ConfigKey::nearest(kind, name),
            };
            let key = ConfigKey::by_name(kind, name).ok_or_else(unknown)?;
            let is_default = key.default(kind) == Some(value);
            match key.support {
                Support::Refused(reason) if !key.supports(kind, value) && !own.contains(&key.name) => {
                    return Err(SettingError::NotServed { key: key.name, value: value.to_owned(), reason });
                }
                Support::NoEffect(reason) if !is_default => {
                    tracing::warn!(key = key.name, value, reason, "the setting has no effect");
                }
                _ => {}
            }
            given.insert(key.name, value.to_owned());
        }
        Ok(Self { kind, given })
    }

    pub(super) fn is_given(&self, key: &'static str) -> bool {
        self.given.contains_key(key)
    }

    /// The given value or the default; empty if there is neither.
    pub(super) fn text(&self, key: &'static str) -> &str {
        let default = || ConfigKey::by_name(self.kind, key).and_then(|key| key.default(self.kind));
        self.given.get(key).map(String::as_str).or_else(default).unwrap_or_default()
    }

    /// The value for error messages; passwords are hidden.
    pub(super) fn shown(&self, key: &'static str) -> &str {
        let is_secret = ConfigKey::by_name(self.kind, key).is_some_and(|key| key.value_type == "password");
        if is_secret { "[hidden]" } else { self.text(key) }
    }

    pub(super) fn text_if_any(&self, key: &'static str) -> Option<String> {
        Some(self.text(key)).filter(|text| !text.is_empty()).map(str::to_owned)
    }

    pub(super) fn list(&self, key: &'static str) -> impl Iterator<Item = &str> {
        self.text(key).split(',').map(str::trim).filter(|text| !text.is_empty())
    }

    /// Parses a number that must be at least `least`.
    pub(super) fn number<T: FromStr<Err: Display> + PartialOrd + Display>(
        &self,
        key: &'static str,
        least: T,
    ) -> Result<T, SettingError> {
        let number: T = self.text(key).parse().map_err(|error: T::Err| self.invalid(key, &error))?;
        if number < least {
            return Err(self.invalid(key, &format_args!("is less than {least}")));
        }
        Ok(number)
    }

    pub(super) fn boolean(&self, key: &'static str) -> Result<bool, SettingError> {
        match self.text(key).to_ascii_lowercase().as_str() {
            "true" => Ok(true),
            "false" => Ok(false),
            _ => Err(self.invalid(key, &"is neither true nor false")),
        }
    }

    pub(super) fn millis(&self, key: &'static str) -> Result<Duration, SettingError> {
        Ok(Duration::from_millis(self.number(key, 0_u64)?))
    }

    /// Parses one of several words. Upper and lower case are the same.
    pub(super) fn one_of<T>(&self, key: &'static str, words: &[(&str, T)]) -> Result<T, SettingError>
    where
        T: Copy,
    {
        let text = self.text(key);
        let found = words.iter().find(|(word, _)| word.eq_ignore_ascii_case(text));
        let known = || words.iter().map(|(word, _)| *word).collect::<Vec<_>>().join(", ");
        found
            .map(|(_, value)| *value)
            .ok_or_else(|| self.invalid(key, &format_args!("is none of {}", known())))
    }

    pub(super) fn invalid(&self, key: &'static str, reason: &dyn Display) -> SettingError {
        SettingError::Invalid { key, value: self.text(key).to_owned(), reason: reason.to_string() }
    }
}
