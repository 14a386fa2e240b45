//! Clients that read partitions from their start.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::messages::fetch_response::PartitionData;
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use types::ErrorCode;

use super::client::{Client, Lost, error_code};
use super::ledger::PartitionId;
use crate::actors::reading::{fetch_request, records_from};
use crate::invariants::{self, Reading, Violation};

/// How long a leader waits for records.
const WAIT_MS: i32 = 50;
/// The value for the end of a partition in ListOffsets.
const LATEST: i64 = -1;
/// The pause between two attempts.
const BACKOFF: Duration = Duration::from_millis(30);

/// A reader.
pub(super) struct Reader {
    client: Client,
    positions: BTreeMap<PartitionId, i64>,
    /// The last known end of each partition.
    ends: BTreeMap<PartitionId, i64>,
}

impl Reader {
    pub(super) fn new(client: Client) -> Self {
        Self { client, positions: BTreeMap::new(), ends: BTreeMap::new() }
    }

    /// Reads until the run ends.
    pub(super) async fn run(mut self) {
        let cluster = self.client.cluster.clone();
        while !cluster.is_ending.get() {
            self.client.pause(cluster.plan.pause).await;
            let partitions = self.client.cluster.ledger.borrow().partitions();
            let partition = partitions[self.client.entropy.below(partitions.len() as u64) as usize];
            let done = match self.client.entropy.below(8) {
                0 => self.ask_end(partition).await,
                _ => self.read_on(partition, WAIT_MS).await.map(drop),
            };
            if done.is_err() {
                self.client.doubt_leader(partition);
                self.client.pause(BACKOFF).await;
            }
        }
    }

    /// Requests the end of a partition: it never decreases, even after a change of leader (KIP-207).
    async fn ask_end(&mut self, id: PartitionId) -> Result<(), Lost> {
        let (leader, cluster) = (self.client.leader(id).await?, self.client.cluster.clone());
        let partition = ListOffsetsPartition {
            partition_index: id.1,
            current_leader_epoch: leader.epoch,
            timestamp: LATEST,
            ..Default::default()
        };
        let name = cluster.ledger.borrow().name(id.0).to_owned();
        let topic = ListOffsetsTopic { name, partitions: vec![partition], ..Default::default() };
        let request = ListOffsetsRequest { replica_id: -1, topics: vec![topic], ..Default::default() };
        let response = self.client.call(leader.node, &request).await?;
        let told = response.topics.first().and_then(|topic| topic.partitions.first()).ok_or(Lost)?;
        if error_code(told.error_code) != ErrorCode::None {
            return Err(Lost);
        }
        let read = self.positions.get(&id).copied().unwrap_or_default();
        let before = self.ends.insert(id, told.offset).unwrap_or_default().max(read);
        let place = cluster.ledger.borrow().place(id);
        cluster.check(invariants::never_falls("ends_never_fall", &place, before, told.offset));
        Ok(())
    }

    /// One fetch, whose records are checked against the ledger.
    async fn read_on(&mut self, id: PartitionId, wait_ms: i32) -> Result<(PartitionData, i64), Lost> {
        let (leader, cluster) = (self.client.leader(id).await?, self.client.cluster.clone());
        let (name, place) = {
            let ledger = cluster.ledger.borrow();
            (ledger.name(id.0).to_owned(), ledger.place(id))
        };
        let position = self.positions.get(&id).copied().unwrap_or_default();
        let mut request = fetch_request(id.0, &name, &[(id.1, position)], 1 << 20);
        (request.max_wait_ms, request.min_bytes) = (wait_ms, 1);
        request.topics[0].partitions[0].current_leader_epoch = leader.epoch;
        let response = self.client.call(leader.node, &request).await?;
        let topic = response.responses.into_iter().next().ok_or(Lost)?;
        let data = topic.partitions.into_iter().next().ok_or(Lost)?;
        match error_code(data.error_code) {
            ErrorCode::None => {}
            ErrorCode::OffsetOutOfRange => {
                let detail = format!("{}: {place} has no {position} any more", self.client.who);
                cluster.fail(Violation::new("positions_stay", detail));
                return Err(Lost);
            }
            error => {
                self.client.tell(&format!("{place} of node {}: {}", leader.node, error.name()));
                return Err(Lost);
            }
        }
        let read = match records_from(&place, &data, position) {
            Ok(read) => read,
            Err(violation) => {
                cluster.fail(violation);
                return Err(Lost);
            }
        };
        if read.next > position {
            self.client.tell(&format!("{place} of node {}: {position}..{}", leader.node, read.next));
        }
        let offsets = read.records.iter().map(|record| record.offset);
        if offsets.ne(position..read.next) {
            let detail = format!("{}: {place} skips from {position} to {}", self.client.who, read.next);
            cluster.fail(Violation::new("readers_miss_nothing", detail));
        }
        cluster.counts.borrow_mut().records_read += read.records.len() as u64;
        let mut ledger = cluster.ledger.borrow_mut();
        cluster.check(read.records.iter().try_for_each(|record| ledger.sees(id, record)));
        self.positions.insert(id, read.next);
        Ok((data, read.next))
    }

    /// Reads a whole partition, and checks all promises.
    pub(super) async fn audit(&mut self, id: PartitionId) {
        let mut records = Vec::new();
        self.positions.remove(&id);
        let reading = loop {
            let from = self.positions.get(&id).copied().unwrap_or_default();
            let Ok((data, next)) = self.read_on(id, 0).await else {
                self.client.doubt_leader(id);
                self.client.pause(BACKOFF).await;
                if self.client.cluster.is_broken() {
                    return;
                }
                continue;
            };
            match records_from("", &data, from) {
                Ok(read) => records.extend(read.records),
                Err(violation) => return self.client.cluster.fail(violation),
            }
            if next >= data.high_watermark {
                let (log_start, high_watermark) = (data.log_start_offset, data.high_watermark);
                break Reading { log_start, high_watermark, records };
            }
        };
        let cluster = &self.client.cluster;
        let mut ledger = cluster.ledger.borrow_mut();
        self.client.tell(&format!("{} ends at {}", ledger.place(id), reading.high_watermark));
        cluster.check(ledger.audited(id, &reading));
    }
}
