//! Replicas that copy the log of their leader: what they request, and how they process responses.
//!
//! [`Followers`] are the partitions that one fetcher copies from one leader. The driver performs what
//! [`Followers::next`] names and reports what came of it, with the state of the local log after each change.
//!
//! A fetch tells the leader what the follower has. So a partition is not fetched while records of its log are not synced yet, if only
//! synced records count; the others go on. A replica below the leader's high watermark syncs less often.

mod fetch_session;
mod followers;
#[cfg(test)]
mod followers_test;
mod truncation;

use types::{LeaderEpoch, Offset};

pub use fetch_session::{FetchPlan, FetchPosition, FetchSession};
pub use followers::{Followers, Next};
pub use truncation::{LeaderRange, Repair, repair, truncation_offset};

/// What a follower has to know of its own log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LocalLog {
    /// First offset that can be read.
    pub log_start: Offset,
    /// Up to where the replica has the records ([`crate::ReplicaDurability`]): the log's end, or less while it syncs.
    pub replicated_end: Offset,
    /// Offset of the next record.
    pub log_end: Offset,
    /// First offset not known to be replicated to every in-sync replica.
    pub high_watermark: Offset,
    /// The largest leader epoch in the log; `None` for an empty log, or one in a format without epochs.
    pub last_epoch: Option<LeaderEpoch>,
}
