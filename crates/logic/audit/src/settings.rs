//! The settings `milena.audit.*`, of a node or of a service that runs alone.

use std::path::PathBuf;
use std::time::Duration;

use crate::kind::Kinds;

/// The default of `milena.audit.topic`.
pub const DEFAULT_TOPIC: &str = "__milena_audit";

/// What is audited, and where to. The default is off.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// Empty if the trail is off.
    pub kinds: Kinds,
    /// The topic, if one is written.
    pub topic: Option<String>,
    /// The file, if one is written.
    pub file: Option<PathBuf>,
    /// How long repeats are summed.
    pub interval: Duration,
}

/// A setting that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{key}: {reason}")]
pub struct SettingError {
    /// Its name.
    pub key: &'static str,
    /// What is wrong.
    pub reason: String,
}

impl Settings {
    /// The names of all settings.
    pub const KEYS: [&str; 4] = [Self::KINDS, Self::TOPIC, Self::FILE, Self::INTERVAL];
    /// The name of the setting for the file.
    pub const FILE: &str = "milena.audit.file";
    const KINDS: &str = "milena.audit.kinds";
    const TOPIC: &str = "milena.audit.topic";
    const INTERVAL: &str = "milena.audit.interval.ms";

    /// Reads the values that `get` has for [`Self::KEYS`]. An empty topic or file means none.
    ///
    /// # Errors
    /// For the first setting that cannot be used.
    pub fn read(get: &dyn Fn(&str) -> Option<String>) -> Result<Self, SettingError> {
        let text = |key, default: &str| get(key).as_deref().unwrap_or(default).trim().to_owned();
        let wrong = |key, reason: &str| SettingError { key, reason: reason.to_owned() };
        let kinds = Kinds::parse(&text(Self::KINDS, "")).map_err(|reason| wrong(Self::KINDS, &reason))?;
        let Ok(interval_ms @ 100..=3_600_000) = text(Self::INTERVAL, "60000").parse() else {
            return Err(wrong(Self::INTERVAL, "it has to be a number from 100 to 3600000"));
        };
        let (topic, file) = (text(Self::TOPIC, DEFAULT_TOPIC), text(Self::FILE, ""));
        let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        if topic.len() > 249 || matches!(topic.as_str(), "." | "..") || !topic.bytes().all(is_legal) {
            return Err(wrong(Self::TOPIC, "no topic can have this name"));
        }
        if !kinds.is_empty() && topic.is_empty() && file.is_empty() {
            return Err(wrong(Self::KINDS, "it needs milena.audit.topic or milena.audit.file"));
        }
        let [topic, file] = [topic, file].map(|name| Some(name).filter(|name| !name.is_empty()));
        Ok(Self { kinds, topic, file: file.map(PathBuf::from), interval: Duration::from_millis(interval_ms) })
    }
}
