//! Nested schemas as Parquet's groups, and nested values as levels. Lists and maps have the standard's three levels.

use std::ops::Range;

use connect_model::{DataError, Schema, Value};
use parquet::basic::{LogicalType, Repetition};
use parquet::schema::types::{Type as Node, TypePtr};

use super::column::{Column, Levels};
use super::leaf::Leaf;
use super::{FineTimes, Parquet, built};

pub(super) struct Tree {
    schema: Schema,
    /// The columns at and below it.
    columns: Range<usize>,
    /// `None` for a struct, a list or a map.
    leaf: Option<Leaf>,
    fine_times: FineTimes,
    /// The fields, the element, or the key and the value.
    parts: Vec<Tree>,
    /// The lists and maps above it.
    depth: i16,
}

pub(super) struct Builder<'a> {
    pub(super) format: &'a Parquet,
    pub(super) columns: Vec<Column>,
}

impl Builder<'_> {
    pub(super) fn field(
        &mut self,
        name: &str,
        schema: &Schema,
        depth: i16,
    ) -> Result<(Tree, TypePtr), DataError> {
        let repetition = if schema.is_optional() { Repetition::OPTIONAL } else { Repetition::REQUIRED };
        let group = |name: &str, repetition, logical, fields| {
            built(
                Node::group_type_builder(name)
                    .with_repetition(repetition)
                    .with_logical_type(logical)
                    .with_fields(fields)
                    .build(),
            )
        };
        let repeated = |logical, inner, fields| {
            group(name, repetition, Some(logical), vec![group(inner, Repetition::REPEATED, None, fields)?])
        };
        let (first, leaf) = (self.columns.len(), Leaf::of(schema, self.format.knows_debezium));
        let (parts, node) = match (&leaf, schema.keys(), schema.items()) {
            (Some(leaf), ..) => {
                self.columns.push(Column::default());
                (Vec::new(), built(leaf.node(name).with_repetition(repetition).build())?)
            }
            (None, Some(keys), Some(values)) => {
                let key = self.field("key", &keys.clone().optional_if(false), depth + 1)?;
                let value = self.field("value", values, depth + 1)?;
                (vec![key.0, value.0], repeated(LogicalType::Map, "key_value", vec![key.1, value.1])?)
            }
            (None, None, Some(elements)) => {
                let (tree, node) = self.field("element", elements, depth + 1)?;
                (vec![tree], repeated(LogicalType::List, "list", vec![node])?)
            }
            (None, _, None) => {
                let fields =
                    schema.fields().iter().map(|field| self.field(field.name(), field.schema(), depth));
                let (trees, nodes) = fields.collect::<Result<(Vec<_>, Vec<_>), _>>()?;
                (trees, group(name, repetition, None, nodes)?)
            }
        };
        Ok((
            Tree {
                schema: schema.clone(),
                columns: first..self.columns.len(),
                leaf,
                fine_times: self.format.fine_times.clone(),
                parts,
                depth,
            },
            node,
        ))
    }
}

impl Tree {
    /// Adds at least one entry to each column below. `levels` are those of the parent.
    pub(super) fn split(
        &self,
        value: &Value,
        mut levels: Levels,
        columns: &mut [Column],
    ) -> Result<(), DataError> {
        self.schema.check(value)?;
        levels.definition += i16::from(self.schema.is_optional() && !value.is_null());
        let of_entry = |at| Levels {
            definition: levels.definition + 1,
            repetition: if at == 0 { levels.repetition } else { self.depth + 1 },
        };
        match (&self.leaf, value) {
            (Some(leaf), _) if !value.is_null() => {
                leaf.encode(value, &self.fine_times, columns[self.columns.start].push(levels))?
            }
            (_, Value::Struct(values)) => {
                for ((part, field), value) in self.parts.iter().zip(self.schema.fields()).zip(values) {
                    part.split(value, levels, columns).map_err(|error| error.in_field(field.name()))?;
                }
            }
            (_, Value::Array(values)) if !values.is_empty() => {
                for (at, value) in values.iter().enumerate() {
                    self.parts[0].split(value, of_entry(at), columns)?;
                }
            }
            (_, Value::Map(map)) if !map.is_empty() => {
                for (at, (key, value)) in map.iter().enumerate() {
                    self.parts[0].split(key, of_entry(at), columns)?;
                    self.parts[1].split(value, of_entry(at), columns)?;
                }
            }
            _ => columns[self.columns.clone()].iter_mut().for_each(|column| _ = column.push(levels)),
        }
        Ok(())
    }
}
