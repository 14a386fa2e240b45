//! The clients' knowledge of groups: committed offsets, and the owners of partitions.

mod commits;
mod generations;
mod holdings;
mod session;

pub(crate) use commits::{CommitId, Commits, Place};
pub(crate) use generations::{Generations, Share};
pub(crate) use holdings::{Holding, Holdings, Moment, Partitions};
pub(crate) use session::Session;

use std::collections::BTreeMap;

/// The part of the history about groups.
#[derive(Debug, Default)]
pub(crate) struct Groups {
    pub(crate) commits: Commits,
    pub(crate) generations: Generations,
    pub(crate) holdings: Holdings,
    /// A coordinator was found: `__consumer_offsets` exists.
    pub(crate) has_offsets_topic: bool,
    /// How often records of coordinators may have been lost.
    pub(crate) losses: u64,
    /// Members with an assignment, and its generation.
    pub(crate) steady: BTreeMap<String, i32>,
}

impl Groups {
    /// Open requests no longer take effect.
    pub(crate) fn life_ended(&mut self) {
        self.commits.life_ended();
        self.steady.clear();
    }

    /// A power failure has taken what was not synced.
    pub(crate) fn unsynced_is_lost(&mut self) {
        self.losses += 1;
        self.commits.unsynced_is_lost();
        self.generations.unsynced_is_lost();
        self.holdings.unsynced_is_lost();
    }
}
