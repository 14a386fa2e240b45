//! The two topics that all buses share. Each worker follows them from its first use of a bus.

mod receipt;
mod rules;
mod statuses;

use std::sync::Arc;
use std::time::Duration;

use client::admin::{Admin, NewTopic};
use client::producer::ProducerConfig;
use client::{ClientConfig, NetworkClient};
use connect_model::topics::Encoded;
use connector::Fault;
use connector::log::{Log, Readers};
use connector::writer::Writer;
use tokio::time::sleep;
use types::Mutex;

use crate::error::{Error, Outcome};
use crate::names::{RULES_TOPIC, STATUS_TOPIC, random};
use crate::topics;
pub(crate) use rules::{BusState, Rules, StoredRule};
pub(crate) use statuses::{BusStatus, Statuses};

const WRITE_ATTEMPTS: u64 = 8;
const RECORD_BYTES_MAX: usize = 900_000;
/// How long a worker that dies in a change can delay other changes.
const TRANSACTION_TIME: Duration = Duration::from_secs(15);

pub(crate) struct Store {
    pub rules: Log<Rules>,
    pub statuses: Log<Statuses>,
    readers: Mutex<(Readers, Option<Fault>)>,
    client: ClientConfig,
    /// All workers use one transactional id, so a write fails if another worker has come between.
    writer: tokio::sync::Mutex<Option<Writer>>,
}

impl Store {
    /// New topics get as many replicas as the topic `model`.
    pub async fn open(client: &ClientConfig, model: &str) -> Result<Self, Fault> {
        let (admin, mut readers) = (Admin::new(NetworkClient::new(client.clone())), Readers::new());
        let replication_factor = topics::replicas(&admin, model, RULES_TOPIC).await?;
        let topic = |name: &str| NewTopic {
            name: name.into(),
            partitions: Some(1),
            replication_factor,
            configs: [
                ("cleanup.policy", "compact"),
                ("segment.bytes", "16777216"),
                ("max.message.bytes", "1048588"),
                // Brokers refuse the times of a worker whose clock is far ahead.
                ("message.timestamp.type", "LogAppendTime"),
            ]
            .map(|(key, value)| (key.into(), value.into()))
            .into(),
            ..NewTopic::default()
        };
        Ok(Self {
            rules: Log::follow(&admin, &topic(RULES_TOPIC), &mut readers).await?,
            statuses: Log::follow(&admin, &topic(STATUS_TOPIC), &mut readers).await?,
            readers: Mutex::new((readers, None)),
            client: client.clone(),
            writer: Default::default(),
        })
    }

    /// Fails if a table no longer follows its topic. A new store reads the topics again.
    pub fn check(&self) -> Result<(), Fault> {
        let (readers, fault) = &mut *self.readers.lock();
        if let Some(ended) = readers.try_join_next() {
            *fault = Some(ended.map_or_else(Fault::temporary, |ended| Fault::temporary(ended.cause)));
        }
        fault.clone().map_or(Ok(()), Err)
    }

    /// Waits for the changes that any worker has confirmed.
    pub async fn refresh(&self) -> Result<(), Fault> {
        self.rules.sync_stable().await.or_else(|fault| self.check().and(Err(fault)))
    }

    pub fn bus(&self, name: &str) -> Option<Arc<BusState>> {
        self.rules.table.borrow().bus(name).cloned()
    }

    pub fn status(&self, bus: &BusState) -> Arc<BusStatus> {
        self.statuses.table.borrow().0.get(&bus.entry.id).cloned().unwrap_or_default()
    }

    /// Writes the records that `decide` gives, unless the table has changed in between; it then asks again. Returns when the table has them.
    pub async fn change(&self, decide: &(dyn Fn(&Rules) -> Outcome<Vec<Encoded>> + Sync)) -> Outcome {
        let mut slot = self.writer.lock().await;
        self.rules.table.borrow().receipt.watch_for(None);
        let mut attempt = 0;
        loop {
            attempt += 1;
            match self.try_change(&mut slot, decide).await {
                Err(fault) if fault.is_temporary() && attempt < WRITE_ATTEMPTS => {
                    sleep(Duration::from_millis(u64::from(random::<1>()[0]) * (attempt - 1))).await;
                }
                written => break written??,
            }
        }
        Ok(self.rules.sync().await?)
    }

    async fn try_change(
        &self,
        slot: &mut Option<Writer>,
        decide: &(dyn Fn(&Rules) -> Outcome<Vec<Encoded>> + Sync),
    ) -> Result<Outcome, Fault> {
        let config = ProducerConfig::default().linger(Duration::ZERO).transaction_timeout(TRANSACTION_TIME);
        let mut writer = match slot.take() {
            Some(writer) => writer,
            None => Writer::open((self.client.clone(), config), Some(RULES_TOPIC.into())).await?,
        };
        self.refresh().await?;
        // A new writer has ended the transaction of a failed attempt, so the table now tells whether that was committed.
        if self.rules.table.borrow().receipt.has_arrived() {
            *slot = Some(writer);
            return Ok(Ok(()));
        }
        let decided = decide(&self.rules.table.borrow()).and_then(within_limit);
        if let Ok(records) = &decided {
            self.rules.table.borrow().receipt.watch_for(records.last());
            writer.begin().await?.commit_with(RULES_TOPIC, records).await?;
        }
        *slot = Some(writer);
        Ok(decided.map(drop))
    }
}

/// Fails for a record that could not be written, or not be read again, which would stop the router of its bus.
pub(crate) fn within_limit(records: Vec<Encoded>) -> Outcome<Vec<Encoded>> {
    for value in records.iter().filter_map(|record| record.value.as_ref()) {
        if value.len() > RECORD_BYTES_MAX {
            return Err(Error::Limit(format!(
                "the stored form would have more than {RECORD_BYTES_MAX} bytes"
            )));
        }
        // The parser limits the depth, and notes lie deeper here than in their request.
        if serde_json::from_slice::<serde_json::Value>(value).is_err() {
            return Err(Error::invalid("notes: they are nested too deeply to be stored"));
        }
    }
    Ok(records)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::version;
    use crate::model::{Key, RuleEntry};

    #[test]
    fn a_rule_is_stored_only_if_it_can_be_read_again() {
        for (depth, fits) in [(122, true), (123, false), (125, false)] {
            let request = format!(r#"{{"notes":{{"a":{}{}}}}}"#, "[".repeat(depth), "]".repeat(depth));
            let versions = vec![version(0, serde_json::from_str(&request).unwrap())];
            let entry = RuleEntry { versions, ..RuleEntry::default() };
            let record = Key::Rule("shop".into(), "a".into()).with(&entry);
            assert_eq!(rules::parsed::<RuleEntry>(record.value.as_deref()).is_ok(), fits, "{depth}");
            assert_eq!(within_limit(vec![record]).is_ok(), fits, "{depth}");
        }
    }
}
