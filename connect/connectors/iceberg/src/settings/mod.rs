//! The settings for tables and commits. The catalog reads its own.

mod creation;
mod keys;
mod routing;

use std::collections::BTreeMap;
use std::time::Duration;

use connect_model::settings::{Config, FromSetting, Placeholder, Problems, Rounding, Settings};

use self::creation::Creation;
pub(crate) use self::keys::KEYS;
pub(crate) use self::routing::Routing;
use crate::name::Name;
use crate::rows::Matching;

pub(crate) const INDEX_DIRECTORY: &str = "milena.index.directory";
const UPSERTS: &str = "iceberg.tables.upsert-mode-enabled";
const OF_TABLE: &str = "iceberg.table.";

pub(crate) struct Rules {
    /// The property of tables that has the offsets of this connector.
    pub(crate) offsets_property: String,
    /// The property that has the id and the time of this connector's last snapshot. A rollback leaves properties as they are.
    pub(crate) snapshot_property: String,
    pub(crate) routing: Routing,
    pub(crate) matching: Matching,
    pub(crate) placeholder: Placeholder,
    pub(crate) creates: bool,
    pub(crate) evolves: bool,
    pub(crate) upserts: bool,
    pub(crate) maintains: bool,
    pub(crate) index_directory: Option<String>,
    /// They replace the properties of a table for its data files.
    pub(crate) write_properties: Config,
    pub(crate) commit_interval: Duration,
    pub(crate) bytes_max: usize,
    pub(crate) files_max: usize,
    tables: BTreeMap<Name, TableRules>,
    other_tables: TableRules,
}

pub(crate) struct TableRules {
    pub(crate) branch: String,
    pub(crate) creation: Creation,
}

impl Rules {
    pub(crate) fn read(settings: &Settings) -> Result<Self, Problems> {
        let (routing, mut tables) = (Routing::read(settings)?, BTreeMap::new());
        for key in settings.family(OF_TABLE).keys() {
            let wrong = |reason: &str| Problems::of(key, reason).prefixed(OF_TABLE);
            let name = match (key.rsplit_once('.'), &routing) {
                (Some((name, "commit-branch" | "partition-by" | "id-columns")), _)
                | (Some((name, "route-regex")), Routing::Patterns(..)) => name,
                (Some((_, "route-regex")), _) => {
                    return Err(wrong("needs iceberg.tables and iceberg.tables.route-field"));
                }
                _ => return Err(wrong("this key is not supported")),
            };
            let name = Name::from_setting(name).map_err(|reason| wrong(&format!("the table {reason}")))?;
            if routing.listed().is_some_and(|listed| !listed.contains(&name)) {
                return Err(wrong("this table is not in iceberg.tables"));
            }
            tables.insert(name.clone(), TableRules::read(settings, Some(&name))?);
        }
        let evolves: Option<bool> = settings.optional("iceberg.tables.evolve-schema-enabled")?;
        let connector: String = settings.filled("name")?;
        Ok(Self {
            offsets_property: format!("{}{connector}", crate::offsets::PROPERTY_PREFIX),
            snapshot_property: format!("milena.snapshot.{connector}"),
            routing,
            matching: Matching {
                ignores_case: settings.get("iceberg.tables.schema-case-insensitive")?,
                forces_optional: settings.get("iceberg.tables.schema-force-optional")?,
                allows_unmatched: evolves.is_some(),
                nulls: settings.get("iceberg.tables.replace-null-with-default")?,
                rounding: settings.get(Rounding::KEY)?,
                aliases: BTreeMap::new(),
            },
            placeholder: Placeholder::read(settings)?,
            creates: settings.get("iceberg.tables.auto-create-enabled")?,
            evolves: evolves == Some(true),
            upserts: settings.get(UPSERTS)?,
            maintains: maintains(settings)?,
            index_directory: settings.optional(INDEX_DIRECTORY)?,
            write_properties: settings.family("iceberg.tables.write-props."),
            commit_interval: Duration::from_millis(settings.get("iceberg.control.commit.interval-ms")?),
            bytes_max: settings.get("milena.buffer.bytes")?,
            files_max: settings.get("milena.open.files")?,
            tables,
            other_tables: TableRules::read(settings, None)?,
        })
    }

    pub(crate) fn of(&self, table: &Name) -> &TableRules {
        self.tables.get(table).unwrap_or(&self.other_tables)
    }
}

impl TableRules {
    fn read(settings: &Settings, table: Option<&Name>) -> Result<Self, Problems> {
        let key = |end: &str| {
            let own = table.map(|table| format!("{OF_TABLE}{table}.{end}"));
            own.filter(|key| settings.text(key).is_some()).unwrap_or(format!("iceberg.tables.default-{end}"))
        };
        let mut properties = settings.family("iceberg.tables.auto-create-props.");
        if maintains(settings)? {
            // The catalog writes a metadata file for each commit.
            properties.entry("write.metadata.delete-after-commit.enabled".into()).or_insert("true".into());
        }
        let creation = Creation {
            partitions: settings.optional(&key("partition-by"))?.unwrap_or_default(),
            identifiers: settings.optional(&key("id-columns"))?.unwrap_or_default(),
            properties,
        };
        Ok(Self { branch: settings.filled(&key("commit-branch"))?, creation })
    }
}

fn maintains(settings: &Settings) -> Result<bool, Problems> {
    settings.optional("milena.maintenance.enabled")?.map_or_else(|| settings.get(UPSERTS), Ok)
}
