//! Restores a topic or a cluster from remote storage. One broker does the work. Only Milena supports this.

use std::ops::Range;

use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::RestoreResponse;
use protocol::restore_codes::Action;
use types::{ErrorCode, NodeId, TopicPartition, Uuid};

use super::{Admin, outcome};
use crate::error::ClientError;

/// What to restore. Example: [`Admin::restore`].
#[derive(Clone, Debug, Default)]
pub struct RestoreOptions {
    /// The URL of the store; empty for the brokers' own.
    pub from: String,
    /// The source, if the store has the catalogs of several clusters.
    pub source: Option<Uuid>,
    /// `None` for the whole cluster.
    pub topic: Option<String>,
    /// Another name for `topic`.
    pub new_name: Option<String>,
    /// What happens if the store lacks records in the middle of a partition.
    pub at_gap: AtGap,
    /// Whether only the report is made.
    pub is_dry_run: bool,
}

/// What is restored of a partition with gaps. Example: [`Admin::restore`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AtGap {
    /// The restore fails.
    #[default]
    Refuse = 0,
    /// The records before the first gap.
    KeepOlder = 1,
    /// The records after the last gap.
    KeepNewer = 2,
}

/// What was restored. Example: [`Admin::restore`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RestoreReport {
    /// The source's cluster id; `None` without a catalog.
    pub cluster_id: Option<String>,
    /// When the catalog was written: milliseconds since 1970.
    pub catalog_ms: Option<i64>,
    /// Whether the cluster has adopted the objects, and not copied them.
    pub is_in_place: bool,
    /// The number of settings, without those of topics.
    pub settings: i32,
    /// The number of ACLs.
    pub acls: i32,
    /// The number of quotas.
    pub quotas: i32,
    /// The number of SCRAM credentials.
    pub users: i32,
    /// The number of groups.
    pub groups: i32,
    /// What differs from the source, and what is left to do.
    pub notes: Vec<String>,
    /// The notes about objects that are missing, damaged or unreadable.
    pub losses: Vec<String>,
    /// The notes about what is missing besides records, such as passwords or the offsets of groups.
    pub omissions: Vec<String>,
    /// The number of objects that were verified or erased.
    pub objects: i64,
    /// The size of these objects.
    pub bytes: i64,
    /// The topics that have objects in the store and are not restored, because the catalog lacks them.
    pub left_out: Vec<String>,
    /// The partitions, except those of topics that an earlier restore has finished. It also lists those of a lost
    /// topic whose name is taken in this cluster: their `offsets` are empty, and the existing topic is unchanged.
    pub partitions: Vec<RestoredPartition>,
}

/// A partition after a restore. Example: [`Admin::restore`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RestoredPartition {
    /// Its name in this cluster.
    pub name: TopicPartition,
    /// `local`, `tiered` or `diskless`.
    pub storage: String,
    /// The offsets that it has of the source.
    pub offsets: Range<i64>,
    /// The offsets that the source is known to have had. The source may have taken more records later.
    pub source_offsets: Range<i64>,
    /// Whether no catalog has its end: it had no leader, or is in no catalog.
    pub is_source_end_unknown: bool,
    /// The number of its segments in the source's tier.
    pub segments: i32,
    /// The number of transactions that were open at its end. Their abort markers follow `offsets`.
    pub aborted: i32,
    /// The groups whose offsets were beyond its end.
    pub lowered_groups: Vec<String>,
}

impl Admin {
    /// Restores, and tells `progress` about once a second what the broker is doing. If the call is dropped, the
    /// broker goes on. After an error, the same call resumes the restore. Needs ALTER on the cluster.
    ///
    /// ```
    /// use milena_client::admin::restore::{AtGap, RestoreOptions};
    ///
    /// async fn restore(admin: &milena_client::admin::Admin) -> Result<(), milena_client::ClientError> {
    ///     let options = RestoreOptions { at_gap: AtGap::KeepNewer, ..Default::default() };
    ///     for partition in admin.restore(&options, &|step| println!("{step}")).await?.partitions {
    ///         println!("{} has the offsets {:?}", partition.name, partition.offsets);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// [`ClientError::NotMilena`]; [`ClientError::Topic`] with the broker's reason, and with the code
    /// OPERATION_NOT_ATTEMPTED if it is busy with another job; if the broker is not reached.
    #[io::boxed]
    pub async fn restore(
        &self,
        options: &RestoreOptions,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<RestoreReport, ClientError> {
        self.run_job(request(options), progress).await
    }

    /// Like [`Admin::restore`], with the state that the archive has for a time, in milliseconds since 1970.
    ///
    /// # Errors
    /// Those of [`Admin::restore`]; UNSUPPORTED_VERSION if the broker is of an older release.
    #[io::boxed]
    pub async fn restore_until(
        &self,
        options: &RestoreOptions,
        until_ms: i64,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<RestoreReport, ClientError> {
        self.run_job(RestoreRequest { until_ms: until_ms.max(0), ..request(options) }, progress).await
    }

    /// Begins a job, and waits for its report.
    #[io::boxed]
    pub(super) async fn run_job(
        &self,
        mut request: RestoreRequest,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<RestoreReport, ClientError> {
        // Always the same broker, so that a second call finds the restore that is under way.
        let node = self.broker_ids().await?.first().copied();
        let node = node.ok_or(ClientError::Server { api: "Restore", code: ErrorCode::BrokerNotAvailable })?;
        if request.action != Action::Restore as i8 || request.until_ms >= 0 {
            self.require_archive(node).await?;
        }
        loop {
            let mut answer = self.call_milena(node, &request).await.map_err(|error| match error {
                ClientError::Disconnected { address, .. } | ClientError::NotMilena { address }
                    if !request.job_id.is_zero() =>
                {
                    ClientError::disconnected(
                        address,
                        "the job may be unfinished, and can be repeated".to_owned(),
                    )
                }
                error => error,
            })?;
            outcome(&format!("node {node}"), answer.error_code, answer.error_message.take(), "ALTER")?;
            if answer.is_done {
                return Ok(report(answer));
            }
            progress(&answer.progress);
            request.job_id = answer.job_id;
        }
    }

    /// An older broker would ignore the action and the time of a request, and run a plain restore.
    async fn require_archive(&self, node: NodeId) -> Result<(), ClientError> {
        match self.call_backup(node, &BackupRequest::default()).await?.retention_ms {
            0.. => Ok(()),
            _ => Err(ClientError::topic(
                format!("node {node}"),
                ErrorCode::UnsupportedVersion,
                Some("it is an older Milena, which cannot do this; upgrade it".to_owned()),
            )),
        }
    }
}

fn request(options: &RestoreOptions) -> RestoreRequest {
    RestoreRequest {
        from: options.from.clone(),
        source_id: options.source.unwrap_or_default(),
        topic: options.topic.clone(),
        new_name: options.new_name.clone(),
        at_gap: options.at_gap as i8,
        is_dry_run: options.is_dry_run,
        ..Default::default()
    }
}

fn report(answer: RestoreResponse) -> RestoreReport {
    let partitions = answer.partitions.into_iter().map(|it| RestoredPartition {
        name: TopicPartition::new(it.topic, it.partition),
        storage: it.storage,
        offsets: it.start_offset..it.end_offset,
        source_offsets: it.source_start..it.source_end,
        is_source_end_unknown: it.is_source_end_unknown,
        segments: it.segments,
        aborted: it.aborted,
        lowered_groups: it.lowered_groups,
    });
    RestoreReport {
        cluster_id: answer.cluster_id,
        catalog_ms: Some(answer.catalog_ms).filter(|ms| *ms >= 0),
        is_in_place: answer.is_in_place,
        settings: answer.settings,
        acls: answer.acls,
        quotas: answer.quotas,
        users: answer.users,
        groups: answer.groups,
        notes: answer.notes,
        losses: answer.losses,
        omissions: answer.omissions,
        objects: answer.objects,
        bytes: answer.bytes,
        left_out: answer.left_out,
        partitions: partitions.collect(),
    }
}
