//! Deletes the tails whose records are in the tier, or deleted.
//!
//! A tail can stay for days: the segment of a tiered topic fills slowly, or a log has gone on without the tail's records. The keeper
//! remembers the index of such a tail, so that it costs no requests to the store.

use std::collections::BTreeMap;

use broker::tiered_storage::Failed;
use broker::tiered_storage::parcels::{self, partition_of};
use broker::tiered_storage::requests::{retried, unless_lost};
use config::StorageMode;
use metadata::{ConfigResource, DISKLESS_FEATURE, MetadataImage};
use protocol::private_messages::tail_index::TailPiece;
use remote_storage::{ListedParcel, ParcelKind};
use storage::OffsetQuery;
use tokio::time::{Instant, sleep};
use types::{BrokerEpoch, Offset, Uuid};

use super::{Backups, PAUSE};

/// What the keeper remembers between its rounds.
#[derive(Default)]
struct Known {
    /// When the tails were last listed.
    listing: Option<(Instant, Writers)>,
    /// By name, which is by age. The pieces are empty until the index is read.
    tails: BTreeMap<String, (ListedParcel, Vec<TailPiece>)>,
}

/// Without diskless topics, only a broker that stops writes tails, and its stop and its start change this.
#[derive(PartialEq, Eq)]
struct Writers {
    source: Uuid,
    is_diskless: bool,
    brokers: Vec<BrokerEpoch>,
}

impl Backups {
    #[io::boxed]
    pub(super) async fn delete_tails(&self) {
        let mut known = Known::default();
        loop {
            sleep(self.tier.config().interval.max(PAUSE)).await;
            let image = self.tier.partitions.metadata().image();
            let mut outcome = Ok(());
            match self.tier.source_id().filter(|_| self.tier.is_keeper(&image)) {
                Some(source) => outcome = self.delete_needless_tails(source, &mut known).await,
                None => known = Known::default(),
            }
            self.tier.problems.note("old tails cannot be deleted", outcome);
        }
    }

    async fn list_tails_if_due(&self, source: Uuid, known: &mut Known) -> Result<(), Failed> {
        let image = self.tier.partitions.metadata().image();
        let writers = Writers {
            source,
            is_diskless: image.features.level(DISKLESS_FEATURE) > 0,
            brokers: image.cluster.unfenced_brokers().map(|it| it.epoch).collect(),
        };
        let is_recent = known.listing.as_ref().is_some_and(|(at, earlier)| {
            *earlier == writers && at.elapsed() < self.tier.config().sweep_interval
        });
        if writers.is_diskless || !is_recent {
            let listed = self.tier.segments.list_parcels(ParcelKind::Tail, Some(source)).await?;
            let mut earlier = std::mem::take(&mut known.tails);
            for tail in listed {
                known.tails.insert(
                    tail.id.name.clone(),
                    earlier.remove(&tail.id.name).unwrap_or((tail, Vec::new())),
                );
            }
            known.listing = Some((Instant::now(), writers));
        }
        Ok(())
    }

    async fn delete_needless_tails(&self, source: Uuid, known: &mut Known) -> Result<(), Failed> {
        self.list_tails_if_due(source, known).await?;
        if known.tails.is_empty() {
            return Ok(());
        }
        // After the listing, so that the topics of all listed tails are known.
        let Ok(image) = self.tier.current_image().await else { return Ok(()) };
        let mut log_starts = BTreeMap::new();
        let names: Vec<_> = known.tails.keys().cloned().collect();
        'tails: for name in names {
            let Some((tail, index)) = known.tails.get_mut(&name) else { continue };
            if index.is_empty() {
                let opened = unless_lost(retried(|| parcels::open(&self.tier.segments, tail)).await)?;
                index.extend(opened.into_iter().flat_map(|it| it.pieces).map(|(piece, _)| piece));
            }
            let mut ground = None;
            for number in 0..index.len() {
                ground = self.tier.ground_of_tail_piece(&index[number], &image, &mut log_starts).await;
                if ground.is_none() {
                    // The next round begins with this piece.
                    index.swap(0, number);
                    match self.is_copied_soon(&index[0], &image).await {
                        // The many later tails wait for the same copy, and are not read yet.
                        true => break 'tails,
                        false => continue 'tails,
                    }
                }
            }
            if let Some(ground) = ground {
                self.deletions.delete_parcels(std::slice::from_ref(&tail.id), ground).await?;
            }
            known.tails.remove(&name);
        }
        Ok(())
    }

    /// Whether a piece is of a diskless log, whose segments close within minutes, and nothing shows that the log has lost its records.
    async fn is_copied_soon(&self, piece: &TailPiece, image: &MetadataImage) -> bool {
        let id = partition_of(piece);
        let end = Offset(piece.end_offset);
        let mode = StorageMode::of(image.configs.of(&ConfigResource::topic(&*piece.topic)));
        let is_passed = self
            .tier
            .ledger
            .shard(id)
            .is_ok_and(|it| it.state().ledger.tier(&id).finished_after(end.plus(-1)).next().is_some());
        if !mode.may_have_pointers() || is_passed {
            return false;
        }
        let partition = image.topics.partition(id.topic_id, id.partition);
        partition.is_some_and(|it| it.leader_epoch.0 <= piece.leader_epoch)
            || !self.tier.ledger.leaders.offset(id, OffsetQuery::Latest).await.is_ok_and(|it| it < end)
    }
}
