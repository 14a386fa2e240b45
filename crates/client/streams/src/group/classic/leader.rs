//! The work of the group leader: from the claims of all members to their assignments.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use topology::runtime::TaskId;
use types::java_order::hash_of_text;
use types::{TopicName, TopicPartition};

use super::messages::{self, Assignment};
use crate::rules::assignor::{self, Limits};
use crate::rules::lifecycle::Role;
use crate::rules::topics::{KnownTopics, inputs_of};
use crate::shared::Shared;

/// What there is to assign.
pub(super) struct Plan {
    tasks: Arc<BTreeMap<TaskId, bool>>,
    known: Arc<KnownTopics>,
}

impl Plan {
    pub fn of(shared: &Shared) -> Self {
        let tasks = shared.topics.tasks.lock().clone();
        Self { tasks, known: shared.topics.current() }
    }

    /// The subscription. The offsets of other topics expire, even while the group has members (KIP-496).
    pub fn topics(&self) -> Vec<TopicName> {
        self.known.iter().filter(|(_, topic)| topic.reader.is_some()).map(|(name, _)| name.clone()).collect()
    }

    /// Changes with the tasks, and with the partitions that they read.
    pub fn fingerprint(&self) -> i32 {
        let topics = self.known.iter().map(|(name, topic)| format!("{name} {} ", topic.partitions));
        hash_of_text(&String::from_iter(topics.chain(self.tasks.keys().map(|id| format!("{id} ")))))
    }

    /// Returns the input partitions and the assignment for each member id. A member with an unreadable claim gets none,
    /// and so stops with an error.
    pub fn assign(
        &self,
        mut members: Vec<(String, Bytes)>,
        limits: Limits,
    ) -> Vec<(String, Vec<TopicPartition>, Bytes)> {
        members.sort();
        let (ids, claims): (Vec<_>, Vec<_>) =
            members.into_iter().filter_map(|(id, bytes)| Some((id, messages::decode_claim(bytes)?))).unzip();
        let shares = assignor::assign(&self.tasks, &claims, limits);
        let endpoints = claims
            .into_iter()
            .zip(&shares)
            .filter_map(|(claim, share)| Some((claim.endpoint?, share.roles.clone())));
        let mut assignment =
            Assignment { plan: self.fingerprint(), endpoints: endpoints.collect(), ..Assignment::default() };
        let mut all = Vec::new();
        for (id, share) in ids.into_iter().zip(shares) {
            let mut partitions = Vec::new();
            for (task, _) in share.roles.iter().filter(|(_, role)| **role == Role::Active) {
                partitions.extend(
                    inputs_of(&self.known, *task)
                        .map(|(name, _)| TopicPartition::new(name.clone(), task.partition)),
                );
            }
            assignment.share = share;
            all.push((id, partitions, messages::encode_assignment(&assignment)));
        }
        all
    }
}
