//! The steps of `milena backup`. Only Milena supports these requests, and all need ALTER on the cluster.

use std::collections::BTreeMap;

use protocol::private_messages::backup_request::{BackupRequest, WantedCopy};
use types::{NodeId, Offset, TopicPartition};

use super::Admin;
use super::backup::{BackupCut, BackupStatus};
use crate::error::ClientError;

impl Admin {
    /// Has a broker read the offsets of all groups. If records are saved after this call, a catalog with these
    /// offsets lets no group skip one. An older broker gives an empty cut, which stands for the offsets at the
    /// time of the catalog. Needs ALTER on the cluster.
    ///
    /// ```
    /// async fn save(admin: &milena_client::admin::Admin) -> Result<(), milena_client::ClientError> {
    ///     let node = milena_client::NodeId(1);
    ///     let cut = admin.take_backup_cut(node).await?;
    ///     let status = admin.save_now(&Default::default()).await?;
    ///     if status.failures.is_empty() && status.partitions.values().all(|it| it.unsaved() == 0) {
    ///         admin.write_catalog_at(node, &cut).await?;
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// [`ClientError::NotMilena`]; [`ClientError::Topic`] with the broker's reason.
    #[io::boxed]
    pub async fn take_backup_cut(&self, node: NodeId) -> Result<BackupCut, ClientError> {
        let request = BackupRequest { takes_cut: true, ..Default::default() };
        self.call_backup(node, &request).await.map(|answer| BackupCut(answer.cut))
    }

    /// Has the leaders roll and copy their segments up to these offsets, and does not wait for the copies.
    /// An offset of -1 asks for the segments that the store has lost. Needs ALTER on the cluster.
    ///
    /// # Errors
    /// If the cluster is not reached.
    #[io::boxed]
    pub async fn begin_copies(
        &self,
        ends: &BTreeMap<TopicPartition, Offset>,
    ) -> Result<BackupStatus, ClientError> {
        self.call_all_backups(&copies(ends)).await
    }

    /// Like [`Admin::begin_copies`], and has the leaders save the newest records of diskless and archived topics
    /// at once. They wait up to a second for that before they answer.
    ///
    /// # Errors
    /// If the cluster is not reached.
    #[io::boxed]
    pub async fn save_now(
        &self,
        ends: &BTreeMap<TopicPartition, Offset>,
    ) -> Result<BackupStatus, ClientError> {
        self.call_all_backups(&BackupRequest { saves_now: true, ..copies(ends) }).await
    }

    /// Has the leaders archive these partitions again from the starts of their logs, because the store has lost
    /// records of them. Does not wait for that. Needs ALTER on the cluster.
    ///
    /// # Errors
    /// If the cluster is not reached.
    #[io::boxed]
    pub async fn archive_anew(&self, partitions: &[TopicPartition]) -> Result<BackupStatus, ClientError> {
        let wanted = partitions.iter().map(|name| WantedCopy { begins_chain: true, ..copy(name, Offset(0)) });
        self.call_all_backups(&BackupRequest { wanted: wanted.collect(), ..Default::default() }).await
    }

    /// Has a broker write the catalog now, and returns what it lacks, in sentences. Needs ALTER on the cluster.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`]; [`ClientError::Topic`] with the broker's reason.
    #[io::boxed]
    pub async fn write_catalog(&self, node: NodeId) -> Result<Vec<String>, ClientError> {
        self.write_catalog_at(node, &BackupCut::default()).await
    }

    /// Like [`Admin::write_catalog`], with the offsets of an earlier moment.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`]; [`ClientError::Topic`] with the broker's reason.
    #[io::boxed]
    pub async fn write_catalog_at(&self, node: NodeId, cut: &BackupCut) -> Result<Vec<String>, ClientError> {
        let request = BackupRequest { writes_catalog: true, cut: cut.0.clone(), ..Default::default() };
        self.call_backup(node, &request).await.map(|answer| answer.omissions)
    }
}

fn copies(ends: &BTreeMap<TopicPartition, Offset>) -> BackupRequest {
    BackupRequest { wanted: ends.iter().map(|(name, end)| copy(name, *end)).collect(), ..Default::default() }
}

fn copy(name: &TopicPartition, end: Offset) -> WantedCopy {
    WantedCopy {
        topic: name.topic.to_string(),
        partition: name.partition.0,
        end_offset: end.0,
        ..Default::default()
    }
}
