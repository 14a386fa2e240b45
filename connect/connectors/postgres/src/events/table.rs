//! The topic and the schemas of a table, and how its rows become keys and values.

use connect_model::{Data, Field, Schema, Text, Value};
use connector::Fault;

use super::member::Member;
use super::schemas;
use crate::relation::{Cell, Column, Relation};
use crate::settings::{Options, first_match, is_topic_letter};

pub(crate) struct Table {
    pub(crate) relation: Relation,
    /// `schema.table`.
    pub(super) name: String,
    pub(super) topic: Text,
    pub(super) envelope: Schema,
    key_schema: Schema,
    key: Vec<Member>,
    value: Vec<Member>,
}

impl Table {
    pub(crate) fn new(relation: Relation, options: &Options) -> Result<Self, Fault> {
        let name = relation.name.to_string();
        let path = |column: &Column| format!("{name}.{}", column.name);
        let (mut chosen, mut primary, mut value) = (Vec::new(), Vec::new(), Vec::new());
        for (at, column) in relation.columns.iter().enumerate() {
            let path = path(column);
            chosen.extend(options.key_columns.position(&path)?.map(|rank| (rank, at)));
            primary.extend(column.key_rank.map(|rank| (rank, at)));
            if options.columns.allows(&path)? {
                match Member::new(at, column, &path, options) {
                    Some(member) => {
                        value.push(member.edited(first_match(&options.edits, &path)?.copied(), column)?)
                    }
                    None => {
                        tracing::warn!(column = path, "a column is left out; see include.unknown.datatypes")
                    }
                }
            }
        }
        let mut ranked = if chosen.is_empty() { primary } else { chosen };
        ranked.sort_unstable();
        let key = ranked.into_iter().map(|(_, at)| {
            let path = path(&relation.columns[at]);
            Member::new(at, &relation.columns[at], &path, options).ok_or_else(|| {
                Fault::lasting(
                    format!("the key {path} has an unknown type"),
                    "set include.unknown.datatypes=true",
                )
            })
        });
        let key = key.collect::<Result<Vec<_>, _>>()?;
        if key.iter().any(|member| relation.columns[member.at].is_outside_identity) {
            tracing::warn!(
                table = name,
                "the replica identity lacks a part of the key, so old keys are unknown"
            );
        }

        let whole =
            [options.prefix.as_str(), &relation.name.schema, &relation.name.table].join(&options.delimiter);
        let topic = topic_name(&whole);
        let structure = |members: &[Member], role: &str| {
            let name_of = |member: &Member| options.field_names.field_name(&relation.columns[member.at].name);
            Schema::structure(members.iter().map(|member| Field::new(name_of(member), member.schema.clone())))
                .map(|schema| schema.named(options.schema_names.schema_name(&format!("{topic}.{role}"))))
                .map_err(|error| {
                    Fault::lasting(error, "set field.name.adjustment.mode=avro_unicode").about(&name)
                })
        };
        let (key_schema, row) = (structure(&key, "Key")?, structure(&value, "Value")?.optional());
        let envelope =
            schemas::envelope(&options.schema_names.schema_name(&format!("{topic}.Envelope")), row);
        Ok(Self { relation, name, topic, envelope, key_schema, key, value })
    }

    /// Whether the schema has room for a new row. The stream announces neither labels of enums nor `NOT NULL`, and the catalog
    /// that told them can be older or newer than the row.
    pub(crate) fn admits(&self, row: &[Cell<'_>]) -> bool {
        self.relation.columns.iter().zip(row).all(|(column, cell)| match (cell, &column.data_type.labels) {
            (Cell::Null, _) => !column.is_required,
            (Cell::Text(text), Some(labels)) => labels.iter().any(|label| label == text),
            _ => true,
        })
    }

    /// A table that [`Self::admits`] the row.
    pub(crate) fn admitting(
        row: &[Cell<'_>],
        mut relation: Relation,
        options: &Options,
    ) -> Result<Self, Fault> {
        for (column, cell) in relation.columns.iter_mut().zip(row) {
            match (cell, &mut column.data_type.labels) {
                (Cell::Null, _) => column.is_required = false,
                (Cell::Text(text), Some(labels)) if labels.iter().all(|label| label != text) => {
                    labels.push((*text).into())
                }
                _ => {}
            }
        }
        Self::new(relation, options)
    }

    /// The columns in the key or in the value. The user may lack the right to read others.
    pub(crate) fn used_columns(&self) -> Vec<&str> {
        let places =
            std::collections::BTreeSet::from_iter(self.key.iter().chain(&self.value).map(|member| member.at));
        places.into_iter().map(|at| self.relation.columns[at].name.as_str()).collect()
    }

    /// `row` has a cell for each column, here and in [`Self::value`].
    pub(super) fn key(&self, row: &[Cell<'_>], options: &Options) -> Result<Data, Fault> {
        Ok(if self.key.is_empty() {
            Data::default()
        } else {
            Data::new(self.key_schema.clone(), convert(&self.key, row, options)?)
        })
    }

    pub(super) fn value(&self, row: Option<&[Cell<'_>]>, options: &Options) -> Result<Value, Fault> {
        row.map_or(Ok(Value::Null), |row| convert(&self.value, row, options))
    }

    /// Null can stand for a column that the replica identity lacks, and so is no change of a required column.
    pub(super) fn changes_key(&self, old: &[Cell<'_>], new: &[Cell<'_>]) -> bool {
        self.key.iter().any(|Member { at, schema, .. }| {
            old[*at] != new[*at] && (old[*at] != Cell::Null || schema.is_optional()) && !self.lacks(old, *at)
        })
    }

    /// Fails unless an old row has its whole key. A zero in its place would delete another row.
    pub(super) fn check_old_key(&self, old: &[Cell<'_>]) -> Result<(), Fault> {
        let Some(member) = self.key.iter().find(|member| self.lacks(old, member.at)) else { return Ok(()) };
        let column = &self.relation.columns[member.at].name;
        Err(Fault::lasting(
            format!("a delete lacks the key {}.{column}, which is not in the replica identity", self.name),
            "name the columns of the identity in message.key.columns, or add d to skipped.operations; \
             REPLICA IDENTITY FULL helps only with later changes",
        ))
    }

    fn lacks(&self, old: &[Cell<'_>], at: usize) -> bool {
        old[at] == Cell::Null && self.relation.columns[at].is_outside_identity
    }
}

fn convert(members: &[Member], row: &[Cell<'_>], options: &Options) -> Result<Value, Fault> {
    let mut values = Vec::with_capacity(members.len());
    for member in members {
        values.push(member.value(row[member.at], options)?);
    }
    Ok(Value::Struct(values))
}

/// Each unit of UTF-16 that Kafka refuses becomes `_`.
fn topic_name(name: &str) -> Text {
    let letter =
        |unit: u16| char::from_u32(unit.into()).filter(|letter| is_topic_letter(*letter)).unwrap_or('_');
    name.encode_utf16().map(letter).take(249).collect()
}
