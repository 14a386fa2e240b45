//! A member that takes this follower for the leader of a diskless partition. The leader keeps the locks, and this broker sends the records, so
//! that only offsets leave the member's zone.
//!
//! Each member has its own connections to the leaders (`leader_links`).

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use io::{BoxFuture, FileRegion};
use protocol::private_messages::share_locks_request::{
    AcknowledgedPartition, AcknowledgedRange, ShareLocksRequest, WantedPartition,
};
use protocol::private_messages::share_locks_response::{LockedPartition, ShareLocksResponse};
use record::Batches;
use share_coordinator::partition::{Acknowledgement, AcquiredRecords};
use share_coordinator::sessions::ShareMember;
use storage::IoMode;
use tokio::time::Instant;
use types::{ErrorCode, NodeId, Offset, PartitionIndex, TopicIdPartition};

use super::ShareGroups;
use super::fetch::{Results, ShareFetch, ShareFetchError, ShareRead};
use super::sessions::AcknowledgeFailure;
use crate::diskless::ClientZone;
use crate::partition::{Isolation, Partition, ReadFrom, ReadRequest, Source};

/// New records wake a waiting fetch. For released records, it asks the leaders this often.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// If this replica does not have locked records by then, they are read from the leader.
const READ_WAIT: Duration = Duration::from_secs(2);
const READ_BYTES: usize = 256 << 10;

fn checked(code: i16) -> Result<(), ErrorCode> {
    Some(ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError))
        .filter(|error| !error.is_none())
        .map_or(Ok(()), Err)
}

impl ShareGroups {
    /// Passes acknowledgements on to their leader, also if the returned future is dropped.
    pub(super) fn acknowledge_at(
        &self,
        leader: NodeId,
        member: &ShareMember,
        partitions: &[&(TopicIdPartition, Vec<Acknowledgement>)],
    ) -> BoxFuture<'static, Vec<(TopicIdPartition, Result<(), AcknowledgeFailure>)>> {
        let range = |it: &Acknowledgement| AcknowledgedRange {
            first_offset: *it.offsets.start(),
            last_offset: *it.offsets.end(),
            kind: it.kind as i8,
            ..Default::default()
        };
        let acknowledged = partitions.iter().map(|(id, all)| AcknowledgedPartition {
            topic_id: id.topic_id,
            partition: id.partition.0,
            ranges: all.iter().map(range).collect(),
            ..Default::default()
        });
        let call = self.ask_leader(
            leader,
            member,
            ShareLocksRequest { acknowledged: acknowledged.collect(), ..Default::default() },
        );
        let (answer, answered) = tokio::sync::oneshot::channel();
        self.spawn(async move { _ = answer.send(call.await) });
        let ids: Vec<_> = partitions.iter().map(|(id, _)| *id).collect();
        Box::pin(async move {
            let mut codes =
                answered.await.ok().flatten().into_iter().flat_map(|response| response.acknowledge_errors);
            let mut next = || {
                codes
                    .next()
                    .map_or(Err(ErrorCode::NotLeaderOrFollower), checked)
                    .map_err(AcknowledgeFailure::OfLeader)
            };
            ids.into_iter().map(|id| (id, next())).collect()
        })
    }

    /// Like [`Self::fetch`], but asks the leaders in turn, and answers with the first records.
    #[io::boxed]
    pub(super) async fn fetch_standing_in(self: Arc<Self>, fetch: ShareFetch, zone: ClientZone) -> Results {
        let deadline = Instant::now() + fetch.max_wait;
        let mut by_leader = BTreeMap::<_, Vec<_>>::new();
        fetch
            .partitions
            .iter()
            .for_each(|it| by_leader.entry(zone.leader_of(it.id())).or_default().push(it.clone()));
        // The session rotates its partitions.
        let first = zone.leader_of(fetch.partitions[0].id());
        loop {
            let (ends, mut results) = (
                fetch.partitions.iter().map(|it| (it.clone(), it.log().high_watermark())).collect::<Vec<_>>(),
                Results::new(),
            );
            for (leader, partitions) in by_leader.range(first..).chain(by_leader.range(..first)) {
                let part =
                    ShareFetch { partitions: partitions.clone(), max_wait: Duration::ZERO, ..fetch.clone() };
                results.extend(match leader {
                    Some(leader) => self.lock_at(*leader, part).await,
                    None => self.clone().fetch(part).await,
                });
                if results.iter().any(|(_, result)| result.is_ok()) {
                    return results;
                }
            }
            let has_news = move || {
                ends.iter().any(|(partition, end)| partition.log().high_watermark() != *end).then_some(())
            };
            let keys: Vec<_> = fetch.partitions.iter().map(|partition| partition.id()).collect();
            let (until, is_last) = (deadline.min(Instant::now() + POLL_INTERVAL), Instant::now() >= deadline);
            // A wait also ends early when the node stops.
            let stops = self.parts.fetch.delayed().wait(keys, until, has_news).await.is_err()
                && Instant::now() < until;
            if is_last || stops || !results.is_empty() {
                return results;
            }
        }
    }

    async fn lock_at(&self, leader: NodeId, fetch: ShareFetch) -> Results {
        let ids: Vec<_> = fetch.partitions.iter().map(|partition| partition.id()).collect();
        let links = self.links_of(&fetch.member);
        let request = ShareLocksRequest {
            wanted: ids
                .iter()
                .map(|id| WantedPartition {
                    topic_id: id.topic_id,
                    is_new: !links.announced.lock().contains(id),
                    partition: id.partition.0,
                    ..Default::default()
                })
                .collect(),
            max_records: fetch.acquire.records_max,
            batch_records: fetch.acquire.batch_records,
            is_exact: fetch.acquire.is_exact,
            max_bytes: i32::try_from(fetch.max_bytes).unwrap_or(i32::MAX),
            ..Default::default()
        };
        let Some(response) = self.ask_leader(leader, &fetch.member, request).await else {
            return ids
                .into_iter()
                .map(|id| (id, Err(ShareFetchError::OfLeader(ErrorCode::NotLeaderOrFollower))))
                .collect();
        };
        links.announced.lock().extend(ids);
        let read = |locked: LockedPartition| async move {
            let id =
                TopicIdPartition { topic_id: locked.topic_id, partition: PartitionIndex(locked.partition) };
            let read = self.read_locked(id, &locked).await.ok_or(ErrorCode::NotLeaderOrFollower);
            (id, checked(locked.error_code).and(read).map_err(ShareFetchError::OfLeader))
        };
        futures_util::future::join_all(response.locked.into_iter().map(read)).await
    }

    async fn read_locked(&self, id: TopicIdPartition, locked: &LockedPartition) -> Option<ShareRead> {
        let acquired = locked.ranges.iter().map(|it| AcquiredRecords {
            offsets: it.first_offset..it.end_offset,
            delivery_count: it.delivery_count,
        });
        let (acquired, partition): (Vec<_>, _) =
            (acquired.collect(), self.parts.leaders.partitions.get(&id)?);
        let records = self
            .batches(
                &partition,
                Offset(acquired.first()?.offsets.start)..Offset(acquired.last()?.offsets.end),
            )
            .await?;
        Some(ShareRead { records, acquired, source: Source::Local, partition, share_partition: None })
    }

    /// The batches with these offsets, in a file of their own: this replica may have them in several segments.
    async fn batches(&self, partition: &Arc<Partition>, mut offsets: Range<Offset>) -> Option<FileRegion> {
        let (deadline, mut batches) = (Instant::now() + READ_WAIT, Vec::new());
        while !offsets.is_empty() {
            let (from, end) = (offsets.start, offsets.end);
            let read = match self.read_here(partition, from, deadline).await {
                Some(read) => read,
                None => self.parts.leaders.read(partition.id(), from).await.ok()?,
            };
            for batch in Batches::new(read).map_while(Result::ok) {
                if offsets.start < end {
                    offsets.start = batch.last_offset().plus(1);
                    batches.push(batch.bytes().clone());
                }
            }
            (offsets.start > from).then_some(())?;
        }
        let log = partition.log().clone();
        let write = move || {
            log.window_file(0)
                .and_then(|mut file| file.append(&[batches.concat().into()]).map(|()| file.into_region()))
        };
        self.parts.ports.blocking.run(write).await.ok()
    }

    /// Waits for the high watermark, and for the fill.
    async fn read_here(&self, partition: &Arc<Partition>, from: Offset, deadline: Instant) -> Option<Bytes> {
        let request = ReadRequest {
            from: ReadFrom::AnyReplica,
            ..ReadRequest::of_consumer(from, READ_BYTES, Isolation::ReadUncommitted)
        };
        loop {
            let (service, source) = (self.parts.fetch.clone(), partition.clone());
            let read = move |io_mode| service.read(&source, request, io_mode).map(|read| read.records);
            let look = read.clone();
            let is_readable = move || (!matches!(look(IoMode::NonBlocking), Ok(None))).then_some(());
            self.parts.fetch.delayed().wait(vec![partition.id()], deadline, is_readable).await.ok()?;
            let bytes = self
                .parts
                .ports
                .blocking
                .run(move || read(IoMode::Blocking).ok()?.map(|region| region.read()).transpose().ok())
                .await?;
            if bytes.is_some() || Instant::now() >= deadline {
                return bytes;
            }
        }
    }

    fn ask_leader(
        &self,
        leader: NodeId,
        member: &ShareMember,
        request: ShareLocksRequest,
    ) -> BoxFuture<'static, Option<ShareLocksResponse>> {
        let (metadata, links) = (self.parts.leaders.partitions.metadata(), self.links_of(member));
        // The member may also have a session of its own at the leader, for other topics.
        let member_id = format!("{}@{}", member.member_id, metadata.node_id());
        let (image, request) = (
            metadata.image(),
            ShareLocksRequest { group_id: member.group_id.to_string(), member_id, ..request },
        );
        Box::pin(async move {
            links.peers.call(&image, leader, &request).await.ok().filter(|response| response.error_code == 0)
        })
    }
}
