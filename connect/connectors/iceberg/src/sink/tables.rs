//! Loads, creates and evolves tables as records need them. A record that does not fit the new schema changes nothing.

use std::collections::BTreeMap;

use connect_model::{Data, DataError};
use connector::Fault;
use iceberg::spec::Schema;
use serde_json::json;

use crate::catalog::BAD_CONTENT;
use crate::commit::Warehouse;
use crate::draft::Draft;
use crate::name::Name;
use crate::rows::{Row, widened};
use crate::table::Table;

/// Other tasks can change the schema at the same time.
const EVOLUTIONS_MAX: usize = 5;

/// Why a record is not taken.
pub(super) enum Refusal {
    Bad(DataError),
    Fault(Fault),
}

impl Warehouse {
    pub(super) async fn draft<'a>(
        &self,
        drafts: &'a mut BTreeMap<Name, Draft>,
        name: &Name,
        data: &Data,
    ) -> Result<&'a mut Draft, Refusal> {
        match drafts.get_mut(name) {
            Some(draft) if draft.is_stale => draft.follow(self.table(name, data).await?, &self.rules)?,
            Some(_) => {}
            None => {
                drop(drafts.insert(name.clone(), Draft::new(self.table(name, data).await?, &self.rules)?))
            }
        }
        Ok(drafts.get_mut(name).expect("the draft was found or inserted"))
    }

    pub(super) async fn row(&self, draft: &mut Draft, data: &Data) -> Result<Row, Refusal> {
        for _ in 0..EVOLUTIONS_MAX {
            let (schema, matching) = (&draft.shape.schema, &draft.shape.matching);
            let row = Row::of(data, schema, matching);
            if !self.rules.evolves
                || draft.fitting == data.schema && row.as_ref().is_ok_and(|row| row.omitted == 0)
            {
                return Ok(row?);
            }
            let Some(wider) = widened(Some(schema), draft.table.metadata.last_column_id(), data, matching)?
            else {
                draft.fitting.clone_from(&data.schema);
                return Ok(row?);
            };
            Row::of(data, &wider, matching)?;
            let updated = match self.set_schema(&draft.table, &wider).await {
                Err(fault) if fault.pause.is_some() => return Err(fault.into()),
                updated => updated,
            };
            let table = self.table(&draft.table.name, data).await?;
            if table.version == draft.table.version {
                updated.map_err(of_record)?;
            }
            draft.follow(table, &self.rules)?;
        }
        Err(Fault::temporary("other writers keep changing the table while its schema needs new columns")
            .into())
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

    async fn table(&self, name: &Name, data: &Data) -> Result<Table, Refusal> {
        let of_table = |fault| match self.rules.routing.listed() {
            Some(_) => Refusal::Fault(fault),
            None => of_record(fault),
        };
        if let Some(table) = self.load(name).await.map_err(of_table)? {
            return Ok(table);
        }
        if !self.rules.creates {
            return Err(self.missing());
        }
        let schema = widened(None, 0, data, &self.rules.matching)?;
        let schema =
            schema.ok_or_else(|| DataError::new("a new table needs a struct or an object with a value"))?;
        let (request, schema) =
            self.rules.of(name).creation.request(name.table(), &schema).map_err(|reason| {
                let cause = format!("partition-by or id-columns does not fit the first record: {reason}");
                self.no_table(cause, "correct these settings, or create the table yourself")
            })?;
        Row::of(data, &schema, &self.rules.matching)?;
        self.catalog.create(name, &request).await.map_err(of_table)?;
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
        let mut add = json!({ "action": "add-schema", "schema": schema, "last-column-id": schema.highest_field_id().max(last_id) });
        add["schema"]["schema-id"] = metadata.schemas_iter().map(|it| it.schema_id() + 1).max().into();
        self.catalog
            .update(table, &requirements, &[add, json!({ "action": "set-current-schema", "schema-id": -1 })])
            .await
    }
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
