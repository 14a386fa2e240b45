//! Why a request to a group is refused.

/// Refusals, one for each of Kafka's error codes that groups use; `handlers` has the mapping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GroupError {
    /// An empty group id although one is required.
    #[error("the group id is not valid")]
    InvalidGroupId,
    /// There is no such group, or it uses another protocol.
    #[error("the group does not exist")]
    GroupIdNotFound,
    /// The member is not, or no longer, in the group.
    #[error("the group does not know this member")]
    UnknownMemberId,
    /// The member id in the response must be used to join (KIP-394).
    #[error("a member id is needed to join")]
    MemberIdRequired,
    /// Another process has the same `group.instance.id` (KIP-345).
    #[error("another member uses this group instance id")]
    FencedInstanceId,
    /// The request names another generation of the group.
    #[error("another generation of the group is current")]
    IllegalGeneration,
    /// The group is rebalancing: the member must join again.
    #[error("the group rebalances")]
    RebalanceInProgress,
    /// Protocol type or protocols that the other members do not share.
    #[error("the group's members have no protocol in common with this one")]
    InconsistentGroupProtocol,
    /// Outside `group.min.session.timeout.ms` … `group.max.session.timeout.ms`.
    #[error("the session timeout is out of bounds")]
    InvalidSessionTimeout,
    /// The group already has `group.max.size` members.
    #[error("the group has as many members as it may have")]
    GroupMaxSizeReached,
    /// The group still has members.
    #[error("the group is not empty")]
    NonEmptyGroup,
    /// A member still subscribes to the topic.
    #[error("the group is subscribed to the topic")]
    GroupSubscribedToTopic,
    /// Metadata longer than `offset.metadata.max.bytes`.
    #[error("the metadata of the offset is too large")]
    OffsetMetadataTooLarge,
    /// The records do not fit into a batch of the internal topic. Nothing is written.
    #[error("the records are larger than max.message.bytes of __consumer_offsets")]
    TooLarge,
    /// There is more to delete than fits into a batch of the internal topic; what fits is deleted. Or a heartbeat was
    /// outdated before its end. The request must be repeated.
    #[error("there is more to delete than fits into a batch")]
    NotFinished,
    /// Offsets of an open transaction decide what is committed: the request must be repeated (KIP-447).
    #[error("a transaction that has not ended contains an offset")]
    UnstableOffsetCommit,
    /// An older epoch than the member's (KIP-848).
    #[error("the member epoch is stale")]
    StaleMemberEpoch,
    /// The member is in another epoch: it must revoke all partitions and join again (KIP-848).
    #[error("the member is not in this epoch")]
    FencedMemberEpoch,
    /// Another process with the same `group.instance.id` is in the group (KIP-848).
    #[error("the group instance id is in use")]
    UnreleasedInstanceId,
    /// The pattern of a subscription cannot be compiled (KIP-848).
    #[error("the pattern of the subscription is not valid")]
    InvalidRegularExpression,
    /// `group.consumer.assignors` does not have the assignor (KIP-848).
    #[error("the assignor does not exist")]
    UnsupportedAssignor,
    /// A heartbeat whose fields are missing or contradict each other (KIP-848).
    #[error("the request is not valid")]
    InvalidRequest,
    /// The member's protocol does not support this version of the request.
    #[error("members of this group need a later version of the request")]
    UnsupportedVersion,
    /// The share coordinator has state of the group, which has to be deleted before the group (KIP-932).
    #[error("the share group has offsets")]
    HasShareState,
    /// The topology of a streams group contradicts itself (KIP-1071).
    #[error("the topology is not valid")]
    InvalidTopology,
    /// The description of a topology is too large (KIP-1331).
    #[error("the description of the topology was not stored")]
    DescriptionNotStored,
    /// The assignor found no assignment.
    #[error("no assignment was found")]
    NotAssigned,
}
