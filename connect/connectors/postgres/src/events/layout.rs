//! The topic of a table, the columns in its keys and values, and their schemas.

use connect_model::{Field, Logical, Schema, Text};
use connector::{Fault, Notices};

use super::member::Member;
use super::schemas;
use crate::relation::{Column, Relation};
use crate::settings::{Options, first_match, is_topic_letter};

/// Warns of the columns that are left out although nobody has asked for that.
pub(super) fn value(relation: &Relation, options: &Options, notices: &Notices) -> Result<Vec<Member>, Fault> {
    let mut members = Vec::new();
    for (at, column) in relation.columns.iter().enumerate() {
        let path = path(relation, column);
        if !options.columns.allows(&path)? {
            continue;
        }
        if column.data_type.name == "varbit" && column.data_type.modifier != 1 {
            notices.warn(&path, "Debezium's format for bit varying loses leading zeros");
        }
        match Member::new(at, column, &path, options, notices) {
            Some(member) => {
                if column.data_type.name == "money"
                    && matches!(member.schema.logical(), Some(Logical::Decimal { scale }) if scale < column.data_type.modifier)
                {
                    notices.warn(&path, "amounts are rounded; raise money.fraction.digits");
                }
                members.push(member.edited(first_match(&options.edits, &path)?.copied(), column)?)
            }
            None => notices.warn(&path, "the column is left out; see include.unknown.datatypes"),
        }
    }
    for column in &relation.withheld {
        let path = path(relation, column);
        if column.is_generated && options.columns.allows(&path)? {
            notices.warn(&path, "the generated column is left out, because the publication does not send it");
        }
    }
    Ok(members)
}

/// The key is whole or empty: with a part of it, compaction would take different rows for one.
pub(super) fn key(relation: &Relation, options: &Options, notices: &Notices) -> Result<Vec<Member>, Fault> {
    let warn = |text: &str| notices.warn(&format!("the key of {}", relation.name), text);
    let mut chosen = Vec::new();
    let mut primary = Vec::new();
    for (at, column) in relation.columns.iter().chain(&relation.withheld).enumerate() {
        chosen.extend(options.key_columns.position(&path(relation, column))?.map(|rank| (rank, at)));
        primary.extend(column.key_rank.map(|rank| (rank, at)));
    }
    let mut ranked = if chosen.is_empty() { primary } else { chosen };
    ranked.sort_unstable();
    let mut members = Vec::new();
    for (_, at) in ranked {
        let Some(column) = relation.columns.get(at) else {
            warn(
                "records lack it, because the publication does not send all its columns; see message.key.columns",
            );
            return Ok(Vec::new());
        };
        if column.is_outside_identity {
            warn("the replica identity lacks a part of it, so old keys are unknown");
        }
        let path = path(relation, column);
        members.push(Member::new(at, column, &path, options, notices).ok_or_else(|| {
            Fault::lasting(
                format!("the key {path} has an unknown type"),
                "set include.unknown.datatypes=true",
            )
        })?);
    }
    Ok(members)
}

/// Each unit of UTF-16 that Kafka refuses becomes `_`.
pub(super) fn topic(Relation { name, .. }: &Relation, options: &Options) -> Text {
    let whole = [options.prefix.as_str(), &name.schema, &name.table].join(&options.delimiter);
    let letter =
        |unit: u16| char::from_u32(unit.into()).filter(|letter| is_topic_letter(*letter)).unwrap_or('_');
    whole.encode_utf16().map(letter).take(249).collect()
}

pub(super) fn envelope(relation: &Relation, value: &[Member], options: &Options) -> Result<Schema, Fault> {
    let name = format!("{}.Envelope", topic(relation, options));
    let row = structure(relation, value, "Value", options)?.optional();
    Ok(schemas::envelope(&options.schema_names.schema_name(&name), row))
}

/// `role` is the last part of the schema's name. Fails if two columns get the same name.
pub(super) fn structure(
    relation: &Relation,
    members: &[Member],
    role: &str,
    options: &Options,
) -> Result<Schema, Fault> {
    let name = format!("{}.{role}", topic(relation, options));
    let name_of = |member: &Member| options.field_names.field_name(&relation.columns[member.at].name);
    Schema::structure(members.iter().map(|member| Field::new(name_of(member), member.schema.clone())))
        .map(|schema| schema.named(options.schema_names.schema_name(&name)))
        .map_err(|error| {
            Fault::lasting(error, "set field.name.adjustment.mode=avro_unicode").about(&relation.name)
        })
}

fn path(relation: &Relation, column: &Column) -> String {
    format!("{}.{}", relation.name, column.name)
}
