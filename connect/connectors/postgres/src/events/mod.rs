//! Makes Debezium's records, and collects them for a batch.

#[cfg(test)]
mod events_test;
mod layout;
mod member;
mod occupants;
mod rows;
mod schemas;
mod source;
mod table;

use std::sync::Arc;

use connect_model::{Data, Header, Map, Record, Schema, Text, Type, Value};
use connector::Fault;
use source::{Counts, Source};
pub(crate) use table::Table;

use crate::relation::TableName;
use crate::settings::{Options, Pace};
use crate::values::uuid_text;

pub(crate) struct Events {
    pub(crate) source: Source,
    pub(crate) pace: Pace,
    options: Arc<Options>,
    /// `Some` within a transaction, with `provide.transaction.metadata`.
    counts: Option<Counts>,
    headers: Vec<Header>,
    message_schemas: [Schema; 2],
    transaction_schemas: [Schema; 2],
    heartbeat_schemas: [Schema; 2],
    records: Vec<Record>,
    bytes: usize,
}

impl Events {
    pub(crate) fn new(options: Arc<Options>, pace: Pace, run_id: [u8; 16]) -> Self {
        let context = [
            ("__debezium.context.connectorLogicalName", options.prefix.as_str()),
            ("__debezium.context.taskId", "0"),
            ("__debezium.context.connectorName", "postgresql"),
            ("__debezium.context.runId", &uuid_text(run_id, 4)),
        ];
        let headers = context
            .map(|(name, text)| Header { name: Text::new_static(name), data: Data::new(Type::String, text) });
        Self {
            source: Source {
                prefix: options.prefix.clone(),
                database: options.login.database.as_str().into(),
                ..Source::default()
            },
            counts: None,
            headers: if options.has_headers { headers.into() } else { Vec::new() },
            message_schemas: schemas::message(options.modes.binary.stored_as()),
            transaction_schemas: schemas::transaction(),
            heartbeat_schemas: schemas::heartbeat(),
            records: Vec::new(),
            bytes: 0,
            pace,
            options,
        }
    }

    pub(crate) fn count(&self) -> usize {
        self.records.len()
    }

    pub(crate) fn is_full(&self) -> bool {
        self.count() >= self.pace.batch_records || self.bytes >= self.pace.batch_bytes
    }

    pub(crate) fn is_half_full(&self) -> bool {
        2 * self.count() >= self.pace.batch_records || 2 * self.bytes >= self.pace.batch_bytes
    }

    pub(crate) fn take(&mut self) -> Vec<Record> {
        self.bytes = 0;
        std::mem::take(&mut self.records)
    }

    pub(crate) fn keep_first(&mut self, count: usize) {
        self.bytes -= self.records.drain(count..).map(|record| size_bytes(&record)).sum::<usize>();
    }

    pub(crate) fn begin(&mut self, xid: u32, time_us: i64) {
        (self.source.xid, self.source.time_us, self.source.origin) = (Some(xid.into()), time_us, None);
        self.counts = self.options.transaction_topic.as_ref().map(|_| Counts::default());
        self.transaction("BEGIN", Value::Null, Value::Null);
    }

    pub(crate) fn commit(&mut self) {
        self.source.last_commit = Some(self.source.lsn);
        if let Some(Counts { total, by_table }) = self.counts.take() {
            let tables =
                by_table.in_java_order().into_iter().map(|(table, count)| Value::Struct(vec![table, count]));
            self.transaction("END", total.into(), Value::Array(tables.collect()));
        }
    }

    /// Adds the members with which Debezium continues to count within a transaction.
    pub(crate) fn describe_transaction(&self, offset: &mut Map) {
        let Some(counts) = &self.counts else { return };
        *offset.entry("transaction_id") = self.source.xid.map(|xid| xid.to_string()).into();
        for (table, count) in counts.by_table.iter() {
            *offset.entry(&format!(
                "transaction_data_collection_order_{}",
                table.as_str().unwrap_or_default()
            )) = count.clone();
        }
    }

    pub(crate) fn message(&mut self, prefix: &str, content: &[u8]) -> Result<(), Fault> {
        if self.options.messages.allows(prefix)? {
            let value = vec![
                "m".into(),
                (now_us() / 1000).into(),
                self.source.value(&TableName::default(), None),
                self.counts
                    .as_mut()
                    .map(|counts| counts.next(&self.source, "LOGICAL_DECODING_MESSAGE"))
                    .into(),
                Value::Struct(vec![prefix.into(), self.options.modes.binary.value(content.to_vec())]),
            ];
            let topic = format!("{}.message", self.options.prefix).into();
            self.push(plain(topic, &self.message_schemas, prefix.into(), value));
        }
        Ok(())
    }

    pub(crate) fn heartbeat(&mut self) {
        let (key, value) = (self.options.prefix.clone().into(), vec![(now_us() / 1000).into()]);
        self.push(plain(self.options.heartbeat_topic.clone(), &self.heartbeat_schemas, key, value));
    }

    fn transaction(&mut self, status: &str, total: Value, tables: Value) {
        if let Some(topic) = self.options.transaction_topic.clone() {
            let id = self.source.transaction_id();
            let value = vec![status.into(), id.clone(), total, tables, (self.source.time_us / 1000).into()];
            self.push(plain(topic, &self.transaction_schemas, id, value));
        }
    }

    fn push(&mut self, record: Record) {
        self.bytes += size_bytes(&record);
        self.records.push(record);
    }
}

/// The time since 1970, exact to a millisecond.
pub(crate) fn now_us() -> i64 {
    io::Clock::System.now_ms() * 1000
}

fn size_bytes(record: &Record) -> usize {
    record.key.value.size_bytes() + record.value.value.size_bytes()
}

/// A record without headers, whose key has one field.
fn plain(topic: Text, [key_schema, schema]: &[Schema; 2], key: Value, value: Vec<Value>) -> Record {
    let key = Data::new(key_schema.clone(), Value::Struct(vec![key]));
    Record { topic, key, value: Data::new(schema.clone(), Value::Struct(value)), ..Record::default() }
}
