//! What ShareFetch and ShareAcknowledge have in common: the checks of the member and of its acknowledgements.

use std::collections::BTreeMap;
use std::sync::Arc;

use broker::Partitions;
use broker::share_groups::{AcknowledgeResults, ShareAcknowledge, ShareGroups};
use net::Request;
use share_coordinator::partition::{AcknowledgeType, Acknowledgement};
use share_coordinator::sessions::{CLOSE_EPOCH, ShareMember};
use types::{ErrorCode, TopicIdPartition};

use super::errors;
use crate::authorizer::{Authorizer, Operation, Resource};

/// The maximum length of a member id: the length of a UUID with hyphens.
pub(crate) const MEMBER_ID_MAX: usize = 36;

/// An error code, and an error message.
pub(crate) type Refusal = (ErrorCode, Option<String>);

/// An acknowledgement batch: the first offset, the last offset, and either one type for all offsets or a type for each offset.
pub(crate) type Batch = (i64, i64, Vec<i8>);

/// The result of the acknowledgements of each partition, as the response reports it.
pub(crate) type Acknowledged = BTreeMap<TopicIdPartition, Result<(), Refusal>>;

/// A ShareFetch or ShareAcknowledge request, with the services that both handlers use.
#[derive(Clone, Copy)]
pub(crate) struct ShareCall<'a> {
    pub(crate) partitions: &'a Arc<Partitions>,
    pub(crate) share_groups: &'a Arc<ShareGroups>,
    pub(crate) diskless: Option<&'a Arc<broker::diskless::Diskless>>,
    pub(crate) authorizer: &'a Authorizer,
    pub(crate) request: &'a Request,
}

impl ShareCall<'_> {
    /// Validates the ids of the sender, and checks that the sender may READ the group.
    pub(crate) fn member(
        self,
        group_id: Option<String>,
        member_id: Option<String>,
    ) -> Result<ShareMember, Refusal> {
        if !self.share_groups.is_enabled() {
            return Err((ErrorCode::UnsupportedVersion, None));
        }
        let group_id = group_id.ok_or_else(|| invalid("the group id is missing"))?;
        if !self.authorizer.allows(self.request, Operation::Read, Resource::Group(&group_id)) {
            return Err((ErrorCode::GroupAuthorizationFailed, None));
        }
        let member_id = member_id.filter(|id| (1..=MEMBER_ID_MAX).contains(&id.chars().count()));
        let member_id = member_id.ok_or_else(|| invalid("a member id has 1 to 36 characters"))?;
        Ok(ShareMember { group_id: group_id.into(), member_id: member_id.into() })
    }

    /// Checks that the partition exists, and that the member may READ the topic.
    pub(crate) fn admit(self, id: TopicIdPartition) -> Result<(), Refusal> {
        let image = self.partitions.metadata().image();
        let topic = image.topics.by_id(id.topic_id).ok_or((ErrorCode::UnknownTopicId, None))?;
        if !self.authorizer.allows(self.request, Operation::Read, Resource::Topic(&topic.name)) {
            return Err((ErrorCode::TopicAuthorizationFailed, None));
        }
        topic.partition(id.partition).map(drop).ok_or((ErrorCode::UnknownTopicOrPartition, None))
    }

    /// Authorizes and validates the acknowledgements of each partition. Returns the valid acknowledgements as a request for the service,
    /// and the errors of the other partitions.
    pub(crate) fn admit_acknowledgements(
        self,
        member: ShareMember,
        session_epoch: i32,
        batches: BTreeMap<TopicIdPartition, Vec<Batch>>,
        may_renew: bool,
    ) -> (ShareAcknowledge, Acknowledged) {
        let mut partitions = Vec::new();
        let mut refused = Acknowledged::new();
        for (id, batches) in batches {
            match self.admit(id).and_then(|()| acknowledgements(&batches, may_renew)) {
                Ok(valid) => partitions.push((id, valid)),
                Err(refusal) => _ = refused.insert(id, Err(refusal)),
            }
        }
        let zone = self.diskless.and_then(|diskless| diskless.client_zone(self.request));
        (ShareAcknowledge { member, zone, partitions, closes_session: session_epoch == CLOSE_EPOCH }, refused)
    }
}

/// Adds the results of the service, with Kafka's error codes, to the partitions that were `refused` before the service was called.
pub(crate) fn merge_results(mut refused: Acknowledged, results: AcknowledgeResults) -> Acknowledged {
    for (id, result) in results {
        refused.insert(
            id,
            result.map_err(|error| (errors::acknowledge_failure(&error), Some(error.to_string()))),
        );
    }
    refused
}

pub(crate) fn invalid(words: &str) -> Refusal {
    (ErrorCode::InvalidRequest, Some(words.to_owned()))
}

/// Validates the batches of a partition, and returns an acknowledgement for each run of offsets with the same type.
fn acknowledgements(batches: &[Batch], may_renew: bool) -> Result<Vec<Acknowledgement>, Refusal> {
    let mut all = Vec::new();
    let mut previous = -1;
    for (first, last, types) in batches {
        if first > last || *first < previous {
            return Err(invalid("the offsets of acknowledgements have to ascend"));
        }
        if types.len() != 1 && last.abs_diff(*first).checked_add(1) != Some(types.len() as u64) {
            return Err(invalid("an acknowledgement has one type, or one for each offset"));
        }
        let mut next = *first;
        for run in types.chunk_by(PartialEq::eq) {
            let kind =
                usize::try_from(run[0]).ok().and_then(|number| AcknowledgeType::ALL.get(number).copied());
            let kind = kind.filter(|kind| may_renew || *kind != AcknowledgeType::Renew);
            let run_last = if types.len() == 1 { *last } else { next + (run.len() as i64 - 1) };
            all.push(Acknowledgement {
                offsets: next..=run_last,
                kind: kind.ok_or_else(|| invalid("the type of an acknowledgement is not valid"))?,
            });
            next = run_last.saturating_add(1);
        }
        previous = *last;
    }
    Ok(all)
}
