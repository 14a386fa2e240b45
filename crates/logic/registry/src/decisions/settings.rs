//! Sets and deletes configs and modes. No alias is followed, because the alias is a part of the config.

use super::{Checks, Decision, described};
use crate::entities::{Config, ConfigUpdate, Mode, Subject};
use crate::error::RegistryError;
use crate::json::Malformed;
use crate::queries::Fallback;
use crate::state::{Key, Record, Registry};

/// The parameter `recursive`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// Only the mode of the subject or context itself.
    Own,
    /// For a context, also the modes of its subjects.
    Recursive,
}

impl Registry {
    /// PUT `/config[/{s}]`. The response has all that is then set for the subject.
    ///
    /// # Errors
    /// 400 if a member has the wrong type, 42205 in read-only mode, 42208 for the name, 42209 for the size.
    pub fn decide_set_config(
        &self,
        subject: &Subject,
        update: &ConfigUpdate,
    ) -> Result<Decision<ConfigUpdate>, RegistryError> {
        subject.check_for_settings()?;
        self.check_writable(subject)?;
        let config = self.configs.get(subject).unwrap_or(&Config::default()).updated(update)?;
        let record = Record::config(subject, &config);
        self.check_size(record.size_bytes())?;
        Ok(self.decision(vec![record], config.to_update()))
    }

    /// DELETE `/config[/{s}]`. The response is the former config.
    ///
    /// # Errors
    /// 40401 if the subject has no config, 42205 in read-only mode.
    pub fn decide_delete_config(&self, subject: &Subject) -> Result<Decision<Config>, RegistryError> {
        let former = self
            .config(subject, Fallback::None)
            .map_err(|_| RegistryError::SubjectNotFound(subject.to_string()))?;
        self.check_writable(subject)?;
        Ok(self.decision(self.tombstones_if_set(&Key::Config(subject.clone())), former))
    }

    /// PUT `/mode[/{s}]`. Unless forced, the start of an import removes the soft deleted versions: those of the
    /// subject, of the context, or at the top level those of all contexts.
    ///
    /// # Errors
    /// 42204 for FORWARD outside `:.__GLOBAL:`; 42205 if modes are fixed, or an import would begin among versions that
    /// are not deleted; 42206 if a version to remove is referenced; 42208 for the name.
    pub fn decide_set_mode(
        &self,
        subject: &Subject,
        mode: Mode,
        checks: Checks,
    ) -> Result<Decision<Mode>, RegistryError> {
        subject.check_for_settings()?;
        if mode == Mode::Forward && *subject != Subject::global_context() {
            return Err(RegistryError::InvalidMode(Malformed("FORWARD is only for :.__GLOBAL:".to_owned())));
        }
        self.check_mode_mutability()?;
        let mut records = Vec::new();
        if mode == Mode::Import && checks == Checks::All && self.mode_in_force(subject) != Mode::Import {
            let versions: Vec<_> = self.table.within(subject).collect();
            if versions.iter().any(|version| !version.deleted) {
                let scope =
                    if subject.is_top_level() { "the registry".to_owned() } else { described(subject) };
                return Err(RegistryError::NotPermitted(format!(
                    "{scope} has schemas. Use force=true to import beside them"
                )));
            }
            records = self.removal(&versions)?;
            records.push(Record::clear_subject(subject));
        }
        records.push(Record::mode(subject, mode));
        Ok(self.decision(records, mode))
    }

    /// PUT `/mode[/{s}]` with the mode null: the subject inherits its mode, whether or not it had its own.
    ///
    /// # Errors
    /// 42205 if modes are fixed, 42208 for the name.
    pub fn decide_unset_mode(&self, subject: &Subject) -> Result<Decision<()>, RegistryError> {
        subject.check_for_settings()?;
        self.check_mode_mutability()?;
        Ok(self.decision(self.tombstones_if_set(&Key::Mode(subject.clone())), ()))
    }

    /// DELETE `/mode[/{s}]`. The response is the mode that was in force.
    ///
    /// # Errors
    /// 40401 if the subject has no mode and the deletion is not recursive, 42205 if modes are fixed.
    pub fn decide_delete_mode(
        &self,
        subject: &Subject,
        reach: Reach,
    ) -> Result<Decision<Mode>, RegistryError> {
        if reach == Reach::Own && self.mode(subject, Fallback::None).is_err() {
            return Err(RegistryError::SubjectNotFound(subject.to_string()));
        }
        self.check_mode_mutability()?;
        let reached = self
            .modes
            .keys()
            .filter(|each| *each == subject || (reach == Reach::Recursive && each.context() == *subject));
        // The context comes first, so that no subject passes through the mode of the context on its way.
        let records = reached.flat_map(|each| self.spellings.tombstones(&Key::Mode(each.clone())));
        Ok(self.decision(records.collect(), self.mode_in_force(subject)))
    }

    fn check_mode_mutability(&self) -> Result<(), RegistryError> {
        let refusal = || RegistryError::NotPermitted("modes are fixed by mode.mutability=false".to_owned());
        self.settings.mode_mutability.then_some(()).ok_or_else(refusal)
    }
}
