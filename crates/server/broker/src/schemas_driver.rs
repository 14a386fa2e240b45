//! Follows the topic of the schema registry for [`SchemaValidator`], from the first id that has to be checked until no partition of this
//! broker is validated any more.

use std::sync::Arc;
use std::time::Duration;

use metadata::brokers_without_schema_validation;
use record::AnyBatch;
use tokio::time::{Instant, sleep, timeout};
use types::{LeaderEpoch, Offset, PartitionIndex, RwLock, TopicIdPartition};

use crate::leaders::Leaders;
use crate::replayed::{Replayed, each_record, read_to_end};
use crate::schema_validation::{ReadOutcome, SchemaValidator, Table};

/// The pause between two reads while requests wait. It limits what a flood of unknown ids costs the topic's leader.
const PAUSE_MIN: Duration = Duration::from_millis(10);
/// The pause while no request waits. A deleted id is accepted for about so long.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// The time between two checks whether the ids are still needed, and between two equal warnings.
const REVIEW_INTERVAL: Duration = Duration::from_secs(60);

/// The registry's partition under one leader. Another leader may have other records after an unclean election, so it is read anew.
type Source = (TopicIdPartition, LeaderEpoch);

struct Reader<'a> {
    leaders: &'a Leaders,
    validator: &'a SchemaValidator,
    source: Option<Source>,
    table: Arc<RwLock<Table>>,
}

/// Runs until it is dropped.
pub(crate) async fn run(leaders: Leaders) {
    let validator = leaders.produce.schemas();
    loop {
        validator.read_wanted().await;
        let mut reader = Reader { leaders: &leaders, validator, source: None, table: Arc::default() };
        while leaders.partitions.all().iter().any(|partition| partition.log().schema_validation().is_on()) {
            reader.follow_until(Instant::now() + REVIEW_INTERVAL).await;
        }
        validator.publish(None);
    }
}

impl Reader<'_> {
    async fn follow_until(&mut self, review: Instant) {
        let lacking = brokers_without_schema_validation(&self.leaders.partitions.metadata().image());
        if let Some(brokers) = lacking {
            tracing::warn!(brokers, "these brokers validate no schema ids in the partitions that they lead");
        }
        let mut has_warned = false;
        loop {
            let number = self.validator.begin_read();
            let outcome = self.read().await;
            if let Err(reason) = &outcome
                && !std::mem::replace(&mut has_warned, true)
            {
                let topic = self.validator.topic();
                tracing::warn!(
                    topic,
                    reason,
                    "records with unknown schema ids wait for the registry's topic"
                );
            }
            self.validator.end_read(number, outcome);
            sleep(PAUSE_MIN).await;
            if Instant::now() >= review {
                return;
            }
            _ = timeout(PAUSE_MAX, self.validator.read_wanted()).await;
        }
    }

    async fn read(&mut self) -> ReadOutcome {
        let source = self.current_source();
        if source != self.source {
            // The ids of a former leader serve until the new table is complete. Those of a deleted topic do not.
            if source.map(|(id, _)| id) != self.source.map(|(id, _)| id) {
                self.validator.publish(None);
            }
            (self.source, self.table) = (source, Arc::default());
        }
        let (id, _) =
            source.ok_or("it does not exist; start a registry, or set milena.schema.validation.topic")?;
        tokio::select! {
            biased;
            // A dead leader would keep the read waiting until its request times out.
            () = self.leaders.partitions.metadata().until(|| self.current_source() != source) => {
                return Err("its leader has changed".to_owned());
            }
            read = read_to_end(self.leaders, id, self.table.clone()) => read?,
        }
        self.validator.publish(Some(self.table.clone()));
        let deleted_before = self.table.read().deleted_before;
        deleted_before.map_or(Ok(()), |start| Err(format!("its records before offset {start} were deleted")))
    }

    fn current_source(&self) -> Option<Source> {
        let (image, partition) = (self.leaders.partitions.metadata().image(), PartitionIndex(0));
        let topic = image.topics.by_name(self.validator.topic())?;
        Some((TopicIdPartition { topic_id: topic.id, partition }, topic.partition(partition)?.leader_epoch))
    }
}

impl Replayed for RwLock<Table> {
    fn next(&self) -> Offset {
        self.read().next
    }

    fn apply(&self, batch: &AnyBatch) -> Result<(), String> {
        // The lock is taken for each record, so that producers never wait for a whole batch.
        let next = each_record(batch, self.next(), &mut |record| {
            self.write().ids.replay(record.key.unwrap_or_default(), record.value);
        })?;
        self.write().next = next;
        Ok(())
    }

    fn skip_to(&self, start: Offset) {
        let mut table = self.write();
        (table.next, table.deleted_before) = (start, Some(start));
    }
}
