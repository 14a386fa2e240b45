//! Tails: the committed log bytes of diskless partitions that no copied segment has yet. Without them, nothing in the store says which
//! batches of the shared objects were appended, and at which offsets. Other tiered partitions get a tail only at an orderly stop.

use broker::tiered_storage::Failed;
use broker::tiered_storage::parcels::{Piece, partition_of};
use metadata::DISKLESS_FEATURE;
use remote_storage::{ParcelId, ParcelKind};
use storage::{Log, ReadRequest, ReadUpTo};
use tokio::time::{Instant, sleep};
use types::{LeaderEpoch, Offset, Uuid};

use super::{Backups, PAUSE, next_round};

const PIECE_BYTES: usize = 1 << 20;
const TAIL_BYTES: usize = 8 << 20;
/// A partition with more uncopied bytes on its disk, as after a switch from local, waits for its copies.
const BACKLOG_BYTES_MAX: u64 = 64 << 20;

impl Backups {
    #[io::boxed]
    pub(super) async fn write_tails(&self) {
        let mut began = Instant::now();
        loop {
            next_round(&self.tails_wanted, began, &|| self.tier.config().tail_interval).await;
            began = Instant::now();
            let outcome = self.write_new_pieces().await;
            let has_failed = outcome.is_err();
            self.tier.problems.note("the newest records of diskless topics cannot be saved", outcome);
            if has_failed {
                sleep(PAUSE.min(self.tier.config().tail_interval)).await;
            }
        }
    }

    async fn write_new_pieces(&self) -> Result<(), Failed> {
        let is_on = self.tier.partitions.metadata().image().features.level(DISKLESS_FEATURE) > 0
            || !self.state.lock().left_at_stop.is_empty();
        let Some(source) =
            self.tier.source_id().filter(|_| is_on && !self.tier.config().tail_interval.is_zero())
        else {
            return Ok(());
        };
        let (began_ms, mut is_complete) = (self.tier.ports.clock.now_ms(), true);
        self.state.lock().tails_complete_ms.get_or_insert(began_ms);
        let (mut pieces, mut bytes, mut outcome) = (Vec::new(), 0, Ok(()));
        for partition in self.tier.partitions.all() {
            let log = partition.log();
            let Some(epoch) = self.saving_epoch(&partition).filter(|_| self.has_tails(&partition)) else {
                continue;
            };
            let has_tail = self.state.lock().tails.contains_key(&partition.id());
            if !has_tail && !fits_tails(log) {
                is_complete = false;
                continue;
            }
            let (mut from, end) = (self.saved_end(&partition), log.high_watermark());
            while from < end {
                let request = ReadRequest {
                    from,
                    bytes_max: PIECE_BYTES,
                    up_to: ReadUpTo::LogEnd,
                    whole_first_batch: true,
                };
                let read = self.read_piece(&partition, epoch, request).await;
                // One failing disk does not stop the other partitions.
                let Ok(Some((piece, content))) = read.inspect_err(|error| outcome = Err(error.clone()))
                else {
                    break;
                };
                (from, bytes) = (Offset(piece.end_offset), bytes + content.len());
                pieces.push((piece, content));
                if bytes >= TAIL_BYTES {
                    self.put_tail(source, std::mem::take(&mut pieces)).await?;
                    bytes = 0;
                }
            }
        }
        if !pieces.is_empty() {
            self.put_tail(source, pieces).await?;
        }
        if is_complete && outcome.is_ok() {
            self.state.lock().tails_complete_ms = Some(began_ms);
        }
        outcome
    }

    #[io::boxed]
    async fn put_tail(&self, source: Uuid, pieces: Vec<Piece>) -> Result<(), Failed> {
        let name = format!("{:020}-{}", self.tier.ports.clock.now_ms(), self.tier.ports.new_id());
        for piece in self.put_pieces(ParcelId { kind: ParcelKind::Tail, source, name }, pieces).await? {
            let end = (LeaderEpoch(piece.leader_epoch), Offset(piece.end_offset));
            self.state.lock().tails.insert(partition_of(&piece), end);
        }
        Ok(())
    }
}

pub(super) fn fits_tails(log: &Log) -> bool {
    (log.only_local_bytes() + log.size()).saturating_sub(log.data_bytes()) <= BACKLOG_BYTES_MAX
}
