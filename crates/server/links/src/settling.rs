//! Completes stops and cuts. The metadata says which have begun, so any coordinator goes on with them, without a command and without the
//! source.

use std::sync::Arc;

use linking::PARTITIONS_MAX;
use metadata::{MetadataImage, PartitionImage};
use protocol::link_codes::{LinkState, LinkStep};
use protocol::private_messages::link_change::{ChangedPartition, ChangedTopic, LinkChange};
use tokio::time::sleep;
use types::{Backoff, PartitionIndex};

use crate::Links;
use crate::link::Link;
use crate::mirror::{Mirror, mirrors};
use crate::refusal::Refusal;
use crate::replicas::Reports;

const BACKOFF: Backoff = Backoff::from_millis(20, 1_000);

/// Runs until the link is deleted.
pub(crate) async fn run(links: Arc<Links>, link: Arc<Link>) {
    let exists = || links.image().links.by_id(link.id).is_some();
    let has_work = || {
        links.is_coordinator()
            && mirrors(&links.image(), link.id)
                .any(|it| matches!(it.state, LinkState::Stopping | LinkState::Cutting))
    };
    while exists() {
        links.broker.metadata().until(|| has_work() || !exists()).await;
        let mut pause = BACKOFF.first;
        while has_work() {
            if let Err(error) = settle(&links, &link).await {
                tracing::warn!(link = link.name, %error, "a stop or a cut is not complete yet");
            }
            sleep(pause).await;
            pause = BACKOFF.after(pause);
        }
        link.unsettled.lock().take();
    }
}

async fn settle(links: &Links, link: &Link) -> Result<(), Refusal> {
    let image = links.image();
    let reports = links.reports(link.id, true).await;
    for (state, step) in [(LinkState::Stopping, LinkStep::Open), (LinkState::Cutting, LinkStep::Follow)] {
        if state == LinkState::Cutting && !are_transactions_aborted(links, link, &image).await {
            continue;
        }
        let ready = mirrors(&image, link.id).filter(|it| it.state == state).filter_map(|mirror| {
            let partitions = mirror
                .topic
                .partitions
                .iter()
                .map(|(index, partition)| ready(mirror, *index, partition, &reports));
            Some(ChangedTopic {
                id: mirror.topic.id,
                partitions: partitions.collect::<Option<_>>()?,
                ..Default::default()
            })
        });
        links.change_all(link.id, step, LinkChange { topics: ready.collect(), ..Default::default() }).await?;
    }
    *link.unsettled.lock() = Some(Arc::new(reports));
    Ok(())
}

/// The topics that are being cut are closed, so no later transaction has records in them.
async fn are_transactions_aborted(links: &Links, link: &Link, image: &MetadataImage) -> bool {
    let cut = mirrors(image, link.id).filter(|it| it.state == LinkState::Cutting);
    let cut = Vec::from_iter(cut.map(|it| &*it.topic.name));
    let outcome = links.abort_transactions(&cut).await;
    *link.abort_failure.lock() = outcome.clone().err();
    outcome == Ok(true)
}

/// A stop needs the leader. A cut needs every replica: both clusters may have used the same later epochs, so a replica that comes back
/// could not find the cut by itself.
fn ready(
    mirror: Mirror<'_>,
    index: PartitionIndex,
    partition: &PartitionImage,
    reports: &Reports,
) -> Option<ChangedPartition> {
    let settled = |node| {
        reports
            .all(mirror.topic.id, index)
            .iter()
            .find(|(of, it)| *of == node && it.is_settled)
            .map(|(_, it)| it)
    };
    if mirror.state == LinkState::Cutting {
        let are_cut = partition.replicas.iter().all(|node| settled(*node).is_some());
        return are_cut.then(|| ChangedPartition { epoch: partition.partition_epoch, ..Default::default() });
    }
    let report = settled(partition.leader?)?;
    Some(ChangedPartition {
        epoch: report.leader_epoch,
        copied_end: report.copied_end,
        aborted: report.transactions,
        ..Default::default()
    })
}

impl Links {
    /// Takes a step for any number of topics, in parts that fit into a batch of the metadata log. If the change `is_whole`, it is taken even
    /// without topics.
    #[io::boxed]
    pub(crate) async fn change_all(
        &self,
        link_id: types::Uuid,
        step: LinkStep,
        change: LinkChange,
    ) -> Result<(), Refusal> {
        let LinkChange { mut topics, mut is_whole, is_promotion, .. } = change;
        while !topics.is_empty() || is_whole {
            let mut room = PARTITIONS_MAX;
            let fits =
                |it: &&ChangedTopic| room.checked_sub(it.partitions.len()).map(|left| room = left).is_some();
            let count = topics.iter().take_while(fits).count().max(1).min(topics.len());
            let change = LinkChange {
                topics: topics.drain(..count).collect(),
                is_whole: std::mem::take(&mut is_whole),
                is_promotion,
                ..Default::default()
            };
            self.change(link_id, step, change).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use protocol::private_messages::link_replicas_response::MirrorReplica;

    use super::*;
    use crate::fixture::{Fixture, reports};

    /// The epoch and the copied end of the next step, if the brokers 1 (the leader) and 2 have settled or not.
    fn step<const N: usize>(state: LinkState, settled: [(i32, bool); N]) -> Option<(i32, i64)> {
        let replica = |(node, is_settled): (i32, bool)| {
            let copied_end = i64::from(node) * 100;
            (node, MirrorReplica { is_settled, leader_epoch: 4, copied_end, ..Default::default() })
        };
        let (fixture, index) = (Fixture::new(), PartitionIndex(0));
        let mirror = fixture.mirror(state);
        let changed = ready(mirror, index, &mirror.topic.partitions[&index], &reports(settled.map(replica)))?;
        Some((changed.epoch, changed.copied_end))
    }

    #[test]
    fn a_stopped_mirror_opens_at_the_end_that_its_leader_has_settled() {
        assert_eq!(step(LinkState::Stopping, [(2, true), (1, true)]), Some((4, 100)));
        assert_eq!(step(LinkState::Stopping, [(1, false), (2, true)]), None);
        assert_eq!(step(LinkState::Stopping, []), None);
    }

    #[test]
    fn a_cut_waits_for_every_replica() {
        assert_eq!(step(LinkState::Cutting, [(1, true), (2, true)]).map(|(epoch, _)| epoch), Some(9));
        assert_eq!(step(LinkState::Cutting, [(1, true), (2, false)]), None);
        assert_eq!(step(LinkState::Cutting, [(1, true), (3, true)]), None);
    }
}
