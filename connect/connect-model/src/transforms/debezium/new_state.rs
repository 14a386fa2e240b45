//! `ExtractNewRecordState`: a change event becomes its row. An event without a row, such as a truncation, is an error.

use std::mem::take;

use super::dropped_fields::DroppedFields;
use super::envelope;
use super::references::{self, Located, Reference};
use crate::error::{Outcome, fail};
use crate::settings::{Key, NULLS, Problems, Settings};
use crate::transforms::shape::values;
use crate::transforms::{Created, Verdict};
use crate::{Data, Field, Header, Nulls, Record, Schema, SchemaCache, Text, Type, Value};

const MODE: Key = Key::string(
    "delete.tombstone.handling.mode",
    "What a delete becomes: nothing, null, the old row with `__deleted`, \
     that row and a tombstone, or null without a schema. The last two are `drop` and `tombstone` with the source's own tombstone.",
)
.default("tombstone")
.one_of(&["drop", "tombstone", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone", "drop-with-tombstone", "tombstone-with-tombstone"]);
const FORMER: [&str; 2] = ["delete.handling.mode", "drop.tombstones"];
const SOURCE_FIELDS: &str = "add.source.fields";

pub(in crate::transforms) const KEYS: &[Key] = &[
    MODE,
    Key::string("route.by.field", "The column whose value becomes the topic.").default(""),
    Key::list("add.fields", "Fields of the event to add, such as `op,source.ts_ms,table:origin`.")
        .default(""),
    Key::string("add.fields.prefix", "What stands before the names of these fields.").default("__"),
    Key::list("add.headers", "As `add.fields`, for headers.").default(""),
    Key::string("add.headers.prefix", "What stands before the names of these headers.").default("__"),
    Key::string("drop.fields.header.name", "A header with an array of the fields to remove."),
    Key::boolean("drop.fields.from.key", "Whether the key loses these fields, too.").default("false"),
    Key::boolean("drop.fields.keep.schema.compatible", "Whether only optional fields are removed.")
        .default("true"),
    NULLS,
    Key::string(
        FORMER[0],
        "Of Debezium 2: what a delete becomes. Beside the next key, its default is `drop`.",
    )
    .one_of(&["drop", "rewrite", "none"]),
    Key::boolean(
        FORMER[1],
        "Of Debezium 2: whether tombstones are dropped. Beside the previous key, its default is true.",
    ),
    Key::list(SOURCE_FIELDS, "Of Debezium 1: fields of `source` to add."),
    Key::original(include_str!("new_state.keys")),
];

#[derive(Clone, Copy, PartialEq)]
enum Deletes {
    Drop,
    Null,
    NullWithoutSchema,
    Rewrite,
}

struct Rules {
    deletes: Deletes,
    keeps_tombstones: bool,
    route: Option<Text>,
    fields: Vec<Reference>,
    headers: Vec<Reference>,
    nulls: Nulls,
}

struct Plan {
    before: Row,
    after: Row,
    fields: Vec<Located>,
    headers: Vec<Located>,
}

/// The field `before` or `after`.
#[derive(Clone)]
struct Row {
    at: usize,
    old: Schema,
    new: Schema,
    route_at: Option<usize>,
}

pub(in crate::transforms) fn create(settings: &Settings) -> Created {
    refuse_former_keys(settings)?;
    let mode = settings.text(MODE.name).unwrap_or_default();
    let rules = Rules {
        deletes: match mode.trim_end_matches("-with-tombstone") {
            "drop" => Deletes::Drop,
            "tombstone" => Deletes::Null,
            "delete-to-tombstone" => Deletes::NullWithoutSchema,
            _ => Deletes::Rewrite,
        },
        keeps_tombstones: mode.ends_with("-with-tombstone"),
        route: settings.optional("route.by.field")?,
        fields: references::read(settings, "add.fields")?,
        headers: references::read(settings, "add.headers")?,
        nulls: settings.get(NULLS.name)?,
    };
    let (mut dropped, mut plans) = (DroppedFields::new(settings)?, SchemaCache::default());
    Ok(Box::new(move |record| {
        if record.value.value.is_null() {
            return Ok(rules.tombstone(record));
        }
        let Some(schema) = envelope(&record.value) else { return Ok(Verdict::KEEP) };
        let verdict = rules.change(&schema, plans.get(&schema, || rules.plan(&schema))?, record)?;
        if verdict.is_kept {
            dropped.apply(record)?;
        }
        Ok(verdict)
    }))
}

/// The two keys of Debezium 2 have their successor only as a pair.
fn refuse_former_keys(settings: &Settings) -> Result<(), Problems> {
    if let Some(names) = settings.optional::<Vec<String>>(SOURCE_FIELDS)? {
        let fields = Vec::from_iter(names.iter().map(|name| format!("source.{name}:{name}")));
        return Err(Problems::former(SOURCE_FIELDS, vec![("add.fields".into(), fields.join(","))]));
    }
    let deletes =
        settings.text(FORMER[0]).map_or("drop", |mode| if mode == "none" { "tombstone" } else { mode });
    let mode = format!(
        "{deletes}{}",
        if settings.text(FORMER[1]) == Some("false") { "-with-tombstone" } else { "" }
    );
    let written = FORMER.into_iter().filter(|key| settings.text(key).is_some());
    Problems(
        written.flat_map(|key| Problems::former(key, vec![(MODE.name.into(), mode.clone())]).0).collect(),
    )
    .or(())
}

impl Rules {
    fn tombstone(&self, record: &mut Record) -> Verdict {
        for reference in self.headers.iter().filter(|reference| reference.field == "op") {
            record
                .headers
                .push(Header { name: reference.new_name.clone(), data: Data::new(Type::String, "d") });
        }
        if self.keeps_tombstones { Verdict::KEEP } else { Verdict::DROP }
    }

    fn plan(&self, envelope: &Schema) -> Outcome<Plan> {
        let fields = references::locate(&self.fields, envelope)?;
        let row = |(at, old): (usize, &Schema)| {
            let mark = (self.deletes == Deletes::Rewrite)
                .then(|| Field::new("__deleted", Schema::from(Type::String).optional()));
            let added = fields.iter().map(|field| Field::new(field.new_name.clone(), field.schema.clone()));
            let route_at =
                self.route.as_ref().map(|name| old.required_field(name)).transpose()?.map(|(at, _)| at);
            Outcome::Ok(Row {
                at,
                old: old.clone(),
                new: old.extended(mark.into_iter().chain(added))?,
                route_at,
            })
        };
        let after = row(envelope.required_field("after")?)?;
        // Sinks compare schemas for each record, which is quick only for clones.
        let before = match envelope.required_field("before")? {
            (at, old) if *old == after.old => Row { at, ..after.clone() },
            other => row(other)?,
        };
        Ok(Plan { before, after, fields, headers: references::locate(&self.headers, envelope)? })
    }

    fn change(&self, envelope: &Schema, plan: &Plan, record: &mut Record) -> Outcome<Verdict> {
        let mut event = take(&mut record.value.value);
        for header in &plan.headers {
            let data = Data::new(header.schema.clone(), header.value(envelope, &event)?);
            record.headers.push(Header { name: header.new_name.clone(), data });
        }
        let added =
            plan.fields.iter().map(|field| field.value(envelope, &event)).collect::<Outcome<Vec<_>>>()?;
        let parts = values(envelope, &mut event)?;
        let is_delete = parts[plan.after.at].is_null();
        let row = if is_delete { &plan.before } else { &plan.after };
        if parts[row.at].is_null() {
            return fail(
                "the change event has no row, as in a truncation, so its target would keep deleted rows; \
                 skipped.operations=t on the source omits truncations",
            );
        }
        if is_delete && self.deletes == Deletes::Drop {
            return Ok(Verdict::DROP);
        }
        let mut columns = take(values(&row.old, &mut parts[row.at])?);
        // Debezium routes by a default only where it has put the default into a new row.
        let nulls = if self.deletes == Deletes::Rewrite && !is_delete { self.nulls } else { Nulls::Keep };
        match row.route_at.map(|at| nulls.resolve(row.old.fields()[at].schema(), &columns[at])) {
            Some(Value::String(topic)) if !topic.trim().is_empty() => record.topic = topic.clone(),
            None | Some(Value::Null | Value::String(_)) => {}
            Some(other) => return fail(format!("route.by.field needs a string, not {}", other.type_name())),
        }
        if self.deletes == Deletes::Rewrite {
            self.nulls.fill(&row.old, &mut columns);
            columns.push(if is_delete { "true" } else { "false" }.into());
        }
        columns.extend(added);
        record.value = match self.deletes {
            Deletes::Null if is_delete => Data::new(plan.after.old.clone(), Value::Null),
            Deletes::NullWithoutSchema if is_delete => Data::default(),
            _ => Data::new(row.new.clone(), Value::Struct(columns)),
        };
        Ok(Verdict::KEEP)
    }
}
