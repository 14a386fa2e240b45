//! The bucket is copied at some moment between the faults. After the run, a new cluster restores from that copy, while its nodes fail.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use config::StorageMode;
use protocol::messages::fetch_response::PartitionData;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::{RestoreResponse, RestoredPartition};
use record::{AnyBatch, Batches};
use remote_storage::Key;
use tokio::time::sleep;

use super::operator::set_features;
use super::plan::{MAIN, any};
use super::table::Table;
use crate::actors::reading::content;
use crate::actors::transaction_audit::committed;
use crate::cluster::bucket::Stored;
use crate::cluster::client::Client;
use crate::cluster::ledger::PartitionId;
use crate::cluster::machine::{End, fall_and_rise};
use crate::cluster::plan::TABLE;
use crate::cluster::waiting::insist;
use crate::cluster::{Cluster, story, whole};
use crate::invariants::Violation;
use crate::transactions::TOPICS;

const PREFIX: &str = "restores_give_a_prefix";
/// The consent to give up the records after a gap.
const KEEP_OLDER: i8 = 1;

/// A partition, by its topic's name.
type Named = (String, i32);

/// What is left of a cluster.
#[derive(Default)]
pub(in crate::cluster) struct Remains {
    objects: BTreeMap<Key, Stored>,
    at_ms: i64,
    /// How far the partitions were copied then; without those whose tier may be half deleted, because they have been local.
    copied: BTreeMap<Named, i64>,
    histories: BTreeMap<Named, History>,
    table: Rc<Table>,
}

/// A partition as a consumer reads it.
#[derive(Default)]
struct History {
    /// The times and records of the batches, by their last offsets.
    batches: BTreeMap<i64, (i64, Bytes)>,
    values: Vec<String>,
    committed: Vec<String>,
}

impl Remains {
    /// Waits for some moment during the faults at which the bucket has a catalog.
    pub(super) async fn of_some_moment(cluster: Rc<Cluster>, table: Rc<Table>) -> Self {
        let faults: Duration = cluster.plan.troubles.iter().map(|it| it.after).sum();
        let (at, mut local) =
            (cluster.now() + faults * cluster.entropy.below(100) as u32 / 100, BTreeSet::new());
        let has_catalog =
            || cluster.bucket.content().objects.keys().any(|key| key.as_str().contains("milena/catalogs/"));
        while cluster.now() < at || !has_catalog() && !cluster.is_ending.get() {
            sleep(Duration::from_millis(100)).await;
            let replicas = whole::replicas(&cluster).into_iter();
            local.extend(
                replicas
                    .filter(|(_, logs)| {
                        logs.iter().any(|(_, log)| log.config().storage_mode == StorageMode::Local)
                    })
                    .map(|(id, _)| id),
            );
        }
        let copied =
            whole::replicas(&cluster).into_iter().filter(|(id, _)| !local.contains(id)).map(|(id, logs)| {
                let end = logs.iter().filter_map(|(_, log)| log.tiered_end()).max().map_or(0, |end| end.0);
                ((cluster.ledger.borrow().name(id.topic_id).to_owned(), id.partition.0), end)
            });
        cluster.trace.line("store", "is copied for a restore");
        let content = cluster.bucket.content();
        let objects = content.objects.clone().into_iter().chain(content.lost.clone()).collect();
        Self {
            objects,
            at_ms: cluster.clock().now_ms(),
            copied: copied.collect(),
            histories: BTreeMap::new(),
            table,
        }
    }

    /// After the last record of the source.
    pub(super) async fn read_histories(&mut self, client: &mut Client) {
        let mut partitions = client.cluster.ledger.borrow().partitions();
        partitions.extend(TOPICS.map(|topic| (client.cluster.ledger.borrow().single[topic], 0)));
        for id in partitions {
            let name = client.cluster.ledger.borrow().name(id.0).to_owned();
            self.histories.insert((name, id.1), History::read(client, id, 0).await);
        }
    }

    /// The story of the new cluster. It adopts all objects, or copies those of one topic.
    pub(in crate::cluster) async fn restore(&self, cluster: &Rc<Cluster>) {
        let clocks = cluster.machines.iter().map(|machine| machine.clock()).chain([cluster.clock()]);
        clocks.for_each(|clock| clock.set_ms(self.at_ms + 600_000));
        cluster.bucket.content().objects.clone_from(&self.objects);
        story::start(cluster).await;
        let (client, entropy) = (&mut Client::new(cluster, "restorer".to_owned()), &cluster.entropy);
        let has_objects =
            |topic: &&str| self.copied.get(&((*topic).to_owned(), 0)).is_some_and(|end| *end > 0);
        let topic = Some(any(entropy, &[MAIN, TABLE, TOPICS[0]]))
            .filter(has_objects)
            .filter(|_| entropy.below(2) == 0);
        // The restore of a whole cluster does this itself.
        if topic.is_some() {
            set_features(client, 1).await;
        }
        let request =
            RestoreRequest { topic: topic.map(str::to_owned), at_gap: KEEP_OLDER, ..Default::default() };
        // A restore that is resumed lacks the offsets of open partitions whose leaders do not answer.
        let plan = perform(client, RestoreRequest { is_dry_run: true, ..request.clone() }).await;
        let (node, after) = (
            client.draw_node(),
            Duration::from_millis(entropy.below(if topic.is_some() { 2_000 } else { 9_000 })),
        );
        tokio::join!(perform(client, request), async {
            sleep(after).await;
            fall_and_rise(
                cluster,
                node,
                any(entropy, &[End::Death, End::PowerCut]),
                Duration::from_millis(300),
            )
            .await;
        });
        story::recover(cluster, "the restore").await;
        for planned in
            plan.partitions.iter().filter(|it| [MAIN, TABLE, TOPICS[0], TOPICS[1]].contains(&&*it.topic))
        {
            self.check(client, planned).await;
        }
        story::audit_nodes(cluster).await;
        if cluster.counts.borrow().partitions_restored == 0 {
            cluster.fail(Violation::new("runs_prove_something", format!("{plan:?}")));
        }
    }

    async fn check(&self, client: &mut Client, planned: &RestoredPartition) {
        let (cluster, name, offsets) = (
            &client.cluster.clone(),
            (planned.topic.clone(), planned.partition),
            planned.start_offset..planned.end_offset,
        );
        let topic = insist(cluster, PREFIX, async || {
            whole::image(cluster).and_then(|it| it.topics.id_of(&name.0)).ok_or(format!("no {name:?}"))
        })
        .await;
        cluster.ledger.borrow_mut().single.insert(name.0.clone(), topic);
        let restored = History::read(client, (topic, name.1), offsets.start).await;
        let fail = |invariant, detail: String| {
            cluster.fail(Violation::new(invariant, format!("{detail}; {planned:?}")))
        };
        if let Some(end) =
            self.copied.get(&name).filter(|end| **end > 0 && (offsets.start > 0 || offsets.end < **end))
        {
            fail(PREFIX, format!("the tier had all below {end}"));
        }
        cluster.counts.borrow_mut().partitions_restored += 1;
        cluster.counts.borrow_mut().records_restored += restored.values.len() as u64;
        let Some(source) = self.histories.get(&name) else {
            return cluster.check(self.table.judge_restored(cluster, &restored.committed, offsets));
        };
        if restored.batches.range(offsets.clone()).ne(source.batches.range(offsets.clone())) {
            fail(PREFIX, format!("it has other batches: {:?}", Vec::from_iter(restored.batches.keys())));
        }
        if let Some(value) = restored.committed.iter().find(|value| !source.committed.contains(value)) {
            fail("aborted_records_are_not_seen", format!("{value} is restored"));
        }
        // Only the last transaction of a producer can have been open.
        let hidden = restored
            .values
            .iter()
            .filter(|value| source.committed.contains(value) && !restored.committed.contains(value));
        for value in hidden {
            let last = restored.values.iter().rfind(|it| it.split('-').next() == value.split('-').next());
            if last.is_none_or(|last| last.split('-').nth(1) != value.split('-').nth(1)) {
                fail(PREFIX, format!("{value} was committed"));
            }
        }
    }
}

/// Begins the restore anew after each failure.
async fn perform(client: &mut Client, request: RestoreRequest) -> RestoreResponse {
    let node = client.draw_node();
    insist(&client.cluster.clone(), "restores_end", async || {
        let mut asked = request.clone();
        for _ in 0..120 {
            let response = client.call(node, &asked).await?;
            client.tell(&format!("{} {:?} {:?}", response.progress, response.error_message, response.notes));
            match response.error_code {
                0 if response.is_done => return Ok(response),
                0 => asked.job_id = response.job_id,
                _ => return Err(format!("{:?}", response.error_message)),
            }
        }
        Err("it takes two minutes".to_owned())
    })
    .await
}

impl History {
    /// No transaction may stay open.
    async fn read(client: &mut Client, id: PartitionId, mut from: i64) -> Self {
        let (cluster, mut history) = (&client.cluster.clone(), Self::default());
        loop {
            let place = format!("{} at {from}", cluster.ledger.borrow().place(id));
            let fetch = async || {
                client
                    .fetch_committed(id, from)
                    .await
                    .ok()
                    .filter(|it| it.last_stable_offset == it.high_watermark)
                    .ok_or(format!("{place} is not served, or not stable"))
            };
            let data = insist(cluster, PREFIX, fetch).await;
            for batch in Batches::new(content(&data)) {
                let Ok(AnyBatch::Batch(batch)) = batch else { break };
                from = batch.header().next_offset().0;
                history.batches.insert(from - 1, (batch.header().max_timestamp, batch.body_bytes()));
            }
            let all = PartitionData { aborted_transactions: None, ..data.clone() };
            let read = committed(&data, &mut history.committed).and(committed(&all, &mut history.values));
            cluster.check(
                read.map(drop)
                    .map_err(|detail| Violation::new("batches_are_whole", format!("{place}: {detail}"))),
            );
            if from >= data.high_watermark {
                return history;
            }
        }
    }
}
