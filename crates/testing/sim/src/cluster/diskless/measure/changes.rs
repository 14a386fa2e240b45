//! How long it takes when a broker comes, or a leader goes.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use balance::ClusterLoad;
use protocol::messages::alter_partition_reassignments_request::AlterPartitionReassignmentsRequest;
use protocol::messages::elect_leaders_request::ElectLeadersRequest;
use tokio::task::spawn_local;
use tokio::time::sleep;
use types::NodeId;

use super::{BATCH_BYTES, NEWCOMER, load, make_topic, request};
use crate::actors::reading::{content, fetch_request};
use crate::cluster::calls::base_offset;
use crate::cluster::client::{Client, Lost};
use crate::cluster::diskless::plan::DISKLESS;
use crate::cluster::ledger::PartitionId;
use crate::cluster::machine::End;
use crate::cluster::plan::ZONES;
use crate::cluster::waiting::{insist, until};
use crate::cluster::{Cluster, growth, story, whole};

const SHARE: &str = "new_brokers_get_their_share";
const BATCHES_OF_PARTITION: usize = 8;
/// Between an acknowledgement and the next batch.
const PAUSE: Duration = Duration::from_millis(100);

/// From the start of its process until a consumer has got the first records of each of its partitions from it. An operator begins all moves of
/// the balancer's plan at once.
pub(super) async fn new_broker(cluster: &Rc<Cluster>) -> Vec<String> {
    let partitions = make_topic(cluster, "wide", 1_000, &DISKLESS).await;
    let (client, topic) = (&mut Client::new(cluster, "operator".to_owned()), partitions[0].0);
    for _ in 0..BATCHES_OF_PARTITION {
        for id in &partitions {
            drop(load::send(client, *id, BATCH_BYTES).await);
        }
        sleep(Duration::from_secs(1)).await;
    }
    let (began, image) = (cluster.now(), || whole::image(cluster).expect("no controller fails"));
    cluster.machine(NEWCOMER).join(cluster);
    story::recover(cluster, "the start of the new broker").await;
    let (started, moves) = (cluster.now() - began, balance::even_out(&ClusterLoad::of_image(&image())).moves);
    let own = moves.iter().filter(|it| &*it.partition.topic == "wide" && it.to.contains(&NodeId(NEWCOMER)));
    let own: BTreeSet<_> = own.map(|it| it.partition.partition.0).collect();
    let topics = moves.iter().map(growth::reassignment).collect();
    client
        .call(1, &AlterPartitionReassignmentsRequest { topics, ..Default::default() })
        .await
        .expect("no broker fails");
    until(cluster, SHARE, || {
        let moving = image()
            .topics
            .iter()
            .flat_map(|it| it.partitions.values())
            .filter(|it| it.is_reassigning())
            .count();
        (moving > 0).then(|| format!("{moving} partitions move"))
    })
    .await;
    let (moved, mut unread) = (cluster.now() - began, own.clone());
    client
        .call(1, &ElectLeadersRequest { topic_partitions: None, ..Default::default() })
        .await
        .expect("no broker fails");
    insist(cluster, SHARE, async || {
        let from: Vec<_> = unread.iter().map(|index| (*index, 0)).collect();
        let answer = client.call(NEWCOMER, &fetch_request(topic, "", &from, 1 << 20)).await?;
        let served =
            answer.responses.iter().flat_map(|it| &it.partitions).filter(|data| !content(data).is_empty());
        served.for_each(|data| _ = unread.remove(&data.partition_index));
        unread.is_empty().then_some(()).ok_or_else(|| format!("{} partitions are not served", unread.len()))
    })
    .await;
    let led = own.iter().filter_map(|index| whole::led_epoch(cluster, NEWCOMER, (topic, *index))).count();
    vec![
        format!(
            "1,000 partitions with {BATCHES_OF_PARTITION} batches each; the new broker gets {} replicas, and leads {led}",
            own.len()
        ),
        format!(
            "started after {started:?}, in sync after {moved:?}, serves all after {:?}",
            cluster.now() - began
        ),
    ]
}

/// The longest time between two acknowledgements. The producers are in each zone, and in none; the leaders are no controllers.
pub(super) async fn failover(cluster: &Rc<Cluster>) -> Vec<String> {
    let topics = [
        ("local", make_topic(cluster, "local", 12, &[]).await),
        ("diskless", make_topic(cluster, "diskless", 12, &DISKLESS).await),
    ];
    let mut lines = Vec::new();
    for (leader, end) in [(4, End::Death), (5, End::PowerCut), (6, End::CleanStop)] {
        let until = cluster.now() + Duration::from_secs(20);
        let producers = topics.each_ref().map(|(name, ids)| {
            let id = *ids
                .iter()
                .find(|id| whole::leader(cluster, name, id.1) == Some(leader))
                .expect("each broker leads");
            let client = |index| Client::in_zone(cluster, "producer".to_owned(), ZONES.get(index).copied());
            (name, [0, 1, 2, 3].map(|index| spawn_local(longest_pause(client(index), id, until))))
        });
        sleep(Duration::from_millis(2_000 + cluster.entropy.below(2_000))).await;
        cluster.machine(leader).end(cluster, end).await;
        for (name, tasks) in producers {
            let mut pauses = Vec::new();
            for task in tasks {
                pauses.push(task.await.expect("a producer does not panic").as_millis());
            }
            lines.push(format!("{end:?} of the leader, {name} topic: pauses of {pauses:?} ms"));
        }
        cluster.machine(leader).start(cluster);
        story::recover(cluster, "the end of a leader").await;
    }
    lines
}

/// It sends one batch at a time, and gives a request up after 2 s.
async fn longest_pause(mut client: Client, id: PartitionId, until: Duration) -> Duration {
    let cluster = client.cluster.clone();
    let (mut last, mut longest) = (cluster.now(), Duration::ZERO);
    while last < until {
        insist(&cluster, "every_partition_takes_records", async || {
            let node = client.leader(id).await?.node;
            let answer = client.call(node, &request(&cluster, id, BATCH_BYTES)).await;
            Ok(answer
                .and_then(|it| base_offset(&it).or(Err(Lost)))
                .inspect_err(|_| client.doubt_leader(id))?)
        })
        .await;
        longest = longest.max(cluster.now() - std::mem::replace(&mut last, cluster.now()));
        sleep(PAUSE).await;
    }
    longest
}
