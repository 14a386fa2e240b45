//! Logs are compared by their leader epochs. A cluster on older disks would use the same epochs a second time, with other records.

use metadata::MetadataImage;
use protocol::private_messages::restore_metadata_request::RestoreMetadataRequest;
use tokio::time::timeout;
use types::Uuid;

use super::PATIENCE;
use crate::leaders::checked;
use crate::tiered_storage::TieredStorage;
use crate::tiered_storage::backups::Failed;

/// The step of RestoreMetadata.
const RAISE_EPOCHS: i8 = 3;
/// Each epoch of a leap costs a record of the metadata log for each partition.
const LEAP_MIN: i32 = 24;

impl TieredStorage {
    /// For a topic that is served before the store has said who the owner is. Returns whether the controller has done it.
    pub(super) async fn leap_epochs(&self, topic_id: Uuid) -> bool {
        let image = self.partitions.metadata().image();
        let epochs = image
            .topics
            .by_id(topic_id)
            .into_iter()
            .flat_map(|it| it.partitions.values())
            .map(|it| it.leader_epoch.0);
        let leader_epoch = epochs
            .fold(0, i32::max)
            .saturating_add(LEAP_MIN + self.ports.entropy.below(LEAP_MIN as u64) as i32);
        timeout(PATIENCE, self.raise_epochs(topic_id, leader_epoch)).await.is_ok_and(|raised| raised.is_ok())
    }

    /// Raises the leader epochs of a topic to at least this one.
    #[io::boxed]
    pub(in crate::tiered_storage) async fn raise_epochs(
        &self,
        topic_id: Uuid,
        leader_epoch: i32,
    ) -> Result<(), Failed> {
        let is_lower = |image: &MetadataImage| {
            image
                .topics
                .by_id(topic_id)
                .is_some_and(|it| it.partitions.values().any(|it| it.leader_epoch.0 < leader_epoch))
        };
        let request =
            RestoreMetadataRequest { step: RAISE_EPOCHS, topic_id, leader_epoch, ..Default::default() };
        while is_lower(&*self.current_image().await?) {
            checked(self.controller.call(&request, PATIENCE).await?.error_code)?;
        }
        Ok(())
    }
}
