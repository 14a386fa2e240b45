//! `milena link describe`: the metadata of a link, the reports of its leaders, and what the last sync has found.

use std::collections::BTreeSet;

use linking::settings::is_secret;
use metadata::{ConfigResource, MetadataImage};
use protocol::link_codes::LinkState;
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::link_response::{
    DescribedLink, DescribedMirror, LinkFinding, MirrorPartition, ShownSetting,
};
use types::{PartitionIndex, TopicPartition};

use crate::Links;
use crate::findings::{exclusion, late_writes, note, problem};
use crate::link::Synced;
use crate::mirror::mirrors;
use crate::replicas::Reports;

/// What the metadata says about a link, with its mirrors by name.
pub(crate) fn of_metadata(image: &MetadataImage, record: &LinkRecord) -> DescribedLink {
    let settings = record.settings.iter().map(|it| {
        let value = if is_secret(&it.name) { "[hidden]".to_owned() } else { it.value.clone() };
        ShownSetting { name: it.name.clone(), value, ..Default::default() }
    });
    let mut link = DescribedLink {
        name: record.name.clone(),
        state: record.state,
        source_cluster_id: record.source_cluster_id.clone(),
        settings: settings.collect(),
        ..Default::default()
    };
    for mirror in mirrors(image, record.id) {
        let mut partitions = vec![MirrorPartition::default(); mirror.topic.partitions.len()];
        for (partition, stop) in partitions.iter_mut().zip(&mirror.record.stops) {
            (partition.copied_end, partition.transactions) = (stop.copied_end, stop.aborted);
        }
        if mirror.state == LinkState::Failed {
            // The exclusions may have changed since the failure, so they are not part of the stored remedy.
            let command = exclusion(record, "topics.exclude", &mirror.topic.name);
            let remedy =
                format!("{}; to leave it out, run {command}, and delete it here", mirror.record.remedy);
            link.findings.push(problem(&mirror.topic.name, &mirror.record.cause, remedy));
        }
        let is_paused = mirror.state == LinkState::Mirroring && record.state == LinkState::Paused.code();
        link.mirrors.push(DescribedMirror {
            topic: mirror.topic.name.to_string(),
            state: if is_paused { record.state } else { mirror.record.state },
            source_topic_id: mirror.record.source_topic_id,
            own_epoch: mirror.record.own_epoch,
            partitions,
            ..Default::default()
        });
    }
    link.mirrors.sort_by(|a, b| a.topic.cmp(&b.topic));
    link
}

/// The promoted topics whose links are deleted. Their stop points are all that a reversal needs.
pub(crate) fn of_deleted_links(image: &MetadataImage) -> DescribedLink {
    let ids = image.links.mirrors().map(|it| it.link_id).filter(|id| image.links.by_id(*id).is_none());
    let links = BTreeSet::from_iter(ids).into_iter().map(|id| LinkRecord { id, ..Default::default() });
    let mirrors = links.flat_map(|it| of_metadata(image, &it).mirrors).collect();
    DescribedLink { state: LinkState::Deleted.code(), mirrors, ..Default::default() }
}

/// What the last complete sync has found. Once the link has stopped, its problems are history, and its notes no longer matter.
pub(super) fn stored_findings(record: &LinkRecord) -> impl Iterator<Item = LinkFinding> {
    let has_stopped = record.state == LinkState::Stopped.code();
    record.findings.iter().filter_map(move |it| {
        let text = format!("at the last sync, {}", it.text);
        match has_stopped {
            true => it.is_problem.then(|| note(&it.topic, text, "")),
            false => Some(LinkFinding { is_problem: it.is_problem, ..note(&it.topic, text, &it.remedy) }),
        }
    })
}

/// Adds what a sync has found.
pub(crate) fn with_synced(mut link: DescribedLink, record: &LinkRecord, synced: &Synced) -> DescribedLink {
    link.synced_ago_ms = synced.at.map_or(-1, |at| at.elapsed().as_millis() as i64);
    (link.groups, link.acls) = (synced.groups.clone(), synced.acls as i32);
    link.findings.extend(synced.findings.iter().cloned());
    for mirror in &mut link.mirrors {
        for (index, partition) in (0..).zip(&mut mirror.partitions) {
            let end = synced.ends.get(&TopicPartition::new(&*mirror.topic, index));
            partition.source_end = partition.source_end.max(end.map_or(-1, |it| it.0));
        }
        if let late @ 1.. = late_records(mirror) {
            let text = format!("the source has {late} offsets beyond the stop point, which are not copied");
            link.findings.push(late_writes(record, &mirror.topic, text));
        }
    }
    link
}

/// What the source of a stopped mirror has beyond the stop point.
pub(crate) fn late_records(mirror: &DescribedMirror) -> i64 {
    let partitions = mirror.partitions.iter().filter(|_| mirror.state == LinkState::Stopped.code());
    partitions
        .map(|it| it.source_end.saturating_sub(it.copied_end.max(0)).max(0))
        .fold(0, i64::saturating_add)
}

impl Links {
    #[io::boxed]
    pub(crate) async fn describe(&self, record: &LinkRecord) -> DescribedLink {
        let (reports, image, link) = (self.reports(record.id, false).await, self.image(), self.link(record));
        let current = image.links.by_id(record.id).map_or(record, AsRef::as_ref);
        let mut described = of_metadata(&image, current);
        let unsettled = link.unsettled.lock().clone().unwrap_or_default();
        for mirror in &mut described.mirrors {
            add_reports(mirror, &image, &reports, &unsettled);
            if let Some(refusal) =
                link.abort_failure.lock().as_ref().filter(|_| mirror.state == LinkState::Cutting.code())
            {
                for partition in mirror.partitions.iter_mut().filter(|it| it.wait.is_empty()) {
                    partition.wait = format!("open transactions cannot be aborted: {refusal}");
                }
            }
            described.findings.extend(near_retention(mirror, &image));
        }
        link.add_schemas(record, &mut described);
        let synced = link.synced.lock();
        described.findings.extend(stored_findings(current).filter(|_| !synced.has_compared));
        with_synced(described, current, &synced)
    }
}

fn add_reports(mirror: &mut DescribedMirror, image: &MetadataImage, reports: &Reports, unsettled: &Reports) {
    let (Some(topic), state) = (image.topics.by_name(&mirror.topic), LinkState::of(mirror.state)) else {
        return;
    };
    for (index, partition) in (0..).map(PartitionIndex).zip(&mut mirror.partitions) {
        match reports.of_leader(topic.id, index) {
            Some(report) => {
                (partition.start_offset, partition.end_offset) = (report.start_offset, report.end_offset);
                if state != LinkState::Stopped {
                    (partition.source_end, partition.lag_ms) = (report.source_end, report.lag_ms);
                    (partition.transactions, partition.wait) = (report.transactions, report.wait.clone());
                }
            }
            None if state == LinkState::Cutting => {
                let replicas = topic.partition(index).into_iter().flat_map(|it| &it.replicas);
                let mut silent =
                    replicas.filter(|node| reports.all(topic.id, index).iter().all(|(of, _)| of != *node));
                partition.wait = silent
                    .next()
                    .map(|node| format!("broker {node} has to cut its replica, and does not answer"))
                    .unwrap_or_default();
            }
            None => "the partition has no leader here that answers".clone_into(&mut partition.wait),
        }
        let obstacle =
            unsettled.all(topic.id, index).iter().find(|(_, it)| !it.is_settled && !it.wait.is_empty());
        if let Some((node, report)) =
            obstacle.filter(|_| matches!(state, LinkState::Stopping | LinkState::Cutting))
        {
            partition.wait = format!("broker {node}: {}", report.wait);
        }
    }
}

/// A warning before the source deletes what is not copied.
fn near_retention(mirror: &DescribedMirror, image: &MetadataImage) -> Option<LinkFinding> {
    let settings = image.configs.of(&ConfigResource::topic(&mirror.topic));
    let retention_ms: i64 = settings.get("retention.ms")?.parse().ok().filter(|ms| *ms > 0)?;
    let lag_ms = mirror.partitions.iter().map(|it| it.lag_ms).max()?;
    let is_copied = matches!(LinkState::of(mirror.state), LinkState::Mirroring | LinkState::Paused);
    (is_copied && settings.get("cleanup.policy")?.contains("delete") && lag_ms > retention_ms / 2).then(|| {
        let text = "it is behind by more than half of retention.ms, and fails if the source deletes what is not copied";
        note(&mirror.topic, text, "raise the retention in the source until the mirror has caught up")
    })
}
