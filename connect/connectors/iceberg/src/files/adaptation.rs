//! Converts columns that were written with one schema of a table to another. Columns are matched by their ids.

use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::{Array, ArrayRef, ListArray, MapArray, RecordBatch, StructArray};
use arrow_cast::{CastOptions, cast_with_options};
use arrow_schema::{ArrowError, DataType, Field, Fields};
use iceberg::spec::{Literal, Schema};
use parquet::arrow::PARQUET_FIELD_ID_META_KEY;

use crate::rows::{column, default_of, promoted};

/// The schema to convert to, and by their ids the values of columns that are the same for a whole file.
type Target<'a> = (&'a Schema, &'a [(i32, Literal)]);

/// `fields` are those of the target. A column that is missing from the batch gets its constant, or else its initial default.
pub(crate) fn adapted(
    batch: RecordBatch,
    target: Target<'_>,
    fields: &Fields,
) -> Result<RecordBatch, ArrowError> {
    structure(&batch.into(), target, fields).map(RecordBatch::from)
}

fn structure(
    from: &StructArray,
    target @ (schema, constants): Target<'_>,
    fields: &Fields,
) -> Result<StructArray, ArrowError> {
    let columns = fields.iter().map(|field| {
        let id = id_of(field)?;
        for (other, values) in from.fields().iter().zip(from.columns()) {
            if id_of(other)? == id {
                return converted(values, target, field.data_type());
            }
        }
        let default =
            schema.field_by_id(id).and_then(|column| match constants.iter().find(|it| it.0 == id) {
                Some((_, value)) => Some(promoted(value.clone(), &column.field_type)),
                None => default_of(column, |it| &it.initial_default),
            });
        column(field.data_type(), vec![default; from.len()])
    });
    StructArray::try_new(fields.clone(), columns.collect::<Result<_, _>>()?, from.nulls().cloned())
}

fn converted(from: &ArrayRef, target: Target<'_>, kind: &DataType) -> Result<ArrayRef, ArrowError> {
    let nulls = from.nulls().cloned();
    Ok(match (from.data_type(), kind) {
        (old, _) if old == kind => from.clone(),
        (DataType::Struct(_), DataType::Struct(fields)) => {
            Arc::new(structure(from.as_struct(), target, fields)?)
        }
        (DataType::List(_), DataType::List(element)) => {
            let list = from.as_list::<i32>();
            let values = converted(list.values(), target, element.data_type())?;
            Arc::new(ListArray::try_new(element.clone(), list.offsets().clone(), values, nulls)?)
        }
        (DataType::Map(..), DataType::Map(entry, is_sorted)) => {
            let map = from.as_map();
            let entries = converted(&(Arc::new(map.entries().clone()) as _), target, entry.data_type())?;
            let (offsets, entries) = (map.offsets().clone(), entries.as_struct().clone());
            Arc::new(MapArray::try_new(entry.clone(), offsets, entries, nulls, *is_sorted)?)
        }
        // A value that does not fit is an error, and not null.
        _ => cast_with_options(from, kind, &CastOptions { safe: false, ..CastOptions::default() })?,
    })
}

pub(super) fn id_of(field: &Field) -> Result<i32, ArrowError> {
    let id = field.metadata().get(PARQUET_FIELD_ID_META_KEY).and_then(|id| id.parse().ok());
    id.ok_or_else(|| ArrowError::SchemaError(format!("the column {} has no field id", field.name())))
}
