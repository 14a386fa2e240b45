//! What remote storage has of a cluster. Only Milena supports these requests.

use std::collections::BTreeMap;

use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::backup_response::BackupResponse;
use types::{NodeId, Offset, TopicPartition, Uuid};

use super::concurrently::concurrently;
use super::{Admin, outcome};
use crate::call::Call;
use crate::error::ClientError;
use crate::network_client::AutoCreate;

/// The offsets of all groups at one moment. Example: [`Admin::take_backup_cut`].
#[derive(Clone, Debug, Default)]
pub struct BackupCut(pub(super) bytes::Bytes);

/// What a restore would find now. Example: [`Admin::backup_status`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct BackupStatus {
    /// The URL of the store, for `milena restore --from`.
    pub store: String,
    /// The age of the newest catalog; `None` if there is no catalog.
    pub catalog_age_ms: Option<i64>,
    /// `milena.backup.interval.ms` or its default; `None` if no catalog is written regularly.
    pub catalog_interval_ms: Option<i64>,
    /// `milena.backup.retention.ms`; `None` if all brokers are of an older release.
    pub retention_ms: Option<i64>,
    /// The id of this cluster in the store, for `milena restore --source`.
    pub source: Option<Uuid>,
    /// What stops the backup, in sentences: the cluster does not own its objects, or a lost log waits.
    pub faults: Vec<String>,
    /// What else fails, in sentences.
    pub problems: Vec<String>,
    /// The brokers that have not told their partitions.
    pub failures: BTreeMap<NodeId, ClientError>,
    /// The partitions that the other brokers lead, except those of internal topics.
    pub partitions: BTreeMap<TopicPartition, SavedPartition>,
}

/// How much of a partition is in remote storage. Example: [`Admin::backup_status`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SavedPartition {
    /// Whether the topic is tiered or diskless.
    pub is_tiered: bool,
    /// Whether its new segments are copied.
    pub is_copying: bool,
    /// Whether its records are copied to the archive, which then ends at `saved_end`.
    pub is_archived: bool,
    /// Whether it is left out, because it may have secrets and the store is not encrypted.
    pub is_withheld: bool,
    /// The age of its oldest unsaved record, or 0; `None` if it is not saved continuously.
    pub unsaved_ms: Option<i64>,
    /// The log start; `None` if its leader is of an older release.
    pub start: Option<Offset>,
    /// The end of the copied segments, or else the log start.
    pub copied_end: Offset,
    /// Where the partition would end after a restore.
    pub saved_end: Offset,
    /// The last stable offset.
    pub last_stable: Offset,
    /// The high watermark.
    pub end: Offset,
}

impl SavedPartition {
    /// The number of offsets that a restore would lose.
    pub fn unsaved(&self) -> i64 {
        self.end.0.saturating_sub(self.saved_end.0).max(0)
    }
}

impl Admin {
    /// Asks all brokers what a restore would lose now. Needs DESCRIBE on the cluster and the topics.
    ///
    /// ```
    /// async fn print_unsaved(admin: &milena_client::admin::Admin) -> Result<(), milena_client::ClientError> {
    ///     for (name, partition) in admin.backup_status().await?.partitions {
    ///         println!("{name} would lose {} offsets", partition.unsaved());
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If the cluster is not reached.
    #[io::boxed]
    pub async fn backup_status(&self) -> Result<BackupStatus, ClientError> {
        self.call_all_backups(&BackupRequest::default()).await
    }

    /// Sends a request to all brokers, and joins their answers.
    #[io::boxed]
    pub(super) async fn call_all_backups(
        &self,
        request: &BackupRequest,
    ) -> Result<BackupStatus, ClientError> {
        let nodes = self.broker_ids().await?;
        let calls = nodes.into_iter().map(async |node| (node, self.call_backup(node, request).await));
        let mut status = BackupStatus::default();
        for (node, answer) in concurrently(calls).await {
            match answer {
                Ok(answer) => status.add(node, answer),
                Err(error) => drop(status.failures.insert(node, error)),
            }
        }
        Ok(status)
    }

    #[io::boxed]
    pub(super) async fn call_backup(
        &self,
        node: NodeId,
        request: &BackupRequest,
    ) -> Result<BackupResponse, ClientError> {
        let mut answer = self.call_milena(node, request).await?;
        let right = if *request == BackupRequest::default() { "DESCRIBE" } else { "ALTER" };
        outcome(&format!("node {node}"), answer.error_code, answer.error_message.take(), right)
            .map(|()| answer)
    }

    /// The brokers that are not excluded, in ascending order.
    pub(super) async fn broker_ids(&self) -> Result<Vec<NodeId>, ClientError> {
        self.client.refresh(&[], AutoCreate::Forbidden).await?;
        Ok(self
            .client
            .snapshot()
            .nodes
            .keys()
            .filter(|node| !self.excluded.contains(node))
            .copied()
            .collect())
    }

    /// Sends a private request. A node that does not know the request closes the connection, and accepts a new one.
    pub(super) async fn call_milena<R: Call>(
        &self,
        node: NodeId,
        request: &R,
    ) -> Result<R::Response, ClientError> {
        let address = match self.client.node(node).await?.call_private(request).await {
            Err(ClientError::Disconnected { address, .. }) => address,
            answer => return answer,
        };
        self.client.node(node).await.and(Err(ClientError::NotMilena { address }))
    }
}

impl BackupStatus {
    fn add(&mut self, node: NodeId, answer: BackupResponse) {
        let age_ms = Some(answer.catalog_age_ms).filter(|ms| *ms >= 0);
        // Brokers may mount one directory at different paths.
        if !self.store.is_empty() && self.store != answer.store && !self.store.starts_with("file:") {
            self.problems.push(format!(
                "node {node} has the store {}, and another broker {}",
                answer.store, self.store
            ));
        }
        self.store = answer.store;
        self.catalog_age_ms = self.catalog_age_ms.into_iter().chain(age_ms).min();
        self.catalog_interval_ms =
            self.catalog_interval_ms.or(Some(answer.catalog_interval_ms).filter(|ms| *ms > 0));
        let retention_ms = Some(answer.retention_ms).filter(|ms| *ms >= 0);
        self.retention_ms = self.retention_ms.or(retention_ms);
        self.source = self.source.or(Some(answer.source_id).filter(|id| *id != Uuid::default()));
        self.faults.extend(answer.faults.iter().map(|fault| format!("node {node}: {fault}")));
        self.problems.extend(answer.problems.iter().map(|problem| format!("node {node}: {problem}")));
        for it in answer.partitions {
            let saved = SavedPartition {
                is_tiered: it.is_tiered,
                is_copying: it.is_copying,
                is_archived: it.is_archived,
                is_withheld: it.is_withheld,
                unsaved_ms: Some(it.unsaved_ms).filter(|ms| *ms >= 0),
                start: retention_ms.and(Some(Offset(it.log_start))),
                copied_end: Offset(it.copied_end),
                saved_end: Offset(it.saved_end),
                last_stable: Offset(it.last_stable),
                end: Offset(it.end_offset),
            };
            self.partitions.insert(TopicPartition::new(it.topic, it.partition), saved);
        }
    }
}
