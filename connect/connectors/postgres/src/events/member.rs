//! A column as a field of a key or a value.

use change_events::values::Temporal;
use connect_model::{Schema, Value};
use connector::{Fault, Notices};

use crate::relation::{Cell, Column};
use crate::settings::{AS_IN_DEBEZIUM, Edit, Options};
use crate::values::{Kind, default_value};

pub(super) struct Member {
    /// The place of the column in a row.
    pub(super) at: usize,
    pub(super) schema: Schema,
    /// `schema.table.column`.
    path: String,
    kind: Kind,
    edit: Option<Edit>,
    /// The value for null. An old row has null also in the required columns that the replica identity lacks.
    absent: Value,
    unchanged: Option<Value>,
    notices: Notices,
}

impl Member {
    /// `None` for an unknown type.
    pub(super) fn new(
        at: usize,
        column: &Column,
        path: &str,
        options: &Options,
        notices: &Notices,
    ) -> Option<Self> {
        let (kind, schema) = options.modes.mapping(&column.data_type)?;
        let default = default_value(column, &kind);
        let absent =
            if column.is_required { default.clone().or_else(|| kind.zero()).into() } else { Value::Null };
        let schema = if column.is_required { schema } else { schema.optional() }.with_default(default);
        let unchanged = kind.placeholder(&schema, &options.placeholder);
        Some(Self {
            at,
            schema,
            path: path.into(),
            kind,
            edit: None,
            absent,
            unchanged,
            notices: notices.clone(),
        })
    }

    /// Fails for a mask that cannot hide the column.
    pub(super) fn edited(self, edit: Option<Edit>, column: &Column) -> Result<Self, Fault> {
        let has_length = matches!(column.data_type.name.as_str(), "varchar" | "bpchar");
        let length = usize::try_from(column.data_type.modifier.saturating_sub(4)).ok().filter(|_| has_length);
        let (edit, schema) = Edit::of_column(edit, self.schema, length, &self.path)?;
        Ok(Self { schema, edit, ..self })
    }

    pub(super) fn value(&self, cell: Cell<'_>, options: &Options) -> Result<Value, Fault> {
        let value = match cell {
            Cell::Text(text) => self.kind.value(text),
            Cell::Null => Some(self.absent.clone()),
            Cell::Unchanged => self.unchanged.clone(),
        };
        // Consumers would take a part of the placeholder for a value.
        let edit = self.edit.as_ref().filter(|edit| cell != Cell::Unchanged || edit.is_constant());
        match if let Some(edit) = edit { edit.apply(value) } else { value } {
            Some(value) => Ok(value),
            None if cell == Cell::Unchanged => self.without_placeholder(options),
            None => {
                let example = match self.kind {
                    Kind::Temporal(Temporal::Duration) => {
                        "an interval with days or months (see interval.handling.mode)"
                    }
                    _ => "NaN (see decimal.handling.mode) or a nested array",
                };
                options.bad_value(&self.path, &self.schema, example, &self.notices)
            }
        }
    }

    /// Consumers would take null for the new value, and erase their copy.
    #[cold]
    fn without_placeholder(&self, options: &Options) -> Result<Value, Fault> {
        let remedy = match self.schema.is_optional() {
            true if options.nulls_unavailable => {
                self.notices.dropped("an unchanged large value became null", 1, &self.path);
                return Ok(Value::Null);
            }
            true => "set milena.unavailable.as.null=true, or leave the column out",
            false => "leave the column out",
        };
        Err(Fault::lasting(
            format!(
                "an update lacks the unchanged value of {}, whose type cannot hold the placeholder",
                self.path
            ),
            format!(
                "set REPLICA IDENTITY FULL for later changes; to pass the earlier ones, {remedy}; for the current value of a row that still exists, {AS_IN_DEBEZIUM}"
            ),
        ))
    }
}
