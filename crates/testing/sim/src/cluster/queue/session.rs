//! A member's share session with one broker: ShareFetch and ShareAcknowledge.

use std::collections::{BTreeMap, BTreeSet};

use protocol::Records;
use protocol::messages::{share_acknowledge_request as acknowledge, share_fetch_request as fetch};
use record::{AnyBatch, Batches, Limits};

use super::GROUP;
use super::deliveries::{Delivery, Verdict};
use crate::actors::reading::has_no_pointer;
use crate::cluster::client::{Client, Lost, error_code};
use crate::cluster::ledger::PartitionId;
use crate::cluster::network::Place;
use crate::cluster::whole::{led_epoch, locking_epoch};

/// Acknowledgements, in the order of their offsets.
pub(super) type Verdicts = BTreeMap<PartitionId, Vec<(i64, Verdict)>>;

/// The topics of either request.
macro_rules! topics {
    ($verdicts:expr, $module:ident::{$topic:ident, $partition:ident}) => {{
        let batch = |run: &[(i64, Verdict)]| $module::AcknowledgementBatch {
            first_offset: run[0].0,
            last_offset: run[run.len() - 1].0,
            acknowledge_types: run.iter().map(|(_, verdict)| *verdict as i8).collect(),
            ..Default::default()
        };
        let topics = $verdicts.iter().map(|(&(topic_id, partition_index), all)| {
            let acknowledgement_batches = all.chunk_by(|one, next| one.0 + 1 == next.0).map(batch).collect();
            let partition =
                $module::$partition { partition_index, acknowledgement_batches, ..Default::default() };
            $module::$topic { topic_id, partitions: vec![partition], ..Default::default() }
        });
        topics.collect()
    }};
}

/// What a broker has answered within the session.
#[derive(Default)]
pub(super) struct Answer {
    /// The partitions whose acknowledgements have no error.
    pub(super) confirmed: BTreeSet<PartitionId>,
    pub(super) deliveries: Vec<Delivery>,
}

/// It is of no use after [`Lost`].
pub(super) struct Session {
    pub(super) node: Place,
    /// The partitions to read.
    pub(super) wanted: BTreeSet<PartitionId>,
    /// Those that the broker has in the session.
    named: BTreeSet<PartitionId>,
    epoch: i32,
}

impl Session {
    pub(super) fn new(node: Place) -> Self {
        Self { node, wanted: BTreeSet::new(), named: BTreeSet::new(), epoch: 0 }
    }

    pub(super) async fn fetch(&mut self, client: &mut Client, verdicts: Verdicts) -> Result<Answer, Lost> {
        let (request, cluster, node) =
            (self.fetch_request(client, verdicts), client.cluster.clone(), self.node);
        let epochs: BTreeMap<_, _> =
            self.named.iter().map(|id| (*id, locking_epoch(&cluster, node, *id))).collect();
        let asked_at = cluster.now();
        let response = client.call(node, &request).await?;
        self.go_on(client, response.error_code)?;
        let (mut answer, got_at) = (Answer::default(), cluster.now());
        for topic in response.responses {
            for data in topic.partitions {
                let id = (topic.topic_id, data.partition_index);
                let place = format!("{} of node {node}", cluster.ledger.borrow().place(id));
                answer.confirmed.extend((data.acknowledge_error_code == 0).then_some(id));
                if data.error_code != 0 {
                    client.tell(&format!("{place}: {}", error_code(data.error_code).name()));
                    client.doubt_leader(id);
                    self.wanted.remove(&id);
                }
                let epoch =
                    locking_epoch(&cluster, node, id).filter(|now| epochs.get(&id) == Some(&Some(*now)));
                if let Records::Bytes(batches) = &data.records {
                    cluster.check(has_no_pointer("clients_get_no_pointer", &place, batches));
                }
                let mut values = values(&data.records);
                if epoch.is_some() && led_epoch(&cluster, node, id).is_none() {
                    cluster.counts.borrow_mut().deliveries_at_stand_ins += values.len() as u64;
                }
                for acquired in data.acquired_records {
                    let (offsets, count) =
                        (acquired.first_offset..=acquired.last_offset, acquired.delivery_count);
                    client.tell(&format!("{place}: delivery {count} of {offsets:?}"));
                    answer.deliveries.extend(offsets.map(|offset| {
                        let (value, member) = (values.remove(&offset), client.who.clone());
                        Delivery { record: (id, offset), value, member, count, epoch, asked_at, got_at }
                    }));
                }
            }
        }
        Ok(answer)
    }

    fn fetch_request(&mut self, client: &Client, mut verdicts: Verdicts) -> fetch::ShareFetchRequest {
        self.wanted.difference(&self.named).for_each(|id| _ = verdicts.entry(*id).or_default());
        let before = std::mem::replace(&mut self.named, self.wanted.clone());
        let forgotten = before.difference(&self.wanted).map(|&(topic_id, index)| fetch::ForgottenTopic {
            topic_id,
            partitions: vec![index],
            ..Default::default()
        });
        fetch::ShareFetchRequest {
            group_id: Some(GROUP.to_owned()),
            member_id: Some(client.who.clone()),
            share_session_epoch: self.epoch,
            max_wait_ms: 60,
            min_bytes: 1,
            max_records: 1 + client.entropy.below(80) as i32,
            batch_size: 10,
            share_acquire_mode: client.entropy.below(2) as i8,
            topics: topics!(verdicts, fetch::{FetchTopic, FetchPartition}),
            forgotten_topics_data: forgotten.collect(),
            ..Default::default()
        }
    }

    pub(super) async fn acknowledge(
        &mut self,
        client: &mut Client,
        verdicts: Verdicts,
    ) -> Result<Answer, Lost> {
        let request = acknowledge::ShareAcknowledgeRequest {
            group_id: Some(GROUP.to_owned()),
            member_id: Some(client.who.clone()),
            share_session_epoch: self.epoch,
            is_renew_ack: verdicts.values().flatten().any(|(_, verdict)| *verdict == Verdict::Renew),
            topics: topics!(verdicts, acknowledge::{AcknowledgeTopic, AcknowledgePartition}),
            ..Default::default()
        };
        let response = client.call(self.node, &request).await?;
        self.go_on(client, response.error_code)?;
        let confirmed = response.responses.iter().flat_map(|topic| {
            topic
                .partitions
                .iter()
                .filter(|it| it.error_code == 0)
                .map(|it| (topic.topic_id, it.partition_index))
        });
        Ok(Answer { confirmed: confirmed.collect(), deliveries: Vec::new() })
    }

    fn go_on(&mut self, client: &Client, code: i16) -> Result<(), Lost> {
        if code != 0 {
            client.tell(&format!("its session with node {}: {}", self.node, error_code(code).name()));
            return Err(Lost);
        }
        self.epoch += 1;
        Ok(())
    }
}

/// By offset. A record that cannot be read looks like a hole, and the audit misses it.
fn values(records: &Records) -> BTreeMap<i64, String> {
    let mut values = BTreeMap::new();
    let Records::Bytes(bytes) = records else { return values };
    for batch in Batches::new(bytes.clone()) {
        if let Ok(AnyBatch::Batch(batch)) = batch
            && !batch.header().attributes.is_control()
            && let Ok(mut records) = batch.records(Limits::default())
        {
            while let Ok(Some(record)) = records.next() {
                values.insert(
                    record.offset.0,
                    String::from_utf8_lossy(record.value.unwrap_or_default()).into_owned(),
                );
            }
        }
    }
    values
}
