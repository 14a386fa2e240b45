//! `EventRouter`: an application inserts an event into an outbox table, and the columns become topic, key, value and headers.

mod columns;

use std::mem::take;

pub(in crate::transforms) use columns::KEYS;

use self::columns::{Column, Columns, Names, Place};
use super::envelope;
use super::expansion::Expansion;
use crate::error::{Outcome, fail};
use crate::java::Rewrite;
use crate::settings::Settings;
use crate::transforms::routers::rewrite;
use crate::transforms::shape::values;
use crate::transforms::{Created, Verdict};
use crate::{Data, Field, Header, Record, Schema, SchemaCache, Text, Value};

struct Router {
    topics: Rewrite,
    expansion: Option<Expansion>,
    makes_tombstones: bool,
    /// The schemas of values that have more than the payload: by the payload's schema, the route and the version.
    wrappers: SchemaCache<Schema, (Text, Option<i32>)>,
    /// The schema of the rows that `wrappers` is for.
    wrapped_row: Option<Schema>,
}

pub(in crate::transforms) fn create(settings: &Settings) -> Created {
    let (names, mut plans) = (Names::new(settings)?, SchemaCache::default());
    let refuses_updates = settings.text("table.op.invalid.behavior") == Some("fatal");
    let mut router = Router {
        topics: rewrite(settings, "route.topic.regex", "route.topic.replacement")?,
        expansion: settings.get::<bool>("table.expand.json.payload")?.then_some(Expansion::new(settings)?),
        makes_tombstones: settings.get("route.tombstone.on.empty.payload")?,
        wrappers: SchemaCache::default(),
        wrapped_row: None,
    };
    Ok(Box::new(move |record| {
        if record.value.value.is_null() {
            return Ok(Verdict::DROP);
        }
        let Some(schema) = envelope(&record.value) else { return Ok(Verdict::KEEP) };
        match record.value.field("op").and_then(Value::as_str) {
            Some("d" | "t") => return Ok(Verdict::DROP),
            Some("u") if refuses_updates => {
                return fail(
                    "a row of the outbox table was updated; table.op.invalid.behavior=warn drops updates",
                );
            }
            Some("u") => return Ok(Verdict::lost("an update of the outbox table")),
            _ => {}
        }
        record.timestamp_ms = record.value.field("ts_ms").and_then(Value::as_i64);
        let columns = plans.get(&schema, || names.locate(&schema))?;
        let after = &mut values(&schema, &mut record.value.value)?[columns.after.at];
        let row = take(values(&columns.after.schema, after).map_err(|error| error.in_field("after"))?);
        router.route(columns, &row, record)
    }))
}

impl Router {
    fn route(&mut self, columns: &Columns, row: &[Value], record: &mut Record) -> Outcome<Verdict> {
        let Value::String(route) = &row[columns.route.at] else {
            return fail(format!("route.by.field needs a string, not {}", row[columns.route.at].type_name()));
        };
        record.topic = self.topics.apply(route)?.unwrap_or_else(|| route.clone());
        (record.key, record.value) = (columns.key.data(row), columns.payload.data(row));
        record.partition =
            columns.placed(Place::Partition).last().map_or(Ok(None), |(_, column)| column.int32(row))?;
        record.timestamp_ms = columns
            .timestamp
            .as_ref()
            .map_or(Ok(None), |column| time_ms(column, row))?
            .or(record.timestamp_ms);
        record.headers.push(Header { name: "id".into(), data: columns.id.data(row) });
        record.headers.extend(
            columns
                .placed(Place::Header)
                .map(|(name, column)| Header { name: name.clone(), data: column.data(row) }),
        );

        let mut verdict = Verdict::KEEP;
        let payload = columns.payload.value(row);
        if self.makes_tombstones
            && (payload.is_null() || payload.as_str().is_some_and(|text| text.trim().is_empty()))
        {
            record.value = Data::default();
            return Ok(verdict);
        }
        if let Some(expansion) = self.expansion.as_mut().filter(|_| !payload.is_null()) {
            match payload.as_str().and_then(|text| expansion.expand(text)) {
                Some(expanded) => record.value = expanded,
                None => {
                    verdict.warning =
                        Some("a payload is not expanded: it is not JSON, or no schema keeps its values")
                }
            }
        }
        if columns.wraps {
            self.wrap(columns, row, route, &mut record.value)?;
        }
        Ok(verdict)
    }

    /// Puts the payload into a struct, with the columns whose place is `envelope`.
    fn wrap(&mut self, columns: &Columns, row: &[Value], route: &Text, data: &mut Data) -> Outcome<()> {
        let row_schema = &columns.after.schema;
        if self.wrapped_row.replace(row_schema.clone()).as_ref() != Some(row_schema) {
            self.wrappers = SchemaCache::default();
        }
        let payload = data.schema.as_ref().expect("columns and expanded payloads have schemas");
        let version = columns.version.as_ref().map_or(Ok(None), |column| column.int32(row))?;
        let schema = self.wrappers.get_with(payload, (route.clone(), version), || {
            let others = columns
                .placed(Place::Envelope)
                .map(|(name, column)| Field::new(name.clone(), column.schema.clone()));
            let mut name: Vec<&str> =
                row_schema.name().into_iter().flat_map(|name| name.split('.')).collect();
            name.insert(name.len().saturating_sub(1), route);
            let schema =
                Schema::structure([Field::new("payload", payload.clone())].into_iter().chain(others))?;
            Outcome::Ok(version.into_iter().fold(schema.named(name.join(".")), Schema::with_version))
        })?;
        let others = columns.placed(Place::Envelope).map(|(_, column)| column.value(row).clone());
        *data = Data::new(
            schema.clone(),
            Value::Struct([take(&mut data.value)].into_iter().chain(others).collect()),
        );
        Ok(())
    }
}

fn time_ms(column: &Column, row: &[Value]) -> Outcome<Option<i64>> {
    match (&row[column.at], column.schema.name()) {
        (Value::Null, _) => Ok(None),
        (Value::Timestamp(ms), _) | (Value::Int64(ms), Some("io.debezium.time.Timestamp")) => Ok(Some(*ms)),
        (Value::Int64(micros), Some("io.debezium.time.MicroTimestamp")) => Ok(Some(micros / 1000)),
        (Value::Int64(nanos), Some("io.debezium.time.NanoTimestamp")) => Ok(Some(nanos / 1_000_000)),
        _ => fail("table.field.event.timestamp needs a column of timestamps without a time zone"),
    }
}
