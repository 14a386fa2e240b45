//! Checks settings against their keys, and reads them with types.

use std::fmt;

use super::key::Key;
use super::original::Standing;
use super::problems::Problems;
use super::typed::FromSetting;
use super::{Config, below};

/// The search for a similar key is costly, so further unknown keys are only refused.
const UNKNOWN_MAX: usize = 100;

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
    /// Every key that is unknown, invalid, not read here, or required and missing. [`super::leniently`] gets past some of them.
    pub fn read(keys: &[Key], config: &Config) -> Result<Self, Problems> {
        let (mut values, mut problems) = (Config::new(), Problems::default());
        let (entries, mut unknown) = (Vec::from_iter(keys.iter().flat_map(Key::entries)), 0);
        for (name, text) in config {
            let text = crate::java::trim(text);
            if let Some(removed) = Problems::removed(name, text) {
                problems.join(removed);
                continue;
            }
            let key = keys.iter().filter(|key| key.covers(name)).max_by_key(|key| key.name.len());
            let entry = entries
                .iter()
                .rev()
                .filter(|entry| entry.covers(name, text))
                .max_by_key(|entry| entry.name.len());
            // The longer name decides. With the same name, an entry is for the values that the key refuses.
            let key = key.filter(|key| entry.is_none_or(|entry| entry.name.len() <= key.name.len()));
            match (key.map(|key| (key, key.checked(text))), entry) {
                (Some((key, _)), _) if key.standing == Standing::Idle => {
                    problems.join(Problems::idle(name, key.doc))
                }
                (Some((_, Ok(value))), _) => values.extend([(name.clone(), value)]),
                (Some((key, Err(_))), Some(entry)) if entry.name == key.name => {
                    problems.join(entry.problem(name, text))
                }
                (Some((_, Err(message))), _) => problems.add(name, message),
                (None, Some(entry)) => problems.join(entry.problem(name, text)),
                (None, None) if unknown == UNKNOWN_MAX => problems.add(name, "this key is not supported"),
                (None, None) => {
                    unknown += 1;
                    let known = keys.iter().map(|key| key.name).chain(entries.iter().map(|entry| entry.name));
                    problems.join(Problems::unknown(name, &Vec::from_iter(known)));
                }
            }
        }
        if unknown == UNKNOWN_MAX {
            problems.0.iter_mut().for_each(|problem| problem.fix = None);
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
