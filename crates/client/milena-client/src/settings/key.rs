//! The table of all settings of Kafka's producer, consumer and admin client.

use std::sync::LazyLock;

use super::values::is_served_class;

/// The columns: name, type, default for the producer, the consumer and the admin client (`-`: it has no such
/// setting), support, and the reason if the setting is not fully supported.
static TABLE: &str = include_str!("keys.tsv");

static KEYS: LazyLock<Vec<ConfigKey>> = LazyLock::new(|| TABLE.lines().map(ConfigKey::of_row).collect());

/// A kind of client.
///
/// Example: [`ConfigKey`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientKind {
    /// A [`Producer`](crate::producer::Producer).
    Producer,
    /// A [`Consumer`](crate::consumer::Consumer).
    Consumer,
    /// An [`Admin`](crate::admin::Admin).
    Admin,
}

impl ClientKind {
    /// The name for messages, such as `producer`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Producer => "producer",
            Self::Consumer => "consumer",
            Self::Admin => "admin",
        }
    }
}

/// How this library supports a setting.
///
/// Example: [`ConfigKey`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// It has the effect that Kafka's documentation describes.
    Served,
    /// It has no effect, for this reason. Any value is accepted.
    NoEffect(&'static str),
    /// Only the default is accepted, for this reason. [`ConfigKey::supports`] names exceptions.
    Refused(&'static str),
}

/// A setting of Kafka's clients.
///
/// ```
/// use milena_client::settings::{ClientKind, ConfigKey, Support};
///
/// let linger = ConfigKey::by_name(ClientKind::Producer, "linger.ms").expect("producers have this setting");
/// assert_eq!((linger.default(ClientKind::Producer), linger.support), (Some("5"), Support::Served));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConfigKey {
    /// The name, such as `linger.ms`.
    pub name: &'static str,
    /// The type of the value in Kafka's documentation, such as `int`, `list` or `class`.
    pub value_type: &'static str,
    defaults: [Option<&'static str>; 3],
    /// How this library supports the setting.
    pub support: Support,
}

impl ConfigKey {
    /// All settings of a kind of client, sorted by name.
    pub fn all(kind: ClientKind) -> impl Iterator<Item = &'static Self> {
        KEYS.iter().filter(move |key| key.default(kind).is_some())
    }

    /// The setting with this name; `None` if this kind of client does not have it.
    pub fn by_name(kind: ClientKind, name: &str) -> Option<&'static Self> {
        Self::all(kind).find(|key| key.name == name)
    }

    /// The setting with the name most similar to `name`; `None` if none is similar.
    pub fn nearest(kind: ClientKind, name: &str) -> Option<&'static str> {
        types::spelling::nearest(name, Self::all(kind).map(|key| key.name))
    }

    /// The default as text; empty if there is none. `None` if this kind of client does not have the setting.
    pub const fn default(&self, kind: ClientKind) -> Option<&'static str> {
        self.defaults[kind as usize]
    }

    /// Whether this value has the effect that Kafka's documentation describes. For a setting that is
    /// [`Support::Refused`], this is so for the default, and for class names whose behavior this library has
    /// built in.
    pub fn supports(&self, kind: ClientKind, value: &str) -> bool {
        match self.support {
            Support::Served => true,
            Support::NoEffect(_) => self.default(kind) == Some(value),
            Support::Refused(_) => self.default(kind) == Some(value) || is_served_class(self.name, value),
        }
    }

    fn of_row(row: &'static str) -> Self {
        let columns: Vec<&str> = row.split('\t').collect();
        let [name, value_type, producer, consumer, admin, support, why] = columns[..] else {
            panic!("a key has seven columns: {row}");
        };
        Self {
            name,
            value_type,
            defaults: [producer, consumer, admin].map(|default| Some(default).filter(|text| *text != "-")),
            support: match support {
                "served" => Support::Served,
                "no effect" => Support::NoEffect(why),
                _ => Support::Refused(why),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_of_kafkas_clients_is_known_once() {
        let count = |kind| ConfigKey::all(kind).count();
        let kinds = [ClientKind::Producer, ClientKind::Consumer, ClientKind::Admin];
        // As many as ProducerConfig, ConsumerConfig and AdminClientConfig of Apache Kafka 4.4.0 define.
        assert_eq!(kinds.map(count), [120, 120, 95]);
        assert!(KEYS.is_sorted_by(|left, right| left.name < right.name));
        for key in KEYS.iter() {
            let is_explained = match key.support {
                Support::Served => true,
                Support::NoEffect(why) | Support::Refused(why) => !why.is_empty(),
            };
            assert!(is_explained, "{}", key.name);
        }
    }

    #[test]
    fn a_slip_is_understood() {
        assert_eq!(ConfigKey::nearest(ClientKind::Producer, "linger.mss"), Some("linger.ms"));
        assert_eq!(ConfigKey::nearest(ClientKind::Consumer, "linger.ms"), None, "consumers have no such key");
    }
}
