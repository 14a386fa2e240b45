//! Whether a list of the source's groups is complete. No broker lists the groups of a partition of `__consumer_offsets` that has no
//! leader, and none reports an error.

use futures_util::future::join_all;
use types::{ErrorCode, LeaderEpoch, NodeId, TopicPartition};

use super::groups::committed_offsets;
use super::{LATEST, Source, SourceTopic, list_offsets};
use crate::refusal::Refusal;

pub(crate) const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// Why a list of groups may be incomplete.
#[derive(Debug)]
pub(crate) enum Doubt {
    /// The link's user may not describe [`OFFSETS_TOPIC`].
    Denied,
    /// A coordinator is unavailable, for this reason.
    Unavailable(String),
}

impl From<Refusal> for Doubt {
    fn from(refusal: Refusal) -> Self {
        Self::Unavailable(refusal.reason)
    }
}

impl SourceTopic {
    /// The leaders of [`OFFSETS_TOPIC`].
    pub(crate) fn coordinators(&self) -> Result<Vec<NodeId>, Doubt> {
        let leaders = self.partitions.iter().enumerate().map(|(index, (leader, _))| {
            leader.ok_or_else(|| Doubt::Unavailable(format!("{OFFSETS_TOPIC}-{index} has no leader")))
        });
        leaders.collect()
    }
}

impl Source {
    /// Asks the leader of each partition about a group of that partition. The source may log such a request as denied.
    #[io::boxed]
    pub(crate) async fn probe_coordinators(&self, leaders: &[NodeId]) -> Result<(), Doubt> {
        // The hash of a group id of one character is its code, so these ids reach each partition once.
        let probes = ('A'..='\u{d7ff}').take(leaders.len()).map(async |id| {
            let index = id as usize % leaders.len();
            match committed_offsets(&*self.broker(leaders[index]).await?, &id.to_string()).await {
                Err(refusal)
                    if ![ErrorCode::GroupAuthorizationFailed, ErrorCode::GroupIdNotFound]
                        .contains(&refusal.code) =>
                {
                    Err(Doubt::Unavailable(format!(
                        "the leader of {OFFSETS_TOPIC}-{index} answers {refusal}"
                    )))
                }
                _ => Ok(()),
            }
        });
        join_all(probes).await.into_iter().collect()
    }

    /// Whether [`OFFSETS_TOPIC`] is missing from the metadata only because the source has never had a group. A Metadata request that
    /// names the topic would make older brokers create it.
    #[io::boxed]
    pub(crate) async fn check_has_no_groups(&self) -> Result<(), Doubt> {
        let asked = [(TopicPartition::new(OFFSETS_TOPIC, 0), LeaderEpoch::NONE)];
        let answers = list_offsets(&*self.any_broker().await?, &asked, LATEST).await?;
        match answers.into_values().find_map(Result::err) {
            Some(refusal) if refusal.code == ErrorCode::TopicAuthorizationFailed => Err(Doubt::Denied),
            _ => Ok(()),
        }
    }
}
