//! Reads one offset from all replicas, before and after their scratch files are dropped. A batch has the same bytes for ever, whether it comes
//! from a shared object, from the tier, or from a disk to which it was recalled.

use std::collections::BTreeMap;

use bytes::Bytes;
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use record::{BatchHeader, Batches};

use super::plan::any;
use crate::actors::reading::{content, fetch_request, has_no_pointer};
use crate::cluster::client::{Client, Lost};
use crate::cluster::ledger::PartitionId;
use crate::cluster::network::Place;
use crate::cluster::whole;
use crate::invariants::Violation;
use crate::transactions::TOPICS;

pub(super) struct Comparer {
    /// It has no zone, so every follower serves it.
    client: Client,
    searcher: Client,
    /// By their last offsets.
    batches: BTreeMap<(PartitionId, i64), Bytes>,
}

impl Comparer {
    pub(super) fn new(client: Client, searcher: Client) -> Self {
        Self { client, searcher, batches: BTreeMap::new() }
    }

    pub(super) async fn run(mut self) {
        let cluster = self.client.cluster.clone();
        let mut partitions = cluster.ledger.borrow().partitions();
        partitions.extend(TOPICS.map(|topic| (cluster.ledger.borrow().single[topic], 0)));
        while !cluster.is_ending.get() {
            self.client.pause(2 * cluster.plan.pause).await;
            let id = any(&self.client.entropy, &partitions);
            if self.compare(id).await.is_err() {
                self.searcher.doubt_leader(id);
            }
        }
    }

    async fn compare(&mut self, id: PartitionId) -> Result<(), Lost> {
        let cluster = self.client.cluster.clone();
        let (_, logs) = whole::replicas(&cluster)
            .into_iter()
            .find(|(it, _)| (it.topic_id, it.partition.0) == id)
            .ok_or(Lost)?;
        let end =
            logs.iter().map(|(_, log)| log.high_watermark().0).min().filter(|end| *end > 0).ok_or(Lost)?;
        let back = any(&self.client.entropy, &[10, 10, end]).min(end);
        let (offset, mut first) = (end - 1 - self.client.entropy.below(back as u64) as i64, Err(Lost));
        for (node, log) in logs {
            first = self.read("replicas_fill_equal_bytes", node, id, offset).await;
            let is_filled =
                log.pointers_start().is_some_and(|start| start.max(log.offsets().local_start).0 <= offset);
            if first.is_ok() && is_filled && self.client.entropy.below(2) == 0 {
                log.drop_scratch();
                self.read("scratch_files_change_no_answer", node, id, offset).await?;
                cluster.counts.borrow_mut().batches_filled_again += 1;
            }
        }
        self.search(id, first?).await
    }

    /// Returns the header of the first batch.
    async fn read(
        &mut self,
        invariant: &'static str,
        node: Place,
        id: PartitionId,
        from: i64,
    ) -> Result<BatchHeader, Lost> {
        let cluster = self.client.cluster.clone();
        let mut request =
            fetch_request(id.0, "", &[(id.1, from)], any(&self.client.entropy, &[1, 400, 1 << 20]));
        (request.max_wait_ms, request.min_bytes) = (400, 1);
        let mut told =
            self.client.call(node, &request).await?.responses.into_iter().flat_map(|it| it.partitions);
        let bytes = content(&told.next().ok_or(Lost)?);
        let place = format!("{} of node {node}", cluster.ledger.borrow().place(id));
        cluster.check(has_no_pointer("clients_get_no_pointer", &place, &bytes));
        for batch in Batches::new(bytes.clone()).map_while(Result::ok) {
            let (offset, now) = (batch.last_offset().0, batch.bytes());
            let Some(before) = self.batches.insert((id, offset), now.clone()) else { continue };
            cluster.counts.borrow_mut().batches_compared += 1;
            if before != now {
                cluster.fail(Violation::new(
                    invariant,
                    format!("{place} at {offset}: {now:?} after {before:?}"),
                ));
            }
        }
        let first = BatchHeader::parse(&bytes).or(Err(Lost))?;
        if !(first.base_offset.0..first.next_offset().0).contains(&from) {
            cluster.fail(Violation::new(invariant, format!("{place} answers {from} with {first:?}")));
        }
        Ok(first)
    }

    /// A search for the time of a batch finds that batch, or an earlier one that is not older.
    async fn search(&mut self, id: PartitionId, batch: BatchHeader) -> Result<(), Lost> {
        let (leader, cluster) = (self.searcher.leader(id).await?, self.client.cluster.clone());
        let (partition_index, timestamp) = (id.1, batch.max_timestamp);
        let partition = ListOffsetsPartition {
            partition_index,
            current_leader_epoch: leader.epoch,
            timestamp,
            ..Default::default()
        };
        let name = cluster.ledger.borrow().name(id.0).to_owned();
        let topics = vec![ListOffsetsTopic { name, partitions: vec![partition], ..Default::default() }];
        let request = ListOffsetsRequest { replica_id: -1, topics, timeout_ms: 1_000, ..Default::default() };
        let mut told =
            self.searcher.call(leader.node, &request).await?.topics.into_iter().flat_map(|it| it.partitions);
        let found = told.find(|it| it.error_code == 0).ok_or(Lost)?;
        // A leader that was replaced without its knowledge may not have the batch.
        let known = whole::image(&cluster).ok_or(Lost)?;
        known
            .topics
            .partition(id.0, types::PartitionIndex(id.1))
            .filter(|it| it.leader_epoch.0 == leader.epoch)
            .ok_or(Lost)?;
        cluster.counts.borrow_mut().searches_by_time += 1;
        if !(0..=batch.base_offset.0).contains(&found.offset) || found.timestamp < timestamp {
            let place = cluster.ledger.borrow().place(id);
            cluster.fail(Violation::new(
                "searches_find_their_records",
                format!("{place} of node {}: {found:?} for {batch:?}", leader.node),
            ));
        }
        Ok(())
    }
}
