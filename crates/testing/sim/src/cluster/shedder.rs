//! A client with a tiered topic that loses its old records: by retention, by DeleteRecords, and when it is deleted and made again.

use std::collections::BTreeMap;

use config::StorageMode;
use protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use types::{ErrorCode, PartitionIndex, Uuid};

use super::calls::topic_configs;
use super::client::{Client, Lost, error_code};
use super::network::Place;
use super::{tier, whole};
use crate::actors::reading::{fetch_request, records_from};
use crate::invariants::{Violation, never_falls};

const TOPIC: &str = "shed";
/// Retention keeps at least so many.
const KEPT_RECORDS: i64 = 17;
const TIMEOUT_MS: i32 = 1_000;

/// A client, and what it knows of the present topic of that name.
pub(super) struct Shedder {
    client: Client,
    topic: Topic,
    number: u64,
}

#[derive(Default)]
struct Topic {
    id: Uuid,
    acknowledged: BTreeMap<i64, String>,
    /// The highest offset of an acknowledged DeleteRecords.
    deleted_below: i64,
    /// The same of any.
    asked_below: i64,
    /// The last log start that a leader has told, and its epoch. One that retention has moved is known to that leader alone at first.
    start: (i32, i64),
}

impl Shedder {
    pub(super) fn new(client: Client) -> Self {
        Self { client, topic: Topic::default(), number: 0 }
    }

    /// Works until the run ends.
    pub(super) async fn run(mut self) {
        let cluster = self.client.cluster.clone();
        while !cluster.is_ending.get() {
            self.client.pause(cluster.plan.pause / 2).await;
            // What a lost request does is unknown, and nothing is expected of it.
            let _ = self.step().await;
        }
    }

    async fn step(&mut self) -> Result<(), Lost> {
        let image = whole::active_controller(&self.client.cluster).ok_or(Lost)?.controller.image();
        let Some(topic) = image.topics.by_name(TOPIC) else { return self.create().await };
        if topic.id != self.topic.id {
            self.topic = Topic { id: topic.id, ..Topic::default() };
        }
        let partition = topic.partition(PartitionIndex(0)).ok_or(Lost)?;
        let leader = partition.leader.ok_or(Lost)?.0;
        match self.client.entropy.below(150) {
            0 => self.delete_topic().await,
            1..=3 => self.delete_records(leader).await,
            4..=50 => self.read(leader, partition.leader_epoch.0).await,
            _ => self.write(leader).await,
        }
    }

    async fn create(&mut self) -> Result<(), Lost> {
        let (name, mut configs) = (TOPIC.to_owned(), tier::topic_configs("4000"));
        if self.client.cluster.plan.is_diskless {
            configs.extend(topic_configs(&[(StorageMode::DISKLESS_KEY, "true"), ("segment.ms", "2000")]));
        }
        let topics = vec![CreatableTopic {
            name,
            num_partitions: 1,
            replication_factor: -1,
            configs,
            ..Default::default()
        }];
        let request = CreateTopicsRequest { topics, timeout_ms: TIMEOUT_MS, ..Default::default() };
        self.client.call(self.client.draw_node(), &request).await.map(drop)
    }

    async fn delete_topic(&mut self) -> Result<(), Lost> {
        self.client.tell(&format!("deletes {}", self.topic.id));
        let topics = vec![DeleteTopicState { name: None, topic_id: self.topic.id, ..Default::default() }];
        let request = DeleteTopicsRequest { topics, timeout_ms: TIMEOUT_MS, ..Default::default() };
        self.client.call(self.client.draw_node(), &request).await.map(drop)
    }

    async fn write(&mut self, leader: Place) -> Result<(), Lost> {
        self.number += 1;
        let value = format!("{}-{}", self.number, "x".repeat(150));
        let offset = self.client.append(leader, self.topic.id, std::slice::from_ref(&value)).await?;
        self.topic.acknowledged.insert(offset, value);
        Ok(())
    }

    /// Any acknowledged offset that may still be there.
    fn draw_offset(&self) -> Result<i64, Lost> {
        let known: Vec<_> = self.topic.acknowledged.range(self.topic.start.1..).collect();
        known
            .get(self.client.entropy.below(known.len().max(1) as u64) as usize)
            .map(|(offset, _)| **offset)
            .ok_or(Lost)
    }

    async fn delete_records(&mut self, leader: Place) -> Result<(), Lost> {
        let offset = self.draw_offset()?;
        self.topic.asked_below = self.topic.asked_below.max(offset);
        self.client.delete_records(leader, TOPIC, offset).await?;
        self.topic.deleted_below = self.topic.deleted_below.max(offset);
        Ok(())
    }

    /// Reads from an old offset, or finds that the log starts after it.
    async fn read(&mut self, leader: Place, epoch: i32) -> Result<(), Lost> {
        let (from, cluster) = (self.draw_offset()?, self.client.cluster.clone());
        let mut request = fetch_request(self.topic.id, TOPIC, &[(0, from)], 1 << 20);
        (request.max_wait_ms, request.min_bytes, request.topics[0].partitions[0].current_leader_epoch) =
            (50, 1, epoch);
        let data = self
            .client
            .call(leader, &request)
            .await?
            .responses
            .into_iter()
            .flat_map(|it| it.partitions)
            .next()
            .ok_or(Lost)?;
        match error_code(data.error_code) {
            ErrorCode::None => {}
            ErrorCode::OffsetOutOfRange => {
                self.topic.acknowledged.remove(&from);
                let logs =
                    whole::replicas(&cluster).into_iter().filter(|(id, _)| id.topic_id == self.topic.id);
                let kept = logs
                    .flat_map(|(_, logs)| logs)
                    .find(|(node, log)| *node == leader && log.log_start_offset().0 <= from);
                // A new leader may not know yet what the one before has deleted.
                if from >= self.topic.asked_below
                    && kept.is_some_and(|(_, log)| log.log_end_offset().0 - from < KEPT_RECORDS)
                {
                    cluster.fail(Violation::new(
                        "positions_stay",
                        format!("{TOPIC} has no {from}, and starts before it"),
                    ));
                }
                return Ok(());
            }
            _ => return Err(Lost),
        }
        let before = std::mem::replace(&mut self.topic.start, (epoch, data.log_start_offset));
        if before.0 == epoch {
            cluster.check(never_falls("log_starts_never_fall", TOPIC, before.1, data.log_start_offset));
        }
        cluster.check(never_falls(
            "deleted_records_stay_away",
            TOPIC,
            self.topic.deleted_below,
            data.log_start_offset,
        ));
        let read =
            records_from(TOPIC, &data, from).map_err(|violation| cluster.fail(violation)).or(Err(Lost))?;
        if read.records.iter().map(|record| record.offset).ne(from..read.next) {
            cluster.fail(Violation::new(
                "readers_miss_nothing",
                format!("{TOPIC} skips from {from} to {}", read.next),
            ));
        }
        let is_changed =
            |offset, value| self.topic.acknowledged.get(offset).is_some_and(|sent| sent != value);
        if let Some(record) = read.records.iter().find(|record| is_changed(&record.offset, &record.value)) {
            cluster.fail(Violation::new(
                "acknowledged_records_stay",
                format!("{TOPIC} has another record at {}", record.offset),
            ));
        }
        Ok(())
    }
}
