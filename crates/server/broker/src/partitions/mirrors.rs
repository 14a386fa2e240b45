//! What a link does to the logs of its mirrors. Each function waits for the disk, and wakes the requests that wait for the change.

use bytes::Bytes;
use protocol::link_codes::LinkState;
use storage::ReadError;
use types::{LeaderEpoch, Offset};
use waits::PartitionWait;

use super::Partitions;
use crate::partition::{EndedCopy, FollowError, Partition};

impl Partitions {
    /// Appends whole batches of the source to a mirror that this broker leads in `epoch`. None may have a later epoch.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn append_copied(
        &self,
        partition: &Partition,
        epoch: LeaderEpoch,
        batches: Bytes,
    ) -> Result<(), FollowError> {
        let has_moved = partition.append_copied(epoch, batches, self.clock.now_ms())?;
        self.after_copy(partition, has_moved);
        Ok(())
    }

    /// Lets an empty mirror begin at the log start of its source.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn start_copy_at(
        &self,
        partition: &Partition,
        epoch: LeaderEpoch,
        offset: Offset,
    ) -> Result<(), FollowError> {
        partition.start_copy_at(epoch, offset, self.clock.now_ms())?;
        self.after_copy(partition, true);
        Ok(())
    }

    /// Deletes the committed records of a mirror that are below the log start of its source.
    ///
    /// # Errors
    /// If the log has failed.
    pub fn follow_source_start(
        &self,
        partition: &Partition,
        epoch: LeaderEpoch,
        start: Offset,
    ) -> Result<(), ReadError> {
        if partition.follow_source_start(epoch, start)? {
            self.after_copy(partition, false);
        }
        Ok(())
    }

    /// Aborts the open transactions of a stopping mirror, whose copies have epochs below `own_epoch`. Can be repeated.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn end_copy(
        &self,
        partition: &Partition,
        epoch: LeaderEpoch,
        own_epoch: LeaderEpoch,
    ) -> Result<EndedCopy, FollowError> {
        let (ended, has_moved) = partition.end_copy(epoch, own_epoch, self.clock.now_ms())?;
        self.after_copy(partition, has_moved);
        Ok(ended)
    }

    /// Cuts a replica that is closed in `epoch` back to `offset`, and keeps the removed records in a stray directory. Can be repeated.
    ///
    /// # Errors
    /// If the epoch has ended, or the disk refuses.
    pub fn cut_back(&self, partition: &Partition, epoch: LeaderEpoch, offset: Offset) -> Result<(), String> {
        partition.cut_back(epoch, offset, self.clock.now_ms())
    }

    /// What `milena why` says about a partition of a mirror.
    pub(super) fn mirror_wait(&self, partition: &Partition) -> Option<PartitionWait> {
        let image = self.metadata.image();
        let mirror = image.links.mirror(partition.id().topic_id).filter(|_| partition.is_read_only())?;
        let link = image.links.by_id(mirror.link_id)?;
        let state = match (LinkState::of(mirror.state), LinkState::of(link.state)) {
            (LinkState::Mirroring, of_link) => of_link,
            (own, _) => own,
        };
        Some(PartitionWait::Mirror {
            link: link.name.clone(),
            state: state.name(),
            cause: mirror.cause.clone(),
        })
    }

    fn after_copy(&self, partition: &Partition, has_moved_high_watermark: bool) {
        if has_moved_high_watermark {
            self.listeners.high_watermark_moved(partition);
        }
        self.listeners.delayed_fetches().touch(&partition.id());
    }
}
