//! Which partition is copied from which leader, and by which fetcher.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};

use storage::TierStart;
use tokio::sync::Notify;
use types::java_order::hash_of_text;
use types::{LeaderEpoch, Mutex, NodeId, TopicIdPartition, TopicPartition};

use crate::partition::{Partition, TierError};

/// One of the fetchers of a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FetcherId {
    pub(super) leader: NodeId,
    /// From 0; less than `num.replica.fetchers`.
    pub(super) number: u32,
}

/// A partition as its fetcher gets it.
#[derive(Clone, Debug)]
pub(super) struct Following {
    pub(super) partition: Arc<Partition>,
    pub(super) leader_epoch: LeaderEpoch,
}

/// The partitions that follow, spread over fetchers. They are changed by the one task that applies metadata.
#[derive(Debug, Default)]
pub(crate) struct ReplicaFetchers {
    state: Mutex<State>,
    has_changed: Notify,
}

#[derive(Debug, Default)]
struct State {
    /// `num.replica.fetchers`.
    fetchers_per_leader: u32,
    following: BTreeMap<TopicIdPartition, (FetcherId, Following)>,
    inboxes: BTreeMap<FetcherId, Arc<Inbox>>,
    unstarted: Vec<FetcherId>,
}

/// What a fetcher has to know since it last looked.
#[derive(Debug, Default)]
pub(super) struct Inbox {
    news: Mutex<News>,
    has_changed: Notify,
}

/// What has changed for the partitions of a fetcher.
#[derive(Debug, Default)]
pub(super) struct News {
    /// Partitions that come to the fetcher, or leave it (`None`).
    pub(super) changes: BTreeMap<TopicIdPartition, Option<Following>>,
    /// Partitions whose logs have been synced, or never will be ([`Partition::has_sync_failed`]).
    pub(super) synced: Vec<TopicIdPartition>,
    /// Partitions that were below the local start of their leader.
    pub(super) tier_starts: Vec<FoundStart>,
}

/// Where a partition goes on in this epoch of its leader; `None` if that is not after a segment in remote storage.
pub(super) type FoundStart = (TopicIdPartition, LeaderEpoch, Result<Option<TierStart>, TierError>);

impl ReplicaFetchers {
    /// A partition follows this leader from now on. Nothing changes if it already does, in the same epoch.
    pub(crate) fn follow(&self, partition: &Arc<Partition>, leader: NodeId, leader_epoch: LeaderEpoch) {
        let following = Following { partition: partition.clone(), leader_epoch };
        let has_new_fetcher = self.lock().assign(leader, following);
        if has_new_fetcher {
            self.has_changed.notify_one();
        }
    }

    /// A partition does not follow any leader now.
    pub(crate) fn leave(&self, id: &TopicIdPartition) {
        let mut state = self.lock();
        if let Some((fetcher, _)) = state.following.remove(id) {
            state.inboxes[&fetcher].put(*id, None);
        }
    }

    /// The logs of these partitions have been synced, or never will be. Those that follow can be fetched again. Each fetcher is woken once.
    pub(crate) fn note_syncs(&self, partitions: &[Arc<Partition>]) {
        let state = self.lock();
        let followed = |id| Some((state.following.get(&id)?.0, id));
        let mut synced: Vec<_> = partitions.iter().map(|it| it.id()).filter_map(followed).collect();
        synced.sort_by_key(|(fetcher, _)| *fetcher);
        for of_fetcher in synced.chunk_by(|one, next| one.0 == next.0) {
            let ids = of_fetcher.iter().map(|(_, id)| *id);
            state.inboxes[&of_fetcher[0].0].change(|news| news.synced.extend(ids));
        }
    }

    /// Spreads the partitions of each leader over so many fetchers.
    pub(crate) fn spread(&self, fetchers_per_leader: i32) {
        let fetchers_per_leader = u32::try_from(fetchers_per_leader).unwrap_or(1).max(1);
        let mut state = self.lock();
        if state.fetchers_per_leader == fetchers_per_leader {
            return;
        }
        state.fetchers_per_leader = fetchers_per_leader;
        let following: Vec<_> = state.following.values().cloned().collect();
        for (fetcher, following) in following {
            state.assign(fetcher.leader, following);
        }
        drop(state);
        self.has_changed.notify_one();
    }

    /// Fetchers that have no task yet: the caller starts one for each.
    pub(super) fn unstarted(&self) -> Vec<(FetcherId, Arc<Inbox>)> {
        let mut state = self.lock();
        let unstarted = std::mem::take(&mut state.unstarted);
        unstarted.into_iter().map(|id| (id, state.inboxes[&id].clone())).collect()
    }

    /// Returns once there may be such fetchers.
    pub(super) async fn changed(&self) {
        self.has_changed.notified().await;
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    /// Gives a partition to its fetcher, and takes it from the one it had; true where the fetcher is new.
    fn assign(&mut self, leader: NodeId, following: Following) -> bool {
        let (id, leader_epoch) = (following.partition.id(), following.leader_epoch);
        let number = fetcher_number(following.partition.name(), self.fetchers_per_leader.max(1));
        let fetcher = FetcherId { leader, number };
        if let Some((known, before)) = self.following.get(&id) {
            let is_same = Arc::ptr_eq(&before.partition, &following.partition);
            if *known == fetcher && before.leader_epoch == leader_epoch && is_same {
                return false;
            }
            if *known != fetcher {
                self.inboxes[known].put(id, None);
            }
        }
        let is_new = !self.inboxes.contains_key(&fetcher);
        if is_new {
            self.unstarted.push(fetcher);
        }
        self.inboxes.entry(fetcher).or_default().put(id, Some(following.clone()));
        self.following.insert(id, (fetcher, following));
        is_new
    }
}

impl Inbox {
    fn put(&self, id: TopicIdPartition, change: Option<Following>) {
        self.change(|news| news.changes.insert(id, change));
    }

    pub(super) fn put_start(&self, found: FoundStart) {
        self.change(|news| news.tier_starts.push(found));
    }

    fn change<T>(&self, change: impl FnOnce(&mut News) -> T) {
        change(&mut self.news.lock());
        self.has_changed.notify_one();
    }

    /// What has changed since the last call.
    pub(super) fn take(&self) -> News {
        std::mem::take(&mut *self.news.lock())
    }

    /// Returns once something may have changed.
    pub(super) async fn changed(&self) {
        self.has_changed.notified().await;
    }
}

/// Which of a leader's fetchers copies a partition; the same as in Apache Kafka, which takes Java's hash of the name.
fn fetcher_number(partition: &TopicPartition, fetchers: u32) -> u32 {
    let hash = hash_of_text(&partition.topic).wrapping_mul(31).wrapping_add(partition.partition.0);
    // Java's smallest number has no absolute value, and counts as 0.
    hash.checked_abs().map_or(0, i32::unsigned_abs) % fetchers
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_are_spread_as_kafka_spreads_them() {
        let spread =
            |topic: &str| [0, 1, 2, 3].map(|index| fetcher_number(&TopicPartition::new(topic, index), 4));
        // Java: Utils.abs(31 * topic.hashCode() + partition) % 4
        assert_eq!(spread("flights"), [1, 2, 3, 0]);
        assert_eq!(spread("__consumer_offsets"), [3, 2, 1, 0]);
        assert_eq!(spread("polygenelubricants"), [0, 3, 2, 1], "the first is Java's smallest number");
    }
}
