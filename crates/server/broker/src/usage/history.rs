//! The topic in which usage outlives a broker. Brokers create it once there is a team or a limit, and write to it whenever it exists.

use std::sync::Arc;
use std::time::Duration;

use protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use record::{AnyBatch, BatchBuilder, BatchOptions, Batches, Compression};
use storage::OffsetQuery;
use teams::usage::{Entry, Summary};
use tokio::time::timeout;
use types::{ErrorCode, Mutex, Offset, PartitionIndex, TopicIdPartition, USAGE_TOPIC};

use super::Usage;
use crate::CoordinatorTopic;
use crate::replayed::{Replayed, each_record, read_to_end};

/// A crash loses the usage of at most this time.
const SAVE_INTERVAL: Duration = Duration::from_secs(60);
/// How long a stop waits for the last save. The topic's leader may be stopping, too.
const LAST_SAVE_MAX: Duration = Duration::from_secs(2);
const BATCH_BYTES: usize = 500_000;
const SETTINGS: [(&str, &str); 5] = [
    ("cleanup.policy", "compact,delete"),
    // 400 days, so that a month can be compared with the same month a year earlier.
    ("retention.ms", "34560000000"),
    ("retention.bytes", "-1"),
    ("segment.bytes", "16777216"),
    // Compaction leaves one record of each account and hour, but never reaches the newest segment.
    ("segment.ms", "21600000"),
];

/// Saves every minute, until it is dropped.
#[io::boxed]
pub async fn run(usage: Arc<Usage>) {
    let (metadata, mut has_warned) = (usage.leaders.partitions.metadata(), false);
    let has_teams = || !metadata.image().teams.is_empty();
    loop {
        let had_teams = has_teams();
        _ = timeout(SAVE_INTERVAL, metadata.until(|| has_teams() && !had_teams)).await;
        let saved = async {
            if has_teams() && usage.partition().is_none() {
                usage.create_topic().await?;
            }
            usage.save().await
        };
        match saved.await {
            Err(reason) if !std::mem::replace(&mut has_warned, true) => {
                tracing::warn!(topic = USAGE_TOPIC, reason, "usage cannot be saved, and stays in memory");
            }
            saved => has_warned = saved.is_err(),
        }
    }
}

impl Usage {
    /// Saves what is not saved yet, while this broker can still write.
    #[io::boxed]
    pub async fn save_at_stop(&self) {
        if !matches!(timeout(LAST_SAVE_MAX, self.save()).await, Ok(Ok(()))) {
            tracing::info!(topic = USAGE_TOPIC, "the usage of up to the last minute is not saved");
        }
    }

    /// The usage in the topic from `since_ms` on, and the time of the topic's first record; `None` without any record.
    pub(super) async fn read_history(&self, since_ms: i64) -> Result<Option<(Summary, i64)>, String> {
        let Some(id) = self.partition() else { return Ok(None) };
        let _reading = self.reading.lock().await;
        let start = self.leaders.offset(id, OffsetQuery::Earliest).await?;
        let first = Batches::new(self.leaders.read(id, start).await?).map_while(Result::ok).next();
        let Some(first_ms) = first.map(|batch| batch.max_timestamp()) else { return Ok(None) };
        let from = self.leaders.offset(id, OffsetQuery::AtOrAfter(since_ms)).await?;
        let reader = Arc::new(Reader(Mutex::new((from, Summary::since(since_ms)))));
        if from >= start {
            read_to_end(&self.leaders, id, reader.clone()).await?;
        }
        let summary = std::mem::take(&mut reader.0.lock().1);
        Ok(Some((summary, first_ms)))
    }

    fn partition(&self) -> Option<TopicIdPartition> {
        let topic_id = self.leaders.partitions.metadata().image().topics.id_of(USAGE_TOPIC)?;
        Some(TopicIdPartition { topic_id, partition: PartitionIndex(0) })
    }

    async fn save(&self) -> Result<(), String> {
        let _saving = self.saving.lock().await;
        drop(self.collected());
        let Some(id) = self.partition() else { return Ok(()) };
        let mut unsaved = Vec::from_iter(self.state.lock().ledger.unsaved()).into_iter().peekable();
        while unsaved.peek().is_some() {
            // The time of the save is never before that of the use, so a search by time finds all that came later.
            let (now_ms, mut entries, mut bytes) = (self.leaders.partitions.clock().now_ms(), Vec::new(), 0);
            let options =
                BatchOptions { compression: Compression::Zstd { level: 1 }, ..BatchOptions::default() };
            let mut batch = BatchBuilder::new(options).map_err(|error| error.to_string())?;
            while let Some(entry) = unsaved.next_if(|_| bytes < BATCH_BYTES) {
                if let Some((key, value)) = entry.encode() {
                    bytes += key.len() + value.len();
                    batch.append(now_ms, Some(&key), Some(&value), &[]).map_err(|error| error.to_string())?;
                }
                entries.push(entry);
            }
            if let Some(records) = batch.build().map_err(|error| error.to_string())? {
                self.leaders.append(id, records).await?;
            }
            let ledger = &mut self.state.lock().ledger;
            entries.into_iter().for_each(|entry| ledger.note_saved(entry));
        }
        Ok(())
    }

    async fn create_topic(&self) -> Result<(), String> {
        let setting = |(name, value): (&str, &str)| CreatableTopicConfig {
            name: name.to_owned(),
            value: Some(value.to_owned()),
            ..Default::default()
        };
        let topic = CreatableTopic {
            name: USAGE_TOPIC.to_owned(),
            num_partitions: 1,
            configs: SETTINGS.map(setting).into(),
            ..self.creation.configured(CoordinatorTopic::Offsets)
        };
        let outcomes = self.creation.create(vec![topic], None).await.map_err(|error| error.to_string())?;
        match outcomes.into_iter().find_map(|(_, refused)| refused) {
            None | Some((ErrorCode::TopicAlreadyExists, _)) => Ok(()),
            Some((error, message)) => Err(message.unwrap_or_else(|| error.to_string())),
        }
    }
}

/// The next offset, and what is read so far.
struct Reader(Mutex<(Offset, Summary)>);

impl Replayed for Reader {
    fn next(&self) -> Offset {
        self.0.lock().0
    }

    fn apply(&self, batch: &AnyBatch) -> Result<(), String> {
        let (next, summary) = &mut *self.0.lock();
        *next = each_record(batch, *next, &mut |record| {
            let entry = record.key.zip(record.value).and_then(|(key, value)| Entry::decode(key, value));
            entry.into_iter().for_each(|entry| summary.add(entry));
        })?;
        Ok(())
    }

    fn skip_to(&self, start: Offset) {
        self.0.lock().0 = start;
    }
}
