//! What the topic `_schemas` says, and how its records are read and written.

mod conflicts;
mod equivalents;
mod highest_ids;
mod record;
mod replay;
mod spellings;
mod table;
mod usual;

use std::collections::{BTreeMap, BTreeSet};

use schemas::json::Json;

use crate::entities::{Config, Level, Mode, Subject, Version};
use conflicts::Conflicts;
use highest_ids::HighestIds;
pub(crate) use highest_ids::Marker;
pub(crate) use record::Key;
pub use record::Record;
pub use replay::Anomaly;
use spellings::Spellings;
use table::Table;

/// The settings of a registry. All nodes should have the same ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegistrySettings {
    /// `schema.compatibility.level`: the level where the config in force has none.
    pub level: Level,
    /// `schema.validate.fields`: whether reserved fields are checked, unless the config says.
    pub validate_fields: bool,
    /// `schema.validate.new.schemas`: whether new schemas are parsed strictly, unless the config says.
    pub validate_new_schemas: bool,
    /// `mode.mutability`: whether modes can be changed.
    pub mode_mutability: bool,
    /// The limit for the key and the value of a new schema or config. The topic must accept a little more.
    pub record_bytes_max: usize,
    /// The work after which a check of compatibility compares no further version, and refuses the schema. A step is a
    /// parsed byte, or a step of a comparison.
    pub check_steps_max: usize,
    /// The work after which a look-up or a registration parses no further version to find an equivalent text.
    pub search_steps_max: usize,
}

impl Default for RegistrySettings {
    fn default() -> Self {
        Self {
            level: Level::Backward,
            validate_fields: false,
            validate_new_schemas: true,
            mode_mutability: true,
            // Kafka's default limit for a request, less room for the headers of a batch.
            record_bytes_max: 1024 * 1024 - 1024,
            check_steps_max: 64_000_000,
            search_steps_max: 16_000_000,
        }
    }
}

/// The state of a registry. The methods for routes with `/subjects/{s}` or `?subject=` follow the subject's alias.
#[derive(Clone, Debug, Default)]
pub struct Registry {
    pub(crate) settings: RegistrySettings,
    pub(crate) table: Table,
    pub(crate) configs: BTreeMap<Subject, Config>,
    pub(crate) modes: BTreeMap<Subject, Mode>,
    /// The contexts that have a record.
    pub(crate) contexts: BTreeSet<Subject>,
    pub(crate) highest_ids: HighestIds,
    pub(crate) spellings: Spellings,
    pub(crate) conflicts: Conflicts,
    /// Set in the copy of a broker, which only looks up ids.
    pub(crate) drops_contents: bool,
}

impl Registry {
    /// The registry of an empty topic.
    pub fn new(settings: RegistrySettings) -> Self {
        Self { settings, ..Self::default() }
    }

    /// The value that a record with this key needs to leave the state as it is.
    pub(crate) fn restoring_value(&self, key: &Key) -> Option<Json> {
        match key {
            Key::Schema(place) => self.table.get(place).map(Version::to_record).map(record::restored),
            Key::Config(subject) => {
                self.configs.get(subject).map(|config| record::setting(subject, &config.to_record()))
            }
            Key::Mode(subject) => self.modes.get(subject).map(|mode| record::setting(subject, mode)),
            Key::Context(context) => self.contexts.get(context).map(record::context),
            Key::DeleteSubject(_) | Key::ClearSubject(_) | Key::Noop => None,
        }
    }
}
