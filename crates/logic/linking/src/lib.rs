//! The rules of links: a link copies topics from another cluster into this one, with the same bytes at the same offsets (after KIP-1279).
//!
//! | module | decides |
//! |---|---|
//! | [`settings`], [`selection`] | what a link's settings mean, which are secret, and which files they name |
//! | [`copy`], [`Fault`] | whether fetched batches continue a mirror, and why a mirror cannot go on |
//! | [`epochs`] | the leader epochs of mirrors, and which of two clusters has taken over last |
//! | [`Progress`] | how far a partition is behind |
//! | [`topic_settings`], [`acls`] | which settings and ACLs are copied |
//! | [`group_offsets`] | whether the offset of a group follows the source, or belongs to consumers in this cluster |
//! | `invariants`, [`Promotion`] | what is checked after each step, and before a promotion |
//!
//! *Invariant:* a mirror is a prefix of its source, or has a [`Fault`].
//! *Boundary:* no IO and no clock. `controller` writes the records of links, and `links` talks to the source.

mod acl_rule;
pub mod acls;
pub mod copy;
#[cfg(test)]
mod copy_test;
pub mod epochs;
mod fault;
pub mod group_offsets;
#[cfg(test)]
mod group_offsets_test;
mod invariants;
mod progress;
pub mod selection;
pub mod settings;
pub mod topic_settings;

pub use fault::Fault;
pub use invariants::Promotion;
pub use progress::{Progress, fetch_wait};

/// The partitions of one mirror, and of one step of the controller: its records are one batch of the metadata log.
pub const PARTITIONS_MAX: usize = 4_000;
