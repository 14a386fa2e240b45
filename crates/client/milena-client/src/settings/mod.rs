//! Creates the configuration of clients from settings with Kafka's names, such as those of a properties file.
//!
//! ```
//! use milena_client::ClientConfig;
//! use milena_client::producer::{Acks, ProducerConfig};
//! use milena_client::settings::SettingError;
//!
//! fn main() -> Result<(), SettingError> {
//!     let settings = [("bootstrap.servers", "one:9092,two:9092"), ("acks", "all"), ("linger.ms", "20")];
//!     let (client, producer) = ProducerConfig::from_settings(settings)?;
//!     assert_eq!(client.bootstrap_servers, ["one:9092", "two:9092"]);
//!     assert_eq!((producer.acks, producer.linger.as_millis()), (Acks::All, 20));
//!
//!     let slip = ProducerConfig::from_settings([("bootstrap.servers", "one:9092"), ("lingr.ms", "20")]);
//!     assert_eq!(slip.unwrap_err().to_string(), "producers have no key lingr.ms; did you mean linger.ms?");
//!     Ok(())
//! }
//! ```

mod client;
mod consumer;
mod key;
mod producer;
mod share_consumer;
mod values;

pub use client::without_protocol;
pub use consumer::iso_duration;
pub use key::{ClientKind, ConfigKey, Support};

/// A setting that cannot be used.
///
/// Example: [`settings`](crate::settings).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SettingError {
    /// Kafka's client of this kind has no setting with this name.
    #[error("{}s have no key {key}{}", kind.name(), meant(nearest))]
    Unknown {
        /// The kind of client.
        kind: ClientKind,
        /// The unknown name.
        key: String,
        /// The setting with the most similar name, if there is one.
        nearest: Option<&'static str>,
    },
    /// A required setting is missing.
    #[error("{key} is not set")]
    Missing {
        /// The name of the setting.
        key: &'static str,
    },
    /// The value is invalid, or cannot be combined with other settings.
    #[error("{key}={value}: {reason}")]
    Invalid {
        /// The name of the setting.
        key: &'static str,
        /// The value as it was set.
        value: String,
        /// Why the value is invalid.
        reason: String,
    },
    /// Kafka's clients support this value, but this library does not.
    #[error("{key}={value} is not supported: {reason}")]
    NotServed {
        /// The name of the setting.
        key: &'static str,
        /// The value as it was set.
        value: String,
        /// Why the value is not supported.
        reason: &'static str,
    },
}

fn meant(nearest: &Option<&'static str>) -> String {
    nearest.map_or_else(String::new, |nearest| format!("; did you mean {nearest}?"))
}

#[cfg(test)]
#[path = "settings_test.rs"]
mod tests;
