//! Resets of offsets in the audit trail.
//!
//! A reset is a commit by a client that is no member of the group. A consumer that assigns its own partitions sends the same request,
//! but again and again, so only the first commit of a series is recorded.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use audit::{Event, Kind};
use group_coordinator::offsets::CommitOffset;
use net::Request;
use tokio::time::Instant;

use super::audited::Question;
use super::{Audited, Authorizer, Operation, Resource, audit_details};

/// The pause that ends a series. It is longer than usual intervals of commits and checkpoints.
const SERIES_PAUSE: Duration = Duration::from_secs(600);

/// With so many, all series are forgotten, and those that go on get another line.
const SERIES_MAX: usize = 65_536;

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
        let mut of_group = DefaultHasher::new();
        (request.connection.id, group).hash(&mut of_group);
        for of_topic in offsets.chunk_by(|one, next| one.partition.topic == next.partition.topic) {
            let mut series = of_group.clone();
            of_topic[0].partition.topic.hash(&mut series);
            if audited.begins_series(series.finish()) {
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

impl Audited {
    fn begins_series(&self, fingerprint: u64) -> bool {
        let (mut commits, now) = (self.commits.lock(), Instant::now());
        if commits.len() >= SERIES_MAX {
            commits.clear();
        }
        commits.insert(fingerprint, now).is_none_or(|last| now - last >= SERIES_PAUSE)
    }
}
