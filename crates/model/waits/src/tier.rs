//! What waits for remote storage, and what is wrong there (KIP-405).

use super::Explanation;

/// What a broker does for a tiered partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TierWork {
    /// It reads `__remote_log_metadata`, which all the others need.
    Ledger,
    /// It copies segments.
    Copy,
    /// It reads for consumers.
    Read,
    /// It deletes segments.
    Removal,
    /// It compares the objects with `__remote_log_metadata`.
    Sweep,
    /// It compacts the segments in remote storage.
    Cleaning,
    /// It downloads segments, because the topic becomes local.
    Recall,
    /// It reads the batches of pointers.
    Fill,
}

/// What waits at a tiered partition, or blocks it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TierWait {
    /// The last attempt has failed.
    Failing {
        /// At what.
        work: TierWork,
        /// Its error.
        reason: String,
        /// Milliseconds since the first attempt that has failed.
        since_ms: i64,
    },
    /// Closed segments are not copied yet.
    NotCopied {
        /// Their number.
        segments: u64,
        /// Their size.
        bytes: u64,
        /// Whether the first one waits for `remote.copy.lag.*`.
        is_held_back: bool,
    },
    /// Records that retention would delete are not copied yet.
    OutlivesRetention {
        /// The size of all closed segments that are not.
        bytes: u64,
    },
    /// Segments are not copied, and their disk is nearly full.
    DiskFills {
        /// What is left of it.
        usable_bytes: u64,
    },
    /// Segments that were copied lack objects.
    Missing {
        /// Their number.
        segments: u64,
    },
    /// `__remote_log_metadata` has lost records, and does not list all segments that are only in remote storage.
    Unlisted {
        /// The first offset that is in no listed segment.
        offset: i64,
    },
    /// The cluster does not own its objects.
    NotOwner {
        /// Why not, and what helps.
        reason: String,
    },
    /// The leader compares the log with remote storage, or does not know yet who owns the objects.
    NotCompared,
    /// A restore has created the topic, and has not opened it.
    NotRestored,
    /// Objects in the directory of the partition belong to no known segment.
    Strays {
        /// Their size.
        bytes: u64,
    },
}

impl TierWait {
    /// Whether it does not end by itself.
    pub fn is_defect(&self) -> bool {
        !matches!(self, Self::NotCopied { .. } | Self::NotCompared)
    }
}

impl From<&TierWait> for Explanation {
    fn from(wait: &TierWait) -> Self {
        match wait {
            TierWait::Failing { work, reason, since_ms } => {
                let (code, cause) = match work {
                    TierWork::Ledger => (
                        "partition.tier-ledger-not-read",
                        "__remote_log_metadata cannot be read, so nothing is copied to remote storage or deleted there",
                    ),
                    TierWork::Copy => (
                        "partition.tier-copy-fails",
                        "segments cannot be copied to remote storage, and stay on the local disks",
                    ),
                    TierWork::Read => (
                        "partition.tier-read-fails",
                        "consumers cannot read the records that are in remote storage",
                    ),
                    TierWork::Removal => (
                        "partition.tier-deletion-fails",
                        "old segments cannot be deleted from remote storage",
                    ),
                    TierWork::Cleaning => (
                        "partition.tier-cleaning-fails",
                        "the segments in remote storage cannot be compacted",
                    ),
                    TierWork::Recall => (
                        "partition.tier-recall-fails",
                        "segments cannot be downloaded, so the topic does not become local",
                    ),
                    TierWork::Fill => (
                        "partition.diskless-fill-fails",
                        "the batches of pointers cannot be read, so consumers wait",
                    ),
                    TierWork::Sweep => {
                        ("partition.tier-sweep-fails", "the objects in remote storage cannot be listed")
                    }
                };
                let freed_by = "the removal of this cause: the leader retries; `milena storage check` tests object storage";
                Self::of(code, cause, format!("for {since_ms} ms: {reason}"), freed_by)
            }
            TierWait::NotCopied { segments, bytes, is_held_back } => Self::of(
                "partition.tier-not-copied",
                "closed segments wait for their copy to remote storage",
                format!("{segments} segments with {bytes} bytes"),
                match is_held_back {
                    true => "the age of remote.copy.lag.ms, or remote.copy.lag.bytes of newer records",
                    false => "the copies, at the rate of remote.log.manager.copy.max.bytes.per.second",
                },
            ),
            TierWait::OutlivesRetention { bytes } => Self::of(
                "partition.tier-outlives-retention",
                "records stay beyond retention.ms or retention.bytes, because they are not in remote storage yet",
                format!("{bytes} bytes wait for their copy"),
                "their copy; or `milena partition delete-records`; or remote.log.copy.disable=true",
            ),
            TierWait::DiskFills { usable_bytes } => Self::of(
                "partition.tier-disk-fills",
                "the disk is nearly full, and segments that are not copied are never deleted",
                format!("{usable_bytes} bytes are free"),
                "their copy to remote storage, or more space",
            ),
            TierWait::Missing { segments } => Self::of(
                "partition.tier-objects-missing",
                "remote storage has lost records: consumers get errors for them",
                format!(
                    "{segments} segments lack objects; does the bucket have a rule that deletes them, or has key.prefix changed?"
                ),
                "the objects, from a backup; or `milena partition delete-records` up to their end",
            ),
            TierWait::Unlisted { offset } => Self::of(
                "partition.tier-ledger-incomplete",
                "__remote_log_metadata has lost records, so consumers cannot read some segments in remote storage; their objects are kept",
                format!(
                    "no listed segment has offset {offset}; has that topic had remote.storage.enable=true, or a retention?"
                ),
                "the lost segments of that topic, which brokers do not restore from remote storage; or `milena partition delete-records`",
            ),
            TierWait::NotOwner { reason } => Self::of(
                "partition.tier-not-owned",
                "producers are rejected, because this cluster does not own its objects in remote storage",
                reason.clone(),
                "the move of the clients to the owner, or `milena backup --take-over`",
            ),
            TierWait::NotCompared => Self::of(
                "partition.tier-not-compared",
                "clients wait until the leader has compared its disks with remote storage",
                "object storage may have more records, or another owner".to_owned(),
                "a response from object storage; if a log has lost records, `milena doctor` says what it waits for",
            ),
            TierWait::NotRestored => Self::of(
                "partition.tier-not-restored",
                "clients are rejected, because the restore of the topic has not finished",
                "the topic has the setting milena.restore.id".to_owned(),
                "the end of `milena restore`; if that has failed, run it again, or delete the topic",
            ),
            TierWait::Strays { bytes } => Self::of(
                "partition.tier-stray-objects",
                "remote storage has objects of the partition that __remote_log_metadata does not know, and that nobody reads",
                format!("{bytes} bytes; the log of the leader names their segments"),
                "their deletion by hand, unless that topic has lost records",
            ),
        }
    }
}
