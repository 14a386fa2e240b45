//! A partition that holds the state of an application. One task reads it from the start and applies the
//! records; other tasks wait until that task has reached an offset, or the end.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::{Mutex, watch};
use types::{Offset, TopicPartition};

use crate::admin::{Admin, OffsetSpec};
use crate::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset, PartitionRecords};
use crate::error::ClientError;
use crate::network_client::NetworkClient;

/// Reads all records of a partition, also those of open and aborted transactions.
pub struct Follower {
    consumer: Consumer,
    /// The offset after the records that were returned.
    returned: Offset,
    applied: watch::Sender<Offset>,
    end: Arc<End>,
}

/// How far the records of a [`Follower`] are applied. It is cheap to clone.
#[derive(Clone)]
pub struct Progress {
    applied: watch::Receiver<Offset>,
    end: Arc<End>,
}

/// The look-ups of the partition's end. They do not use the consumer's connection, on which a Fetch waits.
struct End {
    admin: Admin,
    partition: TopicPartition,
    /// The number of look-ups that have begun.
    begun: AtomicU64,
    /// The number and the result of the last complete look-up. Locked during a look-up.
    last: Mutex<(u64, Result<Offset, ClientError>)>,
}

impl Follower {
    /// Begins at the start of the partition. It must be called in a tokio runtime.
    ///
    /// # Errors
    /// Those of [`Consumer::assign`].
    pub fn new(client: &NetworkClient, partition: TopicPartition) -> Result<Self, ClientError> {
        let config = ConsumerConfig {
            // A jump to another offset would silently leave a wrong state.
            offset_reset: OffsetReset::Fail,
            isolation_level: IsolationLevel::ReadUncommitted,
            allow_auto_create_topics: false,
            ..ConsumerConfig::default()
        };
        let consumer = Consumer::new(client, config);
        consumer.assign([partition.clone()])?;
        consumer.seek_to_beginning(std::slice::from_ref(&partition))?;
        let (admin, start) = (Admin::new(client.clone()), Offset(0));
        let end =
            Arc::new(End { admin, partition, begun: AtomicU64::new(0), last: Mutex::new((0, Ok(start))) });
        Ok(Self { consumer, returned: start, applied: watch::Sender::new(start), end })
    }

    /// The progress of this follower, for other tasks.
    pub fn progress(&self) -> Progress {
        Progress { applied: self.applied.subscribe(), end: self.end.clone() }
    }

    /// Marks all earlier records as applied, and waits for the next ones. The future can be dropped at any time.
    ///
    /// # Errors
    /// Those of [`Consumer::poll`]. After `NoOffset`, `LogTruncated` and the code OFFSET_OUT_OF_RANGE, the applied
    /// records no longer match the log: the application needs an empty state and a new follower.
    #[io::boxed]
    pub async fn next(&mut self) -> Result<PartitionRecords, ClientError> {
        loop {
            let returned = self.returned;
            self.applied.send_replace(returned);
            tokio::select! {
                biased;
                records = self.consumer.poll() => {
                    return records.inspect(|records| self.returned = records.next_position);
                }
                // The last offsets may have no records, because of deletions or transaction markers.
                ends = self.consumer.reached_ends(|_, end| end > returned) => {
                    self.returned = ends.first().map_or(returned, |(_, end)| *end);
                }
            }
        }
    }
}

impl Progress {
    /// The first offset that is not applied yet.
    pub fn position(&self) -> Offset {
        *self.applied.borrow()
    }

    /// Waits, without a time limit, until all records before `offset` are applied.
    ///
    /// # Errors
    /// `Closed` if the follower is dropped before that.
    #[io::boxed]
    pub async fn reached(&self, offset: Offset) -> Result<(), ClientError> {
        let mut applied = self.applied.clone();
        applied.wait_for(|position| *position >= offset).await.map(drop).map_err(|_| ClientError::Closed)
    }

    /// Waits until all records are applied that were acknowledged with `acks=all` before this call. Returns the
    /// end of the partition. Concurrent callers share their requests.
    ///
    /// # Errors
    /// If the partition's leader does not tell the end; those of [`Self::reached`].
    #[io::boxed]
    pub async fn reached_end(&self) -> Result<Offset, ClientError> {
        let end = self.end.current().await?;
        self.reached(end).await.map(|()| end)
    }
}

impl End {
    async fn current(&self) -> Result<Offset, ClientError> {
        // A look-up that began before this call may have missed a record.
        let outdated = self.begun.load(Ordering::SeqCst);
        let mut last = self.last.lock().await;
        if last.0 <= outdated {
            let number = self.begun.fetch_add(1, Ordering::SeqCst) + 1;
            *last = (number, self.look_up().await);
        }
        last.1.clone()
    }

    async fn look_up(&self) -> Result<Offset, ClientError> {
        let asked = BTreeMap::from([(self.partition.clone(), OffsetSpec::Latest)]);
        let listed = self.admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await?;
        let end = listed.into_values().next().transpose()?.and_then(|listed| listed.offset);
        end.ok_or_else(|| ClientError::malformed("ListOffsets", format!("no end of {}", self.partition)))
    }
}
