//! What only a streams group (KIP-1071) waits for.

use std::fmt;

use types::TopicName;

use super::Explanation;

/// Topics that are named; the others are counted.
const TOPICS_MAX: usize = 10;

/// What a streams group waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StreamsWait {
    /// No tasks are assigned because of these topics.
    Topics(UnfitTopics),
    /// The group was empty, and waits for further members.
    InitialDelay {
        /// Milliseconds until it continues with the present members.
        left_ms: i64,
    },
    /// A member has asked the whole application to stop.
    Shutdown {
        /// That member.
        member_id: String,
    },
    /// A task stays with its owner while another member copies its state.
    WarmUp {
        /// The task, such as `0_3`.
        task: String,
        /// The member that will take it over.
        member_id: String,
        /// The records that its copy lacks, if it has reported them.
        lag: Option<i64>,
    },
}

/// What is wrong with the topics of a topology.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TopicsFault {
    /// Topics of the user do not exist.
    SourcesMissing,
    /// Joined topics have different numbers of partitions, or an internal topic has another number than it needs.
    PartitionsDiffer,
    /// Internal topics do not exist.
    InternalMissing,
}

/// A fault, and the topics that have it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnfitTopics {
    /// The fault.
    pub fault: TopicsFault,
    pub(crate) topics: Vec<(TopicName, String)>,
    pub(crate) others: usize,
}

impl UnfitTopics {
    /// Each topic has a remark, which may be empty.
    pub fn new(fault: TopicsFault, topics: impl ExactSizeIterator<Item = (TopicName, String)>) -> Self {
        Self {
            fault,
            others: topics.len().saturating_sub(TOPICS_MAX),
            topics: topics.take(TOPICS_MAX).collect(),
        }
    }

    fn explain(&self) -> Explanation {
        let (code, cause, freed_by) = match self.fault {
            TopicsFault::SourcesMissing => (
                "group.source-topics-are-missing",
                "source topics of the application do not exist",
                "`milena topic create`",
            ),
            TopicsFault::PartitionsDiffer => (
                "group.partitions-do-not-fit",
                "the numbers of partitions of the application's topics do not fit together",
                "equal numbers for joined topics; kafka-streams-application-reset if source topics have grown",
            ),
            TopicsFault::InternalMissing => (
                "group.internal-topics-are-missing",
                "internal topics of the application do not exist yet",
                "their creation, which the coordinator tries with the permissions of the members",
            ),
        };
        let line = |(topic, remark): &(TopicName, String)| {
            if remark.is_empty() { topic.to_string() } else { format!("{topic} ({remark})") }
        };
        let others = (self.others > 0).then(|| format!("further topics: {}", self.others));
        explanation(code, cause, self.topics.iter().map(line).chain(others).collect(), freed_by)
    }
}

impl fmt::Display for UnfitTopics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Explanation { cause, evidence, .. } = self.explain();
        write!(f, "{cause}: {}", evidence.join(", "))
    }
}

impl From<&StreamsWait> for Explanation {
    fn from(wait: &StreamsWait) -> Self {
        match wait {
            StreamsWait::Topics(topics) => topics.explain(),
            StreamsWait::InitialDelay { left_ms } => Self {
                left_ms: Some(*left_ms),
                ..explanation(
                    "group.initial-delay",
                    "the first members have joined, and the coordinator waits for more",
                    Vec::new(),
                    "the end of the delay (streams.initial.rebalance.delay.ms)",
                )
            },
            StreamsWait::Shutdown { member_id } => explanation(
                "group.application-shuts-down",
                "a member has asked the whole application to stop, and members that join are asked to stop too",
                vec![format!("member {member_id}")],
                "a moment in which the group has no members",
            ),
            StreamsWait::WarmUp { task, member_id, lag } => explanation(
                "group.task-warms-up",
                "a task stays with its owner while another member copies its state",
                vec![format!(
                    "task {task}, member {member_id}, lag {}",
                    lag.map_or("not reported".to_owned(), |it| it.to_string())
                )],
                "a lag of at most streams.acceptable.recovery.lag, or streams.num.warmup.replicas=0",
            ),
        }
    }
}

fn explanation(code: &'static str, cause: &str, evidence: Vec<String>, freed_by: &str) -> Explanation {
    Explanation {
        code: code.into(),
        cause: cause.to_owned(),
        evidence,
        freed_by: freed_by.to_owned(),
        left_ms: None,
    }
}
