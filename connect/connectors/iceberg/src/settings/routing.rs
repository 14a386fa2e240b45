//! The tables of a record.

use connect_model::java::Pattern;
use connect_model::settings::{FromSetting, Problems, Settings};
use connect_model::{Data, DataError, Nulls};

use super::{OF_TABLE, UPSERTS};
use crate::name::Name;
use crate::rows::Part;

const TABLES: &str = "iceberg.tables";
const FIELD: &str = "iceberg.tables.route-field";

pub(crate) enum Routing {
    /// Each record goes into all of these tables.
    All(Vec<Name>),
    /// A field, the tables, and the pattern of each.
    Patterns(String, Vec<Name>, Vec<Pattern>),
    /// This field names the table.
    Dynamic(String),
}

impl Routing {
    pub(super) fn read(settings: &Settings) -> Result<Self, Problems> {
        let mut tables: Vec<Name> =
            match (settings.optional(TABLES)?, settings.get("iceberg.tables.dynamic-enabled")?) {
                (Some(tables), false) => tables,
                (None, true) => return settings.filled(FIELD).map(Self::Dynamic),
                _ => {
                    return Err(Problems::of(
                        TABLES,
                        "set either this key or iceberg.tables.dynamic-enabled=true",
                    ));
                }
            };
        tables.sort();
        tables.dedup();
        let Some(field) = settings.optional(FIELD)? else {
            // Each record goes into each table, where rows of different topics with equal keys would replace each other.
            let topics = settings.text("topics").map_or(2, |list| list.split(',').count());
            if tables.len() > 1 && topics > 1 && settings.get(UPSERTS)? {
                let reason = "needs a value for upserts from several topics into several tables; see docs/connect-iceberg.md";
                return Err(Problems::of(FIELD, reason));
            }
            return Ok(Self::All(tables));
        };
        let patterns = tables
            .iter()
            .map(|table| settings.get(&format!("{OF_TABLE}{table}.route-regex")))
            .collect::<Result<_, _>>()?;
        Ok(Self::Patterns(field, tables, patterns))
    }

    /// `None` if records name their tables.
    pub(crate) fn listed(&self) -> Option<&[Name]> {
        match self {
            Self::All(tables) | Self::Patterns(_, tables, _) => Some(tables),
            Self::Dynamic(_) => None,
        }
    }

    pub(crate) fn tables_of(&self, data: &Data, nulls: Nulls) -> Result<Vec<Name>, DataError> {
        let route = |field: &str| {
            let found = field.split('.').try_fold(Part::of(data), |part, name| {
                part.members()?.find(|member| member.0 == name).map(|member| member.1.resolved(nulls))
            });
            found
                .and_then(Part::text)
                .ok_or_else(|| DataError::new(format!("{FIELD} needs a value")).in_field(field))
        };
        match self {
            Self::All(tables) => Ok(tables.clone()),
            _ if data.value.is_null() => Err(DataError::new(format!(
                "the record is a tombstone, which has no value for {FIELD}; the transform TombstoneHandler drops tombstones"
            ))),
            Self::Patterns(field, tables, patterns) => {
                let (route, mut chosen) = (route(field)?, Vec::new());
                for (table, pattern) in tables.iter().zip(patterns) {
                    chosen.extend(pattern.matches(&route)?.then(|| table.clone()));
                }
                Ok(chosen)
            }
            Self::Dynamic(field) => {
                let name = Name::from_setting(&route(field)?.to_lowercase());
                Ok(vec![name.map_err(|reason| {
                    let reason = format!(
                        "{reason}; to map other values to tables, use iceberg.tables and route-regex"
                    );
                    DataError::new(reason).in_field(field)
                })?])
            }
        }
    }
}
