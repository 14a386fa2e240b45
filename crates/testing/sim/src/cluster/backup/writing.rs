//! Topics, records, transactions and a group. Requests may fail: only a backup makes a promise.

use protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use protocol::private_messages::backup_request::BackupRequest;
use record::{BatchOptions, Compression};
use tokio::time::timeout;
use types::{ProducerEpoch, ProducerId, Sequence};

use super::Operator;
use super::calls::{self, GROUP, LOWEST, PATIENCE, patiently};
use super::plan::topic_settings;
use crate::actors::batch::{build, build_with};
use crate::cluster::calls::{base_offset, produce_request};
use crate::cluster::client::Client;
use crate::cluster::diskless::operator::set_features;
use crate::cluster::diskless::plan::any;
use crate::cluster::ledger::PartitionId;
use crate::cluster::story;
use crate::cluster::transactor::Transactor;

/// The transactional id, with which its values begin.
pub(super) const TRANSACTOR: &str = "transactor";

/// The values of a batch, each with one of a few keys.
pub(super) fn draw_values(client: &Client) -> Vec<String> {
    let Client { who, entropy, .. } = client;
    (0..=entropy.below(3)).map(|_| format!("{who}-{:x}-k{}-", entropy.next_u64(), entropy.below(6))).collect()
}

/// One attempt to write a batch.
pub(super) async fn send(client: &mut Client, id: PartitionId, values: &[String]) -> Result<i64, String> {
    let (leader, cluster) = (client.leader(id).await?, client.cluster.clone());
    let request = produce_request(id, build(values, cluster.clock().now_ms(), None, Compression::None));
    let outcome = client.call(leader.node, &request).await.map_err(String::from);
    let outcome = outcome.and_then(|it| base_offset(&it).map_err(|error| error.name().to_owned()));
    client.tell(&format!("{values:?} to {}: {outcome:?}", cluster.ledger.borrow().place(id)));
    outcome.inspect_err(|_| client.doubt_leader(id))
}

impl Operator {
    /// Takes one of the names that is free, which may be that of a deleted topic.
    pub(super) async fn create_topic(&mut self, names: &[&str]) {
        let free = names.iter().copied().filter(|name| calls::find_topic(&self.client, name).is_none());
        let Some(name) = self.choose(free) else { return };
        if !name.starts_with("local") {
            set_features(&mut self.client, 1).await;
        }
        let (partitions, settings) = (any(&self.entropy, &[1, 1, 2]), topic_settings(name, &self.entropy));
        let id = story::create(&self.cluster(), name, partitions, &settings, LOWEST).await;
        self.client.tell(&format!("has created {name}: {id:?} {settings:?}"));
    }

    /// Up to two batches for each partition.
    pub(super) async fn produce(&mut self) {
        for (_, id) in calls::partitions(&self.client) {
            for _ in 0..any(&self.entropy, &[0, 1, 1, 2]) {
                if !self.write(id).await {
                    return;
                }
            }
        }
    }

    /// Returns whether one more batch was acknowledged.
    pub(super) async fn write(&mut self, id: PartitionId) -> bool {
        let values = draw_values(&self.client);
        self.promises.publish(id, &values, self.now_ms());
        let is_taken = patiently(async || send(&mut self.client, id, &values).await).await.is_ok();
        if is_taken {
            self.cluster().counts.borrow_mut().records_acknowledged += values.len() as u64;
        }
        is_taken
    }

    /// Writes to all partitions. Then it commits, aborts, or leaves the transaction to its timeout.
    pub(super) async fn transact(&mut self) {
        let cluster = self.cluster();
        let mut transactor = Transactor::new(Client::new(&cluster, TRANSACTOR.to_owned()));
        let transaction = async {
            let begin = async || {
                transactor.begin_anew().await;
                transactor.producer.ok_or_else(String::new)
            };
            let (producer, mut written) = (patiently(begin).await.ok()?, Vec::new());
            for (_, id) in calls::partitions(&self.client) {
                let options = BatchOptions {
                    producer_id: ProducerId(producer.id),
                    producer_epoch: ProducerEpoch(producer.epoch),
                    base_sequence: Sequence(0),
                    transactional: true,
                    ..BatchOptions::default()
                };
                let values = draw_values(&transactor.client);
                transactor.write(id, build_with(&values, self.now_ms(), options), &values[0]).await.ok()?;
                written.push((id, values));
            }
            let commits = any(&self.entropy, &[Some(true), Some(true), Some(false), None])?;
            for (id, values) in written.iter().filter(|_| commits) {
                self.promises.publish(*id, values, self.now_ms());
            }
            transactor.end(producer, commits).await.ok().and(Some(commits))
        };
        match timeout(PATIENCE, transaction).await {
            Ok(Some(true)) => cluster.counts.borrow_mut().transactions_committed += 1,
            _ => cluster.counts.borrow_mut().transactions_aborted += 1,
        }
    }

    /// The group has read a partition to its end.
    pub(super) async fn commit(&mut self) {
        let status = calls::ask_all(&mut self.client, &BackupRequest::default()).await.unwrap_or_default();
        let Some(led) = self.choose(status.partitions) else { return };
        let partitions = vec![OffsetCommitRequestPartition {
            partition_index: led.partition,
            committed_offset: led.last_stable,
            ..Default::default()
        }];
        let request = OffsetCommitRequest {
            group_id: GROUP.to_owned(),
            generation_id_or_member_epoch: -1,
            topics: vec![OffsetCommitRequestTopic {
                topic_id: led.topic_id,
                partitions,
                ..Default::default()
            }],
            ..Default::default()
        };
        let commit = async || {
            Ok(self.client.ask_group(GROUP, &request, |it| it.topics[0].partitions[0].error_code).await?)
        };
        if patiently(commit).await.is_ok() {
            self.cluster().counts.borrow_mut().commits += 1;
        }
    }
}
