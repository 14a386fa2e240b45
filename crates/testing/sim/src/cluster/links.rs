//! Two clusters and a link between them, with faults on both sides. The link ends by a promotion or by a failover in the midst of the
//! faults. Then producers with the ids of the source's write, and the link is reversed. Or the source comes back from older disks.
//!
//! The invariants: `mirrors_are_prefixes`, `mirrors_fail_for_a_reason`, `promotions_lose_nothing`, `promotions_keep_offsets`,
//! `stops_leave_nothing_open`, `copied_producers_are_forgotten`, `reversed_mirrors_are_equal` and `links_do_as_told`.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use io::Entropy;
use metadata::{LINKING_FEATURE, MetadataImage};
use protocol::link_codes::{LinkAction, LinkState};
use protocol::messages::offset_fetch_request::{OffsetFetchRequest, OffsetFetchRequestGroup};
use protocol::messages::update_features_request::{FeatureUpdateKey, UpdateFeaturesRequest};
use protocol::private_messages::link_request::{GivenSetting, LinkRequest};
use record::{AnyBatch, BatchHeader, Batches, Compression};
use storage::Log;
use tokio::time::sleep;
use types::{ErrorCode, Offset, PartitionIndex, TopicIdPartition};

use super::backup::nodes;
use super::calls::{KeyType, base_offset, produce_request};
use super::client::Client;
use super::machine::{End, OUTSIDE_PORT};
use super::network::Place;
use super::plan::{NODES, Plan, host};
use super::waiting::{insist, until};
use super::{Cluster, faults, story, whole};
use crate::actors::batch::{Sender, build};
use crate::invariants::Violation;

const TARGET_ID: &str = "dGFyZ2V0LWNsdXN0ZXItMQ";
const CALL_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ending {
    Promotion,
    Failover,
    OlderDisks,
}

pub(super) fn plan(entropy: &Entropy) -> Plan {
    let mut plan = Plan {
        has_links: true,
        administrators: 0,
        transactors: 2,
        committers: 1,
        ..Plan::of_quorum(entropy)
    };
    plan.troubles.truncate(8);
    plan
}

pub(super) async fn tell(source: &Rc<Cluster>) {
    let target =
        &Rc::new(nodes::beside(source, Plan { cluster_id: TARGET_ID.to_owned(), ..plan(&source.entropy) }));
    source.other_network.get_or_init(|| target.network.clone());
    target.other_network.get_or_init(|| source.network.clone());
    let ending = [Ending::Promotion, Ending::Failover, Ending::Failover, Ending::OlderDisks]
        [source.entropy.below(4) as usize];
    let mut older_disks = Vec::new();
    story::tell(source, async |source| {
        story::start(target).await;
        order(target, LinkAction::Create).await;
        let meanwhile = async {
            sleep(Duration::from_millis(source.entropy.below(3_000))).await;
            older_disks = nodes::copy_disks(source);
            if ending == Ending::Failover {
                order(target, LinkAction::Failover).await;
            }
        };
        tokio::join!(biased; faults::happen(source), faults::happen(target), meanwhile);
    })
    .await;
    story::recover(target, "the last fault of the target").await;
    if mirrors(target).iter().any(|it| it.state == LinkState::Failed) {
        return source.fail(Violation::new("mirrors_fail_for_a_reason", causes(target)));
    }
    if ending == Ending::OlderDisks {
        source.is_rewound.set(true);
        nodes::end(source, End::Death).await;
        source.machines.iter().zip(older_disks).for_each(|(machine, disk)| machine.replace_disk(disk));
        return rewrite(source, target).await;
    }
    if ending == Ending::Promotion {
        order(target, LinkAction::Promote).await;
    }
    await_state(target, LinkState::Stopped).await;
    source.check(stops_are_sound(source, target, ending));
    if ending == Ending::Promotion {
        compare_offsets(source, target).await;
    }
    source.counts.borrow_mut().links_stopped += 1;
    let copied = mirrors(target)
        .into_iter()
        .map(|it| (last_batches(&it), Mirrored { logs: Vec::new(), ..it }))
        .collect();
    tokio::join!(biased; faults::happen(target), collide(target, copied));
    story::recover(target, "the faults of the new producers").await;
    tokio::join!(biased; faults::happen(source), order(source, LinkAction::Reverse));
    await_state(source, LinkState::Mirroring).await;
    until(source, "reversed_mirrors_are_equal", || {
        mirrors(source).iter().find_map(|it| it.difference(target, true))
    })
    .await;
    story::audit_nodes(target).await;
}

/// Repeats a command until the cluster has done it.
async fn order(cluster: &Rc<Cluster>, action: LinkAction) {
    let servers: Vec<_> = (1..=NODES as Place).map(|id| format!("{}:{OUTSIDE_PORT}", host(id))).collect();
    let settings = [("bootstrap.servers", servers.join(",")), ("sync.interval.ms", "500".to_owned())];
    let settings = settings.map(|(name, value)| GivenSetting {
        name: name.to_owned(),
        value: Some(value),
        ..Default::default()
    });
    let request = LinkRequest {
        action: action.code(),
        name: "link".to_owned(),
        settings: settings.into(),
        ..Default::default()
    };
    let feature =
        FeatureUpdateKey { feature: LINKING_FEATURE.to_owned(), max_version_level: 1, ..Default::default() };
    let enable =
        UpdateFeaturesRequest { timeout_ms: 1_000, feature_updates: vec![feature], ..Default::default() };
    let mut operator = Client::new(cluster, "operator".to_owned());
    operator.tell(&format!("{action:?}"));
    insist(cluster, "links_do_as_told", async || {
        let node = operator.draw_node();
        operator.call(node, &enable).await?;
        let answer =
            operator.begin(node, &request, CALL_TIMEOUT).await?.await.expect("a call does not panic")?;
        let findings = answer.links.iter().flat_map(|it| &it.findings).map(|it| &it.text).collect::<Vec<_>>();
        answer
            .is_done
            .then_some(())
            .ok_or_else(|| format!("{action:?}: {:?} {findings:?}", answer.error_message))
    })
    .await;
}

async fn await_state(cluster: &Cluster, state: LinkState) {
    until(cluster, "links_do_as_told", || {
        let other = mirrors(cluster).into_iter().find(|it| it.state != state);
        whole::missing(cluster)
            .or(other.map(|it| format!("{} is {:?}: {}", it.name, it.state, causes(cluster))))
    })
    .await;
}

fn causes(cluster: &Cluster) -> String {
    whole::image(cluster).unwrap_or_default().links.mirrors().map(|it| it.cause.clone()).collect()
}

/// A partition that is or was a mirror, with its running replicas.
struct Mirrored {
    name: String,
    id: TopicIdPartition,
    state: LinkState,
    copied_end: Option<Offset>,
    logs: Vec<(Place, Arc<Log>)>,
}

fn mirrors(cluster: &Cluster) -> Vec<Mirrored> {
    let image = whole::image(cluster).unwrap_or_default();
    let mirrored = whole::replicas(cluster).into_iter().filter_map(|(id, logs)| {
        let mirror = image.links.mirror(id.topic_id)?;
        let copied_end = mirror.stops.get(id.partition.0 as usize).map(|it| Offset(it.copied_end));
        Some(Mirrored {
            name: image.topics.by_id(id.topic_id)?.name.to_string(),
            id,
            state: LinkState::of(mirror.state),
            copied_end,
            logs,
        })
    });
    mirrored.collect()
}

/// The log of a partition's leader.
fn led_log(cluster: &Cluster, topic: &str, index: PartitionIndex) -> Option<Arc<Log>> {
    let (image, leader): (Arc<MetadataImage>, _) =
        (whole::image(cluster)?, whole::leader(cluster, topic, index.0)?);
    let id = TopicIdPartition { topic_id: image.topics.id_of(topic)?, partition: index };
    Some(whole::replicas(cluster).remove(&id)?.into_iter().find(|(node, _)| *node == leader)?.1)
}

fn content(log: &Log, end: Offset) -> Vec<u8> {
    whole::content(log, Offset(0), end).expect("the disk works")
}

impl Mirrored {
    /// How a replica is no prefix of the source, or with `is_whole` not all of it.
    fn difference(&self, source: &Cluster, is_whole: bool) -> Option<String> {
        let place = format!("{}-{}", self.name, self.id.partition);
        let Some(original) = led_log(source, &self.name, self.id.partition) else {
            return Some(format!("{place} has no source"));
        };
        let expected = content(&original, original.high_watermark());
        let differs = |log: &Log| {
            let copied = content(log, self.copied_end.unwrap_or_else(|| log.log_end_offset()));
            !expected.starts_with(&copied) || is_whole && copied.len() < expected.len()
        };
        let (node, log) = self.logs.iter().find(|(_, log)| differs(log))?;
        Some(format!(
            "{place} of node {node} has {:?}, and its source {:?}",
            log.offsets(),
            original.offsets()
        ))
    }
}

fn stops_are_sound(source: &Cluster, target: &Cluster, ending: Ending) -> Result<(), Violation> {
    for mirror in mirrors(target) {
        mirror
            .difference(source, false)
            .map_or(Ok(()), |it| Err(Violation::new("mirrors_are_prefixes", it)))?;
        let missing = mirror.difference(source, true).filter(|_| ending == Ending::Promotion);
        missing.map_or(Ok(()), |it| Err(Violation::new("promotions_lose_nothing", it)))?;
        let log = led_log(target, &mirror.name, mirror.id.partition).expect("the cluster is whole");
        if log.producers().iter().any(|it| it.current_transaction_first_offset.is_some()) {
            return Err(Violation::new("stops_leave_nothing_open", mirror.name));
        }
        source.counts.borrow_mut().mirrored_transactions_aborted +=
            (log.log_end_offset().0 - mirror.copied_end.unwrap_or_default().0) as u64;
    }
    Ok(())
}

/// The committer's group has the source's offset, within the copied records. No fault may have passed for a consumer in the target.
async fn compare_offsets(source: &Rc<Cluster>, target: &Rc<Cluster>) {
    let [mut there, mut here] = [source, target].map(|it| Client::new(it, "auditor".to_owned()));
    insist(target, "promotions_keep_offsets", async || {
        let (mut expected, found) = (committed(&mut there).await?, committed(&mut here).await?);
        for mirror in mirrors(target).into_iter().filter(|it| it.id.partition.0 == 0) {
            let end = mirror.copied_end.ok_or("a mirror has not stopped")?;
            expected.get_mut(&mirror.name).into_iter().for_each(|offset| *offset = end.0.min(*offset));
        }
        (found == expected)
            .then_some(())
            .ok_or_else(|| format!("the group has {found:?} instead of {expected:?}"))
    })
    .await;
}

/// The offsets of the committer's group by topic. It commits only for partition 0.
async fn committed(client: &mut Client) -> Result<BTreeMap<String, i64>, String> {
    const GROUP: &str = "g0";
    client.coordinator = None;
    let coordinator = client.find_coordinator(KeyType::Group, GROUP.to_owned()).await?;
    let group = OffsetFetchRequestGroup {
        group_id: GROUP.to_owned(),
        member_epoch: -1,
        topics: None,
        ..Default::default()
    };
    let response =
        client.call(coordinator, &OffsetFetchRequest { groups: vec![group], ..Default::default() }).await?;
    let group =
        response.groups.into_iter().find(|it| it.error_code == 0).ok_or("the coordinator is not ready")?;
    let image = whole::image(&client.cluster).ok_or("no metadata")?;
    let offsets = group.topics.into_iter().filter_map(|it| {
        let name = image.topics.by_id(it.topic_id).map_or(it.name, |topic| topic.name.to_string());
        Some((name, it.partitions.first()?.committed_offset))
    });
    Ok(offsets.collect())
}

/// The last batches of some producers of the source.
fn last_batches(mirror: &Mirrored) -> Vec<BatchHeader> {
    let batches = Batches::new(content(&mirror.logs[0].1, mirror.copied_end.expect("it has stopped")).into());
    let headers =
        batches.filter_map(|it| if let Ok(AnyBatch::Batch(it)) = it { Some(*it.header()) } else { None });
    let last: BTreeMap<_, _> =
        headers.filter(|it| it.base_sequence.0 >= 0).map(|it| (it.producer_id, it)).collect();
    last.into_values().take(3).collect()
}

/// Sends batches that look like retries of these.
async fn collide(target: &Rc<Cluster>, copied: Vec<(Vec<BatchHeader>, Mirrored)>) {
    let mut client = Client::new(target, "newcomer".to_owned());
    for (headers, mirror) in copied {
        let copied_end = mirror.copied_end.expect("it has stopped");
        for header in headers {
            let sender = Sender { producer_id: header.producer_id.0, base_sequence: header.base_sequence.0 };
            let batch = build(
                &vec!["new".to_owned(); header.count as usize],
                target.clock().now_ms(),
                Some(sender),
                Compression::None,
            );
            let offset = write(&mut client, &mirror.name, mirror.id, batch.clone()).await;
            client.pause(Duration::from_millis(300)).await;
            let again = write(&mut client, &mirror.name, mirror.id, batch).await;
            target.counts.borrow_mut().colliding_batches += 1;
            if !matches!(offset, Ok(it) if it >= copied_end.0) || again != offset {
                let detail = format!(
                    "{}: {header:?} gets {offset:?}, and its retry {again:?}; copies end at {copied_end}",
                    mirror.name
                );
                return target.fail(Violation::new("copied_producers_are_forgotten", detail));
            }
        }
    }
}

async fn write(
    client: &mut Client,
    topic: &str,
    id: TopicIdPartition,
    batch: bytes::Bytes,
) -> Result<i64, ErrorCode> {
    let (cluster, request) = (client.cluster.clone(), produce_request((id.topic_id, id.partition.0), batch));
    insist(&cluster, "every_partition_takes_records", async || {
        let leader = whole::leader(&cluster, topic, id.partition.0).ok_or("no leader")?;
        match base_offset(&client.call(leader, &request).await?) {
            // A broker learns of the stop a moment after the controller.
            Err(error) if error.is_retriable() || error == ErrorCode::PolicyViolation => {
                Err(error.to_string())
            }
            outcome => Ok(outcome),
        }
    })
    .await
}

/// The source runs on older disks, and gets other records at the offsets of those that it has lost.
async fn rewrite(source: &Rc<Cluster>, target: &Rc<Cluster>) {
    let mut client = nodes::start(source, "newcomer").await;
    story::recover(source, "the start from older disks").await;
    let image = whole::image(source).expect("the cluster is whole");
    for mirror in mirrors(target) {
        let id = TopicIdPartition {
            topic_id: image.topics.id_of(&mirror.name).expect("it was there before the link"),
            ..mirror.id
        };
        for _ in 0..source.entropy.below(40) {
            let batch = build(&vec!["other".to_owned(); 3], source.clock().now_ms(), None, Compression::None);
            _ = write(&mut client, &mirror.name, id, batch).await;
        }
    }
    until(target, "mirrors_are_prefixes", || {
        mirrors(target)
            .iter()
            .filter(|it| it.state != LinkState::Failed)
            .find_map(|it| it.difference(source, true))
    })
    .await;
    source.counts.borrow_mut().mirrors_failed +=
        mirrors(target).iter().filter(|it| it.state == LinkState::Failed).count() as u64;
}
