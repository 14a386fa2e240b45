//! The controller's steps for links to other clusters. A broker talks to the source, and sends what it has found. Each step can be repeated.
//!
//! | file | what |
//! |---|---|
//! | this one | links and their ACLs |
//! | `mirrors` | topics that become mirrors, and their leader epochs |
//! | `stops` | mirrors that become writable |
//! | `guards` | what clients may not do to mirrors, and when the feature may be lowered |

mod guards;
#[cfg(test)]
mod links_test;
mod mirrors;
mod stops;

use std::collections::BTreeSet;

use metadata::{LINKING_FEATURE, MetadataRecord, acl_of_record, decode_record};
use protocol::link_codes::{LinkState, LinkStep};
use protocol::private_messages::link_change::LinkChange;
use protocol::private_messages::link_record::{LinkRecord, LinkSetting};
use protocol::private_messages::mirror_record::MirrorRecord;
use protocol::records::remove_access_control_entry_record::RemoveAccessControlEntryRecord;

use types::Uuid;

use crate::batch_records::BatchRecords;
use crate::{Controller, ControllerError, Decision, Random};

type Records = Result<Vec<MetadataRecord>, ControllerError>;

impl Controller {
    /// Decides a step for a link.
    ///
    /// # Errors
    /// If the feature is off, the link or a topic is not in the state that the step needs, or a topic cannot be created.
    pub fn decide_link(
        &self,
        change: &LinkChange,
        random: Random<'_>,
    ) -> Result<Decision<()>, ControllerError> {
        let step = LinkStep::from_code(change.step).ok_or_else(|| invalid("an unknown step"))?;
        if self.image().features.level(LINKING_FEATURE) == 0 {
            return Err(invalid(format!("links need the feature {LINKING_FEATURE}")));
        }
        let records = match (step, self.image().links.by_id(change.link_id)) {
            (LinkStep::Put, known) => self.put_link(change, known.map(AsRef::as_ref), random),
            (LinkStep::Delete, None) => Ok(Vec::new()),
            (_, None) => Err(invalid("the link is deleted")),
            (LinkStep::Pause, Some(link)) => in_state(link, LinkState::Paused),
            (LinkStep::Resume, Some(link)) => self.resume_link(link, change),
            (LinkStep::Delete, Some(link)) => self.delete_link(link),
            (LinkStep::Remember, Some(link)) => remember(link, change),
            (LinkStep::Acls, Some(link)) => self.link_acls(link, change, random),
            (LinkStep::Teams, Some(link)) => self.link_teams(link, change, random),
            (LinkStep::Mirror, Some(link)) => self.put_mirror(link, change, random),
            (LinkStep::Raise, Some(_)) => Ok(self.raise_mirrors(change)),
            (LinkStep::Fail, Some(_)) => Ok(self.fail_mirrors(change)),
            (LinkStep::Cut, Some(link)) => self.cut_topics(link, change),
            (LinkStep::Follow, Some(_)) => Ok(self.follow_after_cut(change)),
            (LinkStep::Stop, Some(link)) => Ok(self.stop_mirrors(link, change, random)),
            (LinkStep::Open, Some(_)) => Ok(self.open_mirrors(change)),
        };
        let mut batch = BatchRecords::default();
        batch.add(records?)?;
        Ok(Decision::atomic(batch.into_vec(), ()))
    }

    fn put_link(&self, change: &LinkChange, known: Option<&LinkRecord>, random: Random<'_>) -> Records {
        let setting = |name: &String, value: &String| LinkSetting {
            name: name.clone(),
            value: value.clone(),
            ..Default::default()
        };
        let settings = change.settings.iter().map(|it| setting(&it.name, &it.value)).collect();
        let mut link = match known {
            Some(known) => LinkRecord { settings, ..known.clone() },
            None if change.name.is_empty() => return Err(invalid("the link is deleted")),
            None if self.image().links.by_name(&change.name).is_some() => {
                return Err(invalid(format!("the link {} exists already", change.name)));
            }
            None => LinkRecord {
                id: change.link_id,
                name: change.name.clone(),
                source_cluster_id: change.source_cluster_id.clone(),
                is_reverse: change.is_reverse,
                settings,
                ..Default::default()
            },
        };
        let adopted = change.adopted_acls.iter().filter(|id| self.image().acls.contains(**id));
        link.acls = BTreeSet::from_iter(link.acls.iter().chain(adopted).copied()).into_iter().collect();
        // Producers that start here before the promotion need their own ids too.
        let jump = known.is_none().then(|| self.jump_producer_ids(0, random));
        Ok(std::iter::once(link.into()).chain(jump).collect())
    }

    fn resume_link(&self, link: &LinkRecord, change: &LinkChange) -> Records {
        let mut records = in_state(link, LinkState::Mirroring)?;
        let image = self.image();
        let is_own = |name: &str| image.topics.id_of(name).is_some_and(|id| !image.links.is_read_only(id));
        if let Some(topic) = change.topics.iter().find(|it| is_own(&it.name)) {
            return Err(invalid(format!(
                "{} is a writable topic here; to copy it again, delete it first",
                topic.name
            )));
        }
        let mut after = LinkRecord { state: LinkState::Mirroring.code(), ..link.clone() };
        after.released.retain(|name| change.topics.iter().all(|it| it.name != *name));
        if after.released != link.released {
            records = vec![after.into()];
        }
        let failed = self
            .image()
            .links
            .mirrors()
            .filter(|it| it.link_id == link.id && it.state == LinkState::Failed.code());
        records.extend(failed.map(|mirror| mirror_in(mirror, LinkState::Mirroring).into()));
        Ok(records)
    }

    fn delete_link(&self, link: &LinkRecord) -> Records {
        let image = self.image();
        let mirrors =
            image.links.mirrors().filter(|it| it.link_id == link.id && image.links.is_read_only(it.topic_id));
        match mirrors.filter_map(|it| image.topics.by_id(it.topic_id)).next() {
            Some(topic) => Err(invalid(format!(
                "{} is still a mirror; promote the link to keep its topics, or pause the link and delete them",
                topic.name
            ))),
            None => Ok(vec![
                LinkRecord { id: link.id, state: LinkState::Deleted.code(), ..Default::default() }.into(),
            ]),
        }
    }

    fn link_teams(&self, link: &LinkRecord, change: &LinkChange, random: Random<'_>) -> Records {
        check_mirroring(link)?;
        let changes =
            teams::wire::decode(&change.teams).ok_or_else(|| invalid("the teams cannot be decoded"))?;
        self.records_for_teams(&self.image().teams.changed(&changes)?, random)
    }

    /// All new ACLs or none: a topic must not become readable without one that denies something.
    fn link_acls(&self, link: &LinkRecord, change: &LinkChange, random: Random<'_>) -> Records {
        check_mirroring(link)?;
        let acl = |bytes| match decode_record(Clone::clone(bytes)) {
            Ok(MetadataRecord::AccessControlEntry(record)) => Ok(acl_of_record(&record)),
            _ => Err(invalid("a record that is no ACL")),
        };
        let new = change.new_acls.iter().map(acl).collect::<Result<Vec<_>, _>>()?;
        let Decision { mut records, response, .. } = self.decide_create_acls(&new, random)?;
        response.into_iter().collect::<Result<(), _>>()?;
        let existing = link.acls.iter().copied().filter(|id| self.image().acls.contains(*id));
        let (removed, mut acls): (Vec<_>, Vec<_>) = existing.partition(|id| change.removed_acls.contains(id));
        for record in &records {
            if let MetadataRecord::AccessControlEntry(record) = record {
                acls.push(record.id);
            }
        }
        let is_of_team =
            |id: &Uuid| self.image().acls.get(*id).is_some_and(|acl| self.check_not_of_team(&acl).is_err());
        records.extend(
            removed
                .into_iter()
                .filter(|id| !is_of_team(id))
                .map(|id| RemoveAccessControlEntryRecord { id, ..Default::default() }.into()),
        );
        records.push(LinkRecord { acls, ..link.clone() }.into());
        Ok(records)
    }
}

/// What a stopped link has stored stays: it tells what was missing then.
fn remember(link: &LinkRecord, change: &LinkChange) -> Records {
    check_mirroring(link)?;
    match decode_record(change.remembered.clone()) {
        Ok(MetadataRecord::Link(LinkRecord { findings, own_groups, .. })) => {
            Ok(vec![LinkRecord { findings, own_groups, ..link.clone() }.into()])
        }
        _ => Err(invalid("a record that is no link")),
    }
}

fn in_state(link: &LinkRecord, state: LinkState) -> Records {
    match LinkState::of(link.state) {
        LinkState::Stopped => Err(invalid("the link has stopped for good")),
        now if now == state => Ok(Vec::new()),
        _ => Ok(vec![LinkRecord { state: state.code(), ..link.clone() }.into()]),
    }
}

fn check_mirroring(link: &LinkRecord) -> Result<(), ControllerError> {
    match LinkState::of(link.state) {
        LinkState::Mirroring => Ok(()),
        state => Err(invalid(format!("the link is {}", state.name()))),
    }
}

/// The record of a mirror in another state, which is not `Failed`.
fn mirror_in(mirror: &MirrorRecord, state: LinkState) -> MirrorRecord {
    MirrorRecord { state: state.code(), cause: String::new(), remedy: String::new(), ..mirror.clone() }
}

fn invalid(reason: impl Into<String>) -> ControllerError {
    ControllerError::InvalidRequest { reason: reason.into() }
}
