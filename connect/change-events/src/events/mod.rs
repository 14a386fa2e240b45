//! Makes Debezium's records, and collects them for a batch.

mod schemas;
mod shape;

use std::sync::Arc;

use connect_model::java::uuid_text;
use connect_model::{Data, Header, Map, Record, Schema, Text, Type, Value};
use schemas::SNAPSHOT_PATH;
pub use schemas::transaction_block;
pub use shape::{Shape, TableName};

use crate::settings::{EventOptions, Pace};
use crate::snapshots::Snapshots;

/// Where in the log of a database the next record comes from.
pub trait Origin {
    /// The field `source`; `snapshot` is the value of its fifth field.
    fn value(&self, name: &TableName, snapshot: Option<&'static str>) -> Value;
    fn transaction_id(&self) -> Value;
    /// Since 1970.
    fn time_us(&self) -> i64;
}

/// What has happened to a row.
#[derive(Default)]
pub struct Event {
    pub operation: &'static str,
    pub key: Data,
    pub before: Value,
    pub after: Value,
    /// The places of the fields of `after` whose values the log lacks.
    pub lacking: Vec<usize>,
    pub other_key: Option<Header>,
    pub snapshot: Option<&'static str>,
}

pub struct Events<O> {
    pub source: O,
    pub pace: Pace,
    pub snapshots: Snapshots,
    options: Arc<EventOptions>,
    /// The numbers of records in all and by table; `Some` within a transaction, with `provide.transaction.metadata`.
    counts: Option<(i64, Map)>,
    headers: Vec<Header>,
    transaction_schemas: [Schema; 2],
    heartbeat_schemas: [Schema; 2],
    records: Vec<Record>,
    /// The signals among the records, each with the place of its record.
    signals: Vec<(usize, Value)>,
    bytes: usize,
}

impl<O: Origin> Events<O> {
    /// `connector` is the name in the headers, such as `mysql`.
    pub fn new(options: Arc<EventOptions>, pace: Pace, source: O, connector: &str, run_id: [u8; 16]) -> Self {
        let context = [
            ("__debezium.context.connectorLogicalName", options.prefix.as_str()),
            ("__debezium.context.taskId", "0"),
            ("__debezium.context.connectorName", connector),
            ("__debezium.context.runId", &uuid_text(run_id, 4)),
        ];
        let headers = context
            .map(|(name, text)| Header { name: Text::new_static(name), data: Data::new(Type::String, text) });
        Self {
            source,
            snapshots: Snapshots::default(),
            counts: None,
            headers: if options.has_headers { headers.into() } else { Vec::new() },
            transaction_schemas: schemas::transaction(),
            heartbeat_schemas: schemas::heartbeat(),
            records: Vec::new(),
            signals: Vec::new(),
            bytes: 0,
            pace,
            options,
        }
    }

    pub fn count(&self) -> usize {
        self.records.len()
    }

    pub fn is_full(&self) -> bool {
        self.count() >= self.pace.batch_records || self.bytes >= self.pace.batch_bytes
    }

    pub fn is_half_full(&self) -> bool {
        2 * self.count() >= self.pace.batch_records || 2 * self.bytes >= self.pace.batch_bytes
    }

    /// The records of a batch. Its offset must be described afterwards, because it has their signals.
    pub fn take(&mut self) -> Vec<Record> {
        self.signals.drain(..).for_each(|(_, row)| self.snapshots.add_row(&row));
        self.bytes = 0;
        std::mem::take(&mut self.records)
    }

    pub fn keep_first(&mut self, count: usize) {
        self.signals.retain(|(at, _)| *at < count);
        self.bytes -= self.records.drain(count..).map(|record| size_bytes(&record)).sum::<usize>();
    }

    pub fn begin(&mut self) {
        self.counts = self.options.transaction_topic.as_ref().map(|_| Default::default());
        self.transaction("BEGIN", Value::Null, Value::Null);
    }

    pub fn commit(&mut self) {
        if let Some((total, by_table)) = self.counts.take() {
            let tables =
                by_table.in_java_order().into_iter().map(|(table, count)| Value::Struct(vec![table, count]));
            self.transaction("END", total.into(), Value::Array(tables.collect()));
        }
    }

    /// Adds the state of snapshots, and the members with which Debezium continues to count within the transaction `id`.
    pub fn describe(&self, id: impl FnOnce(&O) -> Value, offset: &mut Map) {
        self.snapshots.describe(offset);
        let Some((_, by_table)) = &self.counts else { return };
        *offset.entry("transaction_id") = id(&self.source);
        for (table, count) in by_table.iter() {
            *offset.entry(&format!(
                "transaction_data_collection_order_{}",
                table.as_str().unwrap_or_default()
            )) = count.clone();
        }
    }

    /// Counts a record, and returns its field `transaction`.
    pub fn next_in_transaction(&mut self, table: &str) -> Value {
        let Some((total, by_table)) = &mut self.counts else { return Value::Null };
        let count = by_table.entry(table);
        *count = (count.as_i64().unwrap_or(0) + 1).into();
        *total += 1;
        Value::Struct(vec![self.source.transaction_id(), (*total).into(), count.clone()])
    }

    /// Adds the record of an event, and the tombstone after a delete.
    pub fn emit(&mut self, shape: &Shape, event: Event) {
        let is_skipped = self.options.skips(event.operation);
        self.snapshots.notice(shape, &event, is_skipped);
        if is_skipped {
            return;
        }
        let Event { operation, key, before, after, other_key, snapshot, .. } = event;
        if operation == "c" && self.options.signal_table.as_ref() == Some(&shape.path) {
            self.signals.push((self.count(), after.clone()));
        }
        let now_us = now_us();
        let envelope = vec![
            before,
            after,
            self.source.value(&shape.name, snapshot),
            self.next_in_transaction(&shape.path),
            Text::new_static(operation).into(),
            (now_us / 1000).into(),
            now_us.into(),
            (now_us * 1000).into(),
        ];
        let headers = other_key.into_iter().chain(self.headers.iter().cloned()).collect();
        let empty = Record { topic: shape.topic.clone(), key, headers, ..Record::default() };
        let tombstone = (operation == "d" && self.options.has_tombstones).then(|| empty.clone());
        self.push(Record { value: Data::new(shape.envelope.clone(), Value::Struct(envelope)), ..empty });
        if let Some(tombstone) = tombstone {
            self.push(tombstone);
        }
    }

    /// Adds the rows that the stream has left in the chunk of an incremental snapshot. No transaction may be open.
    pub fn emit_chunk(&mut self, notices: &connector::Notices) {
        let Some((shape, rows)) = self.snapshots.close(notices) else { return };
        for (key, after) in rows {
            self.emit(
                &shape,
                Event { operation: "r", key, after, snapshot: Some("incremental"), ..Event::default() },
            );
        }
    }

    /// Changes `source.snapshot` of the last record. Only `last` replaces `first`.
    pub fn relabel(&mut self, label: &'static str) {
        if let Some(Value::Struct(envelope)) = self.records.last_mut().map(|record| &mut record.value.value)
            && let Some(Value::Struct(source)) = envelope.get_mut(SNAPSHOT_PATH.0)
            && (label == "last" || source[SNAPSHOT_PATH.1].as_str() != Some("first"))
        {
            source[SNAPSHOT_PATH.1] = label.into();
        }
    }

    pub fn heartbeat(&mut self) {
        let (key, value) = (self.options.prefix.clone().into(), vec![(now_us() / 1000).into()]);
        self.plain(self.options.heartbeat_topic.clone(), &self.heartbeat_schemas.clone(), key, value);
    }

    fn transaction(&mut self, status: &str, total: Value, tables: Value) {
        if let Some(topic) = self.options.transaction_topic.clone() {
            let id = self.source.transaction_id();
            let value = vec![status.into(), id.clone(), total, tables, (self.source.time_us() / 1000).into()];
            self.plain(topic, &self.transaction_schemas.clone(), id, value);
        }
    }

    /// The headers that name the connector.
    pub fn headers(&self) -> &[Header] {
        &self.headers
    }

    /// Adds a record without headers, whose key has one field.
    pub fn plain(
        &mut self,
        topic: Text,
        [key_schema, schema]: &[Schema; 2],
        key: Value,
        value: Vec<Value>,
    ) -> &mut Record {
        let key = Data::new(key_schema.clone(), Value::Struct(vec![key]));
        self.push(Record {
            topic,
            key,
            value: Data::new(schema.clone(), Value::Struct(value)),
            ..Record::default()
        });
        self.records.last_mut().expect("it was just added")
    }

    fn push(&mut self, record: Record) {
        self.bytes += size_bytes(&record);
        self.records.push(record);
    }
}

/// The time since 1970, exact to a millisecond.
pub fn now_us() -> i64 {
    io::Clock::System.now_ms() * 1000
}

fn size_bytes(record: &Record) -> usize {
    record.key.value.size_bytes() + record.value.value.size_bytes()
}
