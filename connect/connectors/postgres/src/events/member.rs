//! A column as a field of a key or a value.

use connect_model::{Schema, Type, Value};
use connector::{Fault, Notices};

use crate::relation::{Cell, Column};
use crate::settings::{Edit, Options};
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
        let unchanged = kind.placeholder(&schema, &options.modes.placeholder);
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
        let parameter = match edit {
            Some(Edit::Mask(_)) if self.schema.kind() != Type::String => {
                return Err(Fault::lasting(
                    format!("{} is not a string, and cannot be masked", self.path),
                    "leave the column out with column.exclude.list, or remove it from column.mask.with.N.chars",
                ));
            }
            Some(Edit::Mask(_)) => ("masked", "true".into()),
            Some(Edit::Truncate(max)) if length.is_none_or(|length| length > max) => {
                ("truncateLength", max.to_string())
            }
            _ => return Ok(self),
        };
        Ok(Self { schema: self.schema.with_parameters([parameter]), edit, ..self })
    }

    pub(super) fn value(&self, cell: Cell<'_>, options: &Options) -> Result<Value, Fault> {
        let value = match cell {
            Cell::Text(text) => self.kind.value(text),
            Cell::Null => Some(self.absent.clone()),
            Cell::Unchanged => self.unchanged.clone(),
        };
        Ok(match (self.edit, value) {
            (Some(Edit::Mask(count)), _) => "*".repeat(count).into(),
            // Consumers would take a part of the placeholder for a value.
            (_, Some(placeholder)) if cell == Cell::Unchanged => placeholder,
            (Some(Edit::Truncate(max)), Some(Value::String(text))) if text.len() > max => {
                String::from_utf16_lossy(&Vec::from_iter(text.encode_utf16().take(max))).into()
            }
            (Some(Edit::Truncate(max)), Some(Value::Bytes(bytes))) if bytes.len() > max => {
                bytes::Bytes::copy_from_slice(&bytes[..max]).into()
            }
            (_, Some(value)) => value,
            (_, None) if cell == Cell::Unchanged => return self.without_placeholder(options),
            (_, None) => return self.bad_value(options),
        })
    }

    /// Consumers would take null for the new value, and erase their copy.
    #[cold]
    fn without_placeholder(&self, options: &Options) -> Result<Value, Fault> {
        let remedy = match self.schema.is_optional() {
            true if options.nulls_unavailable => {
                self.notices.dropped("an unchanged large value became null", 1, &self.path);
                return Ok(Value::Null);
            }
            true => "set milena.unavailable.as.null=true or leave the column out",
            false => "leave the column out",
        };
        Err(Fault::lasting(
            format!(
                "an update lacks the unchanged value of {}, whose type cannot hold the placeholder",
                self.path
            ),
            format!("set REPLICA IDENTITY FULL for later changes; to pass the earlier ones, {remedy}"),
        ))
    }

    #[cold]
    fn bad_value(&self, options: &Options) -> Result<Value, Fault> {
        let cause = format!("the schema of {} cannot hold a value, such as NaN or a nested array", self.path);
        let remedy = "choose another handling mode for its type, or leave the column out";
        if options.refuses_bad_values || !self.schema.is_optional() {
            return Err(Fault::lasting(cause, remedy));
        }
        self.notices.dropped("a value that its schema cannot hold became null", 1, &self.path);
        Ok(Value::Null)
    }
}
