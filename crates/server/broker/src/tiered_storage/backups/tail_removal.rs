//! Deletes the tails whose records are in the tier, or deleted.

use backup::{Candidate, Ground};
use config::StorageMode;
use metadata::{ConfigResource, DISKLESS_FEATURE};
use protocol::private_messages::tail_index::TailPiece;
use remote_storage::ParcelKind;
use storage::OffsetQuery;
use tokio::time::sleep;
use types::{Offset, Uuid};

use super::pieces::{self, partition_of};
use super::{Failed, PAUSE};
use crate::tiered_storage::TieredStorage;
use crate::tiered_storage::requests::unless_lost;

/// What has become of the records of a piece.
enum Fate {
    Needless(Ground),
    /// They wait for their segment, and so do those of later tails.
    Uncopied,
    /// The log has gone on without them, as after an unclean election. They stay until the log start passes them.
    Lost,
}

impl TieredStorage {
    #[io::boxed]
    pub(super) async fn delete_tails(&self) {
        let mut may_have_tails = false;
        loop {
            sleep(self.config().interval.max(PAUSE)).await;
            let image = self.partitions.metadata().image();
            may_have_tails |= image.features.level(DISKLESS_FEATURE) > 0;
            let mut outcome = Ok(());
            if let Some(source) = self.source_id().filter(|_| may_have_tails && self.is_keeper(&image)) {
                outcome =
                    self.delete_oldest_tails(source).await.map(|has_listed| may_have_tails = has_listed);
            }
            self.backups.note("old tails cannot be deleted", outcome);
        }
    }

    /// Deletes tails up to the first one with records that are not copied yet. Returns whether there were any.
    async fn delete_oldest_tails(&self, source: Uuid) -> Result<bool, Failed> {
        let listed = self.segments.list_parcels(ParcelKind::Tail, Some(source)).await?;
        // After the listing, so that the topics of all listed tails are known.
        if listed.is_empty() || !self.partitions.metadata().catch_up(&self.controller).await {
            return Ok(!listed.is_empty());
        }
        'tails: for tail in &listed {
            let Some(opened) = unless_lost(pieces::open(&self.segments, tail).await)? else { continue };
            let mut last_ground = None;
            for (piece, _) in &opened.pieces {
                match self.fate_of_piece(piece).await {
                    Ok(Fate::Needless(ground)) => last_ground = Some(ground),
                    Ok(Fate::Lost) => continue 'tails,
                    Ok(Fate::Uncopied) | Err(_) => break 'tails,
                }
            }
            if let Some(ground) = last_ground {
                self.delete_parcels(std::slice::from_ref(&tail.id), ground).await?;
            }
        }
        Ok(true)
    }

    async fn fate_of_piece(&self, piece: &TailPiece) -> Result<Fate, Failed> {
        let (id, image, leaders) =
            (partition_of(piece), self.partitions.metadata().image(), &self.ledger.leaders);
        let is_tiered =
            StorageMode::of(image.configs.of(&ConfigResource::topic(&*piece.topic))) != StorageMode::Local;
        let Some(partition) = image.topics.partition(id.topic_id, id.partition).filter(|_| is_tiered) else {
            return Ok(Candidate::AbandonedTailPiece.ground().map_or(Fate::Lost, Fate::Needless));
        };
        let (shard, end) = (self.ledger.shard(id)?, Offset(piece.end_offset));
        let ground = |log_start| {
            Candidate::TailPiece { piece, tier: shard.state().ledger.tier(&id), log_start }.ground()
        };
        let ground = match ground(Offset(0)) {
            None => ground(leaders.offset(id, OffsetQuery::Earliest).await?),
            copied => copied,
        };
        if let Some(ground) = ground {
            return Ok(Fate::Needless(ground));
        }
        let is_passed = shard.state().ledger.tier(&id).finished_after(end.plus(-1)).next().is_some();
        let is_lost = is_passed
            || partition.leader_epoch.0 > piece.leader_epoch
                && leaders.offset(id, OffsetQuery::Latest).await? < end;
        Ok(if is_lost { Fate::Lost } else { Fate::Uncopied })
    }
}
