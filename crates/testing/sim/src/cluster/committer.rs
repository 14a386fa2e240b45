//! A client that commits offsets to its group's coordinator, and checks that they are kept.

use std::collections::BTreeSet;
use std::time::Duration;

use protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use protocol::messages::offset_fetch_request::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopics,
};
use types::ErrorCode;

use super::calls::KeyType;
use super::client::{Client, Lost, error_code};
use super::network::Place;
use crate::invariants::Violation;

/// The pause between two attempts.
const BACKOFF: Duration = Duration::from_millis(50);

/// Its own group, without members.
pub(super) struct Committer {
    client: Client,
    next: i64,
    /// The last offset that was acknowledged.
    acknowledged: Option<i64>,
    /// The node that acknowledged it. Another node may consider itself the coordinator until it learns about the
    /// change.
    acknowledged_by: Option<Place>,
    /// Offsets whose commit was not answered: it may take effect at any time.
    unanswered: BTreeSet<i64>,
}

impl Committer {
    pub(super) fn new(client: Client) -> Self {
        Self { client, next: 0, acknowledged: None, acknowledged_by: None, unanswered: BTreeSet::new() }
    }

    /// Commits and checks until the run ends; then once more.
    pub(super) async fn run(mut self) {
        let cluster = self.client.cluster.clone();
        while !cluster.is_ending.get() {
            self.client.pause(cluster.plan.pause).await;
            let done = match self.client.entropy.below(3) {
                0 => self.look().await,
                _ => self.commit().await,
            };
            if done.is_err() {
                self.client.coordinator = None;
                self.client.pause(BACKOFF).await;
            }
        }
        while self.look().await.is_err() {
            self.client.coordinator = None;
            self.client.pause(BACKOFF).await;
        }
    }

    async fn coordinator(&mut self) -> Result<Place, Lost> {
        self.client.find_coordinator(KeyType::Group, self.client.who.clone()).await
    }

    /// Commits an offset that was never committed before.
    async fn commit(&mut self) -> Result<(), Lost> {
        let coordinator = self.coordinator().await?;
        self.next += 1;
        let offset = self.next;
        let (name, topic_id) = self.topic();
        let partition = OffsetCommitRequestPartition {
            partition_index: 0,
            committed_offset: offset,
            ..Default::default()
        };
        let partitions = vec![partition];
        let request = OffsetCommitRequest {
            group_id: self.client.who.clone(),
            generation_id_or_member_epoch: -1,
            topics: vec![OffsetCommitRequestTopic { name, topic_id, partitions, ..Default::default() }],
            ..Default::default()
        };
        self.unanswered.insert(offset);
        let response = self.client.call(coordinator, &request).await?;
        let told = response.topics.first().and_then(|topic| topic.partitions.first()).ok_or(Lost)?;
        let error = error_code(told.error_code);
        self.client.tell(&format!("commits {offset}: {}", error.name()));
        if error != ErrorCode::None {
            return Err(Lost);
        }
        self.client.cluster.counts.borrow_mut().commits += 1;
        self.unanswered.remove(&offset);
        (self.acknowledged, self.acknowledged_by) = (Some(offset), Some(coordinator));
        Ok(())
    }

    /// Checks that the committed offset is the last acknowledged one, or one whose commit was not answered.
    async fn look(&mut self) -> Result<(), Lost> {
        let coordinator = self.coordinator().await?;
        let (name, topic_id) = self.topic();
        let topic =
            OffsetFetchRequestTopics { name, topic_id, partition_indexes: vec![0], ..Default::default() };
        let group = OffsetFetchRequestGroup {
            group_id: self.client.who.clone(),
            member_epoch: -1,
            topics: Some(vec![topic]),
            ..Default::default()
        };
        let request = OffsetFetchRequest { groups: vec![group], require_stable: true, ..Default::default() };
        let response = self.client.call(coordinator, &request).await?;
        let group = response.groups.first().filter(|group| group.error_code == 0).ok_or(Lost)?;
        let told = group.topics.first().and_then(|topic| topic.partitions.first()).ok_or(Lost)?;
        if error_code(told.error_code) != ErrorCode::None {
            return Err(Lost);
        }
        self.client.cluster.counts.borrow_mut().offset_fetches += 1;
        let committed = Some(told.committed_offset).filter(|offset| *offset >= 0);
        self.client.tell(&format!("has committed {committed:?}"));
        let is_asked_in_time =
            self.client.cluster.is_ending.get() || self.acknowledged_by == Some(coordinator);
        let is_known =
            committed == self.acknowledged || committed.is_some_and(|it| self.unanswered.contains(&it));
        if is_asked_in_time && !is_known {
            let (who, known) = (&self.client.who, self.acknowledged);
            let detail = format!("{who}: {committed:?} is committed, {known:?} was acknowledged");
            self.client.cluster.fail(Violation::new("acknowledged_commits_stay", detail));
        }
        Ok(())
    }

    fn topic(&self) -> (String, types::Uuid) {
        let ledger = self.client.cluster.ledger.borrow();
        let (name, (id, _)) = ledger.topics.first_key_value().expect("it was made before");
        (name.clone(), *id)
    }
}
