//! What a broker keeps in memory for one link. All of it is found again after a restart.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use broker::partition::Partition;
use linking::group_offsets::Tracked;
use linking::settings::Values;
use linking::topic_settings::Copied;
use linking::{Fault, Progress};
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::link_response::{LinkFinding, LinkedGroup};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use types::{LeaderEpoch, Mutex, Offset, TopicIdPartition, TopicPartition, Uuid};

use crate::Links;
use crate::refusal::Refusal;
use crate::replicas::Reports;
use crate::source::Source;

/// A link on this broker.
#[derive(Default)]
pub(crate) struct Link {
    pub(crate) id: Uuid,
    pub(crate) name: String,
    /// With the settings from which it was made.
    source: Mutex<Option<(Values, Arc<Source>)>>,
    /// The partitions that this broker leads, also while they are paused or failed.
    pub(crate) copies: Mutex<BTreeMap<TopicIdPartition, Arc<Copy>>>,
    /// Wakes the driver of the copies: the source has other leaders, or a copy needs the controller.
    pub(crate) is_stale: Notify,
    pub(crate) copied_bytes: AtomicU64,
    /// Locked during a sync, so that no earlier one overwrites the last one before a promotion.
    pub(crate) memory: tokio::sync::Mutex<Memory>,
    /// What the last sync has found.
    pub(crate) synced: Mutex<Synced>,
    /// What the registry has reported.
    pub(crate) schemas: watch::Sender<Schemas>,
    /// The last reports about a stop or a cut that is not complete.
    pub(crate) unsettled: Mutex<Option<Arc<Reports>>>,
    /// Why the transactions that a cut has broken are not aborted yet.
    pub(crate) abort_failure: Mutex<Option<Refusal>>,
}

/// A partition of a mirror that this broker leads.
pub(crate) struct Copy {
    pub(crate) partition: Arc<Partition>,
    pub(crate) state: Mutex<CopyState>,
}

#[derive(Default)]
pub(crate) struct CopyState {
    pub(crate) progress: Progress,
    /// Why nothing is copied now; empty otherwise.
    pub(crate) wait: String,
    /// Until the controller has it.
    pub(crate) fault: Option<Fault>,
    /// The highest epoch of the source that was seen.
    pub(crate) source_epoch: Option<LeaderEpoch>,
}

/// What one round leaves for the next.
#[derive(Default)]
pub(crate) struct Memory {
    /// The settings of the source's topics, and when all of them were read.
    pub(crate) settings: BTreeMap<String, Arc<Copied>>,
    pub(crate) settings_at: Option<Instant>,
    /// What the controller has last taken for a mirror.
    pub(crate) applied: BTreeMap<Uuid, Arc<Copied>>,
    /// Since when the source says that the topics of these mirrors do not exist.
    pub(crate) missing_since: BTreeMap<Uuid, Instant>,
    /// The offsets of groups in both clusters.
    pub(crate) offsets: BTreeMap<String, BTreeMap<TopicPartition, Tracked>>,
    /// Since when the source lacks offsets of these groups that the link has copied.
    pub(crate) stale_since: BTreeMap<String, Instant>,
    /// When the unchanged offsets of each group were last committed again, so that they do not expire.
    pub(crate) renewed_at: BTreeMap<String, Instant>,
}

/// What a round has found.
#[derive(Clone, Debug, Default)]
pub(crate) struct Synced {
    /// When it ended; `None` before the first one on this broker.
    pub(crate) at: Option<Instant>,
    pub(crate) findings: Vec<LinkFinding>,
    /// Whether it has compared the clusters. Otherwise the findings in the link's record are the latest.
    pub(crate) has_compared: bool,
    pub(crate) groups: Vec<LinkedGroup>,
    pub(crate) acls: usize,
    /// The log starts of the source; only from a check.
    pub(crate) starts: BTreeMap<TopicPartition, Offset>,
    /// The high watermarks of the source.
    pub(crate) ends: BTreeMap<TopicPartition, Offset>,
}

/// What the registry has told about a link.
#[derive(Clone, Debug, Default)]
pub(crate) struct Schemas {
    /// When it was last heard, or else first missed.
    pub(crate) heard_at: Option<Instant>,
    /// When its last round began, and the number of versions or the problem.
    pub(crate) round: Option<(Instant, Result<i32, String>)>,
}

impl Link {
    pub(crate) fn new(record: &LinkRecord) -> Self {
        Self { id: record.id, name: record.name.clone(), ..Self::default() }
    }

    /// The source, as the present settings describe it. Reads their files when they have changed.
    #[io::boxed]
    pub(crate) async fn source(&self, links: &Links, record: &LinkRecord) -> Result<Arc<Source>, Refusal> {
        let values = values_of(record);
        if let Some((_, source)) = self.source.lock().as_ref().filter(|(known, _)| *known == values) {
            return Ok(source.clone());
        }
        let source =
            Arc::new(Source::new(links, values.clone(), Some(record.source_cluster_id.clone())).await?);
        *self.source.lock() = Some((values, source.clone()));
        Ok(source)
    }
}

pub(crate) fn values_of(record: &LinkRecord) -> Values {
    record.settings.iter().map(|it| (it.name.clone(), it.value.clone())).collect()
}
