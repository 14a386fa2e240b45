//! A consumer without a group that also notices when its topic grows, is deleted, or is created again.

use std::sync::Arc;
use std::time::Duration;

use client::consumer::{Consumer, IsolationLevel, OffsetReset, PartitionRecords};
use client::{AutoCreate, ClientError, ErrorCode, NetworkClient, TopicMetadata};
use tokio::time::{Instant, timeout};
use types::{LeaderEpoch, TopicPartition};

use super::cursor::Cursor;
use crate::user::User;

/// A topic is quiet after this time without records.
const QUIET_TIME: Duration = Duration::from_secs(1);

/// The age at which the metadata of the topic is requested again.
const METADATA_AGE_MAX: Duration = Duration::from_secs(5);

/// Each fetcher holds two responses of each broker.
const FETCH_BYTES_MAX: i32 = 1 << 20;

#[derive(Clone)]
pub(super) enum Fetched {
    /// With the leader epoch of their last batch.
    Records(PartitionRecords, LeaderEpoch),
    Quiet,
    /// The topic has another id or more partitions. The fetcher is of no further use.
    Changed(Arc<TopicMetadata>),
    /// The fetcher is of no further use.
    Failed(ClientError),
}

pub(super) struct Fetcher {
    /// `None` only while the fetcher is dropped.
    consumer: Option<Consumer>,
    client: NetworkClient,
    topic: Arc<TopicMetadata>,
    checked_at: Instant,
    created_at: Instant,
    /// Whether the last poll had no records.
    is_quiet: bool,
}

impl Fetcher {
    pub(super) fn new(
        user: &User,
        topic: Arc<TopicMetadata>,
        cursor: &Cursor,
        isolation: IsolationLevel,
    ) -> Self {
        let config =
            user.settings().consumer.clone().isolation_level(isolation).fetch_max_bytes(FETCH_BYTES_MAX);
        let client = user.login.client().clone();
        let consumer = Consumer::new(
            &client,
            config.auto_offset_reset(OffsetReset::Fail).allow_auto_create_topics(false),
        );
        let positions =
            cursor.next.iter().map(|(index, at)| (TopicPartition::new(topic.name.clone(), *index), *at));
        consumer
            .assign_at(positions.clone().map(|(partition, at)| (partition, at.offset)))
            .expect("a new consumer has no subscription");
        for (partition, at) in positions.filter(|(_, at)| at.epoch != LeaderEpoch::NONE) {
            consumer.seek_in_epoch(&partition, at.offset, at.epoch).expect("the partition is assigned");
        }
        let now = Instant::now();
        Self { consumer: Some(consumer), client, topic, checked_at: now, created_at: now, is_quiet: false }
    }

    /// Whether brokers have accepted the position in each partition of the cursor.
    pub(super) fn is_in_logs(&self, cursor: &Cursor) -> bool {
        self.lags(cursor).all(|lag| lag.is_some())
    }

    /// Whether the fetcher only waits for new records. A new one never does, or a reader that is too slow for each burst of records
    /// would need new connections after each.
    pub(super) fn has_caught_up(&self, cursor: &Cursor) -> bool {
        self.is_quiet
            || (self.created_at.elapsed() >= QUIET_TIME && self.lags(cursor).all(|lag| lag == Some(0)))
    }

    fn lags(&self, cursor: &Cursor) -> impl Iterator<Item = Option<i64>> {
        let partitions = cursor.next.keys().map(|index| TopicPartition::new(self.topic.name.clone(), *index));
        partitions.map(|partition| self.consumer.as_ref()?.current_lag(&partition))
    }

    /// The future can be dropped without losing records.
    #[io::boxed]
    pub(super) async fn next(&mut self) -> Fetched {
        if let Some(error) = self.refresh().await {
            return Fetched::Failed(error);
        }
        let consumer = self.consumer.as_ref().expect("it is not dropped");
        let polled = timeout(QUIET_TIME, consumer.poll()).await;
        self.is_quiet = polled.is_err();
        // This comes first: the consumer would read a new topic of the same name at the old offsets.
        if let Some(now) = self.client.known_topic(&self.topic.name)
            && (now.id != self.topic.id || now.partitions.len() > self.topic.partitions.len())
        {
            return Fetched::Changed(now);
        }
        match polled {
            Ok(Ok(records)) => {
                // The last batch can be a marker of a transaction, which only the consumer sees.
                let epoch = consumer.positions().get(&records.partition).map(|at| at.leader_epoch);
                Fetched::Records(records, epoch.unwrap_or(LeaderEpoch::NONE))
            }
            Ok(Err(error)) => Fetched::Failed(error),
            Err(_) => Fetched::Quiet,
        }
    }

    /// Renews old metadata, which all readers of a login share. Returns an error that waiting does not heal.
    async fn refresh(&mut self) -> Option<ClientError> {
        let known = self.client.known_topic(&self.topic.name);
        if known.map_or(self.checked_at, |known| known.learnt_at.max(self.checked_at)).elapsed()
            < METADATA_AGE_MAX
        {
            return None;
        }
        self.checked_at = Instant::now();
        let names = [self.topic.name.clone()];
        let error =
            timeout(QUIET_TIME, self.client.refresh(&names, AutoCreate::Forbidden)).await.ok()?.err()?;
        (!error.is_retriable() || error.code() == Some(ErrorCode::UnknownTopicOrPartition)).then_some(error)
    }
}

impl Drop for Fetcher {
    fn drop(&mut self) {
        // Brokers have few places for fetch sessions, and keep those that nobody closes.
        if let (Some(consumer), Ok(runtime)) = (self.consumer.take(), tokio::runtime::Handle::try_current()) {
            io::spawn_on(&runtime, consumer.close());
        }
    }
}
