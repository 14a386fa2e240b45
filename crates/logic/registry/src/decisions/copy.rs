//! Copies of another registry's versions and configs, for a link between clusters. Modes and aliases do not apply.

use schemas::json::Json;

use super::Decision;
use crate::entities::{Config, SchemaRequest, Subject};
use crate::error::RegistryError;
use crate::json::required;
use crate::queries::{Normalize, Search};
use crate::state::{Key, Record, Registry};

impl Registry {
    /// Stores an item of the other registry's `GET /schemas` with its id and its number. No records if it is here already.
    ///
    /// # Errors
    /// 42205 if its id or its number belongs to another schema here, 42201 if it is invalid or a reference is missing, 42209 for the size.
    pub fn decide_copy_version(
        &self,
        listed: &Json,
        is_deleted: bool,
    ) -> Result<Decision<()>, RegistryError> {
        let (subject, id) = (Subject::new(required(listed, "subject")?), required(listed, "id")?);
        let (place, request) = (subject.at(required(listed, "version")?), SchemaRequest::from_json(listed)?);
        let known = self.table.get(&place);
        let mut version = match known.filter(|it| it.id == id && it.content == request.content) {
            Some(known) => known.clone(),
            None => {
                subject.check_for_schemas()?;
                let mut search = Search::new(self, &subject, Normalize::IfConfigured);
                search.normalizes = false;
                self.imported_version(&search, &request, request.content.clone(), id)?
            }
        };
        if known.is_some_and(|it| it.deleted == is_deleted) {
            return Ok(self.decision(Vec::new(), ()));
        }
        version.deleted = is_deleted;
        self.check_uncontested(&version)?;
        let record = Record::version(&version);
        self.check_size(record.size_bytes())?;
        Ok(self.decision(self.new_context(&subject.context())?.into_iter().chain([record]).collect(), ()))
    }

    /// Stores the other registry's answer to `GET /config[/{s}]`, or removes the config for `None`. No records if nothing changes.
    ///
    /// # Errors
    /// 400 if a member has the wrong type, 42208 for the name, 42209 for the size.
    pub fn decide_copy_config(
        &self,
        subject: &Subject,
        config: Option<&Json>,
    ) -> Result<Decision<()>, RegistryError> {
        subject.check_for_settings()?;
        let records = match config.map(Config::read).transpose()? {
            Some(config) if self.configs.get(subject) == Some(&config) => Vec::new(),
            Some(config) => vec![Record::config(subject, &config)],
            None => self.tombstones_if_set(&Key::Config(subject.clone())),
        };
        records.iter().try_for_each(|record| self.check_size(record.size_bytes()))?;
        Ok(self.decision(records, ()))
    }
}
