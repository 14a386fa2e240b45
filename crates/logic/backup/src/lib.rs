//! The rules of backup and restore: what is written besides the segments, and which of the objects in a store make up a log.
//!
//! A *catalog* has a cluster's topics, settings, ACLs, quotas and group offsets. A *tail* has the newest log bytes of diskless partitions. A
//! cluster's *source id* is the id of its topic `__remote_log_metadata`, which differs even between two clusters with the same cluster id.
//! The *archive* is a copy of selected topics that outlasts their deletion. Its objects, the *packs*, consist of *pieces*, like tails.
//!
//! | file | content |
//! |---|---|
//! | `catalog` | what a catalog takes from the metadata, and what a restore takes from a catalog |
//! | `succession` | what a catalog takes from the previous one; offsets that skip no record |
//! | `selection`, `chain` | which topics the archive has; where the copy of a partition goes on |
//! | `ownership`, `deletion` | who owns the objects; the one rule for deleting any of them |
//! | `source` | whose catalog is restored |
//! | `topic` | the id and the settings of a restored topic |
//! | `history`, `route`, `survey` | which segments and which pieces are the log of a partition |
//! | `reversal` | which saved records a reversed link has removed from a log on purpose |
//! | `stretch` | many pieces as one entry in memory |
//! | `coverage` | whether the archive has all that the catalogs call saved |
//! | `extent` | which offsets and leader epochs the source had |
//! | `invariants` | what debug builds check after each step |
//! | `safeguards` | what a restore must not change or expose in the cluster that it writes to |
//!
//! *Invariant:* a restored partition has consecutive offsets of one history of its source.

#[cfg(test)]
mod backup_test;
mod catalog;
mod chain;
mod coverage;
mod deletion;
mod extent;
mod history;
mod invariants;
mod ownership;
mod reversal;
mod route;
mod safeguards;
mod selection;
mod source;
mod stretch;
mod succession;
mod survey;
#[cfg(test)]
mod survey_test;
mod topic;

pub use catalog::{catalog_of, decode, encode, in_requests, restored_records};
pub use chain::{ChainedLog, Chains, chain_of, choose_chain, contradicts, describes};
pub use coverage::{Coverage, PartitionCoverage};
pub use deletion::{Candidate, Ground};
pub use extent::{EPOCH_LEAP, dividing_epoch, source_offsets};
pub use history::{AtGap, History, newest_segment};
pub use ownership::{Evidence, Replacement, Standing};
pub use reversal::Reversal;
pub use route::{Route, uncovered};
pub use safeguards::{check_records, has_topics_of, live_acls};
pub use selection::{Content, Selection, Treatment};
pub use source::{Source, choose_source, is_wanted};
pub use stretch::Stretch;
pub use succession::{
    Progress, complete, hold_back, keep_forgotten, lags_behind, limit_by_next, partition_in,
    revoke_deletions, topic_in, unled_partition, with_ends,
};
pub use survey::{Goal, Survey};
pub use topic::{RestoredSettings, audit_topic, id_of_copy, is_same_or_copy, restore_of, settings_of};
