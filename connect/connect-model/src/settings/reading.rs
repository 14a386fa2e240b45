//! Checks settings against their keys, and reads them with types.

use std::fmt;

use types::spelling;

use super::key::Key;
use super::problems::Problems;
use super::typed::FromSetting;
use super::{Config, below};

/// A suggestion is costly, so only the first mistakes get one.
const SUGGESTIONS_MAX: usize = 20;

/// Checked settings, with their defaults. `Debug` shows no values.
#[derive(Clone)]
pub struct Settings {
    keys: Vec<Key>,
    values: Config,
}

impl Settings {
    /// Checks all of `config`.
    ///
    /// # Errors
    /// Every key that is unknown, invalid, or required and missing.
    pub fn read(keys: &[Key], config: &Config) -> Result<Self, Problems> {
        let (mut values, mut problems) = (Config::new(), Problems::default());
        for (name, text) in config {
            let key = keys.iter().filter(|key| key.covers(name)).max_by_key(|key| key.name.len());
            match key.map(|key| key.checked(text)) {
                Some(Ok(value)) => values.extend([(name.clone(), value)]),
                Some(Err(message)) => problems.add(name, message),
                None => {
                    let candidates = if problems.0.len() < SUGGESTIONS_MAX { keys } else { &[] };
                    let nearest = spelling::nearest(name, candidates.iter().map(|key| key.name));
                    problems.add(name, format!("this key is not supported{}", spelling::or_nearest(nearest)));
                }
            }
        }
        for key in keys.iter().filter(|key| !config.contains_key(key.name)) {
            values.extend(key.default.map(|text| (key.name.to_owned(), text.to_owned())));
            if key.is_required {
                problems.add(key.name, "needs a value");
            }
        }
        problems.or(Self { keys: keys.to_vec(), values })
    }

    /// The text of a key, or its default; `None` if it has neither.
    pub fn text(&self, name: &str) -> Option<&str> {
        debug_assert!(self.keys.iter().any(|key| key.covers(name)), "the key {name} has a definition");
        self.values.get(name).map(String::as_str)
    }

    /// The value of a key, or its default.
    ///
    /// # Errors
    /// The key has neither, or the text is not a `T`.
    pub fn get<T: FromSetting>(&self, name: &str) -> Result<T, Problems> {
        let text = self.text(name).ok_or_else(|| Problems::of(name, "needs a value"))?;
        T::from_setting(text).map_err(|message| Problems::of(name, message))
    }

    /// As [`Settings::get`], but `None` for a missing or empty value.
    ///
    /// # Errors
    /// The text is not a `T`.
    pub fn optional<T: FromSetting>(&self, name: &str) -> Result<Option<T>, Problems> {
        self.text(name).filter(|text| !text.is_empty()).map(|_| self.get(name)).transpose()
    }

    /// As [`Settings::get`], for a value that must not be empty.
    ///
    /// # Errors
    /// The value is missing or empty, or not a `T`.
    pub fn filled<T: FromSetting>(&self, name: &str) -> Result<T, Problems> {
        self.optional(name)?.ok_or_else(|| Problems::of(name, "needs a value"))
    }

    /// The settings of a family such as `producer.override.`, without this prefix.
    pub fn family(&self, prefix: &str) -> Config {
        below(&self.values, prefix)
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_set().entries(self.values.keys()).finish()
    }
}
