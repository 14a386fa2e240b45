//! What a restore would lose, and the copies that `milena backup` asks for.

use config::INTERNAL_TOPICS;
use protocol::private_messages::backup_request::{BackupRequest, WantedCopy};
use protocol::private_messages::backup_response::{BackupResponse, LedPartition};
use tokio::time::{Instant, sleep};
use types::{Offset, PartitionIndex, TopicIdPartition};

use super::catalog::HIDDEN_GROUPS;
use super::{Failed, PAUSE};
use crate::TopicCreation;
use crate::partition::Partition;
use crate::tiered_storage::TieredStorage;

impl TieredStorage {
    /// What this broker knows about catalogs, without partitions.
    pub fn backup_status(&self) -> BackupResponse {
        let state = self.backups.state.lock();
        BackupResponse {
            store: self.segments.settings().url(),
            catalog_age_ms: state
                .catalog_ms
                .map_or(-1, |ms| self.ports.clock.now_ms().saturating_sub(ms).max(0)),
            catalog_interval_ms: self.config().catalog_interval.as_millis() as i64,
            problems: state.problems.iter().map(|(problem, reason)| format!("{problem}: {reason}")).collect(),
            ..Default::default()
        }
    }

    /// The partitions that this broker leads, except those of internal topics.
    pub fn saved_partitions(&self) -> Vec<LedPartition> {
        let led = self
            .partitions
            .all()
            .into_iter()
            .filter(|it| it.led_epoch().is_some() && !INTERNAL_TOPICS.contains(&&*it.name().topic));
        led.map(|partition| {
            let (log, offsets) = (partition.log(), partition.log().offsets());
            LedPartition {
                topic: partition.name().topic.to_string(),
                partition: partition.name().partition.0,
                is_tiered: log.is_tiered(),
                is_copying: log.is_tiered() && !log.config().remote_log_copy_disable,
                copied_end: copied_end(&partition).0,
                saved_end: self.saved_end(&partition).0,
                last_stable: offsets.last_stable.0,
                end_offset: offsets.high_watermark.0,
                ..Default::default()
            }
        })
        .collect()
    }

    /// The offset up to which segments and tails have a partition that this broker leads.
    pub fn saved_end(&self, partition: &Partition) -> Offset {
        let tail = self.backups.state.lock().tails.get(&partition.id()).copied();
        let tail =
            tail.filter(|(epoch, _)| partition.led_epoch() == Some(*epoch) && partition.log().is_tiered());
        copied_end(partition).max(tail.map_or(Offset(0), |(_, end)| end))
    }

    /// Begins the wanted copies of partitions that this broker leads, and writes the catalog if the request says so. Returns what that
    /// catalog lacks, in sentences.
    ///
    /// # Errors
    /// The reason for the operator.
    #[io::boxed]
    pub async fn back_up(
        &self,
        request: BackupRequest,
        creation: &TopicCreation,
    ) -> Result<Vec<String>, String> {
        for wanted in &request.wanted {
            self.begin_copy(wanted).await.map_err(|Failed(reason)| reason)?;
        }
        let mut omissions = Vec::new();
        if request.writes_catalog {
            let secrets = self.write_catalog(creation).await.map_err(|Failed(reason)| reason)?;
            let image = self.partitions.metadata().image();
            if secrets > 0 {
                omissions.push(format!(
                    "passwords and secret settings are not saved without encryption: {secrets}"
                ));
            }
            if let Err(Failed(reason)) = self.check_groups_are_listed(&image).await {
                omissions.push(format!("{HIDDEN_GROUPS}: {reason}"));
            }
        }
        Ok(omissions)
    }

    /// Has new records of the registry's topic copied as often as catalogs are written, if it is tiered. They rarely fill a segment, and
    /// saved records of other topics cannot be read without them.
    pub(super) async fn copy_schemas(&self) {
        let mut began = Instant::now();
        loop {
            sleep(PAUSE).await;
            let interval = self.config().catalog_interval;
            let topic = self.config.1.borrow().as_ref().map(|node| node.schemas_topic.clone());
            if began.elapsed() >= interval
                && let Some(topic) = topic
            {
                let wanted = WantedCopy { topic, partition: 0, end_offset: i64::MAX, ..Default::default() };
                began = Instant::now();
                let outcome = if interval.is_zero() { Ok(()) } else { self.begin_copy(&wanted).await };
                self.backups.note("the newest schemas cannot be saved", outcome);
            }
        }
    }

    /// Whether the next segment is copied regardless of `remote.copy.lag.ms` and `remote.copy.lag.bytes`.
    pub(in crate::tiered_storage) fn is_copy_wanted(&self, partition: &Partition) -> bool {
        self.backups.state.lock().wanted.get(&partition.id()).is_some_and(|end| *end > copied_end(partition))
    }

    /// Forgets the partitions that this broker no longer leads.
    pub(super) fn forget_unled(&self) {
        let is_led = |id: &TopicIdPartition| {
            self.partitions.get(id).is_some_and(|it| it.led_epoch().is_some() && it.log().is_tiered())
        };
        let mut state = self.backups.state.lock();
        state.wanted.retain(|id, _| is_led(id));
        state.tails.retain(|id, _| is_led(id));
    }

    async fn begin_copy(&self, wanted: &WantedCopy) -> Result<(), Failed> {
        self.segments.source("")?;
        let topic_id = self.partitions.metadata().image().topics.id_of(&wanted.topic).unwrap_or_default();
        let id = TopicIdPartition { topic_id, partition: PartitionIndex(wanted.partition) };
        let led = self.partitions.get(&id).filter(|it| it.led_epoch().is_some() && it.log().is_tiered());
        let Some(log) = led.map(|it| it.log().clone()) else { return Ok(()) };
        let (end, now_ms) = (Offset(wanted.end_offset).min(log.log_end_offset()), self.ports.clock.now_ms());
        if self.backups.state.lock().wanted.get(&id).is_none_or(|rolled| *rolled < end) {
            self.ports.blocking.run(move || log.roll(now_ms)).await?;
            let mut state = self.backups.state.lock();
            state.wanted.insert(id, end);
            state.is_findable = true;
        }
        self.hurry();
        Ok(())
    }
}

/// The first offset that is neither copied nor deleted.
fn copied_end(partition: &Partition) -> Offset {
    partition.log().offsets().local_start.max(partition.log().tiered_end().unwrap_or_default())
}
