//! Loads, creates and evolves tables as records need them. A record that does not fit the new schema changes nothing.

use std::collections::{BTreeMap, VecDeque};
use std::iter::once;

use connect_model::{Data, DataError, Value};
use connector::{Fault, SinkRecord};
use iceberg::spec::Schema;
use serde_json::json;

use crate::catalog::BAD_CONTENT;
use crate::commit::Warehouse;
use crate::draft::Draft;
use crate::name::Name;
use crate::rows::{Part, Row, schema_json, widened};
use crate::table::Table;
use crate::upserts::{Event, key_names};

/// Other tasks can change the schema at the same time.
const EVOLUTIONS_MAX: usize = 5;
/// So many waiting records decide the type of a new column.
const SAMPLES_MAX: usize = 1000;

/// Why a record is not taken.
pub(super) enum Refusal {
    Bad(DataError),
    Fault(Fault),
}

/// A record with a row, from which a table can be created or evolved.
#[derive(Clone, Copy)]
pub(super) struct Sample<'a> {
    pub(super) row: Part<'a>,
    pub(super) key: &'a Data,
    /// The first one has the row.
    pub(super) waiting: &'a VecDeque<SinkRecord>,
}

impl Warehouse {
    /// `None` if the table has yet to be created, and there is no sample.
    pub(super) async fn draft<'a>(
        &self,
        drafts: &'a mut BTreeMap<Name, Draft>,
        name: &Name,
        sample: Option<Sample<'_>>,
    ) -> Result<Option<&'a mut Draft>, Refusal> {
        if drafts.get(name).is_none_or(|draft| draft.is_stale) {
            let table = match sample {
                Some(sample) => Some(self.table(name, sample).await?),
                None => self.existing(name).await?,
            };
            match (table, drafts.get_mut(name)) {
                (Some(table), Some(draft)) => draft.follow(table, &self.rules)?,
                (Some(table), None) => _ = drafts.insert(name.clone(), Draft::new(table, &self.rules)?),
                // The commit of a draft finds out that its table is gone.
                (None, _) => {}
            }
        }
        Ok(drafts.get_mut(name))
    }

    pub(super) async fn row(&self, draft: &mut Draft, sample: Sample<'_>) -> Result<Row, Refusal> {
        let part = sample.row;
        for _ in 0..EVOLUTIONS_MAX {
            let (schema, matching) = (&draft.shape.layout.schema, &draft.shape.matching);
            let row = Row::of(part, schema, matching);
            if !self.rules.evolves
                || draft.fitting.as_ref() == part.schema && row.as_ref().is_ok_and(|row| row.omitted == 0)
            {
                return Ok(row?);
            }
            let last_id = draft.table.metadata.last_column_id();
            let rows = once(part).chain(self.later_rows(&draft.table.name, sample));
            let Some(wider) = widened(Some(schema), last_id, rows, matching)? else {
                draft.fitting = part.schema.cloned();
                return Ok(row?);
            };
            Row::of(part, &wider, matching)?;
            let updated = match self.set_schema(&draft.table, &wider).await {
                Err(fault) if fault.pause.is_some() => return Err(fault.into()),
                updated => updated,
            };
            let table = self.table(&draft.table.name, sample).await?;
            if table.version == draft.table.version {
                updated.map_err(of_record)?;
            }
            draft.follow(table, &self.rules)?;
        }
        Err(Fault::temporary("other writers keep changing the table while its schema needs new columns")
            .into())
    }

    /// The rows after that of a sample, for the same table.
    fn later_rows<'a>(&self, name: &Name, sample: Sample<'a>) -> impl Iterator<Item = Part<'a>> {
        let (rules, values) = (&self.rules, sample.waiting.iter().map(|it| &it.record.value));
        let is_routed = move |value: &&Data| {
            rules.routing.tables_of(value, rules.matching.nulls).is_ok_and(|names| names.contains(name))
        };
        let row = |value| if rules.upserts { Event::of(value).ok()?.row() } else { Some(Part::of(value)) };
        values.take(SAMPLES_MAX).skip(1).filter(is_routed).filter_map(row)
    }

    pub(super) fn missing(&self) -> Refusal {
        self.no_table(
            "the table does not exist".into(),
            "create it, or set iceberg.tables.auto-create-enabled=true",
        )
    }

    /// A table that one record names must not stop the other tables.
    fn no_table(&self, cause: String, remedy: &str) -> Refusal {
        match self.rules.routing.listed() {
            Some(_) => Fault::lasting(cause, format!("{remedy}, then restart the task")).into(),
            None => DataError::new(cause).into(),
        }
    }

    fn of_table(&self, fault: Fault) -> Refusal {
        if self.rules.routing.listed().is_some() { fault.into() } else { of_record(fault) }
    }

    /// `None` if the table is missing, and may be created.
    async fn existing(&self, name: &Name) -> Result<Option<Table>, Refusal> {
        match self.load(name).await.map_err(|fault| self.of_table(fault))? {
            None if !self.rules.creates => Err(self.missing()),
            table => Ok(table),
        }
    }

    async fn table(
        &self,
        name: &Name,
        sample @ Sample { row, key, .. }: Sample<'_>,
    ) -> Result<Table, Refusal> {
        if let Some(table) = self.existing(name).await? {
            return Ok(table);
        }
        let creation = &self.rules.of(name).creation;
        let identifiers = match &creation.identifiers[..] {
            [] if self.rules.upserts => key_names(key),
            listed => listed.to_vec(),
        };
        // An identifier cannot be a double, so a later row with a fraction there is a bad record.
        let later = self.later_rows(name, sample).filter(|row| !has_fraction(*row, &identifiers));
        let schema = widened(None, 0, once(row).chain(later), &self.rules.matching)?
            .ok_or_else(|| DataError::new("a new table needs a struct or an object with a value"))?;
        if self.rules.upserts && identifiers.is_empty() {
            let cause = "upserts need key columns, and the record's key is not a struct or an object";
            return Err(self.no_table(cause.into(), "list them in iceberg.tables.default-id-columns"));
        }
        let (request, schema) = creation.request(name.table(), &schema, &identifiers).map_err(|reason| {
            let keys = if identifiers == creation.identifiers {
                "id-columns"
            } else {
                "the record key, whose fields the value must have,"
            };
            let cause = format!("partition-by or {keys} does not fit the first record: {reason}");
            self.no_table(cause, "correct these, or create the table yourself")
        })?;
        Row::of(row, &schema, &self.rules.matching)?;
        self.catalog.create(name, &request).await.map_err(|fault| self.of_table(fault))?;
        Ok(self
            .load(name)
            .await?
            .ok_or_else(|| Fault::temporary("the table is missing after its creation"))?)
    }

    async fn set_schema(&self, table: &Table, schema: &Schema) -> Result<(), Fault> {
        let (metadata, last_id) = (&table.metadata, table.metadata.last_column_id());
        let requirements = [
            json!({ "type": "assert-current-schema-id", "current-schema-id": metadata.current_schema_id() }),
            json!({ "type": "assert-last-assigned-field-id", "last-assigned-field-id": last_id }),
        ];
        let mut add = json!({ "action": "add-schema", "schema": schema_json(schema), "last-column-id": schema.highest_field_id().max(last_id) });
        add["schema"]["schema-id"] = (table.last_schema_id + 1).into();
        self.catalog
            .update(table, &requirements, &[add, json!({ "action": "set-current-schema", "schema-id": -1 })])
            .await
    }
}

fn has_fraction(row: Part<'_>, columns: &[String]) -> bool {
    let mut cells =
        columns.iter().filter_map(|path| path.split('.').try_fold(row, |part, name| part.member(name)));
    cells.any(|cell| match cell.value {
        Value::Decimal(number) => number.scale() > 0,
        other => matches!(other, Value::Float64(_)),
    })
}

/// A record is bad if the catalog refuses the name or the columns that come from it.
fn of_record(fault: Fault) -> Refusal {
    if fault.has_code(BAD_CONTENT) { DataError::new(fault.cause).into() } else { fault.into() }
}

impl Refusal {
    pub(super) fn about(self, table: &Name) -> Self {
        match self {
            Self::Bad(error) => Self::Bad(DataError::new(format!("{table}: {error}"))),
            Self::Fault(fault) => Self::Fault(fault.about(table)),
        }
    }
}

impl From<DataError> for Refusal {
    fn from(error: DataError) -> Self {
        Self::Bad(error)
    }
}

impl From<Fault> for Refusal {
    fn from(fault: Fault) -> Self {
        Self::Fault(fault)
    }
}
