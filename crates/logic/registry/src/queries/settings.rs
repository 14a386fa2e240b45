//! Which config, mode and alias apply to a subject.

use std::collections::BTreeMap;

use crate::entities::{Config, Mode, Subject};
use crate::error::RegistryError;
use crate::state::Registry;

/// The parameter `defaultToGlobal`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fallback {
    /// Only what is set for the subject itself. The top level always has an answer.
    None,
    /// What is in force for the subject.
    Inherited,
}

impl Registry {
    /// GET `/config[/{s}]`.
    ///
    /// # Errors
    /// 40408 if the subject has no config and there is no fallback.
    pub fn config(&self, subject: &Subject, fallback: Fallback) -> Result<Config, RegistryError> {
        match (fallback, self.configs.get(subject)) {
            (Fallback::Inherited, _) => Ok(self.config_in_force(subject)),
            (Fallback::None, None) if !subject.is_top_level() => {
                Err(RegistryError::ConfigNotFound(subject.to_string()))
            }
            (Fallback::None, own) => Ok(own.unwrap_or(&Config::default()).or_level(self.settings.level)),
        }
    }

    /// GET `/mode[/{s}]`.
    ///
    /// # Errors
    /// 40409 if the subject has no mode and there is no fallback.
    pub fn mode(&self, subject: &Subject, fallback: Fallback) -> Result<Mode, RegistryError> {
        match (fallback, self.modes.get(subject)) {
            (Fallback::Inherited, _) => Ok(self.mode_in_force(subject)),
            (Fallback::None, None) if !subject.is_top_level() => {
                Err(RegistryError::ModeNotFound(subject.to_string()))
            }
            (Fallback::None, own) => Ok(own.copied().unwrap_or_default()),
        }
    }

    /// The subject on which a request for `subject` acts, and which the route must authorize. Only one alias is
    /// followed, so aliases cannot form a loop.
    pub fn follow_alias(&self, subject: &Subject) -> Subject {
        match self.configs.get(subject).and_then(Config::alias) {
            Some(alias) if !subject.is_context() => subject.qualify(alias),
            _ => subject.clone(),
        }
    }

    /// As in Confluent's registry, a config without a level has the level of the settings, not that of its context.
    pub(crate) fn config_in_force(&self, subject: &Subject) -> Config {
        let config =
            nearest(&self.configs, subject).unwrap_or(&Config::default()).or_level(self.settings.level);
        match self.configs.get(&Subject::default()) {
            Some(global) if self.configs.contains_key(subject) => config.or_options_of(global),
            _ => config,
        }
    }

    pub(crate) fn mode_in_force(&self, subject: &Subject) -> Mode {
        nearest(&self.modes, subject).copied().unwrap_or_default()
    }
}

fn nearest<'a, T>(settings: &'a BTreeMap<Subject, T>, subject: &Subject) -> Option<&'a T> {
    [subject, &subject.context(), &Subject::global_context()]
        .into_iter()
        .find_map(|scope| settings.get(scope))
}
