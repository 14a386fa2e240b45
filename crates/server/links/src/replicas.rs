//! What the brokers know about the partitions of a link. The coordinator asks all of them, and each answers for its replicas.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use broker::Partitions;
use broker::partition::Partition;
use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use protocol::link_codes::LinkState;
use protocol::private_messages::link_replicas_request::LinkReplicasRequest;
use protocol::private_messages::link_replicas_response::MirrorReplica;
use protocol::private_messages::mirror_record::MirrorRecord;
use tokio::time::timeout;
use types::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, Uuid};

use crate::Links;
use crate::mirror::mirrors;

/// A broker that does not answer must not hold up the topics of the others.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);
const LOGS_AT_ONCE: usize = 8;

/// The reports of all brokers that have answered.
#[derive(Debug, Default)]
pub(crate) struct Reports(BTreeMap<TopicIdPartition, Vec<(NodeId, MirrorReplica)>>);

impl FromIterator<(NodeId, MirrorReplica)> for Reports {
    fn from_iter<T: IntoIterator<Item = (NodeId, MirrorReplica)>>(replicas: T) -> Self {
        let mut reports = Self::default();
        for (node, it) in replicas {
            let id = TopicIdPartition { topic_id: it.topic_id, partition: PartitionIndex(it.partition) };
            reports.0.entry(id).or_default().push((node, it));
        }
        reports
    }
}

impl Reports {
    pub(crate) fn all(&self, topic_id: Uuid, partition: PartitionIndex) -> &[(NodeId, MirrorReplica)] {
        self.0.get(&TopicIdPartition { topic_id, partition }).map_or(&[], Vec::as_slice)
    }

    /// That of the newest leader.
    pub(crate) fn of_leader(&self, topic_id: Uuid, partition: PartitionIndex) -> Option<&MirrorReplica> {
        self.all(topic_id, partition)
            .iter()
            .map(|(_, it)| it)
            .filter(|it| it.is_leader)
            .max_by_key(|it| it.leader_epoch)
    }
}

impl Links {
    /// Asks every broker. With `settles`, they first do what a stop or a cut needs of them, which may take long.
    #[io::boxed]
    pub(crate) async fn reports(&self, link_id: Uuid, settles: bool) -> Reports {
        let image = self.image();
        let request = LinkReplicasRequest {
            link_id,
            metadata_offset: image.provenance.offset.0,
            settles,
            ..Default::default()
        };
        // A slow cut must not delay the questions of operators, which would wait behind it on the same connection.
        let apart = settles.then(|| self.peers.apart());
        let ask = async |node| match node == self.broker.metadata().node_id() {
            true => Some(self.replicas(&request).await),
            false => {
                let call = apart.as_ref().unwrap_or(&self.peers).call(&image, node, &request);
                Some(timeout(ANSWER_TIMEOUT, call).await.ok()?.ok()?.replicas)
            }
        };
        let nodes: Vec<_> = image.cluster.unfenced_brokers().map(|it| it.id).collect();
        let answers = nodes.iter().zip(join_all(nodes.iter().map(|node| ask(*node))).await);
        answers.flat_map(|(node, replicas)| replicas.into_iter().flatten().map(|it| (*node, it))).collect()
    }

    /// Reports the partitions of a link that this broker leads, and its replicas of those that are being cut.
    #[io::boxed]
    pub async fn replicas(&self, request: &LinkReplicasRequest) -> Vec<MirrorReplica> {
        _ = timeout(ANSWER_TIMEOUT, self.broker.metadata().applied(Offset(request.metadata_offset))).await;
        let (image, partitions, now_ms) = (self.image(), self.broker.partitions(), self.now_ms());
        let Some(link) = image.links.by_id(request.link_id).map(|record| self.link(record)) else {
            return Vec::new();
        };
        let (mut reports, mut unsettled) = (Vec::new(), Vec::new());
        for mirror in mirrors(&image, link.id) {
            for (index, state) in &mirror.topic.partitions {
                let id = TopicIdPartition { topic_id: mirror.topic.id, partition: *index };
                let Some(partition) = partitions.get(&id) else { continue };
                let is_leader = partition.led_epoch() == Some(state.leader_epoch);
                if !is_leader && mirror.state != LinkState::Cutting {
                    continue;
                }
                let offsets = partition.log().offsets();
                let mut report = MirrorReplica {
                    topic_id: id.topic_id,
                    partition: index.0,
                    leader_epoch: state.leader_epoch.0,
                    start_offset: offsets.log_start.0,
                    end_offset: offsets.high_watermark.0,
                    is_leader,
                    ..Default::default()
                };
                if let Some(copy) = link.copies.lock().get(&id) {
                    let state = copy.state.lock();
                    report.source_end = state.progress.source_end.map_or(-1, |it| it.0);
                    report.lag_ms = state.progress.lag_ms(offsets.log_end, now_ms).unwrap_or(-1);
                    report.wait.clone_from(&state.wait);
                }
                let is_settled_now =
                    request.settles && matches!(mirror.state, LinkState::Stopping | LinkState::Cutting);
                match is_settled_now || partition.log().first_unstable_offset().is_some() {
                    true => {
                        unsettled.push((report, partition, is_settled_now.then(|| mirror.record.clone())))
                    }
                    false => reports.push(report),
                }
            }
        }
        let (blocking, mut at_disk) = (partitions.blocking(), Vec::new());
        for (report, partition, mirror) in unsettled {
            let partitions = partitions.clone();
            at_disk.push(async move {
                blocking.run(move || completed(&partitions, report, &partition, mirror.as_ref())).await
            });
        }
        reports.extend(stream::iter(at_disk).buffered(LOGS_AT_ONCE).collect::<Vec<_>>().await);
        reports
    }
}

/// Adds what needs the lock of the log, after it has settled the stop or the cut of `settled`.
fn completed(
    partitions: &Partitions,
    mut report: MirrorReplica,
    partition: &Arc<Partition>,
    settled: Option<&MirrorRecord>,
) -> MirrorReplica {
    let (epoch, log) = (LeaderEpoch(report.leader_epoch), partition.log());
    let outcome = match settled {
        None => {
            report.transactions =
                log.producers().iter().filter(|it| it.current_transaction_first_offset.is_some()).count()
                    as i32;
            return report;
        }
        Some(mirror) if mirror.state == LinkState::Cutting.code() => {
            let end = mirror.stops.get(report.partition as usize).map_or(i64::MAX, |it| it.copied_end);
            partitions.cut_back(partition, epoch, Offset(end))
        }
        Some(mirror) => partitions
            .end_copy(partition, epoch, LeaderEpoch(mirror.own_epoch))
            .map_err(|error| error.to_string())
            .and_then(|ended| {
                (report.copied_end, report.transactions) =
                    (ended.copied_end.0, (ended.log_end.0 - ended.copied_end.0) as i32);
                let is_committed = log.high_watermark() >= ended.log_end;
                is_committed
                    .then_some(())
                    .ok_or_else(|| "the replicas in this cluster have to catch up".to_owned())
            }),
    };
    (report.is_settled, report.wait) = (outcome.is_ok(), outcome.err().unwrap_or_default());
    report
}
