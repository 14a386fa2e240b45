//! Resets of offsets in the audit trail. [`audit::CommitSeries`] says which commits are resets.

use std::hash::{DefaultHasher, Hash, Hasher};

use audit::{Event, Kind};
use group_coordinator::offsets::CommitOffset;
use net::Request;

use super::audited::Question;
use super::{Authorizer, Operation, Resource, audit_details};

/// More than fit into the detail of a line.
const PARTITIONS_MAX: usize = 512;

impl Authorizer {
    /// Records the allowed commit of a client that is no member of the group, with a line for each topic.
    pub(crate) fn record_reset(&self, request: &Request, group: &str, offsets: &[CommitOffset]) {
        let Self::Audited(audited) = self else { return };
        if !audited.trail.wants(Kind::Admin, true) {
            return;
        }
        let question = Question { request, operation: Operation::Read, resource: Resource::Group(group) };
        let now = audited.created_at.elapsed();
        let mut of_group = DefaultHasher::new();
        (request.connection.id, group).hash(&mut of_group);
        for of_topic in offsets.chunk_by(|one, next| one.partition.topic == next.partition.topic) {
            let mut series = of_group.clone();
            of_topic[0].partition.topic.hash(&mut series);
            if audited.commits.lock().begins(series.finish(), now) {
                let parts = of_topic.iter().take(PARTITIONS_MAX);
                let parts = parts.map(|it| format!("{} to {}", it.partition, it.offset.0));
                audited.trail.record(Event {
                    detail: audit_details::joined(false, parts.collect()),
                    // Short-lived consumers must not use up the memory for other changes.
                    noted: true,
                    ..audited.of_decision(question, Kind::Admin, true, question.resource)
                });
            }
        }
    }
}
