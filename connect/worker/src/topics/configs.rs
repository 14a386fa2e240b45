//! The config topic. No worker forwards a change to a leader: each reads to the end, decides, and writes.
//!
//! With exactly once, all workers write with one transactional id. A commit then succeeds only if no other worker has written since
//! this worker took the id, so every decision is made on all earlier ones.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::time::Duration;

use client::admin::Admin;
use client::consumer::RecordView;
use client::producer::ProducerConfig;
use client::{ClientConfig, Entropy};
use connect_model::topics::{ConfigRecord, ConfigTable};
use connect_model::{DataError, Text};
use connector::Fault;
use connector::log::{Log, Readers, Table};
use connector::writer::Writer;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep};

use crate::settings::WorkerSettings;

/// A worker that dies in a transaction stalls all readers for this time, unless another worker writes.
const TRANSACTION_TIME: Duration = Duration::from_secs(10);
/// How long a worker competes for the transactional id.
const CONTENTION_TIME: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(crate) struct Configs {
    table: ConfigTable,
    /// The last request for each logger: its offset, and the level.
    pub(crate) levels: BTreeMap<Text, (i64, Text)>,
    revisions: BTreeMap<Text, u64>,
}

impl Configs {
    /// How often this worker has read settings of the connector, or its deletion.
    pub(crate) fn revision(&self, connector: &str) -> u64 {
        self.revisions.get(connector).copied().unwrap_or(0)
    }
}

impl Deref for Configs {
    type Target = ConfigTable;

    fn deref(&self) -> &ConfigTable {
        &self.table
    }
}

impl Table for Configs {
    fn replay(&mut self, key: &[u8], record: &RecordView<'_>) -> Result<(), DataError> {
        let decoded = ConfigRecord::decode(key, record.value)?;
        match &decoded {
            ConfigRecord::Connector(name, _) => *self.revisions.entry(name.clone()).or_default() += 1,
            ConfigRecord::LoggerLevel { logger, level } => {
                _ = self.levels.insert(logger.clone(), (record.offset.0, level.clone()))
            }
            _ => {}
        }
        self.table.replay(decoded);
        Ok(())
    }
}

pub(crate) struct ConfigTopic {
    log: Log<Configs>,
    producer: (ClientConfig, ProducerConfig),
    transactional_id: Option<String>,
    /// Locked for a whole change. Empty after a change that failed or was dropped.
    writer: Mutex<Option<Writer>>,
}

impl ConfigTopic {
    pub(crate) async fn open(
        settings: &WorkerSettings,
        admin: &Admin,
        readers: &mut Readers,
    ) -> Result<Self, Fault> {
        let log = Log::open(admin, &settings.config_topic, readers).await?;
        if log.partitions.len() != 1 {
            let cause = format!(
                "{} has {} partitions, so its records have no order",
                log.topic,
                log.partitions.len()
            );
            return Err(Fault::lasting(cause, "name a topic with one partition in config.storage.topic"));
        }
        let mut config = ProducerConfig::default().linger(Duration::from_millis(1));
        config.transaction_timeout = TRANSACTION_TIME;
        let transactional_id =
            settings.fences.then(|| format!("connect-cluster-{}", settings.member.group_id));
        Ok(Self {
            log,
            producer: (admin.client().config().clone(), config),
            transactional_id,
            writer: Mutex::default(),
        })
    }

    /// What this worker has read so far. The reader of the topic waits while the result exists.
    pub(crate) fn table(&self) -> watch::Ref<'_, Configs> {
        self.log.table.borrow()
    }

    /// Follows the changes of the table.
    pub(crate) fn watch(&self) -> watch::Receiver<Configs> {
        self.log.table.clone()
    }

    /// Waits until the table has all that was committed before this call.
    pub(crate) async fn sync(&self) -> Result<(), Fault> {
        self.log.sync().await
    }

    /// Writes the records that `decide` returns for the newest table, and waits until the table has them. `decide` can run again.
    pub(crate) async fn change<E: From<Fault>>(
        &self,
        mut decide: impl FnMut(&Configs) -> Result<Vec<ConfigRecord>, E>,
    ) -> Result<(), E> {
        let (mut kept, began) = (self.writer.lock().await, Instant::now());
        loop {
            let is_fresh = kept.is_none();
            let fault = match self.attempt(&mut kept, &mut decide).await {
                Ok(Ok(())) => break,
                Ok(refused) => return refused,
                Err(fault) => fault,
            };
            if !fault.is_temporary() || began.elapsed() > CONTENTION_TIME {
                return Err(fault.into());
            }
            // Workers that keep taking the id from each other get out of step by a random pause.
            if is_fresh {
                let bound_ms = 100 + began.elapsed().as_millis().min(900) as u64;
                sleep(Duration::from_millis(
                    Entropy::from_system().map_or(bound_ms, |entropy| entropy.below(bound_ms)),
                ))
                .await;
            }
        }
        Ok(self.log.sync().await?)
    }

    async fn attempt<E>(
        &self,
        kept: &mut Option<Writer>,
        decide: &mut impl FnMut(&Configs) -> Result<Vec<ConfigRecord>, E>,
    ) -> Result<Result<(), E>, Fault> {
        let mut writer = match kept.take() {
            Some(writer) => writer,
            None => Writer::open(self.producer.clone(), self.transactional_id.clone()).await?,
        };
        self.log.sync().await?;
        let decided = decide(&self.table());
        let records = Vec::from_iter(decided.iter().flatten().map(ConfigRecord::encode));
        if !records.is_empty() {
            writer.begin().await?.commit_with(&self.log.topic, &records).await?;
        }
        *kept = Some(writer);
        Ok(decided.map(drop))
    }
}
