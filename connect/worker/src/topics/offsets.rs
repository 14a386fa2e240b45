//! The offsets of sources: in the worker's topic, and perhaps in a topic of the connector, which then has precedence (KIP-618).

use std::collections::BTreeMap;

use client::NetworkClient;
use client::admin::{Admin, NewTopic};
use client::consumer::RecordView;
use client::producer::Producer;
use connect_model::topics::{Encoded, offsets};
use connect_model::{DataError, Map, Text};
use connector::log::{Log, Readers, Table};
use connector::writer::{Unit, new_producer, write_all};
use connector::{Fault, Offsets};

use crate::definition::{Definition, SourceSettings};
use crate::settings::WorkerSettings;

/// By connector, and by the bytes of the key. One partition can have several keys, which differ in the order of their members.
#[derive(Default)]
pub(crate) struct OffsetTable(BTreeMap<Text, BTreeMap<Vec<u8>, Entry>>);

struct Entry {
    partition: Map,
    /// Decoded when it is needed: a damaged offset must fail its task, and not look like a missing one.
    value: Option<Vec<u8>>,
    timestamp_ms: i64,
}

impl Table for OffsetTable {
    fn replay(&mut self, key: &[u8], record: &RecordView<'_>) -> Result<(), DataError> {
        let (connector, partition) = offsets::decode_key(key)?;
        let entry = Entry {
            partition: partition.unwrap_or_default(),
            value: record.value.map(Vec::from),
            timestamp_ms: record.timestamp,
        };
        self.0.entry(connector).or_default().insert(key.to_vec(), entry);
        Ok(())
    }
}

fn encode_offsets(connector: &str, changes: &Offsets) -> Result<Vec<Encoded>, Fault> {
    let encode = |(partition, offset): &(Map, Option<Map>)| {
        Ok(Encoded {
            key: offsets::encode_key(connector, Some(partition))?,
            value: offset.as_ref().map(offsets::encode_value).transpose()?,
        })
    };
    changes
        .iter()
        .map(encode)
        .collect::<Result<_, DataError>>()
        .map_err(|error| Fault::lasting(error, "use flat objects"))
}

/// The offsets of one connector, as they were when the store was opened or later.
pub(crate) struct OffsetStore<'a> {
    definition: &'a Definition,
    shared: &'a Log<OffsetTable>,
    /// The worker's producer.
    producer: &'a Producer,
    own: Option<Log<OffsetTable>>,
}

impl<'a> OffsetStore<'a> {
    pub(crate) async fn open(
        worker: &WorkerSettings,
        (shared, producer): (&'a Log<OffsetTable>, &'a Producer),
        definition: &'a Definition,
        source: &SourceSettings,
    ) -> Result<Self, Fault> {
        // A transaction cannot span clusters, so the offsets go where the records go.
        let client = &definition.clients.producer.0;
        let is_elsewhere = client.bootstrap_servers != worker.clients.own_config.bootstrap_servers;
        let name = source.offset_topic.as_ref().or(worker.is_exactly_once.then_some(&shared.topic));
        let mut own = None;
        if let Some(name) = name.filter(|name| is_elsewhere || **name != shared.topic) {
            let topic = NewTopic { name: name.clone(), ..worker.offset_topic.clone() };
            own = Some(
                Log::open(&Admin::new(NetworkClient::new(client.clone())), &topic, &mut Readers::new())
                    .await?,
            );
        }
        shared.sync().await?;
        Ok(Self { definition, shared, producer, own })
    }

    pub(crate) fn read(&self) -> Result<Offsets, Fault> {
        self.collect(offsets::decode_value)
    }

    /// The changes that remove all offsets, also damaged ones.
    pub(crate) fn removals(&self) -> Result<Offsets, Fault> {
        self.collect(|_| Ok(None))
    }

    /// Ends a unit of a task with its offsets. Without a transaction, the records of the unit must be acknowledged.
    pub(crate) async fn commit(&self, unit: Unit<'_>, changes: &Offsets) -> Result<(), Fault> {
        let records = encode_offsets(&self.definition.context.name, changes)?;
        match &self.own {
            None if matches!(unit, Unit::Transaction(_)) => {
                return unit.commit_with(&self.shared.topic, &records).await;
            }
            None => {}
            Some(own) => unit.commit_with(&own.topic, &records).await?,
        }
        write_all(self.producer, &self.shared.topic, &records).await
    }

    /// Writes the changes of a user, under every key that their partitions have.
    pub(crate) async fn alter(&self, changes: &Offsets) -> Result<(), Fault> {
        let (name, own_producer) =
            (&self.definition.context.name, new_producer(self.definition.clients.producer.clone()));
        let usual = encode_offsets(name, changes)?;
        for (log, producer) in self.logs().into_iter().zip([self.producer, &own_producer]) {
            let mut values =
                BTreeMap::from_iter(usual.iter().cloned().map(|record| (record.key, record.value)));
            for (key, entry) in log
                .table
                .borrow()
                .0
                .get(name)
                .into_iter()
                .flatten()
                .filter(|(_, it)| changes.mentions(&it.partition))
            {
                values.insert(
                    key.clone(),
                    changes.get(&entry.partition).and_then(|offset| offsets::encode_value(offset).ok()),
                );
            }
            let records = Vec::from_iter(values.into_iter().map(|(key, value)| Encoded { key, value }));
            write_all(producer, &log.topic, &records).await?;
        }
        Ok(())
    }

    fn logs(&self) -> Vec<&Log<OffsetTable>> {
        [self.shared].into_iter().chain(&self.own).collect()
    }

    fn collect(
        &self,
        decode: impl Fn(Option<&[u8]>) -> Result<Option<Map>, DataError>,
    ) -> Result<Offsets, Fault> {
        let mut found = Offsets::default();
        for log in self.logs() {
            let damaged = |error| {
                Fault::lasting(
                    format!("an offset in {} is corrupt: {error}", log.topic),
                    "stop the connector, and set its offsets",
                )
            };
            let table = log.table.borrow();
            let mut entries = Vec::from_iter(
                table.0.get(&self.definition.context.name).into_iter().flat_map(BTreeMap::values),
            );
            entries.sort_by_key(|entry| entry.timestamp_ms);
            for entry in entries {
                found.set(entry.partition.clone(), decode(entry.value.as_deref()).map_err(damaged)?);
            }
        }
        Ok(found)
    }
}
