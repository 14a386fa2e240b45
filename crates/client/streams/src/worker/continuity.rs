//! Whether the committed offsets of a task belong to the topics that now have the names of its inputs and changelogs.
//!
//! A topic with another id may be empty, or a restored copy. Only the operator knows which, so the instance stops.

use topology::runtime::{Stamp, TaskId};
use types::{Offset, TopicName, Uuid};

use super::starts::Start;
use crate::error::StreamsError;
use crate::restore::Restored;
use crate::rules::topics::own_changelogs;
use crate::shared::Shared;

/// The changelogs from which a task was restored.
pub(super) struct Continuity {
    cluster: String,
    pub changelogs: Vec<(TopicName, Uuid)>,
}

impl Continuity {
    pub fn of(shared: &Shared, id: TaskId, state: Option<&Restored>) -> Self {
        let is_own = |name: &TopicName| own_changelogs(shared.subtopology(id)).any(|own| own.name == *name);
        let changelogs =
            state.into_iter().flat_map(Restored::topics).filter(|(name, _)| is_own(name)).collect();
        Self { cluster: shared.admin.client().metadata().cluster_id.unwrap_or_default(), changelogs }
    }

    /// What the offsets of an input carry.
    pub fn stamps(&self, start: &Start) -> Vec<Stamp> {
        [self.input_stamp(start), self.changelog_stamp()].into_iter().flatten().collect()
    }

    /// Fails if a topic was created again since the commit. After a reset of any input, the stores may begin empty.
    pub fn check(&self, starts: &[Start]) -> Result<(), StreamsError> {
        let denies = |stamp: Option<Stamp>, start: &Start| {
            stamp.is_some_and(|stamp| {
                start.committed.is_some_and(|offset| stamp.contradicts(offset, &start.metadata))
            })
        };
        let has_read = |start: &Start| start.committed > Some(Offset(0));
        let is_foreign = |it: &&Start| has_read(it) && it.is_committed() && denies(self.input_stamp(it), it);
        let problem = if let Some(start) = starts.iter().find(is_foreign) {
            format!("the committed offset of {} is from an earlier topic of that name", start.partition)
        } else if starts.iter().any(has_read) && starts.iter().all(|it| denies(self.changelog_stamp(), it)) {
            format!(
                "one of the changelogs {} was recreated, and may be missing rows",
                names(&self.changelogs)
            )
        } else {
            return Ok(());
        };
        Err(StreamsError::Topics(format!(
            "{problem}; reset the application, or start it once with allow.recreated.topics=true to continue at its offsets"
        )))
    }

    fn input_stamp(&self, start: &Start) -> Option<Stamp> {
        self.stamp("input", &[(start.partition.topic.clone(), start.topic_id)])
    }

    fn changelog_stamp(&self) -> Option<Stamp> {
        self.stamp("changelogs", &self.changelogs)
    }

    /// Old brokers have no ids.
    fn stamp(&self, name: &'static str, topics: &[(TopicName, Uuid)]) -> Option<Stamp> {
        let ids = Vec::from_iter(topics.iter().map(|(_, id)| *id));
        let place = format!("{} {}", self.cluster, names(topics));
        ids.iter().any(|id| !id.is_zero()).then(|| Stamp::new(name, &place, &ids))
    }
}

/// Fails if the stores contain the results of input that the task would read again, because its offsets are gone.
pub(super) fn check_offsets(
    shared: &Shared,
    id: TaskId,
    state: &Restored,
    starts: &[Start],
) -> Result<(), StreamsError> {
    if starts.iter().any(|it| it.committed.is_some() || shared.topics.is_replaced(&it.partition)) {
        return Ok(());
    }
    for store in
        shared.subtopology(id).stores.iter().filter(|it| it.changelog.is_some() && it.source.is_none())
    {
        if store.restorer(state.lease.keyspace()).is_empty()? {
            continue;
        }
        if !shared.settings.reprocesses_into_state {
            return Err(StreamsError::Topics(format!(
                "the store {} of the task {id} has rows, but the group {} has no offsets for its inputs, so records could \
                 count twice; reset the application with kafka-streams-application-reset, or start it once with an explicit \
                 auto.offset.reset to keep the rows",
                store.name,
                shared.application()
            )));
        }
        tracing::warn!(task = %id, group = shared.application(), "the task has state but no offsets, so records may count twice");
        break;
    }
    Ok(())
}

fn names(topics: &[(TopicName, Uuid)]) -> String {
    Vec::from_iter(topics.iter().map(|(name, _)| &**name)).join(", ")
}
