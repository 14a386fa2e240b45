//! Copies the committed records of the archived partitions into packs.
//!
//! A *round* sets a target for each partition, and writes packs in *passes* until all are reached. In a pass, each topic with new records
//! gets its turn, so the first copy of a large topic does not delay the others.

use std::sync::Arc;
use std::time::Duration;

use backup::Chains;
use broker::TopicCreation;
use broker::partition::Partition;
use broker::tiered_storage::Failed;
use broker::tiered_storage::parcels::{Piece, partition_of};
use futures_util::{FutureExt, StreamExt, stream};
use protocol::private_messages::chain::Chain;
use storage::{ReadRequest, ReadUpTo};
use tokio::time::{Instant, sleep};
use types::{LeaderEpoch, Offset, Uuid};

use super::packs::PACK_BYTES;
use super::{Backups, PAUSE, next_round};

/// The packs under way. Each is in memory twice for a moment.
const LANES: usize = 3;
const PIECE_BYTES: usize = 1 << 20;

/// What a partition has left to copy.
struct Backlog {
    partition: Arc<Partition>,
    epoch: LeaderEpoch,
    chain_id: i64,
    from: Offset,
    target: Offset,
}

impl Backups {
    #[io::boxed]
    pub(super) async fn write_packs(&self, creation: &TopicCreation) {
        let mut began = Instant::now();
        // The state of the registry and of Connect is saved as often as the catalogs that it belongs to.
        let interval = || self.tier.config().archive_interval.min(self.catalog_interval());
        loop {
            next_round(&self.packs_wanted, began, &interval).await;
            began = Instant::now();
            let outcome = self.archive_round(creation, began).await;
            let pause = if outcome.is_ok() { Duration::ZERO } else { PAUSE };
            self.tier.problems.note("the newest records cannot be saved", outcome);
            sleep(pause).await;
        }
    }

    async fn archive_round(&self, creation: &TopicCreation, began: Instant) -> Result<(), Failed> {
        let archived = self.select_partitions().await;
        if archived.is_empty() {
            return Ok(());
        }
        let source = self.tier.become_source(creation).await?;
        self.check_may_save().await?;
        self.find_chains(source, &archived).await?;
        let (mut outcome, mut lanes) = (Ok(()), 1);
        loop {
            let mut backlogs: Vec<_> =
                archived.iter().filter_map(|it| self.backlogs(it)).flatten().flatten().collect();
            let order = |it: &Backlog| (it.partition.id().topic_id, it.target.0 - it.from.0);
            backlogs.sort_by_key(order);
            let topics = backlogs.chunk_by(|a, b| order(a).0 == order(b).0);
            let shares = topics.flat_map(|of_topic| of_topic.chunks(of_topic.len().div_ceil(lanes)));
            let packs: Vec<_> = shares.map(|share| self.write_pack(source, share)).collect();
            if packs.is_empty() {
                return outcome;
            }
            let mut written = stream::iter(packs).buffer_unordered(LANES);
            while let Some(pack) = written.next().await {
                outcome = outcome.and(pack);
            }
            // A topic that has not fitted into one pack is worth several at once.
            lanes = LANES;
            let is_overtaken = self.packs_wanted.notified().now_or_never().is_some();
            if is_overtaken || began.elapsed() >= self.tier.config().archive_interval {
                self.packs_wanted.notify_one();
                return outcome;
            }
        }
    }

    /// Those of the current chain and of its successor.
    fn backlogs(&self, partition: &Arc<Partition>) -> Option<[Option<Backlog>; 2]> {
        let (epoch, log_start) = (self.saving_epoch(partition)?, partition.log().log_start_offset());
        let state = self.state.lock();
        let selected = state.selected.get(&partition.id()).filter(|it| it.epoch == Some(epoch))?;
        let Chains { current, successor, .. } = selected.chains.as_ref()?;
        let backlog = |chain: &Chain, target| {
            let from = log_start.max(Offset(chain.end_offset));
            (from < target && !selected.postponed.contains(&chain.id)).then(|| Backlog {
                partition: partition.clone(),
                epoch,
                chain_id: chain.id,
                from,
                target,
            })
        };
        Some([
            backlog(current, selected.target),
            successor.as_ref().and_then(|it| backlog(it, Offset(current.end_offset))),
        ])
    }

    /// Writes one pack for partitions of one topic. A chain that fails is left until the next round.
    #[io::boxed]
    async fn write_pack(&self, source: Uuid, backlogs: &[Backlog]) -> Result<(), Failed> {
        let postpone = |it: &Backlog| {
            self.with_selected(&it.partition, it.epoch, &mut |selected| selected.postponed.push(it.chain_id))
        };
        let (mut pieces, mut bytes, mut outcome) = (Vec::<Piece>::new(), 0, Ok(()));
        for backlog @ Backlog { partition, epoch, chain_id, target, .. } in backlogs {
            let mut from = backlog.from;
            while from < *target && bytes + PIECE_BYTES <= PACK_BYTES {
                let request = ReadRequest {
                    from,
                    bytes_max: PIECE_BYTES,
                    up_to: ReadUpTo::HighWatermark,
                    whole_first_batch: true,
                };
                let read = self.read_piece(partition, *epoch, request).await;
                let read = read.map_err(|Failed(reason)| {
                    outcome = Err(format!("{}: {reason}", partition.name()).into())
                });
                let Ok(Some((mut piece, content))) = read else {
                    postpone(backlog);
                    break;
                };
                (piece.chain_id, from, bytes) = (*chain_id, Offset(piece.end_offset), bytes + content.len());
                pieces.push((piece, content));
            }
        }
        if pieces.is_empty() {
            return outcome;
        }
        let rate = || {
            self.tier.config().copy_rate.min(self.tier.segments.settings().upload_rate.unwrap_or(u64::MAX))
        };
        self.storage.copies.throttle(bytes as u64, rate).await;
        let written = self.put_pieces(self.pack_id(source, &pieces), pieces).await;
        for piece in written.inspect_err(|_| backlogs.iter().for_each(postpone))? {
            let mut state = self.state.lock();
            let selected = state.selected.get_mut(&partition_of(&piece));
            if let Some(selected) = selected.filter(|it| it.epoch == Some(LeaderEpoch(piece.leader_epoch)))
                && let Some(chains) = &mut selected.chains
            {
                chains.add(&piece);
                selected.damaged =
                    selected.damaged.max(piece.is_damaged.then_some(Offset(piece.end_offset - 1)));
                selected.reach(Offset(piece.log_start));
            }
        }
        outcome
    }
}
