//! Describes groups whose types are not known: each type has its own request.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{
    Admin, GroupDescription, GroupMember, MemberTarget, Outcomes, StreamsAssignment, StreamsGroupDescription,
    StreamsGroupDetails,
};
use types::ErrorCode;

/// The types of groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum GroupType {
    Classic,
    Consumer,
    Share,
    Streams,
}

impl GroupType {
    /// The members of a classic group may choose any protocol type.
    pub fn of(group: &GroupDescription) -> Self {
        let named = [Self::Share, Self::Streams].into_iter().find(|it| it.name() == group.protocol_type);
        group.epochs.map_or(Self::Classic, |_| named.unwrap_or(Self::Consumer))
    }

    /// As in ListGroups.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Classic => "classic",
            Self::Consumer => "consumer",
            Self::Share => "share",
            Self::Streams => "streams",
        }
    }
}

/// A group of any type.
#[derive(Clone, Debug)]
pub struct Described {
    /// What all types have. The partitions of a member of a streams group are those of its active tasks.
    pub common: GroupDescription,
    /// The rest, if it is a streams group.
    pub streams: Option<StreamsGroupDescription>,
}

/// Describes groups of any type.
///
/// # Errors
/// If no broker answers.
pub async fn describe(admin: &Admin, groups: &[String]) -> Result<Outcomes<String, Described>, ClientError> {
    let plain = |common| Described { common, streams: None };
    let mut described =
        admin.describe_groups(groups).await?.into_iter().map(|(name, it)| (name, it.map(plain))).collect();
    let found = admin.describe_share_groups(&absent(&described)).await;
    add(&mut described, found, plain)?;
    let found = admin.describe_streams_groups(&absent(&described), StreamsGroupDetails::default()).await;
    add(&mut described, found, |group| Described { common: common(&group), streams: Some(group) })?;
    Ok(described)
}

fn absent(described: &Outcomes<String, Described>) -> Vec<String> {
    described
        .iter()
        .filter(|(_, group)| group.as_ref().is_err_and(is_absent))
        .map(|(name, _)| name.clone())
        .collect()
}

/// The cluster does not have the group, or no groups of this type at all.
fn is_absent(error: &ClientError) -> bool {
    matches!(error, ClientError::UnsupportedApi { .. })
        || matches!(error.code(), Some(ErrorCode::GroupIdNotFound | ErrorCode::UnsupportedVersion))
}

fn add<T>(
    described: &mut Outcomes<String, Described>,
    found: Result<Outcomes<String, T>, ClientError>,
    convert: impl Fn(T) -> Described,
) -> Result<(), ClientError> {
    if !found.as_ref().is_err_and(is_absent) {
        let present = found?.into_iter().filter(|(_, group)| !group.as_ref().is_err_and(is_absent));
        described.extend(present.map(|(name, group)| (name, group.map(&convert))));
    }
    Ok(())
}

fn common(group: &StreamsGroupDescription) -> GroupDescription {
    let partitions = |assignment: &StreamsAssignment| {
        let mut topics = BTreeMap::<_, Vec<_>>::new();
        for task in &assignment.active {
            for read in group.topology.iter().flat_map(|topology| topology.partitions_of(task)) {
                topics.entry(read.topic.to_string()).or_default().push(read.partition);
            }
        }
        Vec::from_iter(topics)
    };
    let members = group.members.iter().map(|it| GroupMember {
        member_id: it.member_id.clone(),
        instance_id: it.instance_id.clone(),
        client_id: it.client_id.clone(),
        host: it.host.clone(),
        assignment: partitions(&it.assignment),
        target: Some(MemberTarget {
            epoch: it.epoch,
            assignment: partitions(&it.target_assignment),
            is_classic: Some(it.is_classic),
        }),
    });
    GroupDescription {
        group: group.group.clone(),
        state: group.state.clone(),
        epochs: Some(group.epochs),
        protocol_type: GroupType::Streams.name().to_owned(),
        protocol: group.assignor.clone().unwrap_or_default(),
        coordinator: group.coordinator,
        members: members.collect(),
    }
}
