//! Groups before uncommitted changes: used to undo the changes, and to answer read-only requests.
//!
//! A classic group is changed in place, as in Kafka: only its creation and its deletion are undone. If the append of
//! its new generation fails, its members join again.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use coordinator::{CoordinatorRecord, Now};
use types::Offset;

use crate::groups::{AnyGroup, GroupStep, Groups};
use crate::records::{ConsumerRecord, RecordType, StreamsRecord, group_of};
use crate::share::ShareGroup;
use crate::timers::GroupId;

/// The state before a change.
#[derive(Clone, Debug)]
pub(crate) enum Previous {
    /// The id had this group, or none.
    Group(GroupId, Option<AnyGroup>),
    /// The earlier value of a record of a consumer group.
    Record(GroupId, ConsumerRecord),
    /// The same for a streams group.
    Streams(GroupId, Box<StreamsRecord>),
}

impl Previous {
    /// The id had this share group.
    pub(crate) fn share(id: GroupId, group: ShareGroup) -> Self {
        Self::Group(id, Some(AnyGroup::Share(Box::new(group))))
    }

    fn group_id(&self) -> &GroupId {
        match self {
            Self::Group(id, _) | Self::Record(id, _) | Self::Streams(id, _) => id,
        }
    }

    /// Undoes the change.
    fn restore(self, group: &mut Option<AnyGroup>) {
        match self {
            Self::Group(_, before) => *group = before,
            Self::Streams(_, record) => {
                if let Some(AnyGroup::Streams(group)) = group {
                    group.apply(*record);
                }
            }
            Self::Record(_, record) => {
                if let Some(AnyGroup::Consumer(group)) = group {
                    group.restore(&record);
                }
            }
        }
    }
}

impl Groups {
    /// The last changes are in the log, below `end`.
    pub(crate) fn appended(&mut self, end: Offset) {
        self.previous.appended(end);
    }

    /// Everything below `high_watermark` is committed.
    pub(crate) fn committed_up_to(&mut self, high_watermark: Offset) {
        self.previous.committed(high_watermark);
    }

    /// The last changes, with these `records`, are not in the log.
    pub(crate) fn undo(&mut self, records: &[CoordinatorRecord], now: Now, step: &mut GroupStep) {
        let mut changed = BTreeSet::new();
        while let Some(before) = self.previous.undo() {
            let id = before.group_id().clone();
            let mut group = self.by_id.remove(&id);
            before.restore(&mut group);
            if let Some(group) = group {
                self.by_id.insert(id.clone(), group);
            }
            changed.insert(id);
        }
        for record in records {
            if matches!(RecordType::of(&record.key), Ok(RecordType::ClassicGroup))
                && let Ok(group_id) = group_of(&record.key)
            {
                changed.insert(GroupId::from(group_id));
            }
        }
        for id in changed {
            self.with_group(&id, now, step, |group, context| group.not_written(context));
        }
    }

    /// The group, as committed.
    pub(crate) fn get_committed(&self, group_id: &str) -> Option<Cow<'_, AnyGroup>> {
        let previous = self.previous.iter().filter(|before| **before.group_id() == *group_id);
        as_before(self.get(group_id), previous)
    }

    /// All groups, as committed, by their ids.
    pub(crate) fn iter_committed(&self) -> impl Iterator<Item = (&str, Cow<'_, AnyGroup>)> {
        let mut previous = BTreeMap::<&str, Vec<&Previous>>::new();
        for before in self.previous.iter() {
            previous.entry(before.group_id()).or_default().push(before);
        }
        for (id, _) in self.iter() {
            previous.entry(id).or_default();
        }
        previous
            .into_iter()
            .filter_map(move |(id, previous)| Some((id, as_before(self.get(id), previous.into_iter())?)))
    }
}

/// A group as it was before these changes to it.
fn as_before<'a>(
    group: Option<&'a AnyGroup>,
    previous: impl DoubleEndedIterator<Item = &'a Previous>,
) -> Option<Cow<'a, AnyGroup>> {
    let mut previous = previous.rev().peekable();
    if previous.peek().is_none() {
        return group.map(Cow::Borrowed);
    }
    let mut group = group.cloned();
    previous.for_each(|before| before.clone().restore(&mut group));
    group.map(Cow::Owned)
}
