//! What a consumer group waits for.

use std::fmt;

use types::measures::lag;
use types::{Offset, ProducerId, TopicPartition};

use super::{Explanation, StreamsWait, UnopenedLog, UnreadLog};

/// A member of a group, with the data that helps to find its process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitingMember {
    /// Its member id.
    pub member_id: String,
    /// Its `group.instance.id`, if it is a static member (KIP-345).
    pub group_instance_id: Option<String>,
    /// Its client's id.
    pub client_id: String,
    /// Its client's address, such as `/127.0.0.1`.
    pub client_host: String,
    /// Milliseconds until its session ends; `None` while it waits for the coordinator, because it may then be silent.
    pub session_left_ms: Option<i64>,
}

impl fmt::Display for WaitingMember {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "member {} of client {} at {}", self.member_id, self.client_id, self.client_host)?;
        if let Some(instance_id) = &self.group_instance_id {
            write!(f, ", instance {instance_id}")?;
        }
        match self.session_left_ms {
            Some(left_ms) => write!(f, ", session ends in {left_ms} ms"),
            None => Ok(()),
        }
    }
}

/// An assigned partition with records after the group's committed offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LaggingPartition {
    /// The partition.
    pub partition: TopicPartition,
    /// The last commit of the group; `None` if there is none.
    pub committed: Option<LastCommit>,
    /// First offset that can be read.
    pub log_start: Offset,
    /// The end of the readable records; exclusive.
    pub high_watermark: Offset,
}

/// The last commit of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LastCommit {
    /// The committed offset.
    pub offset: Offset,
    /// Milliseconds since the commit.
    pub ago_ms: i64,
}

impl LaggingPartition {
    /// The lag, as everywhere else; without a committed offset, all records.
    pub fn lag(&self) -> i64 {
        let committed = self.committed.map_or(self.log_start, |last| last.offset);
        lag(committed, self.high_watermark).unwrap_or(0)
    }

    /// Whether there are records that a member could read. Some of the lag may be deleted.
    pub fn is_readable(&self) -> bool {
        self.log_start < self.high_watermark && self.lag() > 0
    }
}

impl fmt::Display for LaggingPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self { partition, high_watermark, .. }, lag) = (self, self.lag());
        write!(f, "{partition}: high watermark {high_watermark}, lag {lag}, ")?;
        match self.committed {
            Some(LastCommit { offset, ago_ms }) => write!(f, "committed offset {offset} ({ago_ms} ms ago)"),
            None => f.write_str("never committed"),
        }
    }
}

/// What a consumer group waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupWait {
    /// Its coordinator is loading the log.
    Loading,
    /// Its coordinator's log is not open: the disk may be full.
    LogNotOpened(UnopenedLog),
    /// Its coordinator cannot read the log.
    LogNotRead(UnreadLog),
    /// An open transaction has pending offsets of the group: a consumer that starts waits for its end.
    OffsetsInTransaction {
        /// The first of them, each with the producers of the transactions.
        partitions: Vec<(TopicPartition, Vec<ProducerId>)>,
        /// Number of further partitions.
        others: usize,
    },
    /// The group has committed offsets above the ends of the logs, which have lost records.
    CommittedBeyondEnd {
        /// The first of them, each with the committed offset and the log's end.
        partitions: Vec<(TopicPartition, Offset, Offset)>,
        /// Number of further partitions.
        others: usize,
    },
    /// Records of its coordinator are not committed yet, and responses of the coordinator wait for this; possibly for
    /// other groups.
    NotCommitted {
        /// The partition of the internal topic with the group.
        partition: TopicPartition,
        /// Number of waiting responses.
        replies: usize,
    },
    /// The group was empty, and waits for further members (`group.initial.rebalance.delay.ms`).
    InitialDelay {
        /// Milliseconds until it continues with the present members.
        left_ms: i64,
        /// By how much further members can extend this.
        may_grow_ms: i64,
    },
    /// The group rebalances, and a member has not joined again.
    MemberHasNotJoined {
        /// The member.
        member: WaitingMember,
        /// Milliseconds until the group continues without it: the longest rebalance timeout of its members.
        left_ms: i64,
    },
    /// A client received its member id, and has not joined with it (KIP-394).
    PendingMember {
        /// The id.
        member_id: String,
        /// Milliseconds until it expires: its session timeout.
        left_ms: i64,
    },
    /// The leader has not sent the assignment.
    AssignmentIsMissing {
        /// The leader.
        leader: WaitingMember,
        /// Milliseconds until the leader is removed, and the group rebalances.
        left_ms: i64,
    },
    /// A member has joined the generation, and has not sent SyncGroup.
    MemberHasNotSynced {
        /// The member.
        member: WaitingMember,
        /// Milliseconds until it is removed, and the group rebalances.
        left_ms: i64,
    },
    /// Partitions of a share group (KIP-932) are not assigned, because the share coordinator has not initialized their state.
    ShareStateIsMissing {
        /// How many.
        partitions: usize,
    },
    /// A consumer group (KIP-848) or a share group has changed, and its target assignment is outdated: the next heartbeat of a member
    /// starts the computation of a new one.
    TargetIsDue {
        /// The group's epoch.
        group_epoch: i32,
        /// The epoch of the target assignment.
        assignment_epoch: i32,
        /// Milliseconds until it may be computed, if the last one is too recent.
        left_ms: Option<i64>,
    },
    /// The target assignment of a consumer group is being computed.
    TargetIsMade {
        /// For how long.
        for_ms: i64,
        /// Milliseconds until this is considered lost, and the next heartbeat starts it again.
        left_ms: i64,
    },
    /// A cause that only streams groups have.
    Streams(StreamsWait),
    /// The patterns of a consumer group are being resolved.
    PatternsAreResolved {
        /// For how long.
        for_ms: i64,
        /// Milliseconds until this is considered lost.
        left_ms: i64,
    },
    /// A member of a consumer group has not received the target assignment.
    MemberIsBehind {
        /// The member.
        member: WaitingMember,
        /// Its epoch.
        epoch: i32,
        /// The epoch of the target assignment.
        assignment_epoch: i32,
    },
    /// A member of a consumer group has not confirmed that it revoked partitions.
    MemberHasToGiveUp {
        /// The member.
        member: WaitingMember,
        /// The first partitions.
        partitions: Vec<TopicPartition>,
        /// Number of further partitions.
        others: usize,
        /// Milliseconds until it is removed: its rebalance timeout.
        left_ms: Option<i64>,
    },
    /// The target of a member of a consumer group has partitions that other members still have.
    MemberWaitsForPartitions {
        /// The member.
        member: WaitingMember,
        /// The first of them, each with the id of its current owner.
        partitions: Vec<(TopicPartition, String)>,
        /// Number of further partitions.
        others: usize,
    },
    /// A static member of a consumer group has left, and may return.
    StaticMemberIsAway {
        /// The member.
        member: WaitingMember,
    },
    /// A member sends heartbeats, has records to read, and has committed nothing for a while: only a hint, because its
    /// records may be new, or it may store its offsets elsewhere.
    MemberDoesNotGetOn {
        /// The member.
        member: WaitingMember,
        /// The partitions without progress, the largest lag first.
        partitions: Vec<LaggingPartition>,
        /// Number of further partitions.
        others: usize,
    },
}

impl GroupWait {
    /// Counts the partitions of topics that somebody may not see, instead of naming them.
    pub fn hide(&mut self, may_see: impl Fn(&str) -> bool) {
        fn hide<T>(partitions: &mut Vec<T>, others: &mut usize, is_seen: impl Fn(&T) -> bool) {
            let all = partitions.len();
            partitions.retain(is_seen);
            *others += all - partitions.len();
        }
        match self {
            Self::OffsetsInTransaction { partitions, others } => {
                hide(partitions, others, |it| may_see(&it.0.topic));
            }
            Self::Streams(StreamsWait::Topics(unfit)) => {
                hide(&mut unfit.topics, &mut unfit.others, |it| may_see(&it.0));
            }
            Self::CommittedBeyondEnd { partitions, others } => {
                hide(partitions, others, |it| may_see(&it.0.topic));
            }
            Self::MemberHasToGiveUp { partitions, others, .. } => {
                hide(partitions, others, |it| may_see(&it.topic));
            }
            Self::MemberWaitsForPartitions { partitions, others, .. } => {
                hide(partitions, others, |it| may_see(&it.0.topic));
            }
            Self::MemberDoesNotGetOn { partitions, others, .. } => {
                hide(partitions, others, |it| may_see(&it.partition.topic));
            }
            _ => {}
        }
    }
}

impl From<&GroupWait> for Explanation {
    fn from(wait: &GroupWait) -> Self {
        let explain = |code: &'static str, cause: &str, evidence, freed_by: &str, left_ms| Self {
            code: code.into(),
            cause: cause.to_owned(),
            evidence,
            freed_by: freed_by.to_owned(),
            left_ms,
        };
        match wait {
            GroupWait::Loading => explain(
                "group.loading",
                "the coordinator is reading its log",
                Vec::new(),
                "the coordinator, when it has read its log",
                None,
            ),
            GroupWait::Streams(wait) => wait.into(),
            GroupWait::LogNotOpened(log) => log.explain("group.log-not-opened"),
            GroupWait::LogNotRead(log) => log.explain("group.log-not-read"),
            GroupWait::OffsetsInTransaction { partitions, others } => {
                let producers = |ids: &[ProducerId]| {
                    ids.iter().map(|id| format!("producer id {id}")).collect::<Vec<_>>().join(", ")
                };
                let told =
                    partitions.iter().map(|(partition, ids)| format!("{partition}: {}", producers(ids)));
                explain(
                    "group.offsets-in-transaction",
                    "an open transaction contains offsets of the group, and starting consumers wait for its end",
                    with_others(told.collect(), *others),
                    "its commit, its abort or its timeout",
                    None,
                )
            }
            GroupWait::CommittedBeyondEnd { partitions, others } => {
                let told = partitions.iter().map(|(partition, committed, end)| {
                    format!("{partition}: committed {committed}, the log ends at {end}")
                });
                explain(
                    "group.committed-beyond-end",
                    "the group has committed offsets beyond the end of the log, which has lost records",
                    with_others(told.collect(), *others),
                    "`milena group reset`; until then its consumers start where auto.offset.reset says, or skip new records",
                    None,
                )
            }
            GroupWait::NotCommitted { partition, replies } => explain(
                "group.not-committed",
                "the last records of the coordinator are not committed yet",
                vec![format!("pending responses to groups in {partition}: {replies}")],
                &format!("their commit in {partition} (`milena why partition {partition}`)"),
                None,
            ),
            GroupWait::InitialDelay { left_ms, may_grow_ms } => explain(
                "group.initial-delay",
                "the first members have joined, and the coordinator waits for more",
                vec![format!("members that join now can extend the delay by up to {may_grow_ms} ms")],
                "the end of the delay (group.initial.rebalance.delay.ms)",
                Some(*left_ms),
            ),
            GroupWait::MemberHasNotJoined { member, left_ms } => explain(
                "group.member-has-not-joined",
                "the group is rebalancing, and a member has not joined again",
                vec![member.to_string()],
                "its JoinGroup or LeaveGroup, or the end of its session",
                Some(*left_ms),
            ),
            GroupWait::PendingMember { member_id, left_ms } => explain(
                "group.pending-member",
                "a client was given a member id, and has not joined with it",
                vec![format!("member id {member_id}")],
                "its JoinGroup",
                Some(*left_ms),
            ),
            GroupWait::AssignmentIsMissing { leader, left_ms } => explain(
                "group.assignment-is-missing",
                "the leader of the group has not assigned the partitions",
                vec![leader.to_string()],
                "the leader's SyncGroup, or a rebalance",
                Some(*left_ms),
            ),
            GroupWait::MemberHasNotSynced { member, left_ms } => explain(
                "group.member-has-not-synced",
                "a member has not requested its assignment",
                vec![member.to_string()],
                "its SyncGroup",
                Some(*left_ms),
            ),
            GroupWait::ShareStateIsMissing { partitions } => explain(
                "group.share-state-is-missing",
                "partitions are assigned after the share coordinator has initialized their state",
                vec![format!("partitions without state: {partitions}")],
                "a write to the topic __share_group_state, which has to exist and to have enough replicas in sync",
                None,
            ),
            GroupWait::TargetIsDue { group_epoch, assignment_epoch, left_ms } => explain(
                "group.target-is-due",
                "the group has changed since its last assignment",
                vec![format!("group epoch {group_epoch}, assignment epoch {assignment_epoch}")],
                "the first heartbeat of a member that comes the group's assignment.interval.ms after the last assignment",
                *left_ms,
            ),
            GroupWait::TargetIsMade { for_ms, left_ms } => explain(
                "group.target-is-made",
                "the coordinator is computing the assignment",
                vec![format!("it started {for_ms} ms ago")],
                "its result; if that is lost, a later heartbeat starts again",
                Some(*left_ms),
            ),
            GroupWait::PatternsAreResolved { for_ms, left_ms } => explain(
                "group.patterns-are-resolved",
                "the coordinator is searching for the topics that match the patterns",
                vec![format!("it started {for_ms} ms ago")],
                "its result; if that is lost, a later heartbeat starts again",
                Some(*left_ms),
            ),
            GroupWait::MemberIsBehind { member, epoch, assignment_epoch } => explain(
                "group.member-is-behind",
                "a member does not know its new assignment yet",
                vec![
                    member.to_string(),
                    format!("member epoch {epoch}, assignment epoch {assignment_epoch}"),
                ],
                "its next heartbeat, or the end of its session",
                member.session_left_ms,
            ),
            GroupWait::MemberHasToGiveUp { member, partitions, others, left_ms } => {
                let told = partitions.iter().map(ToString::to_string).collect();
                explain(
                    "group.member-has-to-give-up",
                    "a member still has partitions that are assigned to others",
                    listed(member, told, *others),
                    "its heartbeat without them, its rebalance timeout, or the end of its session",
                    *left_ms,
                )
            }
            GroupWait::MemberWaitsForPartitions { member, partitions, others } => {
                let told = partitions
                    .iter()
                    .map(|(partition, owner)| format!("{partition}: still with member {owner}"));
                explain(
                    "group.member-waits-for-partitions",
                    "other members still have partitions that are assigned to a member",
                    listed(member, told.collect(), *others),
                    "heartbeats of the others without these partitions, and then a heartbeat of this member",
                    None,
                )
            }
            GroupWait::StaticMemberIsAway { member } => explain(
                "group.static-member-is-away",
                "a static member has left, and its partitions are kept for it",
                vec![member.to_string()],
                "a member with the same group.instance.id, or the end of its session",
                member.session_left_ms,
            ),
            GroupWait::MemberDoesNotGetOn { member, partitions, others } => {
                let told = partitions.iter().map(LaggingPartition::to_string).collect();
                explain(
                    "group.member-does-not-get-on",
                    "a member sends heartbeats, but commits nothing although there are records to read",
                    listed(member, told, *others),
                    "its next commit; a member that has stopped polling leaves after its max.poll.interval.ms",
                    None,
                )
            }
        }
    }
}

/// A member, its partitions, and how many more there are.
fn listed(member: &WaitingMember, partitions: Vec<String>, others: usize) -> Vec<String> {
    let mut evidence = vec![member.to_string()];
    evidence.extend(with_others(partitions, others));
    evidence
}

fn with_others(mut evidence: Vec<String>, others: usize) -> Vec<String> {
    if others > 0 {
        evidence.push(format!("further partitions: {others}"));
    }
    evidence
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_explanation_names_the_cause_what_shows_it_and_what_frees_it() {
        let member = WaitingMember {
            member_id: "a-1".to_owned(),
            group_instance_id: None,
            client_id: "a".to_owned(),
            client_host: "/10.0.0.1".to_owned(),
            session_left_ms: Some(700),
        };
        let wait = GroupWait::MemberHasNotJoined { member, left_ms: 60_000 };
        let text = Explanation::from(&wait).to_string();
        let expected = "the group is rebalancing, and a member has not joined again [group.member-has-not-joined]\n  \
                        seen: member a-1 of client a at /10.0.0.1, session ends in 700 ms\n  \
                        freed by: its JoinGroup or LeaveGroup, or the end of its session; at the latest in 60000 ms";
        assert_eq!(text, expected);
    }

    #[test]
    fn lag_counts_what_can_be_read_and_is_not_committed() {
        let partition = |committed: Option<i64>, log_start, high_watermark| LaggingPartition {
            partition: TopicPartition::new("t", 0),
            committed: committed.map(|offset| LastCommit { offset: Offset(offset), ago_ms: 70_000 }),
            log_start: Offset(log_start),
            high_watermark: Offset(high_watermark),
        };
        let told = "t-0: high watermark 10, lag 7, committed offset 3 (70000 ms ago)";
        assert_eq!(partition(Some(3), 0, 10).to_string(), told);
        assert_eq!(partition(None, 4, 10).to_string(), "t-0: high watermark 10, lag 6, never committed");
        let lags = [(Some(3), 8, 10), (Some(10), 0, 10), (Some(11), 0, 10), (None, 10, 10)];
        assert_eq!(lags.map(|(committed, start, end)| partition(committed, start, end).lag()), [7, 0, 0, 0]);
        assert!(partition(Some(3), 8, 10).is_readable());
        assert!(!partition(Some(3), 10, 10).is_readable(), "all of it is deleted");
    }
}
