//! Reading from a partition for a fetch.

use io::FileRegion;
use storage::{AbortedTransaction, IoMode, LogOffsets, ReadError, ReadUpTo};
use types::{BrokerEpoch, LeaderEpoch, NodeId, Offset};

use super::error::PartitionReadError;
use super::{LeadershipError, Partition};

/// Up to where a reader sees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Isolation {
    /// All that is replicated: up to the high watermark.
    ReadUncommitted,
    /// Records of decided transactions: up to the last stable offset (KIP-98).
    ReadCommitted,
    /// All there is: for replicas.
    LogEnd,
}

impl Isolation {
    /// The offset that the reader reads up to, exclusive.
    pub(crate) fn end(self, offsets: &LogOffsets) -> Offset {
        match self {
            Self::ReadUncommitted => offsets.high_watermark,
            Self::ReadCommitted => offsets.last_stable,
            Self::LogEnd => offsets.log_end,
        }
    }
}

/// Which replica may answer a reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadFrom {
    /// The leader alone.
    Leader,
    /// Followers, too: each answers up to the high watermark that it has heard of (KIP-392).
    AnyReplica,
}

/// The fields of a request for one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionRequest {
    /// First offset wanted.
    pub fetch_offset: Offset,
    /// The follower's log start offset; −1 from consumers.
    pub log_start_offset: Offset,
    /// Bytes wanted of this partition at most.
    pub max_bytes: i32,
    /// The leader epoch that the client knows. Other epochs are refused (KIP-320).
    pub current_leader_epoch: Option<LeaderEpoch>,
    /// The epoch of the last record the client has (KIP-595).
    pub last_fetched_epoch: Option<LeaderEpoch>,
}

/// Who fetches as a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FetchingReplica {
    /// Its node.
    pub id: NodeId,
    /// The registration of its broker; `None` before Fetch v15 (KIP-903).
    pub broker_epoch: Option<BrokerEpoch>,
}

/// What to read.
#[derive(Clone, Copy, Debug)]
pub struct ReadRequest {
    /// The fields of the client's request for the partition.
    pub partition: PartitionRequest,
    /// Up to which offset the client may read.
    pub isolation: Isolation,
    /// Which replicas may answer.
    pub from: ReadFrom,
    /// The replica that fetches; `None` for a consumer.
    pub replica: Option<FetchingReplica>,
    /// The follower that the consumer is sent to instead (KIP-392).
    pub nearest: Option<NodeId>,
    /// Bytes at most; the first batch may exceed it where `first_batch_always` is set.
    pub max_bytes: usize,
    /// Whether a first batch larger than `max_bytes` is returned whole (KIP-74).
    pub first_batch_always: bool,
}

impl ReadRequest {
    /// A consumer's read from the leader, of at least one batch.
    pub(crate) fn of_consumer(fetch_offset: Offset, max_bytes: usize, isolation: Isolation) -> Self {
        let partition = PartitionRequest {
            fetch_offset,
            log_start_offset: Offset(-1),
            max_bytes: i32::try_from(max_bytes).unwrap_or(i32::MAX),
            current_leader_epoch: None,
            last_fetched_epoch: None,
        };
        Self {
            partition,
            isolation,
            from: ReadFrom::Leader,
            replica: None,
            nearest: None,
            max_bytes,
            first_batch_always: true,
        }
    }
}

/// The records, and the offsets of the partition at the time of the read.
#[derive(Debug)]
pub struct PartitionRead {
    /// The records; `None` if there are none.
    pub records: Option<FileRegion>,
    /// The high watermark before the read.
    pub high_watermark: Offset,
    /// The last stable offset before the read.
    pub last_stable_offset: Offset,
    /// The first offset of the log.
    pub log_start_offset: Offset,
    /// The end of the log before the read.
    pub log_end_offset: Offset,
    /// The leader epoch then.
    pub leader_epoch: LeaderEpoch,
    /// With read_committed: the aborted transactions among the records.
    pub aborted_transactions: Option<Vec<AbortedTransaction>>,
    /// Whether these records count towards the leader's quota (KIP-73): a replica reads them, and the topic throttles this
    /// leader.
    pub is_throttled: bool,
    /// Where the client's log diverges from this one, if it does (KIP-595). Then nothing is read.
    pub diverging_epoch: Option<(LeaderEpoch, Offset)>,
    /// The follower that the consumer is to read from (KIP-392). Then nothing is read.
    pub nearest: Option<NodeId>,
    /// The follower that reads has not been sent this high watermark yet, and may have consumers.
    pub is_awaited: bool,
    /// Where the records at the requested offset are.
    pub source: Source,
}

/// Where records are (KIP-405).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// On the local disk, if there are any.
    Local,
    /// In remote storage, from where a consumer gets them.
    Tier,
    /// The same for a replica, which does not get them: it has to begin after them.
    MovedToTier,
    /// In a shared object of a diskless topic. After their fill, they are local.
    Shared,
}

/// The result of reading one partition.
pub type FetchResult = Result<PartitionRead, PartitionReadError>;

impl Partition {
    /// Reads for a fetch: finds where the records lie, which need not be in memory themselves.
    ///
    /// # Errors
    /// See [`PartitionReadError`].
    pub fn read(&self, request: &ReadRequest, io_mode: IoMode) -> Result<PartitionRead, PartitionReadError> {
        let leader_epoch = self.admit(request)?;
        let log = &self.log;
        let offsets = log.offsets();
        let mut read = PartitionRead {
            records: None,
            high_watermark: offsets.high_watermark,
            last_stable_offset: offsets.last_stable,
            log_start_offset: offsets.log_start,
            log_end_offset: offsets.log_end,
            leader_epoch,
            is_throttled: false,
            aborted_transactions: (request.isolation == Isolation::ReadCommitted).then(Vec::new),
            diverging_epoch: None,
            nearest: request.nearest,
            is_awaited: false,
            source: Source::Local,
        };
        if read.nearest.is_some() {
            read.aborted_transactions = None;
            return Ok(read);
        }
        if let Some(fetched_epoch) = request.partition.last_fetched_epoch {
            let end = self.end_offset_for_epoch(fetched_epoch);
            let fetch_offset = request.partition.fetch_offset;
            let out_of_range = || ReadError::OffsetOutOfRange {
                requested: fetch_offset,
                log_start: log.log_start_offset(),
                log_end: log.log_end_offset(),
            };
            let (end_epoch, end_offset) = end.ok_or_else(out_of_range)?;
            if fetch_offset < read.log_start_offset {
                return Err(out_of_range().into());
            }
            if end_epoch < fetched_epoch || end_offset < fetch_offset {
                // Nothing was read, so that there are no aborted transactions either.
                read.aborted_transactions = None;
                read.diverging_epoch = Some((end_epoch, end_offset));
                return Ok(read);
            }
        }
        let from = request.partition.fetch_offset;
        if from >= request.isolation.end(&offsets) && (offsets.log_start..=offsets.log_end).contains(&from) {
            return Ok(read);
        }
        let asked = storage::ReadRequest {
            from,
            bytes_max: request.max_bytes,
            up_to: match request.isolation {
                Isolation::ReadUncommitted => ReadUpTo::HighWatermark,
                Isolation::ReadCommitted => ReadUpTo::LastStable,
                Isolation::LogEnd => ReadUpTo::LogEnd,
            },
            whole_first_batch: request.first_batch_always,
        };
        let slice = match log.read_with(asked, io_mode) {
            Err(ReadError::InTier) => {
                read.source = if request.replica.is_some() { Source::MovedToTier } else { Source::Tier };
                return Ok(read);
            }
            Err(ReadError::Log(storage::LogError::NotFilled(_))) => {
                return Ok(PartitionRead { source: Source::Shared, ..read });
            }
            slice => slice?,
        };
        // Part of a batch is of no use to a client of today; the oracle gives none either.
        read.records = slice.region.filter(|_| !slice.is_first_batch_incomplete);
        read.aborted_transactions = slice.aborted_transactions;
        read.is_throttled =
            read.records.is_some() && request.replica.is_some() && self.is_throttled_as_leader();
        Ok(read)
    }

    /// Whether this broker may answer a reader who knows this leader epoch.
    ///
    /// # Errors
    /// See [`LeadershipError`].
    pub fn check_readable(&self, known: Option<LeaderEpoch>, from: ReadFrom) -> Result<(), LeadershipError> {
        self.checked_replica(known, from).map(drop)
    }

    /// The offset a reader of this isolation reads up to, exclusive.
    pub fn visible_end(&self, isolation: Isolation) -> Offset {
        isolation.end(&self.log.offsets())
    }
}
