//! Keeps the findings of a round in the link's record. They are the list of what a failover leaves behind, so they have to outlive the
//! source and the coordinator.

use linking::group_offsets::Owner;
use metadata::encode_record;
use protocol::link_codes::LinkStep;
use protocol::private_messages::link_change::LinkChange;
use protocol::private_messages::link_record::{LinkRecord, OwnGroup, StoredFinding};
use protocol::private_messages::link_response::LinkFinding;
use types::ErrorCode;

use super::{Purpose, Round};
use crate::findings::problem;
use crate::refusal::Refusal;

/// The record has to fit into a batch of the metadata log.
const FINDINGS_MAX: usize = 200;
const OWN_GROUPS_MAX: usize = 2_000;

impl Round<'_> {
    /// Writes only what has changed. After a failure, the next round tries again.
    pub(super) async fn store(&self) {
        let image = self.links.image();
        let Some(known) = image.links.by_id(self.record.id).filter(|_| self.purpose != Purpose::Check) else {
            return;
        };
        let (findings, own_groups) = (findings(&self.found.findings), self.own_groups());
        if known.findings == findings && known.own_groups == own_groups {
            return;
        }
        let stored = async {
            let record = LinkRecord { findings, own_groups, ..Default::default() };
            let remembered = encode_record(&record.into(), image.metadata_version())
                .map_err(|error| Refusal::new(ErrorCode::InvalidRequest, error))?;
            self.links
                .change(known.id, LinkStep::Remember, LinkChange { remembered, ..Default::default() })
                .await
        };
        if let Err(error) = stored.await {
            tracing::debug!(link = known.name, %error, "the findings of a link are not stored yet");
        }
    }

    fn own_groups(&self) -> Vec<OwnGroup> {
        let groups = self.owners.iter().flat_map(|(name, topics)| {
            topics.iter().map(|(topic, owner)| OwnGroup {
                name: name.clone(),
                topic: topic.clone(),
                is_conflict: *owner == Owner::Both,
                ..Default::default()
            })
        });
        let mut groups = Vec::from_iter(groups);
        groups.sort_by_key(|it| !it.is_conflict);
        groups.truncate(OWN_GROUPS_MAX);
        groups
    }
}

/// Problems first.
fn findings(found: &[LinkFinding]) -> Vec<StoredFinding> {
    let mut found = found.to_vec();
    found.sort_by_key(|it| !it.is_problem);
    if let Some(next) = found.get(FINDINGS_MAX) {
        let text = format!("{} further findings were not stored", found.len() - FINDINGS_MAX);
        let rest = LinkFinding { is_problem: next.is_problem, ..problem("", text, "") };
        found.truncate(FINDINGS_MAX);
        found.push(rest);
    }
    let stored = found.into_iter().map(|LinkFinding { is_problem, topic, text, remedy, .. }| StoredFinding {
        is_problem,
        topic,
        text,
        remedy,
        ..Default::default()
    });
    stored.collect()
}
