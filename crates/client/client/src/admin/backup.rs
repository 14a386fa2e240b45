//! What remote storage has of a cluster, and the steps of `milena backup`. Only Milena supports these requests.

use std::collections::BTreeMap;

use protocol::private_messages::backup_request::{BackupRequest, WantedCopy};
use protocol::private_messages::backup_response::BackupResponse;
use types::{NodeId, Offset, TopicPartition};

use super::concurrently::concurrently;
use super::{Admin, outcome};
use crate::call::Call;
use crate::error::ClientError;
use crate::network_client::AutoCreate;

/// What a restore would find now. Example: [`Admin::backup_status`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct BackupStatus {
    /// The URL of the store, for `milena restore --from`.
    pub store: String,
    /// The age of the newest catalog; `None` if there is no catalog.
    pub catalog_age_ms: Option<i64>,
    /// `milena.backup.interval.ms`; `None` if no catalog is written regularly.
    pub catalog_interval_ms: Option<i64>,
    /// What fails, in sentences.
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
    /// # use client as milena_client;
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
        self.begin_copies(&BTreeMap::new()).await
    }

    /// Has the leaders roll and copy their segments up to these offsets, and does not wait for the copies.
    /// Needs ALTER on the cluster.
    ///
    /// # Errors
    /// If the cluster is not reached.
    #[io::boxed]
    pub async fn begin_copies(
        &self,
        ends: &BTreeMap<TopicPartition, Offset>,
    ) -> Result<BackupStatus, ClientError> {
        let wanted = ends.iter().map(|(name, end)| WantedCopy {
            topic: name.topic.to_string(),
            partition: name.partition.0,
            end_offset: end.0,
            ..Default::default()
        });
        let request = BackupRequest { wanted: wanted.collect(), ..Default::default() };
        let nodes = self.broker_ids().await?;
        let calls = nodes.into_iter().map(async |node| (node, self.call_backup(node, &request).await));
        let mut status = BackupStatus::default();
        for (node, answer) in concurrently(calls).await {
            match answer {
                Ok(answer) => status.add(node, answer),
                Err(error) => drop(status.failures.insert(node, error)),
            }
        }
        Ok(status)
    }

    /// Has a broker write the catalog now, and returns what it lacks, in sentences. Needs ALTER on the cluster.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`]; [`ClientError::Topic`] with the broker's reason.
    #[io::boxed]
    pub async fn write_catalog(&self, node: NodeId) -> Result<Vec<String>, ClientError> {
        self.call_backup(node, &BackupRequest { writes_catalog: true, ..Default::default() })
            .await
            .map(|answer| answer.omissions)
    }

    async fn call_backup(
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
        self.store = answer.store;
        self.catalog_age_ms = self.catalog_age_ms.into_iter().chain(age_ms).min();
        self.catalog_interval_ms =
            self.catalog_interval_ms.or(Some(answer.catalog_interval_ms).filter(|ms| *ms > 0));
        self.problems.extend(answer.problems.iter().map(|problem| format!("node {node}: {problem}")));
        for it in answer.partitions {
            let saved = SavedPartition {
                is_tiered: it.is_tiered,
                is_copying: it.is_copying,
                copied_end: Offset(it.copied_end),
                saved_end: Offset(it.saved_end),
                last_stable: Offset(it.last_stable),
                end: Offset(it.end_offset),
            };
            self.partitions.insert(TopicPartition::new(it.topic, it.partition), saved);
        }
    }
}
